// SPDX-License-Identifier: Apache-2.0
/* Explains why a program for another CPU architecture cannot be executed. The launcher reads the
 * program's ELF machine number, and both it and the agent format the message. The module uses only
 * the C library. */
#pragma once
#include <stddef.h>
#include <stdint.h>

/* Returns the file's e_machine if it differs from that of the running program, or else 0. */
uint16_t elf_machine_read_foreign(const char *path);
/* The message names both architectures as Go does, such as "arm64". */
void elf_machine_format_mismatch(uint16_t machine, char *text, size_t size);

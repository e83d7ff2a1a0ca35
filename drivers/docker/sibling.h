// SPDX-License-Identifier: Apache-2.0
/* Finds the programs that are installed in the same directory as the shim. */
#pragma once
#include <limits.h>

void sibling_find_program(const char *name, char ret[PATH_MAX]);

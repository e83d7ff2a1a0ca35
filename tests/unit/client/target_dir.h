// SPDX-License-Identifier: Apache-2.0
/* A temporary directory into which the tests of the fetcher unpack. */
#pragma once
#include <stdbool.h>

extern char target_path[64];
extern int target_fd;

/* These are the setup and the teardown of a group of tests. */
int target_create(void **state);
int target_remove(void **state);
/* Returns whether the file in the directory has exactly this short text. */
bool target_holds(const char *name, const char *text);

// SPDX-License-Identifier: Apache-2.0
/* Finds and opens the files that commands read without an agent. */
#pragma once
#include "base/err.h"
#include "base/str.h"

struct cli;

/* Returns the Raft directory in or at the command's first argument, or NULL after printing why. */
const char *find_raft_directory(struct cli *c);
/* Maps a regular file that is not empty into memory, until unmap_file(). */
int map_file(const char *path, struct str *ret, struct err *err);
void unmap_file(struct str bytes);

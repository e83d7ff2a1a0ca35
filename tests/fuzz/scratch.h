// SPDX-License-Identifier: Apache-2.0
/* A temporary directory for fuzzers that unpack files. It is removed at a normal exit, and stays
 * for inspection after a crash. */
#pragma once
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

static char scratch[64];

/* Removes an entry of the scratch directory, whatever its modes, or all of it if `name` is "". */
static void scratch_remove(const char *name)
{
    char command[256];
    snprintf(command, sizeof(command), "chmod -R u+rwx %s; rm -rf %s/%s", scratch, scratch, name);
    if (system(command) != 0)
        abort();
}

static void scratch_remove_all(void)
{
    scratch_remove("");
}

/* Empties the subdirectory "t" of the scratch directory, and returns a descriptor of it. */
static int scratch_target(void)
{
    char path[sizeof(scratch) + 2];
    if (!*scratch) {
        snprintf(scratch, sizeof(scratch), "/tmp/nomad-fuzz-XXXXXX");
        if (!mkdtemp(scratch) || atexit(scratch_remove_all) != 0)
            abort();
    }
    scratch_remove("t");
    snprintf(path, sizeof(path), "%s/t", scratch);
    if (mkdir(path, 0777) < 0)
        abort();
    return open(path, O_RDONLY | O_DIRECTORY);
}

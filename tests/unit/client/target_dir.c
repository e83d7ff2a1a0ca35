// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/client/target_dir.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/read.h"

char target_path[64];
int target_fd = -1;

int target_create(void **state)
{
    snprintf(target_path, sizeof(target_path), "/tmp/nomad-fetch-XXXXXX");
    if (!mkdtemp(target_path))
        return -1;
    target_fd = open(target_path, O_RDONLY | O_DIRECTORY);
    return target_fd < 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
    return remove(path);
}

int target_remove(void **state)
{
    enum { OPEN_DIRECTORIES = 16 };
    close(target_fd);
    return nftw(target_path, remove_entry, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS);
}

bool target_holds(const char *name, const char *text)
{
    char content[256] = "";
    cleanup_fd int fd = openat(target_fd, name, O_RDONLY);
    return fd >= 0 && read(fd, content, sizeof(content) - 1) >= 0 && streq(content, text);
}

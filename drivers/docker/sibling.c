// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/sibling.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

void sibling_find_program(const char *name, char ret[PATH_MAX])
{
    char own[PATH_MAX / 2] = "";
    (void)!readlink("/proc/self/exe", own, sizeof(own) - 1);
    const char *slash = strrchr(own, '/');
    snprintf(ret, PATH_MAX, "%.*s/%s", slash ? (int)(slash - own) : 0, own, name);
}

// SPDX-License-Identifier: Apache-2.0
#include "base/program.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "base/str.h"

/* Returns whether the program's file has been unlinked, and then gives the path that it had. */
static bool is_unlinked(char ret[PATH_MAX])
{
    static const char suffix[] = " (deleted)";
    const ssize_t n = readlink("/proc/self/exe", ret, PATH_MAX - 1);
    ret[MAX(n, 0)] = '\0';
    if (!has_suffix(ret, suffix))
        return false;
    ret[(size_t)n - strlen(suffix)] = '\0';
    return true;
}

enum program_state program_state(void)
{
    char path[PATH_MAX];
    if (!is_unlinked(path))
        return PROGRAM_CURRENT;
    return access(path, F_OK) < 0 && errno == ENOENT ? PROGRAM_REMOVED : PROGRAM_REPLACED;
}

void program_exec_replacement(char **argv)
{
    char path[PATH_MAX];
    if (is_unlinked(path))
        execv(path, argv);
}

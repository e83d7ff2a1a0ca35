// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/scope.h"

#include <fcntl.h>
#include <stdio.h>

#include "base/str.h"
#include "systemd/unit_name.h"

#define ROOT "/sys/fs/cgroup"

void scope_kill(const char *cgroup)
{
    char path[4400];
    snprintf(path, sizeof(path), ROOT "%s/cgroup.kill", cgroup);
    cleanup_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0)
        (void)!write(fd, "1", 1);
}

void scope_of_manager(uid_t user, char ret[SCOPE_MANAGER_MAX])
{
    *ret = '\0';
    if (user)
        snprintf(ret, SCOPE_MANAGER_MAX, "/user.slice/user-%u.slice/user@%u.service", user, user);
}

bool scope_of_allocation(uid_t user, char ret[4096])
{
    char line[4096];
    if (user) {
        scope_of_manager(user, ret);
        strcat(ret, "/" UNIT_ROOT_SLICE);
        return true;
    }
    FILE *f = fopen("/proc/self/cgroup", "re");
    bool found = false;
    while (f && !found && fgets(line, sizeof(line), f))
        found = has_prefix(line, "0::/");
    if (f)
        fclose(f);
    if (found) {
        *strrchr(line, '/') = '\0';
        snprintf(ret, 4096, "%s", line + strlen("0::"));
    }
    return found;
}

/* runc's own process waits in there until the program is to begin, and then becomes it. */
static bool has_begun(long pid)
{
    char path[64], name[32] = "";
    snprintf(path, sizeof(path), "/proc/%ld/comm", pid);
    FILE *f = fopen(path, "re");
    bool begun = f && fgets(name, sizeof(name), f) && !has_prefix(name, "runc");
    if (f)
        fclose(f);
    return begun;
}

bool scope_kill_half_started(uid_t user, const char *prefix, const char *id)
{
    char above[4096], scope[4200], path[4400];
    bool begun = false;
    long pid;
    if (!scope_of_allocation(user, above))
        return false;
    snprintf(scope, sizeof(scope), "%s/%s-%s.scope", above, prefix, id);
    snprintf(path, sizeof(path), ROOT "%s/cgroup.procs", scope);
    FILE *f = fopen(path, "re");
    while (f && fscanf(f, "%ld", &pid) == 1)
        begun |= has_begun(pid);
    if (f)
        fclose(f);
    scope_kill(scope);
    return begun;
}

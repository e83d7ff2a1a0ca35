// SPDX-License-Identifier: Apache-2.0
/* Preloaded into an agent: a query for a user hangs while /run/hang-<name> exists, as it does when
 * an LDAP server does not answer. */
#include <dlfcn.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

static void hang(const char *name)
{
    char path[300];
    snprintf(path, sizeof(path), "/run/hang-%s", name);
    while (access(path, F_OK) == 0)
        usleep(20000);
}

int getpwnam_r(const char *name, struct passwd *resultbuf, char *buffer, size_t buflen,
               struct passwd **result)
{
    __typeof__(getpwnam_r) *real = (__typeof__(getpwnam_r) *)dlsym(RTLD_NEXT, "getpwnam_r");
    hang(name);
    return real(name, resultbuf, buffer, buflen, result);
}

int getgrouplist(const char *user, gid_t group, gid_t *groups, int *ngroups)
{
    __typeof__(getgrouplist) *real = (__typeof__(getgrouplist) *)dlsym(RTLD_NEXT, "getgrouplist");
    hang(user);
    return real(user, group, groups, ngroups);
}

// SPDX-License-Identifier: Apache-2.0
#include "helper/forwarding.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SYS "/proc/sys/net/"
#define FOUR SYS "ipv4/ip_forward"
#define SIX SYS "ipv6/conf/all/forwarding"
#define MARK ".forwarding" /* we have turned it on */

/* The first letter; 0: it cannot be read. */
static char value_of(const char *path)
{
    char c = 0;
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, &c, 1) == 1 ? c : 0;
}

static int set(const char *path, const char *value, struct err *err)
{
    if (value_of(path) == *value)
        return 0;
    cleanup_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd < 0 || write(fd, value, 1) != 1 ? err_errno(err, -errno, "%s", path) : 0;
}

/* A machine that forwards takes no routes from routers any more, unless told to: those it has from
 * them would end. */
static void keep_routes(void)
{
    char path[PATH_MAX];
    DIR *d = opendir(SYS "ipv6/conf");
    for (struct dirent *e; d && (e = readdir(d));) {
        snprintf(path, sizeof(path), SYS "ipv6/conf/%s/accept_ra", e->d_name);
        if (*e->d_name != '.' && value_of(path) == '1')
            (void)set(path, "2", NULL);
    }
    if (d)
        closedir(d);
}

static int mark(const char *dir, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" MARK, dir);
    if (mkdir(dir, 0755) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "%s", dir);
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    return fd < 0 ? err_errno(err, -errno, "%s", path) : 0;
}

int forwarding_begin(const char *dir, bool six, bool *ret_closed, struct err *err)
{
    char path[PATH_MAX];
    int r = 0;
    if (value_of(FOUR) == '0' || (six && value_of(SIX) == '0'))
        r = mark(dir, err); /* first: who dies in between has closed what is open */
    if (r == 0)
        r = set(FOUR, "1", err);
    if (r == 0 && six && value_of(SIX) == '0') {
        keep_routes();
        r = set(SIX, "1", err);
    }
    snprintf(path, sizeof(path), "%s/" MARK, dir);
    *ret_closed = access(path, F_OK) == 0;
    return r;
}

void forwarding_end(const char *dir)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" MARK, dir);
    if (access(path, F_OK) < 0 || set(FOUR, "0", NULL) < 0)
        return;
    (void)set(SIX, "0", NULL);
    (void)unlink(path);
}

void forwarding_ignore_routers(const char *bridge)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), SYS "ipv6/conf/%s/accept_ra", bridge);
    (void)set(path, "0", NULL); /* The kernel may have no IPv6. */
}

int forwarding_allow_loopback(const char *bridge, struct err *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), SYS "ipv4/conf/%s/route_localnet", bridge);
    return set(path, "1", err);
}

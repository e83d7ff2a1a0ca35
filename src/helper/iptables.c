// SPDX-License-Identifier: Apache-2.0
#include "helper/iptables.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
/* The kernel's headers have to follow those of the C library. */
#include <linux/netfilter_ipv4/ip_tables.h>

#include "base/child.h"
#include "base/hash.h"

#define TIMEOUT (10 * NSEC_SEC)
enum { RULES_MAX = 64 << 20, NAME_SIZE = 32 };

/* A reload that undoes our last change would otherwise bring back a state that we have seen. */
static uint64_t own_changes;

int iptables_save(const char *program, const char *table, struct buf *out, struct err *err)
{
    char name[NAME_SIZE];
    snprintf(name, sizeof(name), "%s-save", program);
    const struct child_spec spec = {.argv =
                                        (const char *[]){name, table ? "-t" : NULL, table, NULL},
                                    .output_max = RULES_MAX,
                                    .timeout = TIMEOUT};
    return child_run(&spec, out, NULL, err);
}

int iptables_restore(const char *program, struct str rules, struct err *err)
{
    char name[NAME_SIZE];
    snprintf(name, sizeof(name), "%s-restore", program);
    const struct child_spec spec = {.argv = (const char *[]){name, "--noflush", "--wait", NULL},
                                    .input = rules,
                                    .stderr_mode = CHILD_STDERR_INHERIT,
                                    .timeout = TIMEOUT};
    const int r = child_run(&spec, NULL, NULL, err);
    own_changes += r == 0;
    return r;
}

bool iptables_has_legacy_table(bool six, const char *table)
{
    char names[256] = "";
    cleanup_fd int fd = open(six ? "/proc/net/ip6_tables_names" : "/proc/net/ip_tables_names",
                             O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, names, sizeof(names) - 1) > 0 && strstr(names, table);
}

/* The request is the same for IPv6. It would create a table that does not exist. */
static uint64_t hash_legacy_table(bool six, const char *table, uint64_t seed)
{
    struct ipt_getinfo info = {0};
    socklen_t size = sizeof(info);
    if (!iptables_has_legacy_table(six, table))
        return seed;
    snprintf(info.name, sizeof(info.name), "%s", table);
    cleanup_fd int fd = socket(six ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
    (void)getsockopt(fd, six ? IPPROTO_IPV6 : IPPROTO_IP, IPT_SO_GET_INFO, &info, &size);
    return hash_bytes(&info, sizeof(info), seed);
}

uint64_t iptables_legacy_state(void)
{
    uint64_t hash = own_changes;
    for (int six = 0; six < 2; six++)
        hash = hash_legacy_table(six, "nat", hash_legacy_table(six, "filter", hash));
    return hash;
}

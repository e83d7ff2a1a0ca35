// SPDX-License-Identifier: Apache-2.0
#include "helper/forwarding.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <net/if.h>
#include <stdio.h>

#include "helper/desired.h"

#define SYS "/proc/sys/net/"
/* Earlier releases turned on the global settings, and left this mark without saying which. */
#define OLD_MARK ".forwarding"
#define GLOBAL6_MARK ".forwarding-all6"

static const struct family {
    const char *directory, *interface_setting;
    const char *record; /* The file with the indexes of the interfaces that we have enabled. */
    /* IPv4 takes any number for "on". We write 2, so a 1 shows that somebody else wants it too. */
    char own_value;
} families[RULES_FAMILIES] = {{"ipv4", "forwarding", ".forwarding4", '2'},
                              {"ipv6", "force_forwarding", ".forwarding6", '1'}};
static const struct family *const ipv4 = &families[0], *const ipv6 = &families[1];

/* Returns the value's first character, or 0 if it cannot be read. */
static char sysctl_get(const struct family *f, const char *interface, const char *setting)
{
    char path[PATH_MAX], c = 0;
    snprintf(path, sizeof(path), SYS "%s/conf/%s/%s", f->directory, interface, setting);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, &c, 1) == 1 ? c : 0;
}

static int sysctl_set(const struct family *f, const char *interface, const char *setting,
                      char value, struct err *err)
{
    char path[PATH_MAX];
    if (sysctl_get(f, interface, setting) == value)
        return 0;
    snprintf(path, sizeof(path), SYS "%s/conf/%s/%s", f->directory, interface, setting);
    cleanup_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    return fd < 0 || write(fd, &value, 1) != 1 ? err_errno(err, -errno, "%s", path) : 0;
}

static bool is_globally_on(const struct family *f)
{
    return sysctl_get(f, "all", "forwarding") == '1';
}

static void free_interfaces(struct if_nameindex **all)
{
    if (*all)
        if_freenameindex(*all);
}
#define cleanup_interfaces __attribute__((cleanup(free_interfaces)))

/* ---- single interfaces ---- */

/* A rule cannot name an interface that has one of these characters. */
static bool needs_forwarding(const char *name, const struct strs *bridges)
{
    char address[INET_ADDRSTRLEN];
    return !streq(name, "lo") && !strs_has(bridges, name) && !link_name_address(name, address) &&
           !has_prefix(name, "nmp") && !has_prefix(name, "nmq") && !strpbrk(name, "\"*\\");
}

/* `bridges` is NULL if no further interface is to be added. */
static int plan_interfaces(const char *dir, const struct family *f, const struct strs *bridges,
                           struct arena *a, struct strs *ret, struct err *err)
{
    cleanup_buf struct buf before = {0}, after = {0};
    const bool has_record = desired_read(dir, f->record, &before);
    /* In IPv4, the global setting only writes those of the interfaces. */
    if ((f == ipv6 && is_globally_on(f)) || (!bridges && !has_record)) {
        desired_remove(dir, f->record);
        return 0;
    }
    cleanup_interfaces struct if_nameindex *all = if_nameindex();
    if (!all)
        return err_errno(err, -errno, "cannot list the network interfaces");
    for (const struct if_nameindex *i = all; i->if_index; i++) {
        const bool is_recorded = ranges_have(before.p, i->if_index) == 1;
        if (!is_recorded && (!bridges || !needs_forwarding(i->if_name, bridges)))
            continue;
        const char value = sysctl_get(f, i->if_name, f->interface_setting);
        if (value != '0' && !(value == f->own_value && (is_recorded || f == ipv4)))
            continue;
        const char *name = arena_strdup(a, i->if_name);
        buf_printf(&after, "%s%u", after.n ? "," : "", i->if_index);
        after.failed |=
            !name || (needs_forwarding(name, &(struct strs){0}) && strs_add(a, ret, name) < 0);
    }
    return after.failed ? -ENOMEM : desired_write(dir, f->record, buf_str(&after), err);
}

/* ---- the global setting of IPv6 ---- */

/* A write to the global setting also sets the default for new interfaces. We reset that, so it
 * shows whether somebody has written after us. */
static int plan_global6(const char *dir, bool is_needed, bool *ret_is_ours, struct err *err)
{
    if (is_globally_on(ipv6) && sysctl_get(ipv6, "default", "forwarding") == '1')
        desired_remove(dir, GLOBAL6_MARK);
    const int r = is_needed && !is_globally_on(ipv6)
                      ? desired_write(dir, GLOBAL6_MARK, (struct str){0}, err)
                      : 0;
    *ret_is_ours = desired_exists(dir, GLOBAL6_MARK);
    return r;
}

/* The write makes every interface a router's, which drops the routes that it has from router
 * advertisements unless accept_ra is 2. So each interface gets its settings back afterwards. */
static int enable_global6(struct err *err)
{
    cleanup_interfaces struct if_nameindex *all = if_nameindex();
    cleanup_buf struct buf was_host = {0}, accepted = {0};
    for (const struct if_nameindex *i = all; i && i->if_index; i++) {
        const bool is_host = sysctl_get(ipv6, i->if_name, "forwarding") == '0';
        buf_addc(&was_host, is_host);
        buf_addc(&accepted, sysctl_get(ipv6, i->if_name, "accept_ra") == '1' &&
                                sysctl_set(ipv6, i->if_name, "accept_ra", '2', NULL) == 0);
    }
    const int r = sysctl_set(ipv6, "all", "forwarding", '1', err);
    (void)sysctl_set(ipv6, "default", "forwarding", '0', NULL);
    for (size_t i = 0; i < MIN(was_host.n, accepted.n); i++) {
        if (was_host.p[i])
            (void)sysctl_set(ipv6, all[i].if_name, "forwarding", '0', NULL);
        if (accepted.p[i])
            (void)sysctl_set(ipv6, all[i].if_name, "accept_ra", '1', NULL);
    }
    return r;
}

/* ---- public functions ---- */

static bool has_interface_setting(const struct family *f)
{
    return sysctl_get(f, "lo", f->interface_setting);
}

int forwarding_plan(const char *dir, bool six, struct arena *a, struct rules_forwarding *ret,
                    struct err *err)
{
    const bool by_interface = six && has_interface_setting(ipv6);
    struct objs bridges = {0};
    *ret = (struct rules_forwarding){.had_ip_forward = is_globally_on(ipv4)};
    if (desired_bridges(dir, a, &bridges) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct helper_bridge, b, bridges)
        if (strs_add(a, &ret->bridges, b->name) < 0)
            return -ENOMEM;
    if (!ret->had_ip_forward)
        desired_remove(dir, OLD_MARK);
    int r = plan_interfaces(dir, ipv4, &ret->bridges, a, &ret->interfaces[0], err);
    if (r == 0)
        r = plan_interfaces(dir, ipv6, by_interface ? &ret->bridges : NULL, a, &ret->interfaces[1],
                            err);
    if (r == 0)
        r = plan_global6(dir, six && !by_interface, &ret->is_global[1], err);
    ret->is_global[0] = desired_exists(dir, OLD_MARK);
    ret->is_global[1] |= six && ret->is_global[0] && is_globally_on(ipv6);
    return r;
}

/* Somebody may have turned an interface on since the plan, or may turn on the global setting
 * between our read and our write. If our value replaced theirs, their packets would be dropped for
 * good. */
static void enable_interfaces(const struct rules_forwarding *plan)
{
    for (size_t k = 0; k < RULES_FAMILIES; k++)
        for (size_t i = 0; i < plan->interfaces[k].n; i++) {
            const struct family *f = &families[k];
            const char *name = plan->interfaces[k].items[i];
            if (sysctl_get(f, name, f->interface_setting) != '0')
                continue;
            (void)sysctl_set(f, name, f->interface_setting, f->own_value, NULL);
            if (f == ipv4 && !plan->had_ip_forward && is_globally_on(f))
                (void)sysctl_set(f, name, f->interface_setting, '1', NULL);
        }
}

int forwarding_enable(const struct rules_forwarding *plan, const char *bridge, bool six,
                      struct err *err)
{
    enable_interfaces(plan);
    const int r = sysctl_set(ipv4, bridge, ipv4->interface_setting, '1', err);
    if (r < 0 || !six || is_globally_on(ipv6))
        return r;
    return plan->is_global[1] ? enable_global6(err)
                              : sysctl_set(ipv6, bridge, ipv6->interface_setting, '1', err);
}

bool forwarding_is_inherited(const char *dir)
{
    return desired_exists(dir, OLD_MARK);
}

void forwarding_revert_interfaces(const char *dir)
{
    cleanup_arena struct arena *a = arena_new(0);
    for (const struct family *f = families; a && f < families + RULES_FAMILIES; f++) {
        struct strs names = {0};
        (void)plan_interfaces(dir, f, NULL, a, &names, NULL);
        for (size_t i = 0; i < names.n; i++)
            (void)sysctl_set(f, names.items[i], f->interface_setting, '0', NULL);
        desired_remove(dir, f->record);
    }
}

void forwarding_revert(const char *dir, bool six)
{
    bool is_ours = false;
    forwarding_revert_interfaces(dir);
    (void)plan_global6(dir, false, &is_ours, NULL);
    if (is_ours || (six && desired_exists(dir, OLD_MARK)))
        (void)sysctl_set(ipv6, "all", "forwarding", '0', NULL);
    if (desired_exists(dir, OLD_MARK))
        (void)sysctl_set(ipv4, "all", "forwarding", '0', NULL);
    desired_remove(dir, GLOBAL6_MARK);
    desired_remove(dir, OLD_MARK);
}

void forwarding_ignore_routers(const char *bridge)
{
    (void)sysctl_set(ipv6, bridge, "accept_ra", '0', NULL); /* The kernel may have no IPv6. */
}

int forwarding_allow_loopback(const char *bridge, struct err *err)
{
    return sysctl_set(ipv4, bridge, "route_localnet", '1', err);
}

int forwarding_enable_ipv6(void *unused unused_arg, struct err *err)
{
    static const char *const interfaces[] = {"all", "default", "lo", "eth0"};
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(interfaces); i++)
        if (sysctl_get(ipv6, interfaces[i], "disable_ipv6") == '1')
            r = sysctl_set(ipv6, interfaces[i], "disable_ipv6", '0', err);
    return r;
}

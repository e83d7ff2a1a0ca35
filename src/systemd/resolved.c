// SPDX-License-Identifier: Apache-2.0
#include "systemd/resolved.h"

#include <arpa/inet.h>
#include <errno.h>
#include <systemd/sd-bus.h>

#include "base/macros.h"
#include "base/str.h"

#define TIMEOUT_USEC (5ULL * 1000 * 1000)
#define SERVICE "org.freedesktop.resolve1"
#define OBJECT "/org/freedesktop/resolve1"
#define MANAGER SERVICE ".Manager"
#define cleanup_bus __attribute__((cleanup(sd_bus_flush_close_unrefp)))

static int new_method_call(sd_bus *bus, const char *method, sd_bus_message **ret)
{
    return sd_bus_message_new_method_call(bus, ret, SERVICE, OBJECT, MANAGER, method);
}

/* Sends the method call and releases `m`. */
static int call_method(sd_bus *bus, sd_bus_message *m, struct err *err)
{
    sd_bus_error e = SD_BUS_ERROR_NULL;
    int r = sd_bus_call(bus, m, TIMEOUT_USEC, &e, NULL);
    if (sd_bus_error_has_name(&e, SD_BUS_ERROR_SERVICE_UNKNOWN) ||
        sd_bus_error_has_name(&e, SD_BUS_ERROR_NAME_HAS_NO_OWNER) ||
        sd_bus_error_has_name(&e, "org.freedesktop.systemd1.NoSuchUnit"))
        r = -ENOENT;
    if (r < 0)
        err_set(err, r, "systemd-resolved: %s", e.message ? e.message : strerror(-r));
    sd_bus_error_free(&e);
    sd_bus_message_unref(m);
    return MIN(r, 0);
}

static int set_server(sd_bus *bus, int link, const char *server, struct err *err)
{
    sd_bus_message *m = NULL;
    struct in6_addr at;
    bool v4 = inet_pton(AF_INET, server, &at) == 1;
    int r = v4 || inet_pton(AF_INET6, server, &at) == 1 ? new_method_call(bus, "SetLinkDNS", &m)
                                                        : -EINVAL;
    if (r >= 0)
        r = sd_bus_message_append(m, "i", link);
    if (r >= 0)
        r = sd_bus_message_open_container(m, 'a', "(iay)");
    if (r >= 0)
        r = sd_bus_message_open_container(m, 'r', "iay");
    if (r >= 0)
        r = sd_bus_message_append(m, "i", v4 ? AF_INET : AF_INET6);
    if (r >= 0)
        r = sd_bus_message_append_array(m, 'y', &at, v4 ? 4 : 16);
    if (r >= 0)
        r = sd_bus_message_close_container(m);
    if (r >= 0)
        r = sd_bus_message_close_container(m);
    if (r >= 0)
        return call_method(bus, m, err);
    sd_bus_message_unref(m);
    return err_errno(err, r, "name server %s", server);
}

static int call_with_args(sd_bus *bus, struct err *err, const char *method, const char *format, ...)
{
    sd_bus_message *m = NULL;
    va_list ap;
    int r = new_method_call(bus, method, &m);
    va_start(ap, format);
    if (r >= 0)
        r = sd_bus_message_appendv(m, format, ap);
    va_end(ap);
    if (r >= 0)
        return call_method(bus, m, err);
    sd_bus_message_unref(m);
    return err_errno(err, r, "%s", method);
}

/* Checks for systemd-resolved without activating it. */
static bool is_running(sd_bus *bus)
{
    int there = 0;
    sd_bus_message *m = NULL;
    if (sd_bus_call_method(bus, "org.freedesktop.DBus", "/org/freedesktop/DBus",
                           "org.freedesktop.DBus", "NameHasOwner", NULL, &m, "s", SERVICE) >= 0)
        (void)sd_bus_message_read(m, "b", &there);
    sd_bus_message_unref(m);
    return there;
}

bool resolved_is_running(void)
{
    cleanup_bus sd_bus *bus = NULL;
    return sd_bus_open_system(&bus) >= 0 && is_running(bus);
}

struct server_count {
    size_t own, others;
};

/* The entries are told apart by address, because one on the loopback has the index of "lo". */
static struct server_count count_servers(sd_bus *bus, const char *property, const char *own)
{
    struct server_count n = {0};
    struct in6_addr wanted;
    const size_t wanted_size = inet_pton(AF_INET, own, &wanted) == 1    ? sizeof(struct in_addr)
                               : inet_pton(AF_INET6, own, &wanted) == 1 ? sizeof(wanted)
                                                                        : 0;
    sd_bus_message *m = NULL;
    const void *address;
    size_t size;
    if (sd_bus_get_property(bus, SERVICE, OBJECT, MANAGER, property, NULL, &m, "a(iiay)") >= 0 &&
        sd_bus_message_enter_container(m, 'a', "(iiay)") > 0)
        while (sd_bus_message_enter_container(m, 'r', "iiay") > 0 &&
               sd_bus_message_skip(m, "ii") >= 0 &&
               sd_bus_message_read_array(m, 'y', &address, &size) >= 0 &&
               sd_bus_message_exit_container(m) >= 0) {
            const bool is_own = size == wanted_size && memcmp(address, &wanted, size) == 0;
            n.own += is_own;
            n.others += !is_own;
        }
    sd_bus_message_unref(m);
    return n;
}

/* The server comes last, so that no other query reaches it meanwhile. */
static int set_route(sd_bus *bus, int link, const char *server, const char *domain, struct err *err)
{
    int r = call_with_args(bus, err, "SetLinkDomains", "ia(sb)", link, 1, domain, true);
    if (r == 0)
        r = call_with_args(bus, err, "SetLinkDefaultRoute", "ib", link, false);
    if (r < 0)
        return r;
    (void)call_with_args(bus, NULL, "SetLinkDNSSEC", "is", link, "no");
    (void)call_with_args(bus, NULL, "SetLinkDNSOverTLS", "is", link, "no");
    return set_server(bus, link, server, err);
}

int resolved_route(int link, const char *server, const char *domain, bool is_repeated,
                   struct err *err)
{
    cleanup_bus sd_bus *bus = NULL;
    int r = sd_bus_open_system(&bus);
    if (is_repeated && (r < 0 || !is_running(bus)))
        return 0;
    if (r < 0)
        return err_errno(err, r, "cannot reach the system bus");
    const bool has_fallback = count_servers(bus, "FallbackDNS", server).others;
    const struct server_count servers = count_servers(bus, "DNS", server);
    if (has_fallback && !servers.others) {
        if (servers.own)
            (void)call_with_args(bus, NULL, "RevertLink", "i", link);
        r = err_set(err, -EBUSY,
                    "systemd-resolved has only its fallback servers, and would stop using them; "
                    "name a server with DNS= in /etc/systemd/resolved.conf");
    } else {
        r = is_repeated && servers.own ? 0 : set_route(bus, link, server, domain, err);
    }
    return r == 0 && has_fallback ? RESOLVED_HAS_FALLBACK : r;
}

int resolved_revert_link(int link, struct err *err)
{
    cleanup_bus sd_bus *bus = NULL;
    int r = sd_bus_open_system(&bus);
    if (r < 0)
        return err_errno(err, r, "cannot reach the system bus");
    return call_with_args(bus, err, "RevertLink", "i", link);
}

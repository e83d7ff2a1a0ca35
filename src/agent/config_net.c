// SPDX-License-Identifier: Apache-2.0
/* Names, addresses and ports in the configuration: what others are to know this agent by, and it
 * them. */
#include <errno.h>
#include <ctype.h>

#include "agent/config_parts.h"
#include "agent/listen.h"
#include "fingerprint/links.h"
#include "helper/address.h"
#include "model/json.h"
#include "model/node.h"
#include "template/address_template.h"

/* Region and datacenter stand in job files, certificates and URLs; there `*` is a pattern. */
static int check_names(const struct agent_config *c, struct err *err)
{
    const char *const *names[] = {&c->region, &c->datacenter};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const char *p = nonull(*names[i]);
        if (!*p)
            return config_refuse(c, names[i], err, "must not be empty");
        while (*p && !isspace((unsigned char)*p) && !iscntrl((unsigned char)*p) && *p != '*')
            p++;
        if (*p)
            return config_refuse(c, names[i], err,
                                 "contains invalid characters (blanks, control characters or '*')");
    }
    return 0;
}

static int refuse_place(const struct agent_config *c, const void *member, const char *place,
                        struct err *err)
{
    return config_refuse(c, member, err,
                         "wants an IP address or a name, with or without a port up to 65535, such "
                         "as \"10.0.0.1:4647\"; found \"%s\"",
                         nonull(place));
}

static int check_places(const struct agent_config *c, struct err *err)
{
    const char *const *own[] = {&c->advertise.http, &c->advertise.rpc, &c->advertise.serf};
    const struct strs *const others[] = {&c->client.servers,
                                         &c->client.server_join.retry_join,
                                         &c->client.server_join.start_join,
                                         &c->server.retry_join,
                                         &c->server.start_join,
                                         &c->server.server_join.retry_join,
                                         &c->server.server_join.start_join};
    const char *const *sinks[] = {&c->telemetry.statsd_address, &c->telemetry.statsite_address,
                                  &c->telemetry.datadog_address};
    for (size_t i = 0; i < ARRAY_LEN(sinks); i++)
        if (!isempty(*sinks[i]) && !address_is_place(*sinks[i]))
            return refuse_place(c, sinks[i], *sinks[i], err);
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (!isempty(*own[i]) && !address_is_place(*own[i]))
            return refuse_place(c, own[i], *own[i], err);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        for (size_t k = 0; k < others[i]->n; k++)
            if (!address_is_place(others[i]->items[k]))
                return refuse_place(c, others[i], others[i]->items[k], err);
    return 0;
}

static int check_port_list(const struct agent_config *c, const void *member, const char *list,
                           struct err *err)
{
    for (const char *p = nonull(list), *next = p; *p; p = next) {
        int64_t from, to;
        if (!range_next(&next, &from, &to) || from < 1 || to > 65535)
            return config_refuse(c, member, err,
                                 "wants ports and ranges as in \"22,80,8500-8600\", found \"%.*s\"",
                                 (int)strcspn(p, ", "), p);
    }
    return 0;
}

static int check_dynamic_ports(const struct agent_config *c, struct err *err)
{
    int64_t min = c->client.min_dynamic_port, max = c->client.max_dynamic_port;
    return !min || !max || min <= max
               ? 0
               : config_refuse(c, &c->client.min_dynamic_port, err,
                               "= %lld is higher than client.max_dynamic_port = %lld",
                               (long long)min, (long long)max);
}

static int check_reserved_ports(const struct agent_config *c, struct err *err)
{
    const char *const *own = &c->client.reserved.reserved_ports;
    int r = check_port_list(c, own, *own, err);
    if (r == 0)
        r = check_port_list(c, &c->client.override_host_ports, c->client.override_host_ports, err);
    const char *const *privileged = &c->client.socket_activation.privileged_ports;
    if (r == 0)
        r = check_port_list(c, privileged, *privileged, err);
    for (size_t i = 0; r == 0 && i < c->client.host_network.n; i++) {
        const struct host_network *h = c->client.host_network.items[i].value;
        r = check_port_list(c, &c->client.host_network, h->reserved_ports, err);
    }
    return r;
}

static int read_addresses(struct arena *a, struct val *ret, struct err *err)
{
    cleanup_buf struct buf json = {0};
    struct links links;
    int r = links_read(a, &links, err);
    if (r < 0)
        return r;
    links_write_addresses(&links, &json);
    return json.failed ? -ENOMEM : val_from_json(a, buf_str(&json), ret, err);
}

int config_find_addresses(struct arena *a, struct agent_config *c, struct err *err)
{
    const char **members[] = {&c->bind_addr,      &c->addresses.http,          &c->addresses.rpc,
                              &c->addresses.serf, &c->advertise.http,          &c->advertise.rpc,
                              &c->advertise.serf, &c->client.network_interface};
    struct val addresses = val_null();
    struct err why = {{0}};
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        if (!is_address_template(*members[i]))
            continue;
        int r = addresses.type == VAL_LIST ? 0 : read_addresses(a, &addresses, err);
        if (r < 0)
            return r;
        if (address_template(a, addresses, *members[i], members[i], &why) < 0)
            return config_refuse(c, members[i], err, "= \"%s\": %s", *members[i], why.text);
    }
    return 0;
}

static int check_bridge(const struct agent_config *c, struct err *err)
{
    struct subnet subnet;
    struct err why = {{0}};
    const char *const *name = &c->client.bridge_network_name;
    const char *const *four = &c->client.bridge_network_subnet,
                      *const *six = &c->client.bridge_network_subnet_ipv6;
    if (!bridge_name_is_valid(*name))
        return config_refuse(c, name, err, "= \"%s\" is no name of an interface", nonull(*name));
    if (subnet_parse(*four, NULL, &subnet, &why) < 0)
        return config_refuse(c, four, err, "= %s", why.text);
    if (subnet_parse(*four, *six, &subnet, &why) < 0)
        return config_refuse(c, six, err, "= %s", why.text);
    const char *const *ports = &c->client.bridge_network_source_ports;
    if (source_ports_parse(*ports, &(struct source_ports){0}, &why) < 0)
        return config_refuse(c, ports, err, "= %s", why.text);
    return 0;
}

int config_warn_source_ports(struct arena *a, struct agent_config *c)
{
    struct source_ports p;
    if (!c->client.enabled ||
        source_ports_parse(c->client.bridge_network_source_ports, &p, NULL) < 0)
        return 0;
    const int64_t own[] = {c->ports.http, c->ports.rpc, c->ports.serf};
    bool overlaps = c->client.max_dynamic_port >= p.min && c->client.min_dynamic_port <= p.max;
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        overlaps |= own[i] >= p.min && own[i] <= p.max;
    if (!overlaps)
        return 0;
    return strs_add(
        a, &c->warnings,
        "the agent's ports or the dynamic ports overlap client.bridge_network_source_ports, so a "
        "task on the bridge can intercept their traffic");
}

int config_warn_gossip(struct arena *a, struct agent_config *c)
{
    const char *bind = isempty(c->addresses.serf) ? c->bind_addr : c->addresses.serf;
    /* Without TLS, the agent already warns that its RPC port is open. */
    if (!c->server.enabled || !c->tls.rpc || !c->ports.serf || !isempty(c->server.encrypt) ||
        address_is_loopback(bind))
        return 0;
    const char *dir = config_server_dir(a, c);
    const char *keyring = dir ? arena_printf(a, "%s/serf.keyring", dir) : NULL;
    if (!keyring)
        return -ENOMEM;
    if (access(keyring, F_OK) == 0) /* The key of an earlier start remains in use. */
        return 0;
    return strs_add(a, &c->warnings,
                    "server.encrypt is not set, and TLS does not protect gossip: give all servers "
                    "the same key from `nomad operator gossip keyring generate`");
}

int config_check_net(const struct agent_config *c, struct err *err)
{
    int r = check_names(c, err);
    if (r == 0)
        r = check_places(c, err);
    if (r == 0)
        r = check_dynamic_ports(c, err);
    if (r == 0)
        r = check_bridge(c, err);
    return r == 0 ? check_reserved_ports(c, err) : r;
}

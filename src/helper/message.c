// SPDX-License-Identifier: Apache-2.0
#include "helper/message.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>

#include "helper/address.h"
#include "helper/cni.h"
#include "model/table.h"

#define N CHG_NONE

#define S struct helper_port
static const struct field port_fields[] = {
    F(1, address, "Address", NULL, FT_STR, N),
    F(2, host, "Host", NULL, FT_INT, N),
    F(3, inside, "Inside", NULL, FT_INT, N),
    F(4, overrides_listener, "OverridesListener", NULL, FT_BOOL, N),
};
static SCHEMA(port_of_schema, "HelperPort", port_fields);
#undef S

#define S struct helper_network
static const struct field network_fields[] = {
    F(1, alloc, "Alloc", NULL, FT_UUID, N),
    F(2, address, "Address", NULL, FT_STR, N),
    F(3, address6, "AddressIPv6", NULL, FT_STR, N),
    F(4, ports, "Ports", NULL, FT_OBJS, N, .sub = &port_of_schema),
    F(5, process, "Process", NULL, FT_INT, N),
    F(6, withdrawn, "Withdrawn", NULL, FT_OBJS, N, .sub = &port_of_schema),
    F(7, outdated_addresses, "OutdatedAddresses", NULL, FT_STRS, N),
};
static SCHEMA(network_schema, "HelperNetwork", network_fields);
#undef S

#define S struct helper_bridge
static const struct field bridge_fields[] = {
    F(1, name, "Name", NULL, FT_STR, N),
    F(2, subnet, "Subnet", NULL, FT_STR, N),
    F(3, subnet6, "SubnetIPv6", NULL, FT_STR, N),
    F(4, source_ports, "SourcePorts", NULL, FT_STR, N),
};
static SCHEMA(bridge_schema, "HelperBridge", bridge_fields);
#undef S

#define S struct helper_plugins
static const struct field plugins_fields[] = {
    F(1, name, "Name", NULL, FT_STR, N),         F(2, config_dir, "ConfigDir", NULL, FT_STR, N),
    F(3, path, "Path", NULL, FT_STR, N),         F(4, args, "Args", NULL, FT_STR, N),
    F(5, ran_before, "Again", NULL, FT_BOOL, N),
};
static SCHEMA(plugins_schema, "HelperPlugins", plugins_fields);
#undef S

#define S struct helper_directory
static const struct field directory_fields[] = {
    F(1, base, "Base", NULL, FT_STR, N), F(2, path, "Path", NULL, FT_STR, N),
    F(3, mb, "MB", NULL, FT_INT, N),     F(4, uid, "UID", NULL, FT_INT, N),
    F(5, gid, "GID", NULL, FT_INT, N),   F(6, mode, "Mode", NULL, FT_INT, N),
};
static SCHEMA(directory_schema, "HelperDirectory", directory_fields);
#undef S

#define S struct helper_volume
static const struct field volume_fields[] = {
    F(1, base, "Base", NULL, FT_STR, N),       F(2, path, "Path", NULL, FT_STR, N),
    F(3, project, "Project", NULL, FT_INT, N), F(4, bytes, "Bytes", NULL, FT_INT, N),
    F(5, fresh, "Fresh", NULL, FT_BOOL, N),
};
static SCHEMA(volume_of_schema, "HelperVolume", volume_fields);
#undef S

static const char *const verbs[] = {
    [HELPER_PROBE] = "probe",         [HELPER_ADD] = "add",
    [HELPER_REMOVE] = "remove",       [HELPER_LIST] = "list",
    [HELPER_KEEP] = "keep",           [HELPER_CLEAR] = "clear",
    [HELPER_MOUNT_TMPFS] = "hide",    [HELPER_UNMOUNT_TMPFS] = "show",
    [HELPER_LIMIT_VOLUME] = "limit",  [HELPER_DNS] = "dns",
    [HELPER_FILTER_SOCKET] = "filter"};
static const struct enum_def verb_texts = {verbs, ARRAY_LEN(verbs)};

#define S struct helper_request
static const struct field request_fields[] = {
    F(1, verb, "Verb", NULL, FT_ENUM, N, .texts = &verb_texts),
    F(2, bridge, "Bridge", NULL, FT_OBJ, N, .sub = &bridge_schema),
    F(3, networks, "Networks", NULL, FT_OBJS, N, .sub = &network_schema),
    F(4, plugins, "Plugins", NULL, FT_OBJ, N, .sub = &plugins_schema),
    F(5, directories, "Directories", NULL, FT_OBJS, N, .sub = &directory_schema),
    F(6, volume, "Volume", NULL, FT_OBJ, N, .sub = &volume_of_schema),
    F(7, dns_addresses, "DNSAddresses", NULL, FT_STRS, N),
    F(8, dns_port, "DNSPort", NULL, FT_INT, N),
};
SCHEMA(helper_request_schema, "HelperRequest", request_fields);
#undef S

#define S struct helper_response
static const struct field response_fields[] = {
    F(1, error, "Error", NULL, FT_INT, N),
    F(2, text, "Text", NULL, FT_STR, N),
    F(3, interface, "Interface", NULL, FT_STR, N),
    F(4, address, "Address", NULL, FT_STR, N),
    F(5, address6, "AddressIPv6", NULL, FT_STR, N),
    F(6, allocs, "Allocs", NULL, FT_UUIDS, N),
    F(7, warnings, "Obstacles", NULL, FT_STRS, N),
    F(8, state, "State", NULL, FT_UINT, N),
    F(9, answered, "Answered", NULL, FT_BOOL, N),
    F(10, used, "Used", NULL, FT_INT, N),
    F(11, dns, "DNS", NULL, FT_OBJ, N, .sub = &dns_schema),
};
SCHEMA(helper_response_schema, "HelperAnswer", response_fields);
#undef S

/* ---- validation ---- */

static bool is_address(int family, const char *text)
{
    struct in6_addr ip;
    return inet_pton(family, nonull(text), &ip) == 1;
}

static int check_port(const struct helper_port *p, struct err *err)
{
    if (p->host < 1 || p->host > 65535 || p->inside < 1 || p->inside > 65535)
        return err_set(err, -EINVAL, "port %lld to %lld is out of range", (long long)p->host,
                       (long long)p->inside);
    if (!isempty(p->address) && !is_address(AF_INET, p->address) &&
        !is_address(AF_INET6, p->address))
        return err_set(err, -EINVAL, "\"%s\" is no address of this host", p->address);
    return 0;
}

static int check_network(const struct helper_network *n, struct err *err)
{
    if (uuid_is_zero(&n->alloc))
        return err_set(err, -EINVAL, "a network needs an allocation");
    if ((!isempty(n->address) && !is_address(AF_INET, n->address)) ||
        (!isempty(n->address6) && !is_address(AF_INET6, n->address6)))
        return err_set(err, -EINVAL, "address of %s", UUID_Z(&n->alloc));
    if (n->process < 0 || n->process > INT32_MAX)
        return err_set(err, -EINVAL, "process %lld", (long long)n->process);
    int r = 0;
    for (size_t i = 0; r == 0 && i < n->ports.n; i++)
        r = check_port(n->ports.items[i], err);
    for (size_t i = 0; r == 0 && i < n->withdrawn.n; i++)
        r = check_port(n->withdrawn.items[i], err);
    return r;
}

static int check_bridge(const struct helper_bridge *b, struct err *err)
{
    struct subnet subnet;
    if (!bridge_name_is_valid(b->name))
        return err_set(err, -EINVAL, "bridge name \"%s\": 1 to 15 letters, digits, \"-\", \"_\"",
                       nonull(b->name));
    const int r = source_ports_parse(b->source_ports, &(struct source_ports){0}, err);
    return r < 0 ? r : subnet_parse(b->subnet, b->subnet6, &subnet, err);
}

static int check_plugins(const struct helper_request *q, struct err *err)
{
    const struct helper_plugins *p = q->plugins;
    if ((q->verb != HELPER_ADD && q->verb != HELPER_REMOVE) || q->bridge)
        return err_set(err, -EINVAL, "plugins only add and remove networks, and without a bridge");
    if (!cni_name_is_valid(p->name))
        return err_set(err, -EINVAL, "\"%s\" is no name of a network", nonull(p->name));
    if (!has_prefix(p->config_dir, "/") || !has_prefix(p->path, "/"))
        return err_set(err, -EINVAL, "directories of CNI plugins have to be absolute");
    return 0;
}

static int check_directories(const struct helper_request *q, struct err *err)
{
    if (q->directories.n < 1 || q->directories.n > HELPER_NETWORKS_MAX)
        return err_set(err, -EINVAL, "%zu directories in a request", q->directories.n);
    OBJS_FOR (const struct helper_directory, d, q->directories)
        if (!has_prefix(d->base, "/") || isempty(d->path) || *d->path == '/' ||
            (q->verb == HELPER_MOUNT_TMPFS && (d->mb < 1 || d->mb > INT32_MAX || d->uid < 0 ||
                                               d->gid < 0 || d->mode < 0 || d->mode > 0777)))
            return err_set(err, -EINVAL, "directory \"%s\" of \"%s\"", nonull(d->path),
                           nonull(d->base));
    return 0;
}

static int check_volume(const struct helper_volume *v, struct err *err)
{
    if (!v || !has_prefix(v->base, "/") || isempty(v->path) || *v->path == '/' || v->project < 0 ||
        v->project > UINT32_MAX || v->bytes < -1)
        return err_set(err, -EINVAL, "volume \"%s\" of \"%s\"", v ? nonull(v->path) : "",
                       v ? nonull(v->base) : "");
    return 0;
}

static int check_dns(const struct helper_request *q, struct err *err)
{
    for (size_t i = 0; i < q->dns_addresses.n; i++)
        if (!is_address(AF_INET, q->dns_addresses.items[i]))
            return err_set(err, -EINVAL, "\"%s\" is no IPv4 address",
                           nonull(q->dns_addresses.items[i]));
    return check_port(&(struct helper_port){.host = q->dns_port, .inside = q->dns_port}, err);
}

static int check_request(const struct helper_request *q, struct err *err)
{
    bool one = q->verb == HELPER_ADD || q->verb == HELPER_REMOVE;
    int r = 0;
    if (q->verb < 0 || q->verb >= HELPER_VERB_MAX)
        return err_set(err, -EINVAL, "this helper does not know request %d", q->verb);
    if (q->bridge && (q->verb == HELPER_MOUNT_TMPFS || q->verb == HELPER_UNMOUNT_TMPFS ||
                      q->verb == HELPER_LIMIT_VOLUME || q->verb == HELPER_DNS))
        return err_set(err, -EINVAL, "request \"%s\" takes no bridge", verbs[q->verb]);
    if (q->verb == HELPER_MOUNT_TMPFS || q->verb == HELPER_UNMOUNT_TMPFS)
        return check_directories(q, err);
    if (q->directories.n)
        return err_set(err, -EINVAL, "request \"%s\" takes no directories", verbs[q->verb]);
    if (q->verb == HELPER_LIMIT_VOLUME)
        return check_volume(q->volume, err);
    if (q->verb == HELPER_FILTER_SOCKET)
        return q->bridge || q->networks.n ? err_set(err, -EINVAL, "a socket has no network") : 0;
    if (q->verb == HELPER_DNS)
        return check_dns(q, err);
    if ((one && q->networks.n != 1) || q->networks.n > HELPER_NETWORKS_MAX)
        return err_set(err, -EINVAL, "%zu networks in a request", q->networks.n);
    if (!q->bridge && q->verb != HELPER_ADD && q->verb != HELPER_REMOVE)
        return err_set(err, -EINVAL, "a bridge is missing");
    if (q->bridge)
        r = check_bridge(q->bridge, err);
    if (r == 0 && q->plugins)
        r = check_plugins(q, err);
    for (size_t i = 0; r == 0 && i < q->networks.n; i++)
        r = check_network(q->networks.items[i], err);
    return r;
}

int helper_request_read(struct arena *a, struct str bytes, struct helper_request **ret,
                        struct err *err)
{
    void *q = NULL;
    struct reader in = reader_of(bytes.p, bytes.n);
    int r = model_decode(&helper_request_schema, a, &in, &q);
    if (r < 0)
        return err_errno(err, r, "request");
    r = check_request(q, err);
    if (r == 0)
        *ret = q;
    return r;
}

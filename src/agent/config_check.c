// SPDX-License-Identifier: Apache-2.0
/* What no single setting can say: which of them do not go together. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "agent/audit.h"
#include "agent/config_parts.h"
#include "agent/listen.h"
#include "agent/log_outputs.h"
#include "base/address.h"
#include "client/fetch/fetch.h"
#include "client/volume_config.h"
#include "drivers/command.h"
#include "drivers/table.h"
#include "model/cluster.h"
#include "raft/types.h"
#include "server/keys/authority.h"
#include "server/server.h"

static int check_log(const struct agent_config *c, struct err *err)
{
    if (log_level_of(c) < 0)
        return config_refuse(c, &c->log_level, err,
                             "\"%s\" is not known (TRACE, DEBUG, INFO, WARN, ERROR, OFF)",
                             c->log_level);
    if (c->enable_syslog && log_facility(c->syslog_facility) < 0)
        return config_refuse(c, &c->syslog_facility, err, "\"%s\" is not known (LOCAL0, DAEMON …)",
                             c->syslog_facility);
    return 0;
}

static int check_telemetry(const struct agent_config *c, struct err *err)
{
    const struct strs *l = &c->telemetry.prefix_filter;
    const char *const *format = &c->telemetry.timestamp_format;
    if (!streq(*format, "both") && !streq(*format, "nomad") && !streq(*format, "rfc3339"))
        return config_refuse(c, format, err,
                             "wants \"both\", \"nomad\" or \"rfc3339\", found \"%s\"",
                             nonull(*format));
    for (size_t i = 0; i < l->n; i++)
        if (*l->items[i] != '+' && *l->items[i] != '-')
            return config_refuse(c, l, err, "wants `+` or `-` before each name, found \"%s\"",
                                 l->items[i]);
    return 0;
}

static int check_paths(const struct agent_config *c, struct err *err)
{
    const char *const *paths[] = {&c->data_dir,
                                  &c->server.data_dir,
                                  &c->client.alloc_dir,
                                  &c->client.state_dir,
                                  &c->client.host_volumes_dir,
                                  &c->client.host_volume_plugin_dir,
                                  &c->server.snapshot.directory};
    if (isempty(c->data_dir))
        return err_set(err, -EINVAL,
                       "Must specify \"data_dir\" config option or \"data-dir\" CLI flag");
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        if (!isempty(*paths[i]) && (*paths[i])[0] != '/')
            return config_refuse(c, paths[i], err, "must be an absolute path, found \"%s\"",
                                 *paths[i]);
    return 0;
}

static int check_roles(const struct agent_config *c, struct err *err)
{
    if (!c->server.enabled && !c->client.enabled)
        return err_set(err, -EINVAL,
                       "Must specify either server, client or dev mode for the agent.");
    if (!c->server.enabled && c->server.bootstrap_expect)
        return config_refuse(c, &c->server.bootstrap_expect, err,
                             "requires server mode to be enabled");
    if (c->server.bootstrap_expect > 1 && c->dev)
        return config_refuse(c, &c->server.bootstrap_expect, err,
                             "= %lld does not go with -dev, whose server is always alone",
                             (long long)c->server.bootstrap_expect);
    return 0;
}

/* A client that is given no servers depends on Consul to find them. */
static int check_servers(struct arena *a, struct agent_config *c, struct err *err)
{
    if (c->server.enabled || c->client.servers.n || c->client.server_join.retry_join.n ||
        c->client.server_join.start_join.n)
        return 0;
    if (!c->consul.client_auto_join || isempty(c->consul.address))
        return config_refuse(c, &c->client.servers, err,
                             "is empty, and the consul block turns off the search for servers");
    if (agent_config_names(c, "consul"))
        return 0;
    return strs_add(a, &c->warnings,
                    "client.servers is empty: the client looks for servers in the Consul agent "
                    "of this machine");
}

static int check_scheduling(const struct agent_config *c, struct err *err)
{
    const char *const *algorithm = &c->server.default_scheduler_config.scheduler_algorithm;
    const int64_t *priority = &c->server.job_default_priority;
    int32_t known;
    if (enum_parse(&scheduler_algorithm_texts, str_of(nonull(*algorithm)), &known) < 0)
        return config_refuse(c, algorithm, err, "\"%s\" is not known (binpack, spread)",
                             nonull(*algorithm));
    if (c->client.pressure_threshold < 0 || c->client.pressure_threshold > 100)
        return config_refuse(c, &c->client.pressure_threshold, err,
                             "is a percentage from 0 to 100");
    if (*priority >= c->server.job_max_priority)
        return config_refuse(c, priority, err, "= %lld is not below server.job_max_priority",
                             (long long)*priority);
    return 0;
}

static int check_introduction(const struct agent_config *c, struct err *err)
{
    const char *const *rule = &c->server.client_introduction.enforcement;
    const nsec_t *ttl = &c->server.client_introduction.default_identity_ttl;
    int32_t known;
    if (enum_parse(&introduction_texts, str_of(nonull(*rule)), &known) < 0)
        return config_refuse(c, rule, err, "\"%s\" is not known (none, warn, strict)",
                             nonull(*rule));
    if (*ttl > c->server.client_introduction.max_identity_ttl)
        return config_refuse(c, ttl, err, "is more than max_identity_ttl");
    return 0;
}

static int check_ports(const struct agent_config *c, struct err *err)
{
    const int64_t *ports[] = {&c->ports.http, &c->ports.rpc, &c->ports.serf};
    for (size_t i = 1; i < ARRAY_LEN(ports); i++)
        for (size_t k = 0; k < i; k++)
            if (*ports[i] && *ports[i] == *ports[k])
                return config_refuse(c, ports[i], err, "and %s are both %lld",
                                     k == 0 ? "ports.http" : "ports.rpc", (long long)*ports[i]);
    return 0;
}

static int check_raft_address(const struct agent_config *c, struct err *err)
{
    const size_t max = sizeof(((struct raft_server *)0)->address) - 1;
    const char *address = nonull(c->advertise.rpc);
    const size_t port = address_split(address).port.n ? 0 : strlen(":65535");
    if (!c->server.enabled || strlen(address) + port <= max)
        return 0;
    return config_refuse(c, &c->advertise.rpc, err, "must not exceed %zu bytes with its port", max);
}

static int check_addresses(struct arena *a, const struct agent_config *c, struct err *err)
{
    const char *const *single[] = {&c->bind_addr, &c->addresses.rpc, &c->addresses.serf};
    struct strs list;
    for (size_t i = 0; i < ARRAY_LEN(single); i++)
        if (!isempty(*single[i]) && !address_is_ip(*single[i]))
            return config_refuse(c, single[i], err, "wants an IP address, found \"%s\"",
                                 *single[i]);
    if (listen_addresses(a, c, &list) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < list.n; i++)
        if (!address_is_ip(list.items[i]) && !address_is_socket(list.items[i]))
            return config_refuse(c, &c->addresses.http, err,
                                 "wants IP addresses or unix:///absolute/path, found \"%s\"",
                                 list.items[i]);
    const char *mode = c->addresses.http_socket_mode;
    if (isempty(mode) || strspn(mode, "01234567") != strlen(mode) || strlen(mode) > 4)
        return config_refuse(c, &c->addresses.http_socket_mode, err,
                             "wants a mode in octal, such as \"0660\", found \"%s\"", nonull(mode));
    return check_raft_address(c, err);
}

static int check_tls(const struct agent_config *c, struct err *err)
{
    const struct {
        const char *const *file;
        bool needed;
    } files[] = {
        {&c->tls.ca_file, c->tls.rpc || c->tls.verify_https_client},
        {&c->tls.cert_file, c->tls.rpc || c->tls.http},
        {&c->tls.key_file, c->tls.rpc || c->tls.http},
    };
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (files[i].needed && isempty(*files[i].file))
            return config_refuse(c, files[i].file, err, "is needed for TLS");
    if (c->tls.auto_renew && !(c->tls.rpc && c->tls.verify_server_hostname))
        return config_refuse(c, &c->tls.auto_renew, err,
                             "requires tls.rpc and tls.verify_server_hostname");
    for (size_t i = 0; i < c->tls.additional_names.n; i++)
        if (!authority_accepts_name(c->tls.additional_names.items[i]))
            return config_refuse(c, &c->tls.additional_names, err,
                                 "contains \"%s\", which is neither a DNS name nor an IP address",
                                 nonull(c->tls.additional_names.items[i]));
    return 0;
}

static int check_headers(const struct agent_config *c, struct err *err)
{
    const struct smap *m = &c->http_api_response_headers;
    for (size_t i = 0; i < m->n; i++)
        if (!*m->items[i].key || strpbrk(m->items[i].key, ": \t\r\n") ||
            strpbrk(nonull(m->items[i].value), "\r\n"))
            return config_refuse(c, m, err, "has a header that HTTP does not allow: \"%s\"",
                                 m->items[i].key);
    return 0;
}

/* As in Nomad, the plugin's block enables it. A block with a mistyped filter does not. */
static void enable_usb_by_its_block(struct agent_config *c)
{
    if (c->has_usb_block && !agent_config_names(c, "plugin.usb.config.enabled"))
        c->client.devices.usb.enabled = !c->usb_error;
}

static int check_plugins(struct agent_config *c, struct err *err)
{
    size_t n;
    const struct driver *const *all = driver_all(&n);
    const void *member;
    struct err why;
    for (size_t i = 0; i < n; i++)
        if (driver_settings_check(all[i], agent_config_of_driver(c, i), &member, &why) < 0)
            return config_refuse(c, member, err, "%s", why.text);
    enable_usb_by_its_block(c);
    if (c->usb_error && c->client.devices.usb.enabled)
        return err_set(err, -EINVAL, "%s\nA mistyped filter could offer every USB device to jobs.",
                       c->usb_error);
    if (device_settings_check(&c->client.devices, &member, &why) < 0)
        return config_refuse(c, member, err, "%s", why.text);
    return 0;
}

/* An option is a word like any other here: what nobody reads is said. */
static int check_options(struct arena *a, struct agent_config *c)
{
    static const char *const known[] = {
        DRIVERS_OPTION,         "driver.allowlist",      "driver.denylist",
        "driver.whitelist",     "driver.blacklist",      "fingerprint.allowlist",
        "fingerprint.denylist", "fingerprint.whitelist", "fingerprint.blacklist",
        "user.denylist",        "user.blacklist",        "user.checked_drivers",
        "env.denylist",         "env.blacklist",         "secret.env.allowlist",
        "secret.env.denylist",
    };
    const struct smap *m = &c->client.options;
    int r = 0;
    for (size_t i = 0; r == 0 && i < m->n; i++) {
        size_t k = 0;
        while (k < ARRAY_LEN(known) && !streq(known[k], m->items[i].key))
            k++;
        if (k < ARRAY_LEN(known) || setting_by_legacy_option(m->items[i].key))
            continue;
        const char *near = nearest_name(str_of(m->items[i].key), known, ARRAY_LEN(known));
        const char *text =
            arena_printf(a, "client.options: \"%s\" has no effect%s%s%s", m->items[i].key,
                         near ? "; did you mean \"" : "", nonull(near), near ? "\"?" : "");
        r = text ? strs_add(a, &c->warnings, text) : -ENOMEM;
    }
    return r;
}

/* Of a sink, what would surprise only when it is written to. */
static int check_audit(const struct agent_config *c, struct err *err)
{
    for (size_t i = 0; i < c->audit.sink.n; i++) {
        const char *name = c->audit.sink.items[i].key;
        const struct audit_sink *s = c->audit.sink.items[i].value;
        const char *what =
            !streq(s->type, "file") && !streq(s->type, "journal")
                ? "type must be \"file\" or \"journal\""
            : !streq(s->format, "json") ? "format must be \"json\""
            : !streq(s->delivery_guarantee, "enforced") &&
                    !streq(s->delivery_guarantee, "best-effort")
                ? "delivery_guarantee must be \"enforced\" or \"best-effort\""
            : !*s->mode || strspn(s->mode, "01234567") != strlen(s->mode)
                ? "mode must be in octal, such as \"0600\""
            : !isempty(s->path) && *s->path != '/' ? "path must be absolute"
            : s->rotate_bytes < 0 || s->rotate_max_files < 0 || s->rotate_duration < 0
                ? "rotation takes no negative numbers"
                : NULL;
        if (what)
            return config_refuse(c, &c->audit.sink, err, "\"%s\": %s", name, what);
    }
    return 0;
}

static int check_sizes(const struct agent_config *c, struct err *err)
{
    const char *const *const sizes[] = {
        &c->client.artifact.http_max_size, &c->client.artifact.decompression_size_limit,
        &c->client.artifact.cache_size, &c->server.job_max_source_size};
    int64_t n;
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++)
        if (parse_size(str_of(nonull(*sizes[i])), &n) < 0)
            return config_refuse(c, sizes[i], err, "wants a size such as \"100GB\", found \"%s\"",
                                 nonull(*sizes[i]));
    return 0;
}

static int check_volumes(const struct agent_config *c, struct err *err)
{
    const struct omap *all = &c->client.host_volume;
    struct err why;
    for (size_t i = 0; i < all->n; i++)
        if (volume_config_check(all->items[i].key, all->items[i].value, &why) < 0)
            return config_refuse(c, all, err, "%s", why.text);
    return !isempty(c->client.host_volume_thin_pool) &&
                   volume_pool_check(c->client.host_volume_thin_pool, &why) < 0
               ? config_refuse(c, &c->client.host_volume_thin_pool, err, "%s", why.text)
               : 0;
}

/* These paths are mounted into the root of a download, which cannot be replaced itself. */
static int check_download_path(struct arena *a, const struct agent_config *c,
                               const struct strs *member, const char *path, struct err *err)
{
    return *path == '/' && !streq(path_clean(a, path), "/")
               ? 0
               : config_refuse(c, member, err, "wants absolute paths below /, found \"%s\"", path);
}

static int check_artifact_paths(struct arena *a, const struct agent_config *c, struct err *err)
{
    const struct strs *allowed = &c->client.artifact.allowed_paths,
                      *extra = &c->client.artifact.filesystem_isolation_extra_paths;
    int r = 0;
    for (size_t i = 0; r == 0 && i < allowed->n; i++)
        r = check_download_path(a, c, allowed, allowed->items[i], err);
    for (size_t i = 0; r == 0 && i < extra->n; i++)
        r = check_download_path(a, c, extra, fetch_extra_path(extra->items[i]), err);
    return r;
}

static int check_users(struct arena *a, struct agent_config *c, struct err *err)
{
    const int64_t *min = &c->client.users.dynamic_user_min,
                  *max = &c->client.users.dynamic_user_max;
    const bool has_range = *min >= 0 && agent_config_names(c, "client.users.dynamic_user_");
    if (!c->client.users.per_namespace)
        return has_range ? strs_add(a, &c->warnings,
                                    "client.users: the range has no effect without per_namespace")
                         : 0;
    if (*min < 1)
        return config_refuse(c, min, err, "must be at least 1 with per_namespace");
    if (*max < *min || *max > INT32_MAX)
        return config_refuse(c, max, err, "must be between dynamic_user_min and %d", INT32_MAX);
    return 0;
}

int agent_config_finish(struct arena *a, struct agent_config *c, struct err *err)
{
    char host[256];
    int r;
    if (c->dev) {
        c->server.enabled = c->client.enabled = true;
        c->telemetry.publish_node_metrics = c->telemetry.publish_allocation_metrics = true;
        if (isempty(c->data_dir))
            c->data_dir = DEV_DATA_DIR;
        if (!agent_config_names(c, "local_operators"))
            c->local_operators = "*";
    }
    if (isempty(c->name))
        c->name = gethostname(host, sizeof(host)) == 0 ? arena_strdup(a, host) : "localhost";
    if ((r = config_apply_legacy(a, c)) < 0 || (r = config_drop_discovery(a, c, err)) < 0)
        return r;
    if ((r = check_log(c, err)) < 0 || (r = config_find_addresses(a, c, err)) < 0 ||
        (r = check_paths(c, err)) < 0 || (r = check_telemetry(c, err)) < 0 ||
        (r = check_roles(c, err)) < 0 || (r = check_servers(a, c, err)) < 0 ||
        (r = check_scheduling(c, err)) < 0 || (r = check_introduction(c, err)) < 0 ||
        (r = check_ports(c, err)) < 0 || (r = config_check_net(c, err)) < 0 ||
        (r = check_headers(c, err)) < 0 || (r = check_tls(c, err)) < 0 ||
        (r = check_plugins(c, err)) < 0 || (r = check_options(a, c)) < 0 ||
        (r = check_sizes(c, err)) < 0 || (r = check_audit(c, err)) < 0 ||
        (r = check_volumes(c, err)) < 0 || (r = check_artifact_paths(a, c, err)) < 0 ||
        (r = check_users(a, c, err)) < 0 || (r = config_check_host(a, c, err)) < 0)
        return r;
    r = check_addresses(a, c, err);
    if (r == 0)
        r = config_warn_source_ports(a, c);
    if (r == 0)
        r = config_warn_gossip(a, c);
    if (r == 0)
        r = config_warn_dependent(a, c);
    return r == 0 ? config_warn_addresses(a, c) : r;
}

int config_finish_without_tls(struct arena *a, struct agent_config *c, struct err *err)
{
    const __auto_type tls = c->tls;
    c->tls.http = c->tls.rpc = c->tls.auto_renew = false;
    c->tls.additional_names.n = 0;
    const int r = agent_config_finish(a, c, err);
    c->tls = tls;
    return r;
}

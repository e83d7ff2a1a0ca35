// SPDX-License-Identifier: Apache-2.0
/* A container's logging driver. It runs in dockerd, as root and in the host's network, so a job
 * chooses its destination and credentials only with the operator's permission. */
#include <errno.h>

#include "drivers/docker/request.h"

/* No option of these names a destination. */
#define LOCAL_DRIVERS "json-file, local, journald, none"
/* Without options these write to the host's own log daemon. */
#define HOST_DRIVERS "syslog, fluentd"
#define FORMAT_OPTIONS                                                                             \
    "tag, labels, labels-regex, env, env-regex, mode, max-buffer-size, max-size, max-file, "       \
    "compress, syslog-facility, syslog-format, fluentd-async, fluentd-sub-second-precision"

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

/* dockerd executes a tag as a Go template, whose functions can make it allocate any amount. */
static bool has_only_fields(const char *tag)
{
    enum { TAG_BYTES_MAX = 1024 };
    for (const char *p = tag; (p = strstr(p, "{{"));) {
        p += 2 + strspn(p + 2, " -");
        if (*p++ != '.')
            return false;
        p += strspn(p, LETTERS);
        if (!has_prefix(p + strspn(p, " -"), "}}"))
            return false;
    }
    return strlen(tag) <= TAG_BYTES_MAX;
}

int request_check_logging(const struct request_env *e, const char *type, const struct smap *config)
{
    if (docker_trusts_jobs(e->o) || glob_matches_any(&e->o->allow_logging_drivers, type))
        return 0;
    if (!has_only_fields(nonull(smap_get(config, "tag"))))
        return err_set(
            e->err, -EPERM,
            "a logging tag may have only 1024 bytes of text and fields such as {{.Name}} on this "
            "node (allow_logging_drivers in the agent's configuration of the driver)");
    if (list_has(LOCAL_DRIVERS, type) || docker_uses_podman(e->o))
        return 0;
    bool allowed = !*type || list_has(HOST_DRIVERS, type) || streq(type, e->o->logging.type);
    for (size_t i = 0; allowed && i < config->n; i++)
        allowed = list_has(FORMAT_OPTIONS, config->items[i].key);
    return allowed ? 0
                   : err_set(e->err, -EPERM,
                             "logging driver \"%s\" with these options is not allowed on this node "
                             "(allow_logging_drivers in the agent's configuration of the driver)",
                             type);
}

/* Without a type, the daemon's default applies, which may be one of these. */
bool request_protects_log_name(const struct driver_host *h, const char *type)
{
    const struct docker_options *o = h->own.settings;
    return docker_separates_namespaces(o, h->acl) &&
           (!*type || list_has("journald, syslog", type)) &&
           !glob_matches_any(&o->allow_logging_drivers, type);
}

int request_prefix_log_tag(const struct request_env *e, const char *type, const struct smap *config,
                           struct smap *ret)
{
    struct smap all = {0};
    for (size_t i = 0; i < config->n; i++) {
        const char *key = config->items[i].key, *value = nonull(config->items[i].value);
        if (streq(key, "tag") && *value && !has_prefix(value, "nomad.") &&
            request_protects_log_name(e->host, type))
            value = arena_printf(e->a, "nomad.%s", value);
        if (!value || smap_set(e->a, &all, key, value) < 0)
            return -ENOMEM;
    }
    *ret = all;
    return 0;
}

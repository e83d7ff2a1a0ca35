// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/container.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/percent.h"
#include "base/signals.h"
#include "drivers/docker/list_ids.h"
#include "model/json.h"
#include "model/table.h"

#define S struct container_state
static const struct field state_fields[] = {
    F(1, running, "Running", NULL, FT_BOOL, CHG_NONE),
    F(2, oom_killed, "OOMKilled", NULL, FT_BOOL, CHG_NONE),
    F(3, pid, "Pid", NULL, FT_INT, CHG_NONE),
    F(4, exit_code, "ExitCode", NULL, FT_INT, CHG_NONE),
    F(5, error, "Error", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(state_schema, "State", state_fields);
#undef S
#define S struct container_config
static const struct field config_fields[] = {
    F(1, labels, "Labels", NULL, FT_SMAP, CHG_NONE),
    F(2, stop_signal, "StopSignal", NULL, FT_STR, CHG_NONE),
    F(3, hostname, "Hostname", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(config_schema, "Config", config_fields);
#undef S
#define S struct container_host
static const struct field host_fields[] = {
    F(1, memory, "Memory", NULL, FT_INT, CHG_NONE),
    F(2, reservation, "MemoryReservation", NULL, FT_INT, CHG_NONE),
};
static SCHEMA(host_schema, "HostConfig", host_fields);
#undef S
#define S struct container_endpoint
static const struct field endpoint_fields[] = {
    F(1, address, "IPAddress", NULL, FT_STR, CHG_NONE),
    F(2, address6, "GlobalIPv6Address", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(endpoint_schema, "EndpointSettings", endpoint_fields);
#undef S
#define S struct container_networks
static const struct field networks_fields[] = {
    F(1, by_name, "Networks", NULL, FT_OMAP, CHG_NONE, .sub = &endpoint_schema),
};
static SCHEMA(networks_schema, "NetworkSettings", networks_fields);
#undef S
#define S struct container
static const struct field fields[] = {
    F(1, id, "Id", NULL, FT_STR, CHG_NONE),
    F(2, state, "State", NULL, FT_OBJ, CHG_NONE, .sub = &state_schema),
    F(3, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &config_schema),
    F(4, host, "HostConfig", NULL, FT_OBJ, CHG_NONE, .sub = &host_schema),
    F(5, image, "Image", NULL, FT_STR, CHG_NONE),
    F(6, networks, "NetworkSettings", NULL, FT_OBJ, CHG_NONE, .sub = &networks_schema),
};
static SCHEMA(schema, "Container", fields);
#undef S

/* podman responds with 500 instead of 404 if the container is removed during the request. */
static int call_container(struct engine *e, const char *method, const char *path,
                          struct buf *answer, struct err *err)
{
    struct err why = {0};
    const int r = engine_call(e, method, path, (struct str){0}, answer, &why);
    if (err && (r < 0 || r >= 400))
        *err = why;
    const bool is_gone = has_suffix(why.text, "no such container") ||
                         has_suffix(why.text, "has already been removed");
    return r == 500 && is_gone ? 404 : r;
}

int container_get(struct engine *e, struct arena *a, const char *name, struct container **ret,
                  struct err *err)
{
    char path[512];
    cleanup_buf struct buf b = {0};
    void *c = NULL;
    snprintf(path, sizeof(path), "/containers/%s/json", name);
    int r = call_container(e, "GET", path, &b, err);
    if (r < 0)
        return r;
    if (r != 200)
        return r == 404 ? -ENOENT : -EIO;
    r = model_from_json(&schema, a, buf_str(&b), "container", 0, &c, err);
    if (r < 0)
        return r;
    const struct container *found = c;
    if (isempty(found->id) || !found->state || !found->config || !found->host)
        return err_set(err, -EBADMSG, "%s's answer about container %s is incomplete",
                       engine_name(e), name);
    *ret = c;
    return 0;
}

/* This needs no part of the responses but the IDs. */
static int scan_for_container(struct engine *e, struct arena *a, const char *name, const char *unit,
                              const char **ret, struct err *err)
{
    cleanup_buf struct buf filter = {0}, path = {0}, named = {0}, labelled = {0};
    buf_addz(&filter, "{\"label\":[");
    val_to_json(val_str(str_of(nonull(arena_printf(a, LABEL_UNIT "=%s", unit)))), &filter, 0);
    buf_addz(&filter, "]}");
    buf_addz(&path, "/containers/json?all=1&filters=");
    percent_encode(&path, buf_str(&filter));
    const char *own = arena_printf(a, "/containers/%s/json", name);
    int r = own && !filter.failed && !path.failed ? engine_list_ids(e, own, &named, err) : -ENOMEM;
    if (r == 200)
        r = engine_list_ids(e, path.p, &labelled, err);
    if (r != 200)
        return r < 0 ? r : r == 404 ? -ENOENT : -EIO;
    if (!named.n || !strstr(nonull(labelled.p), named.p))
        return -ENOENT;
    return (*ret = arena_strndup(a, named.p, strcspn(named.p, "\n"))) ? 0 : -ENOMEM;
}

int container_find_of_unit(struct engine *e, struct arena *a, const char *name, const char *unit,
                           const char **ret_id, struct err *err)
{
    struct container *c;
    const int r = container_get(e, a, name, &c, err);
    if (r < 0)
        return r == -ENOENT || engine_is_away(r)
                   ? r
                   : scan_for_container(e, a, name, unit, ret_id, err);
    if (!streq(smap_get(&c->config->labels, LABEL_UNIT), unit))
        return -ENOENT;
    *ret_id = c->id;
    return 0;
}

const char *container_address(const struct container *c, bool prefers_ipv6, bool *ret_advertised)
{
    *ret_advertised = false;
    for (size_t i = 0; c->networks && i < c->networks->by_name.n; i++) {
        const struct container_endpoint *e = c->networks->by_name.items[i].value;
        if (!e || (isempty(e->address) && isempty(e->address6)))
            continue;
        const bool is_ipv6 = !isempty(e->address6) && (prefers_ipv6 || isempty(e->address));
        *ret_advertised = is_ipv6 || !list_has("bridge, podman", c->networks->by_name.items[i].key);
        return is_ipv6 ? e->address6 : e->address;
    }
    return "";
}

/* The event "stop" follows the container's end and may not be there yet, but "kill" precedes it.
 * Other signals, such as one for a reload, do not stop a container. */
static bool is_stop_event(struct val event, int stop_signal)
{
    const char *action = val_text_at(event, "Action");
    const int sig = atoi(val_text_at(val_at(val_at(event, "Actor"), "Attributes"), "signal"));
    return streq(action, "stop") ||
           (streq(action, "kill") && (sig == stop_signal || sig == SIGKILL));
}

struct container_history container_parse_events(struct str events, int stop_signal)
{
    struct container_history h = {0};
    for (size_t at = 0, n; at < events.n; at += n + 1) {
        const char *line = events.p + at, *end = memchr(line, '\n', events.n - at);
        cleanup_arena struct arena *a = arena_new(0);
        struct val event;
        struct err ignored;
        n = end ? (size_t)(end - line) : events.n - at;
        if (!a || val_from_json(a, str_n(line, n), &event, &ignored) < 0)
            continue;
        if (streq(val_text_at(event, "Action"), "start"))
            h = (struct container_history){.has_start = true};
        h.has_end |= streq(val_text_at(event, "Action"), "die");
        h.was_stopped |= is_stop_event(event, stop_signal);
    }
    return h;
}

/* Reads the events that dockerd remembers, of all objects if `filters` is empty. */
static int get_events(struct engine *e, const char *filters, struct buf *ret)
{
    char path[512];
    const nsec_t now = now_wall();
    snprintf(path, sizeof(path), "/events?since=1&until=%lld.%09lld%s", (long long)(now / NSEC_SEC),
             (long long)(now % NSEC_SEC), filters);
    const int r = engine_call(e, "GET", path, (struct str){0}, ret, NULL);
    return r == 200 ? 0 : r < 0 ? r : -EIO;
}

int container_get_history(struct engine *e, const struct container *c,
                          struct container_history *ret)
{
    enum { EVENTS_REMEMBERED = 256 };
    char filters[256];
    cleanup_buf struct buf own = {0}, all = {0};
    size_t remembered = 0;
    int sig;
    snprintf(filters, sizeof(filters), /* {"container":["..."]} */
             "&filters=%%7B%%22container%%22%%3A%%5B%%22%s%%22%%5D%%7D", c->id);
    int r = get_events(e, filters, &own);
    if (r < 0)
        return r;
    if (signal_parse(c->config->stop_signal, &sig) < 0 || sig <= 0)
        sig = SIGTERM;
    *ret = container_parse_events(buf_str(&own), sig);
    if (ret->has_start)
        return 0;
    r = get_events(e, "", &all);
    for (size_t i = 0; i < all.n; i++)
        remembered += all.p[i] == '\n';
    ret->was_restarted = remembered < EVENTS_REMEMBERED;
    return r;
}

int container_get_live_restore(struct engine *e, bool *ret)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val info = val_null();
    const int r = a ? engine_get_json(e, "/info", a, &info, &(struct err){0}) : -ENOMEM;
    *ret = r >= 0 && val_eq(val_at(info, "LiveRestoreEnabled"), val_bool(true));
    return MIN(r, 0);
}

int container_remove(struct engine *e, const char *id, struct err *err)
{
    char path[512];
    if (engine_is_podman(e))
        snprintf(path, sizeof(path), "/libpod/containers/%s?volumes=1&force=1&timeout=0", id);
    else
        snprintf(path, sizeof(path), "/containers/%s?v=1&force=1", id);
    int r = call_container(e, "DELETE", path, NULL, err);
    return r < 0 ? r : r == 200 || r == 204 || r == 404 ? 0 : r == 409 ? -EBUSY : -EIO;
}

int container_post(struct engine *e, const char *api, const char *id, const char *action,
                   const char *body, struct err *err)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/containers/%s/%s", api, id, action);
    return engine_call(e, "POST", path, str_of(body), NULL, err);
}

// SPDX-License-Identifier: Apache-2.0
#include "consul/sync.h"

#include <errno.h>

#include "base/log.h"
#include "base/percent.h"
#include "base/uuid.h"
#include "consul/service.h"
#include "model/json.h"
#include "net/sync_set.h"

#define COMPARE_INTERVAL (30 * NSEC_SEC)
#define POLL_PAUSE (500 * NSEC_MSEC)
#define LEAVE_MS 1000

struct registration {
    struct sync_item item;
    struct list node;
    struct consul_sync *sync;
    struct buf body;
    bool is_dropped;
    bool is_registered; /* Consul has accepted or listed it with this body. */
    bool is_stale;      /* The next comparison registers it again. */
    char id[];
};

struct consul_sync {
    struct consul_sync_options o;
    struct sync_set set;
    struct list all;
    struct map by_id;
    bool is_started, is_done;
    void (*done)(void *user); /* The callback of consul_deregister_all(). */
    void *done_user;

    struct loop_timer *timer;
    nsec_t poll_at, polled_at, compare_at, compared_at; /* Monotonic. */
    bool is_polling;
    unsigned failures;
    char *error;         /* Why the last poll has failed, or NULL. */
    struct arena *arena; /* Owns `checks`. NULL unless the last poll has succeeded. */
    struct val checks;
    struct buf services; /* The listing of a poll that waits for the checks. */
};

/* ---- registrations ---- */

static void registration_free(struct registration *s)
{
    map_del(&s->sync->by_id, str_of(s->id));
    list_del(&s->node);
    buf_free(&s->body);
    free(s->item.error);
    free(s);
}

static struct registration *find_or_add(struct consul_sync *cs, const char *id)
{
    struct registration *s = map_get_or_create(&cs->by_id, id, offsetof(struct registration, id));
    if (s && !s->sync) {
        s->sync = cs;
        /* The IDs of one allocation begin alike, so allocations take turns. */
        s->item.flow = hash_bytes(id, strnlen(id, strlen(CONSUL_TASK_PREFIX) + UUID_TEXT_LEN), 0);
        list_add_tail(&cs->all, &s->node);
    }
    return s;
}

static void all_deregistered_cb(void *user)
{
    struct consul_sync *cs = user;
    sync_set_pause(&cs->set, true);
    cs->is_done = true;
    cs->done(cs->done_user);
}

static void response_cb(void *user, int status, struct str body)
{
    struct registration *s = user;
    struct consul_sync *cs = s->sync;
    struct err err;
    /* With ACLs, Consul 1.7 reports an unknown service with status 500 instead of 404. */
    const bool is_unknown =
        status == 404 || (status == 500 && str_has_prefix(body, "Unknown service"));
    const bool is_accepted = status == 200 || (s->is_dropped && is_unknown);
    (void)consul_failure(status, body, &err);
    const bool differs = sync_item_finish(&cs->set, &s->item, is_accepted ? NULL : err.text);
    s->is_registered = s->item.state == SYNC_DONE && !s->is_dropped;
    if (!status)
        consul_poll_checks(cs); /* If that fails too, it pauses all requests. */
    else if (differs && !is_accepted && cs->o.responded && s->is_dropped)
        log_warn("consul", "a service cannot be deregistered: HTTP status %d", status);
    else if (differs && !is_accepted && !cs->o.responded)
        log_warn("consul", "service %s cannot be %s: %s", s->id,
                 s->is_dropped ? "deregistered" : "registered", err.text);
    else if (differs && s->is_registered && !cs->o.responded)
        log_info("consul", "service %s is registered", s->id);
    if (s->is_dropped && s->item.state == SYNC_DONE)
        registration_free(s);
    else if (cs->o.responded && (differs || s->is_registered))
        cs->o.responded(cs->o.user, s->id);
    if (cs->done && !cs->is_done && list_empty(&cs->all))
        loop_timer_start(cs->timer, all_deregistered_cb, 0);
}

static void send_service(struct sync_set *set unused_arg, struct sync_item *item)
{
    struct registration *s = container_of(item, struct registration, item);
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf path = {0};
    struct consul_request r = {.method = "PUT"};
    struct val body;
    if (s->is_dropped) {
        buf_addz(&path, "/v1/agent/service/deregister/");
        percent_encode(&path, str_of(s->id));
    } else {
        buf_addz(&path, "/v1/agent/service/register?replace-existing-checks=true");
        r.body = buf_str(&s->body);
    }
    if (a && val_from_json_exact(a, buf_str(&s->body), &body, NULL) == 0)
        r.ns = val_at(body, "Namespace").type == VAL_STR ? val_text_at(body, "Namespace") : NULL;
    r.path = path.p;
    if (path.failed || consul_send(s->sync->o.consul, &r, response_cb, s, NULL) < 0)
        response_cb(s, 0, str_of(strerror(ENOMEM)));
}

static void mark_changed(struct registration *s)
{
    s->is_registered = s->is_stale = false;
    sync_item_change(&s->sync->set, &s->item);
}

static void mark_dropped(struct registration *s)
{
    if (!s || s->is_dropped)
        return;
    s->is_dropped = true;
    mark_changed(s);
}

/* ---- polls ---- */

static void poll_cb(void *user);

static void poll_within(struct consul_sync *cs, nsec_t delay)
{
    const nsec_t at = now_mono() + delay;
    if (cs->done || (loop_timer_is_set(cs->timer) && cs->poll_at <= at))
        return;
    cs->poll_at = at;
    loop_timer_start(cs->timer, poll_cb, (uint64_t)((delay + NSEC_MSEC - 1) / NSEC_MSEC));
}

/* An earlier agent may have ended before it could deregister a service. */
static void drop_leftovers(struct consul_sync *cs, struct val services)
{
    for (size_t i = 0; !isempty(cs->o.prefix) && i < services.map.n; i++) {
        const char *id = services.map.entries[i].key.p;
        if (!has_prefix(id, cs->o.prefix) || map_get(&cs->by_id, str_of(id)) ||
            consul_name_escapes_path(str_of(id)) ||
            (cs->o.is_held && cs->o.is_held(cs->o.user, id)))
            continue;
        struct registration *s = find_or_add(cs, id);
        if (s)
            /* The listing has the service's namespace. */
            val_to_json(services.map.entries[i].value, &s->body, 0);
        mark_dropped(s);
    }
}

static void reconcile_services(struct consul_sync *cs)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val services, body;
    if (!a || val_from_json_exact(a, buf_str(&cs->services), &services, NULL) < 0 ||
        services.type != VAL_MAP)
        return;
    drop_leftovers(cs, services);
    list_for_each (it, &cs->all) {
        struct registration *s = list_item(it, struct registration, node);
        cleanup_arena struct arena *own = s->item.state == SYNC_DONE ? arena_new(0) : NULL;
        if (!own || val_from_json_exact(own, buf_str(&s->body), &body, NULL) < 0)
            continue;
        const bool was_registered = s->is_registered;
        s->is_registered =
            !s->is_stale && consul_service_matches(body, val_at(services, s->id), cs->checks);
        if (!s->is_registered)
            mark_changed(s);
        else if (!was_registered && cs->o.responded)
            cs->o.responded(cs->o.user, s->id);
    }
}

static void end_poll(struct consul_sync *cs, const char *error, bool is_absent)
{
    static const struct retry_policy policy = {NSEC_SEC, 5 * NSEC_SEC};
    if (!cs->o.is_quiet && error && !streq(error, cs->error))
        log_at(is_absent && !cs->arena ? LOGL_DEBUG : LOGL_WARN, "consul",
               "Consul's agent is unavailable: %s", error);
    if (!cs->o.is_quiet && !error && (cs->error || !cs->polled_at))
        log_info("consul", "Consul's agent answers");
    free(cs->error);
    cs->error = error ? strdup(error) : NULL;
    cs->is_polling = false;
    cs->polled_at = now_mono();
    if (error) {
        cs->arena = arena_free(cs->arena);
        cs->checks = val_null();
        cs->compare_at = 0; /* Consul may come back without its state. */
    } else {
        cs->failures = 0;
    }
    if (!error && cs->services.n)
        reconcile_services(cs);
    buf_free(&cs->services);
    sync_set_pause(&cs->set, error);
    poll_within(cs,
                error ? retry_delay(&policy, &cs->failures) : MAX(cs->compare_at - now_mono(), 0));
    if (cs->o.polled)
        cs->o.polled(cs->o.user);
}

static void fail_poll(struct consul_sync *cs, int status, struct str body)
{
    struct err err;
    (void)consul_failure(status, status == 200 ? str_of("the answer is not Consul's") : body, &err);
    end_poll(cs, err.text, !status && str_has_prefix(body, "cannot connect"));
}

static void request_list(struct consul_sync *cs, const char *path, consul_response_cb cb)
{
    const bool has_namespaces = consul_edition(cs->o.consul) == CONSUL_ENTERPRISE;
    const struct consul_request r = {
        .method = "GET", .path = path, .ns = has_namespaces ? "*" : NULL};
    if (consul_send(cs->o.consul, &r, cb, cs, NULL) < 0)
        end_poll(cs, strerror(ENOMEM), false);
}

static void checks_cb(void *user, int status, struct str body)
{
    struct consul_sync *cs = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct val checks;
    if (status != 200 || !a || val_from_json_exact(a, body, &checks, NULL) < 0 ||
        checks.type != VAL_MAP) {
        fail_poll(cs, status, body);
        return;
    }
    arena_free(cs->arena);
    cs->arena = take_ptr(a);
    cs->checks = checks;
    end_poll(cs, NULL, false);
}

static void services_cb(void *user, int status, struct str body)
{
    struct consul_sync *cs = user;
    if (status != 200) {
        fail_poll(cs, status, body);
        return;
    }
    buf_add_str(&cs->services, body);
    request_list(cs, "/v1/agent/checks", checks_cb);
}

static void poll_cb(void *user)
{
    struct consul_sync *cs = user;
    const bool compares = cs->compare_at <= now_mono();
    if (cs->is_polling)
        return;
    cs->is_polling = true;
    if (compares) {
        cs->compared_at = now_mono();
        cs->compare_at = cs->compared_at + COMPARE_INTERVAL;
    }
    if (compares && cs->is_started)
        request_list(cs, "/v1/agent/services", services_cb);
    else
        request_list(cs, "/v1/agent/checks", checks_cb);
}

void consul_poll_checks(struct consul_sync *cs)
{
    if (!cs->is_polling && !cs->error)
        poll_within(cs, MAX(cs->polled_at + POLL_PAUSE - now_mono(), 0));
}

void consul_compare_soon(struct consul_sync *cs)
{
    cs->compare_at = MIN(cs->compare_at, cs->compared_at + 5 * NSEC_SEC);
    poll_within(cs, MAX(cs->compare_at - now_mono(), 0));
}

/* ---- public functions ---- */

struct consul_sync *consul_sync_new(uv_loop_t *loop, const struct consul_sync_options *o)
{
    static const struct sync_ops ops = {
        .send = send_service, .retry = {NSEC_SEC, 30 * NSEC_SEC}, .max_sending = 8};
    struct consul_sync *cs = calloc(1, sizeof(*cs));
    if (!cs)
        return NULL;
    cs->o = *o;
    list_init(&cs->all);
    if (sync_set_init(&cs->set, loop, &ops) < 0 || !(cs->timer = loop_timer_new(loop, cs)))
        return consul_sync_free(cs);
    sync_set_pause(&cs->set, true);
    poll_within(cs, 0);
    return cs;
}

struct consul_sync *consul_sync_free(struct consul_sync *cs)
{
    if (!cs)
        return NULL;
    sync_set_clear(&cs->set);
    list_for_each_safe (it, &cs->all)
        registration_free(list_item(it, struct registration, node));
    map_free(&cs->by_id);
    loop_timer_free(cs->timer);
    arena_free(cs->arena);
    buf_free(&cs->services);
    free(cs->error);
    free(cs);
    return NULL;
}

int consul_register(struct consul_sync *cs, const char *id, struct str body)
{
    struct registration *s = find_or_add(cs, id);
    if (!s)
        return -ENOMEM;
    if (!s->is_dropped && str_eq(buf_str(&s->body), body))
        return 0;
    buf_reset(&s->body);
    buf_add_str(&s->body, body);
    s->is_dropped = false;
    if (cs->is_started) /* Otherwise the first comparison decides. */
        mark_changed(s);
    return s->body.failed ? -ENOMEM : 0;
}

void consul_reregister(struct consul_sync *cs, const char *id)
{
    struct registration *s = map_get(&cs->by_id, str_of(id));
    if (!s || !s->is_registered)
        return;
    s->is_registered = false;
    s->is_stale = true;
    consul_compare_soon(cs);
}

void consul_deregister(struct consul_sync *cs, const char *id)
{
    mark_dropped(map_get(&cs->by_id, str_of(id)));
}

void consul_deregister_all(struct consul_sync *cs, void (*done)(void *user), void *user)
{
    list_for_each (it, &cs->all)
        mark_dropped(list_item(it, struct registration, node));
    cs->done = done;
    cs->done_user = user;
    loop_timer_start(cs->timer, all_deregistered_cb,
                     cs->arena && !list_empty(&cs->all) ? LEAVE_MS : 0);
}

void consul_sync_start(struct consul_sync *cs)
{
    if (cs->is_started)
        return;
    cs->is_started = true;
    cs->compare_at = 0;
    poll_within(cs, 0);
}

bool consul_is_available(const struct consul_sync *cs)
{
    return cs->arena;
}

const char *consul_poll_error(const struct consul_sync *cs)
{
    return cs->error;
}

bool consul_has_service(const struct consul_sync *cs, const char *id)
{
    const struct registration *s = map_get(&cs->by_id, str_of(id));
    return s && s->is_registered && consul_is_available(cs);
}

const char *consul_service_error(const struct consul_sync *cs, const char *id)
{
    const struct registration *s = map_get(&cs->by_id, str_of(id));
    return s ? s->item.error : NULL;
}

struct val consul_find_check(const struct consul_sync *cs, const char *id)
{
    return val_at(cs->checks, id);
}

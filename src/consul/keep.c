// SPDX-License-Identifier: Apache-2.0
#include "consul/keep.h"

#include <errno.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/log.h"
#include "consul/service.h"
#include "model/json.h"
#include "net/curl_loop.h"

#define LOOK_MS 30000
#define RETRY_MS 5000
#define SOON_MS 20
#define LEAVE_MS 1000
#define FRESH NSEC_SEC /* checks that were read so lately are not read again */
#define CALLS_MAX 8

struct kept {
    struct list node, queue_node;
    struct consul_keeper *of;
    char *id;
    struct buf body;
    bool going, wrong, busy; /* to be deregistered; not as it should be; being told */
    bool changed;            /* while it was being told */
};

struct consul_keeper {
    struct consul_keeper_options o;
    uv_timer_t timer;
    struct list all;
    struct list
        queue; /* kept.queue_node: every service that is wrong and not busy, and maybe more */
    struct map by_id;
    size_t calls;
    bool there, settled, asking, failed;
    void (*gone)(void *user); /* NULL: its owner stays */
    void *gone_user;
    nsec_t looked_at;    /* monotonic; 0: never */
    struct arena *arena; /* what it answered last */
    struct val services, checks;
};

static void on_timer(uv_timer_t *t);

static void look_within(struct consul_keeper *k, uint64_t ms)
{
    if (k->gone)
        return;
    if (!uv_is_active((uv_handle_t *)&k->timer) || uv_timer_get_due_in(&k->timer) > ms)
        uv_timer_start(&k->timer, on_timer, ms, 0);
}

static struct kept *kept_free(struct kept *s)
{
    if (!s)
        return NULL;
    if (s->id && map_get(&s->of->by_id, str_of(s->id)) == s)
        map_del(&s->of->by_id, str_of(s->id));
    list_del(&s->node);
    list_del(&s->queue_node);
    free(s->id);
    buf_free(&s->body);
    free(s);
    return NULL;
}

/* ---- telling ---- */

static void push(struct consul_keeper *k);

static void set_wrong(struct kept *s, bool wrong)
{
    s->wrong = wrong;
    if (wrong && list_empty(&s->queue_node))
        list_add_tail(&s->of->queue, &s->queue_node);
}

static void on_gone(uv_timer_t *t)
{
    const struct consul_keeper *k = container_of(t, struct consul_keeper, timer);
    k->gone(k->gone_user);
}

/* With ACLs, Consul 1.7 reports an unknown service with status 500 instead of 404. */
static bool is_unknown_service(int status, struct str body)
{
    return status == 404 || (status == 500 && str_has_prefix(body, "Unknown service"));
}

static void on_told(void *user, int status, struct str body)
{
    struct kept *s = user;
    struct consul_keeper *k = s->of;
    bool well = status == 200 || (s->going && is_unknown_service(status, body));
    k->calls--;
    s->busy = false;
    if (!well) {
        if (!k->failed)
            log_warn("consul", "service %s cannot be %s: %d " STR_FMT, s->id,
                     s->going ? "deregistered" : "registered", status, STR_ARG(body));
        k->failed = true;
        set_wrong(s, s->wrong);
        look_within(k, RETRY_MS);
        return;
    }
    set_wrong(s, s->changed);
    s->changed = false;
    if (s->going && !s->wrong)
        kept_free(s);
    push(k);
    if (k->gone && list_empty(&k->all)) /* not from inside of a call, which it may cancel */
        uv_timer_start(&k->timer, on_gone, 0, 0);
}

static int tell(struct consul_keeper *k, struct kept *s)
{
    cleanup_buf struct buf path = {0};
    if (!s->going)
        return consul_ask(k->o.consul, "PUT",
                          "/v1/agent/service/register?replace-existing-checks=true",
                          buf_str(&s->body), on_told, s);
    char *id = curl_easy_escape(NULL, s->id, 0);
    buf_printf(&path, "/v1/agent/service/deregister/%s", nonull(id));
    curl_free(id);
    return path.failed ? -ENOMEM
                       : consul_ask(k->o.consul, "PUT", path.p, (struct str){0}, on_told, s);
}

static void push(struct consul_keeper *k)
{
    while (!list_empty(&k->queue) && k->calls < CALLS_MAX && !k->failed) {
        struct kept *s = list_item(k->queue.next, struct kept, queue_node);
        list_del(&s->queue_node);
        if (!s->wrong || s->busy)
            continue;
        if (tell(k, s) < 0) {
            set_wrong(s, true);
            look_within(k, RETRY_MS);
            return;
        }
        s->busy = true;
        k->calls++;
    }
}

/* ---- looking ---- */

static struct val at(struct val v, const char *key)
{
    const struct val *found = v.type == VAL_MAP ? val_get(v, str_of(key)) : NULL;
    return found ? *found : val_null();
}

static bool is_there(const struct consul_keeper *k, const struct kept *s)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val body;
    struct err err;
    return a && val_from_json(a, buf_str(&s->body), &body, &err) == 0 &&
           consul_service_is_there(body, at(k->services, s->id), k->checks);
}

static struct kept *add(struct consul_keeper *k, const char *id)
{
    struct kept *s = calloc(1, sizeof(*s));
    if (!s)
        return NULL;
    s->of = k;
    list_init(&s->node);
    list_init(&s->queue_node);
    s->id = strdup(id);
    if (!s->id || map_put(&k->by_id, str_of(s->id), s, NULL) < 0)
        return kept_free(s);
    list_add_tail(&k->all, &s->node);
    return s;
}

/* Of an agent that died before it could say so. */
static void find_leftovers(struct consul_keeper *k)
{
    for (size_t i = 0; k->services.type == VAL_MAP && i < k->services.map.n; i++) {
        const char *id = k->services.map.entries[i].key.p;
        /* Such an ID cannot be deregistered, and the attempt would hold up all other requests. */
        if (consul_name_leaves_path(str_of(id)))
            continue;
        struct kept *s =
            isempty(k->o.prefix) || !has_prefix(id, k->o.prefix) || map_get(&k->by_id, str_of(id))
                ? NULL
                : add(k, id);
        if (!s)
            continue;
        s->going = true;
        set_wrong(s, true);
    }
}

static void compare(struct consul_keeper *k)
{
    if (!k->settled)
        return;
    find_leftovers(k);
    list_for_each (it, &k->all) {
        struct kept *s = list_item(it, struct kept, node);
        if (!s->wrong && !s->busy && !s->going)
            set_wrong(s, !is_there(k, s));
    }
    k->failed = false;
    push(k);
}

static void looked(struct consul_keeper *k, bool there)
{
    k->asking = false;
    if (k->there != there)
        log_info("consul", there ? "Consul's agent answers" : "Consul's agent does not answer");
    k->there = there;
    k->looked_at = now_mono();
    look_within(k, there ? LOOK_MS : RETRY_MS);
    if (there)
        compare(k);
    if (k->o.looked)
        k->o.looked(k->o.user);
}

static void on_checks(void *user, int status, struct str body)
{
    struct consul_keeper *k = user;
    struct err err;
    looked(k, status == 200 && val_from_json(k->arena, body, &k->checks, &err) == 0);
}

static void on_services(void *user, int status, struct str body)
{
    struct consul_keeper *k = user;
    struct err err;
    arena_free(k->arena);
    k->arena = arena_new(0);
    k->services = k->checks = val_null();
    if (status != 200 || !k->arena || val_from_json(k->arena, body, &k->services, &err) < 0 ||
        consul_ask(k->o.consul, "GET", "/v1/agent/checks", (struct str){0}, on_checks, k) < 0)
        looked(k, false);
}

static void on_timer(uv_timer_t *t)
{
    struct consul_keeper *k = container_of(t, struct consul_keeper, timer);
    if (k->asking)
        return;
    k->asking =
        consul_ask(k->o.consul, "GET", "/v1/agent/services", (struct str){0}, on_services, k) == 0;
    if (!k->asking)
        look_within(k, RETRY_MS);
}

void consul_look(struct consul_keeper *k)
{
    if (k->asking)
        return;
    if (k->looked_at && now_mono() - k->looked_at < FRESH) {
        if (k->o.looked)
            k->o.looked(k->o.user);
        return;
    }
    look_within(k, 0);
}

/* ---- for the owner ---- */

struct consul_keeper *consul_keeper_new(uv_loop_t *loop, const struct consul_keeper_options *o)
{
    struct consul_keeper *k = calloc(1, sizeof(*k));
    if (!k)
        return NULL;
    k->o = *o;
    list_init(&k->all);
    list_init(&k->queue);
    uv_timer_init(loop, &k->timer);
    look_within(k, SOON_MS);
    return k;
}

static void on_closed(uv_handle_t *h)
{
    free(container_of((uv_timer_t *)h, struct consul_keeper, timer));
}

struct consul_keeper *consul_keeper_free(struct consul_keeper *k)
{
    if (!k)
        return NULL;
    while (!list_empty(&k->all))
        kept_free(list_item(k->all.next, struct kept, node));
    map_free(&k->by_id);
    arena_free(k->arena);
    uv_close((uv_handle_t *)&k->timer, on_closed);
    return NULL;
}

int consul_keep(struct consul_keeper *k, const char *id, struct str body)
{
    struct kept *s = map_get(&k->by_id, str_of(id));
    if (s && !s->going && str_eq(buf_str(&s->body), body))
        return 0;
    if (!s && !(s = add(k, id)))
        return -ENOMEM;
    buf_reset(&s->body);
    buf_add_str(&s->body, body);
    s->going = false;
    set_wrong(s, k->settled); /* before, the first look tells what is there already */
    s->changed = s->busy;
    if (k->there)
        push(k);
    return s->body.failed ? -ENOMEM : 0;
}

void consul_drop(struct consul_keeper *k, const char *id)
{
    struct kept *s = map_get(&k->by_id, str_of(id));
    if (!s || s->going)
        return;
    s->going = true;
    set_wrong(s, true);
    s->changed = s->busy;
    if (k->there)
        push(k);
}

void consul_drop_all(struct consul_keeper *k, void (*gone)(void *user), void *user)
{
    bool told = k->there && !list_empty(&k->all);
    list_for_each (it, &k->all) {
        struct kept *s = list_item(it, struct kept, node);
        s->going = true;
        set_wrong(s, true);
        s->changed = s->busy;
    }
    k->gone = gone;
    k->gone_user = user;
    uv_timer_start(&k->timer, on_gone, told ? LEAVE_MS : 0, 0);
    if (told)
        push(k);
}

void consul_settle(struct consul_keeper *k)
{
    if (k->settled)
        return;
    k->settled = true;
    look_within(k, SOON_MS);
}

bool consul_is_there(const struct consul_keeper *k)
{
    return k->there;
}

static const char *of_check(const struct consul_keeper *k, const char *id, const char *field)
{
    struct val v = at(at(k->checks, id), field);
    return v.type == VAL_STR ? v.s.p : NULL;
}

const char *consul_check_status(const struct consul_keeper *k, const char *id)
{
    return of_check(k, id, "Status");
}

const char *consul_check_output(const struct consul_keeper *k, const char *id)
{
    return of_check(k, id, "Output");
}

static void on_check_told(void *user unused_arg, int status unused_arg, struct str body unused_arg)
{
}

void consul_tell_check(struct consul_keeper *k, const char *id, const char *status,
                       const char *output)
{
    cleanup_buf struct buf path = {0}, body = {0};
    struct json_writer w = json_writer(&body, 0);
    jw_obj_begin(&w);
    jw_key(&w, "Status");
    jw_str(&w, status);
    jw_key(&w, "Output");
    jw_str(&w, output);
    jw_obj_end(&w);
    buf_printf(&path, "/v1/agent/check/update/%s", id);
    if (!path.failed && !body.failed) /* else its TTL tells */
        (void)consul_ask(k->o.consul, "PUT", path.p, buf_str(&body), on_check_told, k);
}

// SPDX-License-Identifier: Apache-2.0
/* The source for Consul's keys, services and nodes. Each has a blocking query to the local Consul
 * agent. Consul limits the connections per address, so the keys beyond
 * client.template.max_consul_watches are polled instead. */
#include <errno.h>

#include "base/retry.h"
#include "client/consul/task_consul.h"
#include "client/env/slot.h"
#include "client/template/members.h"
#include "client/template/source.h"
#include "consul/consul.h"
#include "consul/query.h"

#define WAIT (10 * NSEC_MIN)                 /* Consul's maximum. */
#define WAIT_MORE (WAIT / 16 + 5 * NSEC_SEC) /* Covers the jitter that Consul adds. */
#define PAUSE_MS 100                         /* Coalesces changes in quick succession. */
#define POLL_MS 15000                        /* For keys without a blocking query. */
/* A Consul that has lost its state gets the services of all nodes back within this time. */
#define REFILL_TIME (35 * NSEC_SEC)
#define REFILL_POLL_MS 2000

/* A Consul that has kept its state first lists its services, and then resets their checks. */
#define RESET_TIME (10 * NSEC_SEC)

enum list_trust {
    LIST_UNREAD,    /* There has been no response yet, or the last request has failed. */
    LIST_RETURNED,  /* Consul is back, and the list has not been shorter since. */
    LIST_REFILLING, /* A shorter list is held back. */
    LIST_TRUSTED,
};

struct consul_watch {
    struct template_watch *watch;
    struct arena *arena;
    struct consul_query query;
    struct consul_call *call; /* The request in flight. */
    struct slot *slot;        /* Held or awaited for a request that does not block. */
    bool blocks;              /* The watch counts in client_env.consul_watches. */
    struct client_timer *timer;
    uint64_t index; /* 0 makes the next query return at once. */
    unsigned failures;
    enum list_trust trust;
    nsec_t returned_at; /* The monotonic time of the first response after the last failure. */
};

static void start_query(void *user);

static void write_scope(const struct template_reader *reader, const char *key unused_arg,
                        struct buf *b)
{
    const struct consul_access *access = task_consul_access(reader->alloc, reader->task);
    const char *ns = access ? nonull(access->ns) : "";
    const char *partition = access ? nonull(access->partition) : "";
    /* Without the lengths, a job could spell the scope of a task that has a token. */
    buf_printf(b, "%zu:%s%zu:%s", strlen(ns), ns, strlen(partition), partition);
    if (task_consul_identity(reader->alloc, reader->task))
        buf_printf(b, " %zu:%s%zu:%s%zu:%s%zu:%s", strlen(reader->alloc->ns), reader->alloc->ns,
                   strlen(reader->alloc->job_id), reader->alloc->job_id,
                   strlen(reader->alloc->task_group), reader->alloc->task_group,
                   strlen(reader->task->name), reader->task->name);
}

/* ---- responses ---- */

static void retry_later(struct consul_watch *c, const char *why)
{
    static const struct retry_policy policy = {500 * NSEC_MSEC, 8 * NSEC_SEC};
    c->slot = slot_release(c->slot);
    c->index = 0; /* Consul may have another state when it returns. */
    c->trust = LIST_UNREAD;
    env_timer_start(c->timer, start_query, retry_delay_ms(&policy, &c->failures));
    template_watch_set_error(c->watch, why);
}

/* Takes one of the node's blocking queries, unless the key has one or none is left. */
static bool may_block(struct consul_watch *c)
{
    struct client_env *env = c->watch->context->env;
    if (!c->blocks && !c->query.polled &&
        env->consul_watches < env->config.settings->template.max_consul_watches) {
        env->consul_watches++;
        c->blocks = true;
    }
    return c->blocks;
}

static uint32_t length_of(struct str json)
{
    member_ids ids = {0};
    (void)members_parse(json, &ids);
    const uint32_t length = (uint32_t)ids.n;
    vec_free(&ids);
    return length;
}

static bool may_reset_checks(const struct consul_watch *c)
{
    return c->trust == LIST_RETURNED && now_mono() - c->returned_at < RESET_TIME;
}

/* Consul may have lost its state while it or this agent was away, so a shorter list is accepted
 * only after the nodes have had time to register their services again. After a reset of the checks,
 * the instances are still in the response. */
static bool accept_list(struct consul_watch *c, struct str list, struct str response)
{
    const uint32_t length = length_of(list);
    const bool is_first = c->trust == LIST_UNREAD;
    if (is_first)
        c->returned_at = now_mono();
    if (length < c->watch->length && now_mono() - c->returned_at < REFILL_TIME &&
        (is_first || c->trust == LIST_REFILLING ||
         (may_reset_checks(c) && length_of(response) >= c->watch->length))) {
        c->trust = LIST_REFILLING;
        return false;
    }
    c->trust = (is_first && c->watch->length) || may_reset_checks(c) ? LIST_RETURNED : LIST_TRUSTED;
    c->watch->length = length;
    return true;
}

static void on_response(void *user, int status, struct str body)
{
    struct consul_watch *c = user;
    cleanup_buf struct buf b = {0};
    struct err err = {0};
    uint64_t index = consul_index(take_ptr(c->call));
    bool same = index && index == c->index && status == 200; /* The query timed out unchanged. */
    int r = same ? 0 : consul_query_result(&c->query, status, body, &b, &err);
    if (status == 403 && template_watch_reader(c->watch)->tr)
        task_consul_verify_soon(template_watch_reader(c->watch)->tr);
    if (r < 0) {
        retry_later(c, r == -ENOMEM ? "out of memory" : err.text);
        return;
    }
    c->slot = slot_release(c->slot);
    c->failures = 0;
    if (!same && key_lists_services(c->watch->key) && !accept_list(c, buf_str(&b), body)) {
        c->index = 0;
        env_timer_start(c->timer, start_query, REFILL_POLL_MS);
        template_watch_set_error(
            c->watch,
            "the list is shorter than before, and its instances have 35 seconds to return");
        return;
    }
    c->index = index < c->index ? 0 : MAX(index, (uint64_t)1);
    env_timer_start(c->timer, start_query, may_block(c) ? PAUSE_MS : POLL_MS);
    if (!same)
        template_watch_publish(c->watch, buf_str(&b)); /* This may free `c`. */
}

/* ---- queries ---- */

static int send_query(struct consul_watch *c, const char *path)
{
    const struct template_reader *reader = template_watch_reader(c->watch);
    const struct consul_access *access = task_consul_access(reader->alloc, reader->task);
    const char *token = task_consul_token(reader->tr);
    if (!token && !c->watch->context->env->config.settings->template.use_client_consul_token)
        token = "";
    const struct consul_request r = {
        .method = "GET",
        .path = path,
        .token = token,
        .ns = c->query.ns                      ? c->query.ns
              : access && !isempty(access->ns) ? access->ns
                                               : NULL,
        .partition = access ? access->partition : NULL,
        .wait = c->index && c->blocks ? WAIT + WAIT_MORE : 0,
    };
    return consul_send(c->watch->context->env->consul, &r, on_response, c, &c->call);
}

static void on_slot(void *user, const struct err *timeout unused_arg)
{
    start_query(user);
}

static void start_query(void *user)
{
    static const struct slot_limits limits = {"requests to Consul", .per_alloc = 4, .per_job = 8};
    struct consul_watch *c = user;
    const struct slot_request request = {.limits = &limits,
                                         .alloc = template_watch_reader(c->watch)->alloc};
    cleanup_buf struct buf path = {0};
    c->query.wants_failing = may_reset_checks(c);
    const struct node *node = c->watch->context->env->node;
    const char *self = node ? smap_get(&node->attributes, "unique.consul.name") : NULL;
    int r = c->blocks || c->slot
                ? 0
                : slot_acquire(c->watch->context->env, &request, on_slot, c, &c->slot);
    if (r == 0)
        r = consul_query_path(&c->query, self, c->blocks ? c->index : 0, WAIT, &path);
    if (r == 0)
        r = send_query(c, path.p);
    if (r < 0)
        retry_later(c, r == -ENOENT ? "this machine's Consul does not answer" : "out of memory");
}

/* ---- starting and stopping ---- */

static void consul_watch_free(struct consul_watch *c)
{
    if (c->call)
        consul_cancel(c->call);
    slot_release(c->slot);
    c->watch->context->env->consul_watches -= c->blocks;
    env_timer_free(c->timer);
    arena_free(c->arena);
    free(c);
}

static int begin_consul_watch(struct template_watch *w, struct err *err)
{
    struct strs words = {0};
    if (!w->context->env->consul)
        return err_set(err, -EOPNOTSUPP, "this node's configuration names no Consul");
    struct consul_watch *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    *c = (struct consul_watch){
        .watch = w, .arena = arena_new(0), .timer = env_timer_new(w->context->env, c)};
    int r = c->arena && c->timer ? template_key_args(c->arena, w->key, &words) : -ENOMEM;
    if (r == 0)
        r = consul_query_parse(c->arena, &words, &c->query, err);
    if (r < 0) {
        consul_watch_free(c);
        return r;
    }
    w->state = c;
    env_timer_start(c->timer, start_query, 0);
    return 0;
}

static void end_consul_watch(struct template_watch *w)
{
    consul_watch_free(w->state);
}

const struct template_source template_source_consul = {.functions = consul_query_functions,
                                                       .scope = write_scope,
                                                       .begin = begin_consul_watch,
                                                       .end = end_consul_watch};

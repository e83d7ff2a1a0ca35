// SPDX-License-Identifier: Apache-2.0
#include "client/service/registry.h"

#include <errno.h>

#include "base/log.h"
#include "base/vec.h"
#include "model/registration.h"
#include "net/sync_set.h"
#include "rpc/messages_service.h"

#define BATCH_BYTES (1 << 20) /* With one more service, a request still fits into the log. */
#define CALLS_MAX 64
#define SENDING_MAX 1000

/* An entry stays until its allocation is freed, so that a deregistration can be repeated too. */
struct registration {
    struct sync_item item;
    struct list node; /* alloc_registrations.all */
    struct registry *registry;
    struct alloc_runner *ar; /* NULL once the runner has been freed. */
    bool is_refused;
    char id[];
};

struct alloc_registrations {
    struct list all;
};

#define DELETE_METHOD "ServiceRegistration.DeleteByID"

/* One request, and the registrations that it is about. It lives in the call's arena. */
struct batch {
    struct registry *registry;
    struct rpc_call *call;
    const char *ns;
    struct objs members;
    size_t bytes;
};

struct registry {
    struct service_provider provider;
    struct allocs *allocs;
    struct sync_set set;
    struct map by_id, by_alloc;
    VEC(struct batch *) open; /* These take more services until the flush. */
    size_t calls;
    struct client_timer *resync_timer;
};

static void registration_free(struct registration *g)
{
    map_del(&g->registry->by_id, str_of(g->id));
    list_del(&g->node);
    free(g->item.error);
    free(g);
}

static void finish_registration(struct registration *g, const char *error, bool is_refused)
{
    const bool was_refused = g->is_refused;
    g->is_refused = is_refused;
    sync_item_finish(&g->registry->set, &g->item, error);
    if (g->ar && was_refused != is_refused)
        allocs_schedule(g->registry->allocs, g->ar);
    if (!g->ar && g->item.state == SYNC_DONE)
        registration_free(g);
}

static void resend_all(void *user)
{
    struct registry *r = user;
    list_for_each (it, &r->allocs->all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        struct alloc_registrations *of = map_get(&r->by_alloc, str_of(UUID_Z(&ar->ctx.id)));
        if (of)
            list_for_each (at, &of->all)
                sync_item_change(&r->set, &list_item(at, struct registration, node)->item);
    }
}

/* A request that got no response, or that the previous agent process sent, may still wait at a
 * server and overwrite a later request. The client therefore sends all services once more after
 * such requests have had time to arrive. */
static void schedule_resync(struct registry *r)
{
    env_timer_start(r->resync_timer, resend_all, CLIENT_RESYNC_MS);
}

/* With ACLs, Nomad's servers deny a node the deletion of a registration that does not exist. */
static bool is_already_deleted(const struct rpc_call *call)
{
    return strstr(call->err.text, "service registration not found") ||
           (streq(call->method->name, DELETE_METHOD) &&
            has_suffix(call->err.text, "Permission denied"));
}

static void response_cb(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    const struct batch *b = user;
    const bool is_done = !call->code || is_already_deleted(call);
    const struct registration *first = b->members.items[0];
    b->registry->calls--;
    if (!is_done && !streq(first->item.error, call->err.text))
        log_warn("client", "cannot update services: %s", call->err.text);
    if (!is_done && call->code >= 500)
        schedule_resync(b->registry);
    OBJS_FOR (struct registration, g, b->members)
        finish_registration(g, is_done ? NULL : call->err.text, !is_done && call->code < 500);
}

static void send_batch(struct batch *b)
{
    const struct client_env *env = b->registry->allocs->env;
    struct registry *r = b->registry;
    if (b->members.n) {
        env->calls->send(env->client, b->call, response_cb, b);
    } else {
        rpc_call_free(b->call);
        r->calls--;
    }
}

static struct batch *batch_new(struct registration *g, const char *method)
{
    const struct client_env *env = g->registry->allocs->env;
    struct rpc_call *call = env->calls->create(env->client, method);
    struct batch *b = call ? arena_new_of(call->arena, struct batch) : NULL;
    const char *ns = b ? arena_strdup(call->arena, nonull(g->ar->ctx.alloc->ns)) : NULL;
    if (!ns || vec_push(&g->registry->open, b) < 0) {
        rpc_call_free(call);
        return NULL;
    }
    *b = (struct batch){.registry = g->registry, .call = call, .ns = ns};
    g->registry->calls++;
    return b;
}

static int add_deletion(struct registration *g)
{
    struct batch *b = batch_new(g, DELETE_METHOD);
    const char *id = b ? arena_strdup(b->call->arena, g->id) : NULL;
    if (!id)
        return -ENOMEM;
    ((struct service_id_args *)b->call->args)->id = id;
    rpc_common_of(b->call)->ns = b->ns;
    b->bytes = BATCH_BYTES;
    return objs_add(b->call->arena, &b->members, g);
}

static struct service_registration *
build_registration(struct arena *a, const struct alloc_runner *ar, const struct service_entry *e)
{
    const struct allocation *al = ar->ctx.alloc;
    const struct service_registration r = {
        .id = e->is->id,
        .name = e->is->name,
        .ns = al->ns,
        .node_id = ar->ctx.env->node_id,
        .alloc_id = al->id,
        .datacenter = ar->ctx.env->node->datacenter,
        .job_id = al->job_id,
        .tags = e->is->tags,
        .address = e->is->address,
        .port = e->is->port,
        .status = e->health.status,
        .phase = e->health.phase,
        .meta = e->is->meta,
        .tagged_addresses = e->is->tagged_addresses,
    };
    return model_copy(&service_registration_schema, a, &r);
}

/* A request has the services of one namespace. After a refusal each is sent by itself, so that only
 * the one at fault is refused again. */
static int add_upsert(struct registration *g, const struct service_entry *e)
{
    struct batch *b = NULL;
    for (size_t i = 0; !b && !g->is_refused && i < g->registry->open.n; i++) {
        struct batch *other = g->registry->open.items[i];
        b = other->bytes < BATCH_BYTES && streq(other->ns, g->ar->ctx.alloc->ns) ? other : NULL;
    }
    if (!b && !(b = batch_new(g, "ServiceRegistration.Upsert")))
        return -ENOMEM;
    struct services_upsert_args *args = b->call->args;
    struct service_registration *r = build_registration(b->call->arena, g->ar, e);
    if (!r || objs_add(b->call->arena, &args->services, r) < 0)
        return -ENOMEM;
    b->bytes += g->is_refused ? BATCH_BYTES : model_encoded_size(&service_registration_schema, r);
    return objs_add(b->call->arena, &b->members, g);
}

/* The servers delete the services of an allocation when they learn that it has ended. */
static bool has_reported_end(const struct alloc_runner *ar)
{
    return ar->sent_version >= ar->version &&
           alloc_client_terminal(&(struct allocation){.client_status = ar->sent_status});
}

static void send_item(struct sync_set *set unused_arg, struct sync_item *item)
{
    struct registration *g = container_of(item, struct registration, item);
    const struct service_entry *e = service_entry_find(g->ar, g->id, "nomad");
    if (!g->ar || (!e && has_reported_end(g->ar)))
        finish_registration(g, NULL, false);
    else if ((e ? add_upsert(g, e) : add_deletion(g)) < 0)
        finish_registration(g, strerror(ENOMEM), false);
}

static void flush_batches(struct sync_set *set)
{
    struct registry *r = container_of(set, struct registry, set);
    for (size_t i = 0; i < r->open.n; i++)
        send_batch(r->open.items[i]);
    vec_free(&r->open);
}

static bool is_full(const struct sync_set *set)
{
    const struct registry *r = container_of(set, struct registry, set);
    return r->calls >= CALLS_MAX;
}

/* Only marks the registration. What to send is read from the allocation's services at that time. */
static void mark_changed(struct service_provider *p, struct alloc_runner *ar, const char *id)
{
    struct registry *r = container_of(p, struct registry, provider);
    struct alloc_registrations *of =
        map_get_or_create(&r->by_alloc, UUID_Z(&ar->ctx.id), sizeof(*of));
    struct registration *g =
        of ? map_get_or_create(&r->by_id, id, offsetof(struct registration, id)) : NULL;
    if (of && !of->all.next)
        list_init(&of->all);
    if (!g) {
        log_error("client", "service %s is not updated: %s", id, strerror(ENOMEM));
        return;
    }
    if (!g->ar) {
        const char *ns = nonull(ar->ctx.alloc->ns);
        g->registry = r;
        g->ar = ar;
        g->item.owner = hash_bytes(ns, strlen(ns), 0);
        g->item.flow = hash_bytes(&ar->ctx.id, sizeof(ar->ctx.id), 0);
        list_add_tail(&of->all, &g->node);
    }
    sync_item_change(&r->set, &g->item);
}

static void put_service(struct service_provider *p, struct alloc_runner *ar,
                        const struct service_entry *e)
{
    mark_changed(p, ar, e->is->id);
}

/* Unreachable servers are not reported, because nobody could read the report. */
static enum service_state registration_state(const struct service_provider *p, const char *id,
                                             const char **ret_error)
{
    const struct registration *g =
        map_get(&container_of(p, struct registry, provider)->by_id, str_of(id));
    if (!g || !g->is_refused)
        return SERVICE_REGISTERED;
    *ret_error = nonull(g->item.error);
    return SERVICE_REFUSED;
}

struct registry *registry_new(struct allocs *allocs)
{
    static const struct sync_ops ops = {.send = send_item,
                                        .flush = flush_batches,
                                        .is_full = is_full,
                                        .retry = {NSEC_SEC, 30 * NSEC_SEC},
                                        .max_sending = SENDING_MAX,
                                        .gather_ms = 20};
    struct registry *r = calloc(1, sizeof(*r));
    if (!r)
        return NULL;
    r->provider = (struct service_provider){"nomad", put_service, mark_changed, registration_state,
                                            .wants_health = true};
    r->allocs = allocs;
    if (sync_set_init(&r->set, allocs->env->loop, &ops) < 0 ||
        !(r->resync_timer = env_timer_new(allocs->env, r)))
        return registry_free(r);
    registry_pause(r);
    return r;
}

struct registry *registry_free(struct registry *r)
{
    if (!r)
        return NULL;
    sync_set_clear(&r->set);
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&r->by_id, &i));)
        free(((struct registration *)slot->value)->item.error);
    map_free_with_values(&r->by_id);
    map_free_with_values(&r->by_alloc);
    env_timer_free(r->resync_timer);
    free(r);
    return NULL;
}

struct service_provider *registry_provider(struct registry *r)
{
    return &r->provider;
}

void registry_pause(struct registry *r)
{
    sync_set_pause(&r->set, true);
}

void registry_resume(struct registry *r)
{
    sync_set_pause(&r->set, false);
    resend_all(r);
    schedule_resync(r);
}

void registry_forget(struct registry *r, const struct alloc_runner *ar)
{
    cleanup_free struct alloc_registrations *of =
        map_del(&r->by_alloc, str_of(UUID_Z(&ar->ctx.id)));
    while (of && !list_empty(&of->all)) {
        struct registration *g = list_item(of->all.next, struct registration, node);
        list_del(&g->node);
        g->ar = NULL;
        if (g->item.state == SYNC_DONE)
            registration_free(g);
    }
}

int registry_list_dropped(const struct registry *r, const struct alloc_runner *ar, struct arena *a,
                          struct strs *ret)
{
    const struct alloc_registrations *of = map_get(&r->by_alloc, str_of(UUID_Z(&ar->ctx.id)));
    if (!of || alloc_runner_is_done(ar))
        return 0;
    list_for_each (it, &of->all) {
        const struct registration *g = list_item(it, struct registration, node);
        if (g->item.state != SYNC_DONE && !service_entry_find(ar, g->id, "nomad") &&
            strs_add(a, ret, g->id) < 0)
            return -ENOMEM;
    }
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/* Telling the servers which services run here. Level, not edge: what they may know wrongly is told
 * again until they have taken it. */
#include "base/log.h"
#include "client/node/client_internal.h"

#define SOON_MS 20
#define RETRY_MS 1000
#define UPSERT_MAX 1000
#define UPSERT_BYTES (1 << 20) /* With one more service, a request still fits into the log. */
#define DELETES_MAX 64

/* What a call says, for its answer. */
struct told {
    struct uuid alloc;
    const char *id;
    bool up;
    const char *status;
    uint64_t made_from; /* An update of the allocation may overtake the answer. */
};

static void on_timer(void *user);

/* A retry waits for nobody else's news. */
static void send_in(struct client *c, uint64_t ms)
{
    bool sooner = ms <= SOON_MS && c->services_late;
    if (c->env.stopping || (env_timer_is_set(c->services_timer) && !sooner))
        return;
    c->services_late = ms > SOON_MS;
    env_timer_start(c->services_timer, on_timer, ms);
}

static void resync_cb(void *user)
{
    struct client *c = user;
    list_for_each (it, &c->services.all) {
        struct service_book *b = list_item(it, struct service_book, node);
        /* The servers ignore late registrations of an allocation that has ended. */
        for (size_t i = 0; i < b->n && !b->ar->done; i++)
            if (streq(b->entries[i].is->provider, "nomad"))
                service_entry_doubt(&b->entries[i]);
    }
    send_in(c, SOON_MS);
}

/* A request that got no response, or that the previous agent process sent, may still wait at a
 * server and overwrite a later request. The client therefore sends all services once more after
 * such requests have had time to arrive. */
static void schedule_resync(struct client *c)
{
    if (!c->env.stopping)
        env_timer_start(c->services_resync_timer, resync_cb, CLIENT_RESYNC_MS);
}

const char *client_service_status(const struct alloc_runner *ar, const struct service_instance *is)
{
    if (!is->service || !is->service->checks.n)
        return NULL;
    return checks_of_service(ar, is->id) == CHECK_CRITICAL ? REGISTRATION_CRITICAL
                                                           : REGISTRATION_PASSING;
}

void client_on_services(struct service_books *all)
{
    client_consul_tell(container_of(all, struct client, services));
    send_in(container_of(all, struct client, services), SOON_MS);
}

static void note(struct client *c, const struct told *t, bool taken, bool refused)
{
    const struct alloc_runner *ar = client_find(c, &t->alloc);
    struct service_entry *e = service_entry_find(ar, t->id);
    if (!e)
        return;
    e->busy = false;
    const bool has_changed = e->up != t->up || !streq(e->status, t->status) ||
                             (t->up && ar->services->made_from != t->made_from);
    e->wrong = !taken || has_changed;
    e->refused = refused && !has_changed;
    e->known = t->up || !taken;
}

static void answered(struct client *c, const struct rpc_call *call, struct told *t, size_t n,
                     bool taken)
{
    const bool failed = !taken && call->code >= 500, refused = !taken && !failed;
    for (size_t i = 0; i < n; i++)
        note(c, &t[i], taken, refused);
    c->services_calls--;
    if (!taken)
        log_warn("client", "cannot tell of services: %s", call->err.text);
    if (failed || (refused && !env_timer_is_set(c->services_resync_timer)))
        schedule_resync(c);
    send_in(c, failed ? RETRY_MS : 0);
}

static void on_upserted(struct client *c, struct rpc_call *call, void *user)
{
    const struct services_upsert_args *args = call->args;
    answered(c, call, user, args->services.n, call->code == 0);
}

static void on_deleted(struct client *c, struct rpc_call *call, void *user)
{
    bool gone = strstr(call->err.text, "service registration not found");
    answered(c, call, user, 1, call->code == 0 || gone);
}

static bool add(struct rpc_call *call, struct told *t, const struct service_book *b,
                const struct service_entry *e)
{
    struct services_upsert_args *args = call->args;
    struct service_registration *r = service_registration_of(call->arena, b, e);
    if (!r || objs_add(call->arena, &args->services, r) < 0)
        return false;
    t[args->services.n - 1] = (struct told){.alloc = r->alloc_id,
                                            .id = r->id,
                                            .up = true,
                                            .status = e->status,
                                            .made_from = b->made_from};
    return true;
}

static bool is_ours(const struct service_entry *e)
{
    return e->wrong && !e->busy && !e->refused && streq(e->is->provider, "nomad");
}

/* Allocations take turns: the one that was served first goes to the end of the list. */
static void end_turn(struct client *c, struct service_book *first)
{
    if (!first)
        return;
    list_del(&first->node);
    list_add_tail(&c->services.all, &first->node);
}

/* A request has the services of one namespace, so that its refusal concerns no other. */
static void upsert(struct client *c)
{
    struct rpc_call *call = client_call_new(c, "ServiceRegistration.Upsert");
    struct told *t = call ? arena_array(call->arena, struct told, UPSERT_MAX) : NULL;
    const struct services_upsert_args *args = call ? call->args : NULL;
    size_t n = 0, bytes = 0;
    struct service_book *first = NULL;
    list_for_each (it, &c->services.all) {
        struct service_book *b = list_item(it, struct service_book, node);
        if (first && !streq(first->ar->home.alloc->ns, b->ar->home.alloc->ns))
            continue;
        for (size_t i = 0; t && i < b->n && n < UPSERT_MAX && bytes < UPSERT_BYTES; i++)
            if (is_ours(&b->entries[i]) && b->entries[i].up && add(call, t, b, &b->entries[i])) {
                first = first ?: b;
                b->entries[i].busy = true;
                bytes +=
                    model_encoded_size(&service_registration_schema, args->services.items[n++]);
            }
    }
    end_turn(c, first);
    if (n == 0) {
        rpc_call_free(call);
        return;
    }
    c->services_calls++;
    client_call_send(c, call, on_upserted, t);
}

static void delete_one(struct client *c, const struct service_book *b, struct service_entry *e)
{
    struct rpc_call *call = client_call_new(c, "ServiceRegistration.DeleteByID");
    struct told *t = call ? arena_new_of(call->arena, struct told) : NULL;
    const char *id = t ? arena_strdup(call->arena, e->is->id) : NULL;
    const char *ns = t ? arena_strdup(call->arena, b->ar->home.alloc->ns) : NULL;
    if (!id || !ns) {
        rpc_call_free(call);
        return;
    }
    ((struct service_id_args *)call->args)->id = id;
    rpc_common_of(call)->ns = ns;
    *t = (struct told){.alloc = b->ar->home.id, .id = id, .status = e->status};
    e->busy = true;
    c->services_calls++;
    client_call_send(c, call, on_deleted, t);
}

/* The servers delete the services of an allocation when they learn that it has ended. */
static bool has_reported_end(const struct alloc_runner *ar)
{
    return ar->sent_version >= ar->version &&
           alloc_client_terminal(&(struct allocation){.client_status = ar->sent_status});
}

static void delete_some(struct client *c)
{
    struct service_book *first = NULL;
    list_for_each (it, &c->services.all) {
        struct service_book *b = list_item(it, struct service_book, node);
        for (size_t i = 0; i < b->n && c->services_calls < DELETES_MAX; i++) {
            struct service_entry *e = &b->entries[i];
            if (!is_ours(e) || e->up)
                continue;
            first = first ?: b;
            if (e->known && !has_reported_end(b->ar))
                delete_one(c, b, e);
            else
                e->wrong = false; /* nobody knows of it */
        }
    }
    end_turn(c, first);
}

static void on_timer(void *user)
{
    struct client *c = user;
    if (!c->registered) { /* all of it is told once the node is known */
        send_in(c, RETRY_MS);
        return;
    }
    delete_some(c);
    upsert(c);
}

void client_services_again(struct client *c)
{
    list_for_each (it, &c->services.all) /* the node may have another address now */
        client_soon(c, list_item(it, struct service_book, node)->ar);
    service_books_doubt(&c->services);
    schedule_resync(c);
}

// SPDX-License-Identifier: Apache-2.0
/* The responder's service cache. An entry stays subscribed to the agent's updates while it is being
 * queried. Nothing expires while the agent is disconnected, so the last known instances are served
 * until it returns. */
#include <stdio.h>

#include "base/retry.h"
#include "dns/responder.h"

enum {
    WAITING_MAX = 4096,           /* Further queries for the same service fail. */
    FIRST_UPDATE_MS = 2000,       /* Resolvers repeat their query after some seconds. */
    STALE_UPDATE_MS = 500,        /* After this time, a query gets the data of an earlier agent. */
    IDLE_TTL_MS = 10 * 60 * 1000, /* An entry stays this long after its last query. */
    EMPTY_TTL_MS = 10000,         /* An entry without instances stays this long. */
    AGENT_RESTART_MS = 5000,      /* After this time without an agent, no query waits for one. */
    UNUSED_SHARE = 10,   /* Entries without instances displace others only up to this fraction. */
    SMALL_SERVICE = 256, /* Larger services take turns with one response each. */
};

struct entry {
    struct list node; /* responder.services_lru */
    struct dns_responder *responder;
    char ns[LDNS_MAX_LABELLEN + 1], name[LDNS_MAX_LABELLEN + 1];
    char key[2 * (LDNS_MAX_LABELLEN + 1)];
    struct dns_service *service; /* NULL until the first update. */
    bool is_subscribed;
    bool awaits_update; /* Queries wait for the update or the timer. */
    uint64_t queried_ms;
    struct loop_timer *timer;
    struct list waiting; /* dns_request */
    size_t n_waiting;
    struct net_soon turn;
};

static void send_verb(struct entry *e, enum dns_verb verb)
{
    e->is_subscribed = verb == DNS_SUBSCRIBE;
    dns_channel_send(&e->responder->agent,
                     &(struct dns_control){.verb = verb, .ns = e->ns, .service = e->name});
}

static void entry_free(struct entry *e)
{
    list_del(&e->node);
    map_del(&e->responder->services, str_of(e->key)); /* A reply can bring another query. */
    if (e->is_subscribed)
        send_verb(e, DNS_UNSUBSCRIBE);
    net_soon_cancel(&e->turn);
    list_for_each_safe (it, &e->waiting) {
        struct dns_request *r = list_item(it, struct dns_request, node);
        list_del(it);
        r->found(r, NULL);
    }
    loop_timer_free(e->timer);
    dns_service_free(e->service);
    free(e);
}

static void schedule_response(struct entry *e)
{
    enum { BYTES_PER_INSTANCE = 256 };
    if (e->n_waiting && !e->awaits_update)
        net_later(e->responder->net, &e->turn, e->service->members.n * BYTES_PER_INSTANCE);
}

static void respond_next_cb(struct net_soon *turn)
{
    struct entry *e = container_of(turn, struct entry, turn);
    struct dns_request *r = list_item(e->waiting.next, struct dns_request, node);
    list_del(&r->node);
    e->n_waiting--;
    schedule_response(e); /* The reply may free the entry. */
    r->found(r, e->service);
}

static void on_timer(void *entry)
{
    struct entry *e = entry;
    const uint64_t age = uv_now(e->responder->loop) - e->queried_ms;
    const uint64_t kept = e->service && e->service->members.n ? IDLE_TTL_MS : EMPTY_TTL_MS;
    if (!e->service || (age >= kept && e->responder->agent.stream && !e->n_waiting)) {
        entry_free(e);
        return;
    }
    e->awaits_update = false;
    schedule_response(e);
    loop_timer_start(e->timer, on_timer, age < kept ? kept - age : kept);
}

static struct entry *entry_get(struct dns_responder *d, const char *ns, const char *name,
                               bool may_create)
{
    char key[sizeof(((struct entry *)NULL)->key)];
    if (strlen(ns) > LDNS_MAX_LABELLEN || strlen(name) > LDNS_MAX_LABELLEN)
        return NULL;
    const char *end = stpcpy(stpcpy(stpcpy(key, ns), "\n"), name);
    struct entry *e = map_get(&d->services, str_n(key, (size_t)(end - key)));
    if (e || !may_create)
        return e;
    e = calloc(1, sizeof(*e));
    if (!e)
        return NULL;
    *e = (struct entry){.responder = d, .turn.run = respond_next_cb, .queried_ms = uv_now(d->loop)};
    snprintf(e->ns, sizeof(e->ns), "%s", ns);
    snprintf(e->name, sizeof(e->name), "%s", name);
    memcpy(e->key, key, sizeof(key));
    list_init(&e->waiting);
    list_add_tail(&d->services_lru, &e->node);
    e->timer = loop_timer_new(d->loop, e);
    if (e->timer && map_put(&d->services, str_of(e->key), e, NULL) == 0)
        return e;
    entry_free(e);
    return NULL;
}

/* Refusing new names would let one task lock out all others. But made-up names should not displace
 * real services, which cannot be fetched again while the agent or the servers are down. */
static void evict_entry(struct dns_responder *d)
{
    struct entry *oldest_unused = NULL;
    size_t unused = 0;
    if (d->services.n <= DNS_SERVICES_MAX)
        return;
    list_for_each (it, &d->services_lru) {
        struct entry *e = list_item(it, struct entry, node);
        if (e->service && e->service->members.n)
            continue;
        if (!oldest_unused)
            oldest_unused = e;
        if (++unused > DNS_SERVICES_MAX / UNUSED_SHARE)
            break;
    }
    if (unused > DNS_SERVICES_MAX / UNUSED_SHARE)
        entry_free(oldest_unused);
    else if (d->agent.stream)
        entry_free(list_item(d->services_lru.next, struct entry, node));
}

static void subscribe_entry(struct entry *e)
{
    send_verb(e, DNS_SUBSCRIBE);
    e->awaits_update = !e->service || e->responder->agent.stream;
    if (e->awaits_update)
        loop_timer_start(e->timer, on_timer, e->service ? STALE_UPDATE_MS : FIRST_UPDATE_MS);
}

void dns_catalog_find(struct dns_responder *d, struct dns_request *r)
{
    const bool expects_agent =
        d->agent.stream ||
        (!d->is_complete && uv_now(d->loop) - d->disconnected_ms < AGENT_RESTART_MS);
    const bool is_service = r->name.kind == DNS_NAME_SERVICE;
    struct entry *e = is_service ? entry_get(d, r->name.ns, r->name.service, expects_agent) : NULL;
    if (!e || e->n_waiting >= WAITING_MAX) {
        struct dns_service missing = {0};
        r->found(r, !e && !expects_agent && d->is_complete ? &missing : NULL);
        return;
    }
    e->queried_ms = uv_now(d->loop);
    list_del(&e->node);
    list_add_tail(&d->services_lru, &e->node);
    if (!e->is_subscribed)
        subscribe_entry(e);
    if (!e->awaits_update && e->service->members.n <= SMALL_SERVICE) {
        r->found(r, e->service);
        return;
    }
    list_add_tail(&e->waiting, &r->node);
    e->n_waiting++;
    schedule_response(e);
    evict_entry(d);
}

void dns_catalog_update(struct dns_responder *d, const struct dns_control *update)
{
    struct dns_service *s = dns_service_new(&update->instances, (uint64_t)jitter(INT64_MAX));
    struct entry *e = s ? entry_get(d, nonull(update->ns), nonull(update->service), true) : NULL;
    if (!e) {
        dns_service_free(s);
        return;
    }
    dns_service_free(e->service);
    e->service = s;
    e->awaits_update = false;
    schedule_response(e);
    loop_timer_start(e->timer, on_timer, EMPTY_TTL_MS);
    evict_entry(d);
}

void dns_catalog_discard(struct dns_responder *d)
{
    d->is_complete = false;
    list_for_each_safe (it, &d->services_lru) { /* No query waits for such an entry. */
        struct entry *e = list_item(it, struct entry, node);
        if (!e->is_subscribed)
            entry_free(e);
    }
}

void dns_catalog_resubscribe(struct dns_responder *d)
{
    list_for_each (it, &d->services_lru) {
        struct entry *e = list_item(it, struct entry, node);
        if (e->is_subscribed)
            send_verb(e, DNS_SUBSCRIBE);
    }
}

void dns_catalog_save(const struct dns_responder *d, struct buf *out)
{
    list_for_each (it, &d->services_lru) {
        const struct entry *e = list_item(it, struct entry, node);
        /* A member starts with its instance. */
        if (e->service)
            dns_control_encode(&(struct dns_control){.verb = DNS_UPDATE,
                                                     .ns = e->ns,
                                                     .service = e->name,
                                                     .instances = e->service->members},
                               out);
    }
    if (d->is_complete)
        dns_control_encode(&(struct dns_control){.verb = DNS_COMPLETE}, out);
}

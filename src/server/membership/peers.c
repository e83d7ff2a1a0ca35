// SPDX-License-Identifier: Apache-2.0
#include "server/membership/peers.h"

#include <errno.h>
#include <stdio.h>

#include "base/list.h"
#include "base/log.h"
#include "base/vec.h"

#define LOOK_ALONE (NSEC_SEC / 2) /* between two questions to a server: without a cluster, */
#define LOOK (2 * NSEC_SEC)       /* and in one */
#define LOOK_UP (10 * NSEC_SEC)
#define PATIENCE (4 * NSEC_SEC)
#define KEPT_UNHEARD NSEC_MIN
#define KEPT (72 * NSEC_HOUR)
enum { CONTACTS_MAX = 64 };

struct contact {
    struct list link;
    struct peers *p;
    char address[128];
    bool named;                /* by the configuration or a person: asked for ever */
    struct arena *arena;       /* of `said` */
    struct server_intro *said; /* NULL: nothing yet, or it has another address for us */
    nsec_t heard, asked, made;
    struct rpc_call *call; /* under way */
    struct rpc_ask *ask;
    struct net_lookup *lookup;
    nsec_t looked_up;
    peers_joined_cb joined; /* NULL: nobody waits */
    void *joined_ctx;
    bool is_pruned;
    bool answered; /* the last question */
    int failed;    /* code of the failure that was logged last, 0 once it answered */
};

struct peers {
    struct peers_options o;
    struct list contacts;
    size_t n;
    struct env_timer *timer;
    bool has_logged_limit;
    struct uuid rival; /* it says it lives where this server does, and that was logged */
};

static nsec_t now_of(const struct peers *p)
{
    return p->o.env->mono(p->o.env);
}

/* ---- addresses ---- */

static struct contact *find(const struct peers *p, const char *address)
{
    list_for_each (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        if (streq(c->address, address))
            return c;
    }
    return NULL;
}

static void contact_free(struct contact *c)
{
    list_del(&c->link);
    c->p->n--;
    if (c->ask)
        rpc_ask_cancel(c->ask);
    if (c->lookup)
        net_resolve_cancel(c->lookup);
    rpc_call_free(c->call);
    arena_free(c->arena);
    free(c);
}

static struct contact *get(struct peers *p, const char *address)
{
    struct contact *c = find(p, address);
    if (c)
        return c;
    if (strlen(address) >= sizeof(c->address) || p->n >= CONTACTS_MAX) {
        if (!p->has_logged_limit)
            log_warn(
                "server",
                "%.200s is not contacted: the limit is %d addresses of servers, of %zu bytes each",
                address, CONTACTS_MAX, sizeof(c->address) - 1);
        p->has_logged_limit = true;
        return NULL;
    }
    if (!(c = calloc(1, sizeof(*c))))
        return NULL;
    c->p = p;
    c->made = now_of(p);
    snprintf(c->address, sizeof(c->address), "%s", address);
    list_add_tail(&p->contacts, &c->link);
    p->n++;
    return c;
}

static void on_address(void *ctx, const char *address, int r)
{
    struct contact *c = ctx;
    if (address)
        get(c->p, address);
    else
        c->lookup = NULL;
}

/* ---- asking ---- */

static void tell_joined(struct contact *c, const char *why)
{
    peers_joined_cb cb = take_ptr(c->joined);
    if (cb)
        cb(c->joined_ctx, c->address, why);
}

static void forget_said(struct contact *c)
{
    c->said = NULL;
    arena_free(take_ptr(c->arena));
}

/* Where it was before. */
static void forget_elsewhere(struct peers *p, const struct uuid *id)
{
    list_for_each (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        if (c->said && uuid_eq(&c->said->id, id))
            forget_said(c);
    }
}

static void learn(struct contact *c, const struct server_hello_reply *reply)
{
    struct peers *p = c->p;
    cleanup_arena struct arena *a = arena_new(0);
    const struct server_intro *self = a ? p->o.self(p->o.ctx, a) : NULL, *said = reply->self;
    forget_said(c);
    if (!self || !said || uuid_eq(&said->id, &self->id))
        return;
    for (size_t i = 0; i < reply->known.n; i++)
        peers_hint(p, reply->known.items[i]);
    peers_hint(p, said->rpc_addr); /* there it counts */
    if (!streq(nonull(said->rpc_addr), c->address))
        return;
    forget_elsewhere(p, &said->id);
    c->heard = c->asked;
    c->is_pruned = false;
    c->arena = arena_new(0);
    c->said = c->arena ? model_copy(&server_intro_schema, c->arena, said) : NULL;
}

static void on_answered(void *ctx, int r)
{
    struct contact *c = ctx;
    struct rpc_call *call = take_ptr(c->call);
    c->ask = NULL;
    c->answered = call->code == 0;
    if (c->answered)
        learn(c, call->reply);
    else if (call->code != c->failed)
        log_warn("server", "no server of this region answers at %s: %s", c->address,
                 call->err.text);
    c->failed = call->code;
    tell_joined(c, call->code ? call->err.text : NULL);
    rpc_call_free(call);
}

static void ask(struct contact *c)
{
    struct peers *p = c->p;
    struct rpc_call *call = rpc_call_new(p->o.rpc, "Server.Hello");
    struct server_hello_args *args = call ? call->args : NULL;
    if (!args || !(args->self = p->o.self(p->o.ctx, call->arena))) {
        rpc_call_free(call);
        return;
    }
    /* Without a region: whoever is there answers for itself, and sends it nowhere. */
    args->c.allow_stale = true;
    c->asked = now_of(p);
    c->call = call;
    c->ask = rpc_wire_ask(p->o.wire, c->address, p->o.region, call, on_answered, c);
    if (!c->ask)
        c->call = rpc_call_free(call);
}

static void look_at(struct contact *c, nsec_t now, nsec_t interval)
{
    struct peers *p = c->p;
    nsec_t known = c->said ? c->heard : c->made;
    if (c->ask) {
        if (now - c->asked > PATIENCE)
            rpc_wire_hang_up(p->o.wire, c->address); /* a link that was cut is not waited for */
        return;
    }
    if (!c->named && now - known > (c->said ? KEPT : KEPT_UNHEARD)) {
        contact_free(c);
        return;
    }
    if (c->named && !c->lookup && now - c->looked_up > LOOK_UP) {
        c->looked_up = now;
        c->lookup = net_resolve(p->o.net, c->address, on_address, c);
    }
    if (!c->asked || now - c->asked >= interval)
        ask(c);
}

static void look(void *ctx)
{
    struct peers *p = ctx;
    cleanup_arena struct arena *a = arena_new(0);
    const struct server_intro *self = a ? p->o.self(p->o.ctx, a) : NULL;
    nsec_t now = now_of(p), interval = self && !self->cluster.n ? LOOK_ALONE : LOOK;
    p->timer = p->o.env->timer(p->o.env, LOOK_ALONE, look, p);
    list_for_each_safe (it, &p->contacts)
        look_at(list_item(it, struct contact, link), now, interval);
    p->o.looked(p->o.ctx);
}

/* ---- what others do with it ---- */

int peers_add(struct peers *p, const char *address)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *whole = a ? net_with_port(a, address, 4647) : NULL;
    struct contact *c = whole ? get(p, whole) : NULL;
    if (!c)
        return -ENOMEM;
    c->named = true;
    return 0;
}

void peers_guess(struct peers *p, const char *address, bool wanted)
{
    struct contact *c = wanted ? get(p, address) : find(p, address);
    if (c)
        c->named = wanted;
}

bool peers_answers(const struct peers *p, const char *address)
{
    const struct contact *c = find(p, address);
    return c && c->answered;
}

void peers_hint(struct peers *p, const char *address)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct server_intro *self = a ? p->o.self(p->o.ctx, a) : NULL;
    if (self && !isempty(address) && !streq(address, self->rpc_addr))
        get(p, address);
}

int peers_join(struct peers *p, const char *address, peers_joined_cb cb, void *ctx)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *whole = a ? net_with_port(a, address, 4647) : NULL;
    struct contact *c = whole ? get(p, whole) : NULL;
    if (!c)
        return -ENOMEM;
    if (c->joined)
        return -EBUSY;
    c->joined = cb;
    c->joined_ctx = ctx;
    if (!c->ask)
        ask(c);
    if (c->ask)
        return 0;
    c->joined = NULL;
    return -ENOMEM;
}

size_t peers_all(const struct peers *p, struct peer *ret, size_t max)
{
    size_t n = 0;
    list_for_each (it, &p->contacts) {
        const struct contact *c = list_item(it, struct contact, link);
        if (c->said && n < max)
            ret[n++] = (struct peer){c->said, c->heard, c->is_pruned};
    }
    return n;
}

void peers_note_key(struct peers *p, const struct uuid *id, const struct uuid *outer_key)
{
    list_for_each (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        if (c->said && uuid_eq(&c->said->id, id))
            c->said->kek_id = *outer_key;
    }
}

void peers_note_pruned(struct peers *p, const struct uuid *id)
{
    list_for_each (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        c->is_pruned |= c->said && uuid_eq(&c->said->id, id);
    }
}

void peers_note_leaving(struct peers *p, const struct uuid *id)
{
    list_for_each (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        if (c->said && uuid_eq(&c->said->id, id))
            c->said->leaving = true;
    }
}

static void check_rival(struct peers *p, const struct server_intro *caller,
                        const struct server_intro *self)
{
    if (uuid_eq(&caller->id, &self->id) || !streq(nonull(caller->rpc_addr), self->rpc_addr) ||
        uuid_eq(&caller->id, &p->rival))
        return;
    p->rival = caller->id;
    log_error("server",
              "%s says that it is reached at %s, which is this server's address: its "
              "`advertise.rpc` or `bind_addr` is wrong",
              nonull(caller->name), self->rpc_addr);
}

static int add_known(const struct peers *p, struct arena *a, struct strs *ret)
{
    int r = 0;
    list_for_each (it, &p->contacts) {
        const struct contact *c = list_item(it, struct contact, link);
        if (r == 0 && c->said)
            r = strs_add(a, ret, arena_strdup(a, c->address));
    }
    return r;
}

void peers_take_hello(struct peers *p, struct rpc_call *call)
{
    const struct server_hello_args *args = call->args;
    const struct net_peer *from = rpc_peer_net(call->from);
    if (!rpc_wire_is_server(p->o.wire, from, p->o.region)) {
        rpc_fail(call, 403, "Permission denied");
        return;
    }
    if (args->self && !streq(args->self->region, p->o.region)) {
        rpc_fail(call, 400, "this is a server of region '%s'", p->o.region);
        return;
    }
    struct server_hello_reply *reply = rpc_reply(call);
    struct server_intro *self = p->o.self(p->o.ctx, call->arena);
    if (!reply || !self || add_known(p, call->arena, &reply->known) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->self = self;
    if (args->self) {
        check_rival(p, args->self, self);
        peers_hint(p, args->self->rpc_addr);
    }
    rpc_finish(call);
}

/* ---- life ---- */

struct peers *peers_new(const struct peers_options *o)
{
    struct peers *p = calloc(1, sizeof(*p));
    if (!p)
        return NULL;
    p->o = *o;
    list_init(&p->contacts);
    p->timer = o->env->timer(o->env, 0, look, p);
    return p;
}

struct peers *peers_free(struct peers *p)
{
    if (!p)
        return NULL;
    p->o.env->cancel(p->o.env, p->timer);
    list_for_each_safe (it, &p->contacts) {
        struct contact *c = list_item(it, struct contact, link);
        tell_joined(c, "agent is shutting down");
        contact_free(c);
    }
    free(p);
    return NULL;
}

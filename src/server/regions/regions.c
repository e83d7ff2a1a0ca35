// SPDX-License-Identifier: Apache-2.0
#include "server/regions/regions.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/address.h"
#include "gossip/text_list.h"
#include "server/cluster.h"
#include "server/server_internal.h"

#define LOOK (5 * NSEC_SEC)
enum { SEEN_MAX = 64, REMEMBERED_TRIES = 100 };

/* Set by servers whose log is ours: only they can be of one region with this one. */
#define LOG_TAG "log"
#define AUTHORITY_TAG "authority" /* This is the authoritative region of the server. */

struct wanted { /* of the configuration, or a member before this server was restarted */
    struct regions *r;
    char address[256]; /* "host:port" */
    bool asking, joined, remembered;
    bool either; /* its port may be for RPC */
    unsigned refused;
};

struct regions {
    struct server *s;
    struct gossip *g;
    struct env_timer *timer, *save_timer;
    char keyring[4096], members[4096]; /* files */
    char warned[256];                  /* of whom it was said that he cannot be in our region */
    char address[GOSSIP_ADDR_TEXT], found[GOSSIP_ADDR_TEXT];
    struct wanted *wanted;
    size_t n_wanted;
};

static const char *tag(const struct gossip_member *m, const char *key)
{
    return nonull(smap_get(&m->tags, key));
}

int regions_tags(struct arena *a, const struct server_intro *i, struct smap *ret)
{
    const struct address rpc = address_split(i->rpc_addr);
    const struct {
        const char *key, *value;
    } tags[] = {
        {"role", "nomad"},
        {"region", i->region},
        {"dc", i->datacenter},
        {"build", i->build},
        {"release", i->release},
        {"id", UUID_Z(&i->id)},
        {"port", rpc.port.p},
        {"rpc_addr", arena_strndup(a, rpc.host.p, rpc.host.n)},
        {"raft_vsn", "3"},
        {"vsn", "1"},
        {"mvn", "1"},
        {LOG_TAG, "1"},
        {i->expect == 1 ? "bootstrap" : "expect",
         i->expect ? arena_printf(a, "%lld", (long long)i->expect) : ""},
    };
    for (size_t k = 0; k < ARRAY_LEN(tags); k++) {
        const char *value = arena_strdup(a, nonull(tags[k].value));
        if (!value || (*value && smap_set(a, ret, tags[k].key, value) < 0))
            return -ENOMEM;
    }
    return 0;
}

/* ---- what an address that somebody named is for ---- */

enum port_kind {
    PORT_NONE,
    PORT_GOSSIP,
    PORT_RPC,
    PORT_STRANGE /* another region may have either */
};

static enum port_kind port_kind(const struct server *s, const char *address)
{
    enum { USUAL_RPC = 4647 };
    cleanup_arena struct arena *a = arena_new(0);
    const char *whole = a ? net_with_port(a, address, 0) : NULL;
    uint64_t port = 0, own = 0;
    if (!whole || parse_u64(address_split(whole).port, &port) < 0 || !port)
        return PORT_NONE;
    if (port == s->o->gossip.port)
        return PORT_GOSSIP;
    bool rpc = port == USUAL_RPC ||
               (parse_u64(address_split(s->o->rpc_addr).port, &own) == 0 && port == own);
    return rpc ? PORT_RPC : PORT_STRANGE;
}

/* "host:port" to gossip with; false: the address is not for that. */
static bool gossip_address(const struct server *s, const char *address, char ret[256])
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *whole = a ? net_with_port(a, address, s->o->gossip.port) : NULL;
    if (!whole || strlen(whole) >= 256 || port_kind(s, address) == PORT_RPC)
        return false;
    memcpy(ret, whole, strlen(whole) + 1);
    return true;
}

/* ---- who may be a member ---- */

static bool admit(void *ctx, const struct gossip_member *m, struct err *err)
{
    struct regions *r = ctx;
    const char *region = tag(m, "region");
    if (!streq(tag(m, "role"), "nomad") || isempty(region)) {
        err_set(err, -EPERM, "member '%s' is not a server", m->name);
        return false;
    }
    if (!streq(region, r->s->o->region) || !isempty(tag(m, LOG_TAG)))
        return true;
    err_set(err, -EPERM,
            "member '%s' of region '%s' keeps another kind of log: it can only be a server of "
            "another region",
            m->name, region);
    if (!streq(r->warned, m->name)) { /* others may still bring the two together */
        snprintf(r->warned, sizeof(r->warned), "%s", m->name);
        log_error("server", "gossip: %s", err->text);
    }
    return false;
}

static void server_address(const struct gossip_member *m, char ret[GOSSIP_ADDR_TEXT])
{
    uint64_t port = 0;
    if (parse_u64(str_of(tag(m, "port")), &port) < 0 || port > UINT16_MAX)
        port = 0;
    gossip_addr_text(&m->addr, (unsigned)port, ret);
}

/* For the next start: who was joined by hand is in no configuration. */
static void remember_members(void *ctx)
{
    struct regions *r = ctx;
    r->save_timer = NULL;
    const struct pool *p = gossip_pool(r->g);
    cleanup_arena struct arena *a = arena_new(0);
    struct strs all = {0};
    struct err err;
    for (size_t i = 0; a && i < pool_size(p); i++) {
        const struct gossip_member *m = pool_member(p, i);
        char address[GOSSIP_ADDR_TEXT];
        gossip_addr_text(&m->addr, m->addr.port, address);
        if (m != pool_self(p) && m->status != MEMBER_LEFT &&
            strs_add(a, &all, arena_strdup(a, address)) < 0)
            return;
    }
    if (a && text_list_save(&all, r->members, &err) < 0)
        log_warn("server", "%s", err.text);
}

/* A server of this region is to be asked who it is. */
static void hint(struct server *s, const struct gossip_member *m)
{
    char address[GOSSIP_ADDR_TEXT];
    server_address(m, address);
    if (s->peers && !cluster_is_leaving(s->cluster) && m->status == MEMBER_ALIVE &&
        streq(tag(m, "region"), s->o->region))
        peers_hint(s->peers, address);
}

static void on_member(void *ctx, const struct gossip_member *m)
{
    struct regions *r = ctx;
    char address[GOSSIP_ADDR_TEXT];
    if (m == pool_self(gossip_pool(r->g)))
        return;
    server_address(m, address);
    log_info("server", "%s at %s: %s", m->name, address, member_status_text(m->status));
    if (!r->save_timer) /* One message can change many members. */
        r->save_timer = r->s->env->timer(r->s->env, 0, remember_members, r);
    hint(r->s, m);
}

static void on_keys(void *ctx, const struct keyring *k)
{
    struct regions *r = ctx;
    struct err err;
    if (keyring_save(k, r->keyring, &err) < 0)
        log_error("server", "%s", err.text);
}

/* ---- finding them ---- */

static void on_wanted(void *ctx, const struct err *why)
{
    struct wanted *w = ctx;
    w->asking = false;
    w->joined = !why;
    if (w->either)
        peers_guess(w->r->s->peers, w->address, why);
    /* Once is nothing: servers that start together wait for each other. */
    if (why && ++w->refused == 2 && !w->remembered)
        log_warn("server", "no gossip with %s: %s", w->address, why->text);
}

static void on_peer(void *ctx, const struct err *why)
{
    if (why)
        log_debug("server", "no gossip with a server of this region: %s", why->text);
}

static bool is_member(const struct regions *r, const struct server_intro *i)
{
    const struct pool *p = gossip_pool(r->g);
    for (size_t k = 0; k < pool_size(p); k++)
        if (pool_member(p, k)->status == MEMBER_ALIVE &&
            streq(tag(pool_member(p, k), "id"), UUID_Z(&i->id)))
            return true;
    return false;
}

/* Who is known by one way is told to the other. */
static void look(void *ctx)
{
    struct regions *r = ctx;
    struct server *s = r->s;
    const struct pool *p = gossip_pool(r->g);
    struct peer seen[SEEN_MAX];
    size_t n = peers_all(s->peers, seen, SEEN_MAX);
    r->timer = s->env->timer(s->env, LOOK, look, r);
    if (cluster_is_leaving(s->cluster))
        return;
    for (size_t i = 0; i < pool_size(p); i++)
        hint(s, pool_member(p, i));
    for (size_t i = 0; i < n; i++)
        if (!isempty(seen[i].said->gossip_addr) && !seen[i].said->leaving &&
            !is_member(r, seen[i].said))
            gossip_join(r->g, seen[i].said->gossip_addr, on_peer, r);
    for (size_t i = 0; i < r->n_wanted; i++) {
        struct wanted *w = &r->wanted[i];
        if (!w->joined && !w->asking && !(w->remembered && w->refused > REMEMBERED_TRIES) &&
            !(w->either && peers_answers(s->peers, w->address)))
            w->asking = gossip_join(r->g, w->address, on_wanted, w) == 0;
    }
}

bool regions_first(const struct server *s, const char *address)
{
    enum port_kind kind = port_kind(s, address);
    return s->o->gossip.port && (kind == PORT_GOSSIP || kind == PORT_STRANGE);
}

struct joining {
    struct server *s;
    peers_joined_cb cb;
    void *ctx;
    char address[256];
    char refusal[160]; /* by gossip */
};

static void on_asked(void *ctx, const char *address, const char *why)
{
    struct joining *j = ctx;
    cleanup_buf struct buf b = {0};
    if (why && port_kind(j->s, j->address) == PORT_STRANGE)
        buf_printf(&b, "as an address for gossip: %s; for RPC: %s", j->refusal, why);
    buf_addc(&b, '\0');
    j->cb(j->ctx, j->address, why && !b.failed && b.n > 1 ? b.p : why);
    free(j);
}

static void on_joined(void *ctx, const struct err *why)
{
    struct joining *j = ctx;
    bool ask = why && port_kind(j->s, j->address) != PORT_GOSSIP && !j->s->closing;
    snprintf(j->refusal, sizeof(j->refusal), "%s", why ? why->text : "");
    if (!ask || peers_join(j->s->peers, j->address, on_asked, j) < 0) {
        j->cb(j->ctx, j->address, why ? why->text : NULL);
        free(j);
    }
}

int regions_join(struct server *s, const char *address, peers_joined_cb cb, void *ctx)
{
    char whole[256];
    if (!s->regions || !gossip_address(s, address, whole))
        return peers_join(s->peers, address, cb, ctx);
    struct joining *j = malloc(sizeof(*j));
    if (!j)
        return -ENOMEM;
    *j = (struct joining){.s = s, .cb = cb, .ctx = ctx};
    snprintf(j->address, sizeof(j->address), "%s", address);
    int r = gossip_join(s->regions->g, whole, on_joined, j);
    if (r < 0)
        free(j);
    return r;
}

/* ---- what others ask ---- */

const char *regions_server(struct regions *r, const char *region)
{
    const struct pool *p = r ? gossip_pool(r->g) : NULL;
    const struct gossip_member *chosen = NULL;
    size_t found = 0;
    for (size_t i = 0; p && i < pool_size(p); i++) {
        const struct gossip_member *m = pool_member(p, i);
        if (m->status == MEMBER_ALIVE && streq(tag(m, "region"), region) &&
            r->s->env->random(r->s->env) % ++found == 0)
            chosen = m;
    }
    if (!chosen)
        return NULL;
    server_address(chosen, r->found);
    return r->found;
}

int regions_all(const struct server *s, struct arena *a, struct strs *ret)
{
    const struct pool *p = regions_pool(s);
    int r = strs_add(a, ret, s->o->region);
    for (size_t i = 0; r == 0 && p && i < pool_size(p); i++) {
        const struct gossip_member *m = pool_member(p, i);
        if (m->status != MEMBER_LEFT && !strs_has(ret, tag(m, "region")))
            r = strs_add(a, ret, arena_strdup(a, tag(m, "region")));
    }
    if (r == 0)
        qsort(ret->items, ret->n, sizeof(*ret->items), compare_string_pointers);
    return r;
}

int regions_copying(const struct server *s, struct arena *a, struct strs *ret)
{
    const struct pool *p = regions_pool(s);
    for (size_t i = 0; p && i < pool_size(p); i++) {
        const struct gossip_member *m = pool_member(p, i);
        const char *region = tag(m, "region"), *source = tag(m, AUTHORITY_TAG);
        if (m->status == MEMBER_LEFT || streq(region, s->o->region) || strs_has(ret, region) ||
            (!isempty(source) && !streq(source, s->o->region)))
            continue;
        if (!(region = arena_strdup(a, region)) || strs_add(a, ret, region) < 0)
            return -ENOMEM;
    }
    return 0;
}

struct gossip *regions_gossip(const struct server *s)
{
    return s->regions ? s->regions->g : NULL;
}

const struct pool *regions_pool(const struct server *s)
{
    return s->regions ? gossip_pool(s->regions->g) : NULL;
}

const char *regions_address(const struct server *s)
{
    return s->regions ? s->regions->address : NULL;
}

/* ---- life ---- */

/* A keyring that has been changed since counts more than the configuration. */
static int load_keys(struct regions *r, struct keyring *ret, struct err *err)
{
    const char *first = r->s->o->gossip.encrypt;
    snprintf(r->keyring, sizeof(r->keyring), "%s/serf.keyring", r->s->o->data_dir);
    int e = keyring_load(ret, r->keyring, err);
    if (e != -ENOENT || isempty(first))
        return e == -ENOENT ? 0 : e;
    if ((e = keyring_install_text(ret, first, err)) < 0)
        return err_wrap(err, e, "server.encrypt");
    return keyring_save(ret, r->keyring, err);
}

static int open_gossip(struct regions *r, struct err *err)
{
    const struct server *s = r->s;
    cleanup_arena struct arena *a = arena_new(0);
    const struct server_intro *self = a ? cluster_introduce(s, a) : NULL;
    const struct address told = address_split(s->o->gossip.advertise);
    uint64_t port = 0;
    struct gossip_options o = {
        .net = s->o->net,
        .loop = s->loop,
        .bind = s->o->gossip.bind,
        .port = s->o->gossip.port,
        .timing = &pool_timing_wan,
        .admit = admit,
        .member_changed = on_member,
        .keys_changed = on_keys,
        .ctx = r,
    };
    if (!self || regions_tags(a, self, &o.tags) < 0 ||
        smap_set(a, &o.tags, AUTHORITY_TAG, s->o->authoritative_region ?: s->o->region) < 0 ||
        !(o.name = arena_printf(a, "%s.%s", s->o->name, s->o->region)))
        return err_set(err, -ENOMEM, "out of memory");
    o.advertise = arena_strndup(a, told.host.p, told.host.n);
    if (parse_u64(told.port, &port) < 0 || port > UINT16_MAX)
        return err_set(err, -EINVAL, "advertise.serf: '%s' is no port", told.port.p);
    o.advertise_port = (uint16_t)port;
    int e = load_keys(r, &o.keys, err);
    if (e == 0 && !o.keys.n && !has_prefix(o.bind, "127.") && !streq(o.bind, "::1"))
        log_warn(
            "server",
            "gossip on %s port %u has no key (server.encrypt): whoever reaches it can pass for "
            "a server of any region",
            o.bind, o.port);
    return e < 0 ? e : gossip_new(&o, &r->g, err);
}

static int list_wanted(struct regions *r, struct err *err)
{
    const struct strs *join = &r->s->o->join;
    cleanup_arena struct arena *a = arena_new(0);
    struct strs members = {0};
    struct err why;
    if (a && text_list_load(a, r->members, &members, &why) == -EINVAL)
        log_warn("server", "%s", why.text);
    if (!a || !(r->wanted = calloc(join->n + members.n + 1, sizeof(*r->wanted))))
        return err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; i < join->n + members.n; i++) {
        struct wanted *w = &r->wanted[r->n_wanted];
        *w = (struct wanted){.r = r, .remembered = i >= join->n};
        if (w->remembered)
            snprintf(w->address, sizeof(w->address), "%s", members.items[i - join->n]);
        else
            w->either = port_kind(r->s, join->items[i]) == PORT_STRANGE;
        r->n_wanted += w->remembered || gossip_address(r->s, join->items[i], w->address);
    }
    return 0;
}

int regions_start(struct server *s, struct err *err)
{
    if (!s->o->gossip.port || !s->peers)
        return 0;
    struct regions *r = calloc(1, sizeof(*r));
    if (!r)
        return err_set(err, -ENOMEM, "out of memory");
    r->s = s;
    s->regions = r;
    snprintf(r->members, sizeof(r->members), "%s/serf.members", s->o->data_dir);
    snprintf(r->address, sizeof(r->address), "%s", s->o->gossip.advertise);
    int e = list_wanted(r, err);
    if (e < 0 || (e = open_gossip(r, err)) < 0)
        return e;
    r->timer = s->env->timer(s->env, 0, look, r);
    return 0;
}

bool regions_leave(struct server *s, void (*left)(void *ctx), void *ctx)
{
    if (s->regions)
        gossip_leave(s->regions->g, left, ctx);
    return s->regions;
}

void regions_stop(struct server *s)
{
    struct regions *r = s->regions;
    if (!r)
        return;
    if (r->timer)
        s->env->cancel(s->env, r->timer);
    if (r->save_timer) {
        s->env->cancel(s->env, r->save_timer);
        remember_members(r);
    }
    gossip_free(r->g);
    free(r->wanted);
    free(r);
    s->regions = NULL;
}

// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <math.h>

#include "gossip/pool_impl.h"

enum { LIFEGUARD_MAX = 6 };

struct pool_member *pool_member_free(struct pool_member *m)
{
    if (!m)
        return NULL;
    free((char *)m->m.name);
    arena_free(m->about);
    free(m);
    return NULL;
}

bool pool_addr_read(struct str ip, uint64_t port, struct gossip_addr *ret)
{
    if ((ip.n != 4 && ip.n != 16) || port == 0 || port > UINT16_MAX)
        return false;
    *ret = (struct gossip_addr){.ip_n = (uint8_t)ip.n, .port = (uint16_t)port};
    memcpy(ret->ip, ip.p, ip.n);
    return true;
}

bool pool_addr_eq(const struct gossip_addr *a, const struct gossip_addr *b)
{
    return a->ip_n == b->ip_n && a->port == b->port && memcmp(a->ip, b->ip, a->ip_n) == 0;
}

/* 0xff and a map of texts; in the oldest form, only the role. */
static int decode_tags(struct arena *a, struct str meta, struct smap *ret)
{
    struct reader r = reader_of(meta.p + 1, meta.n ? meta.n - 1 : 0);
    struct val v = {0};
    *ret = (struct smap){0};
    if (meta.n == 0)
        return 0;
    if ((uint8_t)*meta.p != 0xff)
        return smap_set(a, ret, "role", arena_str(a, meta));
    if (msgpack_read_val(a, &r, &v) < 0 || v.type != VAL_MAP)
        return -EBADMSG;
    for (size_t i = 0; i < v.map.n; i++) {
        const struct val_entry *e = &v.map.entries[i];
        if (e->value.type != VAL_STR)
            return -EBADMSG;
        if (smap_set(a, ret, e->key.p, e->value.s.p) < 0)
            return -ENOMEM;
    }
    return 0;
}

int pool_member_about(struct pool_member *m, const struct gossip_alive *a)
{
    struct arena *about = arena_new(0);
    struct smap tags;
    struct str meta = {about ? arena_str(about, a->meta) : NULL, a->meta.n};
    int r = meta.p ? decode_tags(about, meta, &tags) : -ENOMEM;
    if (r < 0) {
        arena_free(about);
        return r;
    }
    arena_free(m->about);
    m->about = about;
    m->meta = meta;
    m->m.tags = tags;
    m->incarnation = a->incarnation;
    memcpy(m->m.versions, a->versions.p, sizeof(m->m.versions));
    return 0;
}

struct gossip_alive pool_describe(const struct pool_member *m)
{
    return (struct gossip_alive){
        .incarnation = m->incarnation,
        .node = m->m.name,
        .addr = str_n((const char *)m->m.addr.ip, m->m.addr.ip_n),
        .port = m->m.addr.port,
        .meta = m->meta,
        .versions = str_n((const char *)m->m.versions, sizeof(m->m.versions)),
        .state = m->state,
    };
}

static bool name_is_fine(const char *z)
{
    size_t n = strlen(nonull(z));
    for (const char *c = z; c && *c; c++)
        if ((unsigned char)*c < ' ' || *c == 0x7f)
            return false;
    return n > 0 && n <= NAME_MAX_BYTES;
}

static bool versions_are_fine(struct str v)
{
    return v.n == GOSSIP_VERSIONS && v.p[0] > 0 && v.p[0] <= v.p[1] && v.p[0] <= 2 && v.p[1] >= 2;
}

bool pool_admits(struct pool *p, const struct gossip_alive *a, struct err *err)
{
    struct pool_member m = {.m.name = a->node};
    bool fine = false;
    if (!name_is_fine(a->node) || !pool_addr_read(a->addr, a->port, &m.m.addr) ||
        a->meta.n > META_MAX)
        err_set(err, -EPERM, "a member has no usable name, address or tags");
    else if (!versions_are_fine(a->versions))
        err_set(err, -EPERM, "member '%s' speaks no version of the protocol known here", a->node);
    else if (pool_member_about(&m, a) < 0)
        err_set(err, -EPERM, "the tags of member '%s' cannot be read", a->node);
    else
        fine = !p->admit || p->admit(p->ctx, &m.m, err);
    arena_free(m.about);
    return fine;
}

void pool_refute(struct pool *p, uint64_t claimed)
{
    struct pool_member *me = p->self;
    me->incarnation = MAX(me->incarnation, claimed) + 1;
    struct gossip_alive a = pool_describe(me);
    pool_tell(p, me->m.name, GOSSIP_ALIVE, &gossip_alive_schema, &a);
}

static void worry(struct pool *p)
{
    p->health = MIN(p->health + 1, HEALTH_MAX - 1);
}

/* Somebody passes on what we said, or what was said under our name before we started. */
static void hear_of_myself(struct pool *p, const struct gossip_alive *a, struct pool_out *out)
{
    const struct pool_member *me = p->self;
    struct gossip_addr addr;
    if (!pool_addr_read(a->addr, a->port, &addr) || !pool_addr_eq(&addr, &me->m.addr)) {
        out->name_taken = true;
        return;
    }
    bool same = str_eq(a->meta, me->meta) && str_eq(a->versions, pool_describe(me).versions);
    if (a->incarnation > me->incarnation || (a->incarnation == me->incarnation && !same)) {
        pool_refute(p, a->incarnation);
        worry(p);
    }
}

bool pool_is_stale(const struct pool *p, const struct pool_member *m, nsec_t now)
{
    return m->state >= SWIM_DEAD && now - m->since > p->t->dead_interval;
}

/* Forgets the member that has been gone for the longest time. Returns whether there is one. */
static bool make_room(struct pool *p)
{
    struct pool_member *oldest = NULL;
    for (size_t i = 0; i < p->members.n; i++) {
        struct pool_member *m = p->members.items[i];
        if (m != p->self && m->state >= SWIM_DEAD && (!oldest || m->since < oldest->since))
            oldest = m;
    }
    if (!oldest)
        return false;
    pool_forget(p, oldest);
    return true;
}

static struct pool_member *add_member(struct pool *p, const struct gossip_alive *a)
{
    if (p->members.n >= MEMBERS_MAX && !make_room(p))
        return NULL;
    struct pool_member *m = calloc(1, sizeof(*m));
    char *name = strdup(a->node);
    if (!m || !name)
        goto fail;
    m->m.name = name;
    m->m.status = MEMBER_FAILED; /* until it is known to be alive */
    m->state = SWIM_DEAD;
    if (vec_reserve(&p->members, p->members.n + 1) < 0 ||
        map_put(&p->by_name, str_of(name), m, NULL) < 0)
        goto fail;
    /* Anywhere in the order of probes, so that not everybody probes a new one last. */
    size_t at = (size_t)pool_random(p, p->members.n + 1);
    p->members.items[p->members.n++] = p->members.items[at];
    p->members.items[at] = m;
    return m;
fail:
    free(m);
    free(name);
    return NULL;
}

void pool_alive(struct pool *p, nsec_t now, const struct gossip_alive *a, struct pool_out *out)
{
    struct pool_member *m = pool_find(p, a->node);
    struct gossip_addr addr;
    if (m && m == p->self) {
        if (p->phase == POOL_MEMBER)
            hear_of_myself(p, a, out);
        return;
    }
    if (!pool_admits(p, a, NULL) || !pool_addr_read(a->addr, a->port, &addr))
        return;
    bool anew = !m || pool_is_stale(p, m, now);
    if (!anew && !pool_addr_eq(&addr, &m->m.addr)) {
        if (m->state != SWIM_LEFT)
            return; /* two of one name: the first one counts as long as it lives */
        anew = true;
    }
    if (!anew && a->incarnation <= m->incarnation)
        return;
    if ((!m && !(m = add_member(p, a))) || pool_member_about(m, a) < 0)
        return;
    m->m.addr = addr;
    if (m->state != SWIM_ALIVE)
        m->since = now;
    if (m->state >= SWIM_DEAD) {
        m->m.status = MEMBER_ALIVE;
        pool_recall_intent(p, m);
    }
    m->state = SWIM_ALIVE;
    pool_tell(p, a->node, GOSSIP_ALIVE, &gossip_alive_schema, a);
    m->news = true;
}

/* ---- suspicion ---- */

static uint64_t accuser(const char *name)
{
    return hash_bytes(nonull(name), strlen(nonull(name)), 0);
}

/* True: one more who thinks so, and not all that were wanted had been heard. */
static bool confirm(struct pool_member *m, const char *from)
{
    uint64_t who = accuser(from);
    for (unsigned i = 0; i <= m->confirmed; i++)
        if (m->accusers[i] == who)
            return false;
    if (m->confirmed == m->wanted)
        return false;
    m->accusers[++m->confirmed] = who;
    return true;
}

nsec_t pool_suspect_until(const struct pool_member *m)
{
    double part = m->wanted ? log(m->confirmed + 1.0) / log(m->wanted + 1.0) : 1.0;
    nsec_t wait = m->suspect_max - (nsec_t)(part * (double)(m->suspect_max - m->suspect_min));
    return m->since + MAX(wait, m->suspect_min);
}

/* Long in a large pool, and longest while nobody confirms it: then it may be us who is cut off. */
static void start_suspicion(struct pool *p, nsec_t now, struct pool_member *m, const char *from)
{
    unsigned wanted = MIN(p->t->suspicion - 2, (unsigned)CONFIRMATIONS);
    double scale = MAX(1.0, log10((double)p->members.n));
    m->state = SWIM_SUSPECT;
    m->since = now;
    m->suspect_min = (nsec_t)(p->t->suspicion * scale * (double)p->t->probe_interval);
    m->suspect_max = LIFEGUARD_MAX * m->suspect_min;
    m->wanted = p->members.n < wanted + 2 ? 0 : wanted;
    m->confirmed = 0;
    m->accusers[0] = accuser(from);
}

void pool_suspect(struct pool *p, nsec_t now, const struct gossip_accusation *s)
{
    struct pool_member *m = pool_find(p, s->node);
    if (!m || s->incarnation < m->incarnation)
        return;
    if (m->state == SWIM_SUSPECT) {
        if (confirm(m, s->from))
            pool_tell(p, s->node, GOSSIP_SUSPECT, &gossip_accusation_schema, s);
        return;
    }
    if (m->state != SWIM_ALIVE)
        return;
    if (m == p->self) {
        if (p->phase != POOL_MEMBER)
            return;
        pool_refute(p, s->incarnation);
        worry(p);
        return;
    }
    m->incarnation = s->incarnation;
    start_suspicion(p, now, m, s->from);
    pool_tell(p, s->node, GOSSIP_SUSPECT, &gossip_accusation_schema, s);
}

void pool_dead(struct pool *p, nsec_t now, const struct gossip_accusation *d)
{
    struct pool_member *m = pool_find(p, d->node);
    if (!m || d->incarnation < m->incarnation || m->state >= SWIM_DEAD)
        return;
    if (m == p->self && p->phase != POOL_GOING) {
        if (p->phase == POOL_MEMBER) {
            pool_refute(p, d->incarnation);
            worry(p);
        }
        return;
    }
    bool left = streq(d->node, d->from);
    m->incarnation = d->incarnation;
    m->state = left ? SWIM_LEFT : SWIM_DEAD;
    m->since = now;
    m->m.status = left || m->m.status == MEMBER_LEAVING ? MEMBER_LEFT : MEMBER_FAILED;
    pool_tell(p, d->node, GOSSIP_DEAD, &gossip_accusation_schema, d);
    m->news = true;
}

void pool_forget(struct pool *p, struct pool_member *m)
{
    assert(m != p->self);
    for (size_t i = 0; i < p->members.n; i++)
        if (p->members.items[i] == m) {
            vec_swap_del(&p->members, i);
            break;
        }
    map_del(&p->by_name, str_of(m->m.name));
    if (p->probe.m == m)
        p->probe.m = NULL;
    pool_member_free(m);
}

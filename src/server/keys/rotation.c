// SPDX-License-Identifier: Apache-2.0
#include "server/keys/rotation.h"

#include <errno.h>
#include <openssl/rand.h>

#include "base/log.h"
#include "server/apply/references.h"
#include "server/access/login_secrets.h"
#include "server/keys/kek_store.h"

#define SOON (NSEC_SEC / 2)
#define LATER (10 * NSEC_MIN)
#define CLOSED_FOR (10 * NSEC_SEC)
enum { PIECE = 500, PIECE_BYTES = 1 << 20 }; /* Limits on the variables in one log entry. */

struct look {
    struct key_care *c;
    struct arena *a;
    const struct snap *snap;
    nsec_t now;
    uint64_t *seed;
    struct duty_result *out;
};

static void again_at(struct look *l, nsec_t at)
{
    l->out->next = l->out->next ? MIN(l->out->next, at) : at;
}

static struct command *propose(struct look *l, enum command_type type)
{
    struct command *c = command_new(l->a, type);
    return c && objs_add(l->a, &l->out->commands, c) == 0 ? c : NULL;
}

static bool has_outer_of(const struct look *l, const struct root_key *k)
{
    return keyring_get_outer(l->c->ring, &k->outer_id, NULL);
}

static int store(struct look *l, const struct root_key *k, int state)
{
    const struct root_key *active = state_active_root_key(l->snap);
    struct command *c = propose(l, CMD_ROOT_KEYS);
    struct root_key *now = c ? arena_memdup(l->a, k, sizeof(*k)) : NULL;
    if (!now || objs_add(l->a, &c->root_keys.stored, now) < 0)
        return -ENOMEM;
    now->state = state;
    if (active && !has_outer_of(l, active))
        c->root_keys.lost = active->outer_id;
    return 0;
}

static int make(struct look *l, int state, nsec_t publish_time)
{
    struct root_key k;
    struct uuid id, outer;
    struct err err;
    uuid_from_seed(l->seed, &id);
    (void)keyring_region_outer(l->c->ring, l->snap, &outer);
    int r = keyring_make(l->c->ring, l->a, &id, &outer, &k, &err);
    if (r < 0) {
        log_error("server", "creating a root key: %s", err.text);
        return r;
    }
    const struct root_key *active = state_active_root_key(l->snap);
    k.publishes_rsa_only = active ? active->publishes_rsa_only : l->c->may_publish_rsa_only;
    k.create_time = l->now;
    k.publish_time = publish_time;
    return store(l, &k, state);
}

/* --- the first keys --- */

static int make_outer(struct key_care *c)
{
    uint8_t secret[KEY_SIZE];
    struct err err;
    int r = RAND_bytes(secret, KEY_SIZE) == 1 ? 0 : err_set(&err, -EIO, "no randomness");
    if (r == 0 && c->dir)
        r = outer_key_store(c->dir, secret, &err);
    if (r == 0 && (r = keyring_add_outer(c->ring, secret)) < 0)
        err_set(&err, r, "out of memory");
    OPENSSL_cleanse(secret, sizeof(secret));
    if (r < 0)
        log_error("server", "creating the region's key-encryption key: %s", err.text);
    else if (c->dir)
        log_info("server",
                 "this region's variables need its key-encryption key when a snapshot is restored "
                 "elsewhere: `nomad operator root keyring export` prints it");
    return r;
}

static int have_outer(struct look *l)
{
    struct uuid outer;
    return keyring_region_outer(l->c->ring, l->snap, &outer) ? 0 : make_outer(l->c);
}

static int begin(struct look *l)
{
    if (have_outer(l) < 0)
        return -EIO; /* The controller retries soon. */
    if (l->c->ready)
        return make(l, ROOT_KEY_ACTIVE, 0);
    again_at(l, l->now + SOON);
    return 0;
}

/* --- rotation --- */

static const struct root_key *next_published(const struct look *l)
{
    const struct root_key *k, *first = NULL;
    struct state_iter it;
    state_iter_all(&it, l->snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)))
        if (k->state == ROOT_KEY_PREPUBLISHED && has_outer_of(l, k) &&
            (!first || k->publish_time < first->publish_time))
            first = k;
    return first;
}

/* Verifiers cache the key set, so the next key is published long before it signs anything. */
static int rotate(struct look *l, const struct root_key *active)
{
    const struct root_key *next = next_published(l);
    nsec_t since = MAX(active->create_time, active->publish_time),
           half = since + l->c->rotate_after / 2;
    if (next && next->publish_time <= l->now)
        return store(l, next, ROOT_KEY_ACTIVE);
    if (next)
        again_at(l, next->publish_time);
    else if (half <= l->now)
        return make(l, ROOT_KEY_PREPUBLISHED, MAX(since + l->c->rotate_after, l->now));
    else
        again_at(l, half);
    return 0;
}

/* --- re-encryption --- */

static int reseal(struct look *l, const struct variable *v, struct objs *to)
{
    struct err err;
    struct variable *now = arena_memdup(l->a, v, sizeof(*v));
    int r = now ? keyring_open_variable(l->c->ring, l->snap, l->a, now, &err) : -ENOMEM;
    if (r == 0)
        r = keyring_seal_variable(l->c->ring, l->snap, l->a, now, &err);
    if (r == -EBADMSG) { /* A corrupt variable stays, and so does its key. */
        log_error("server", "%s", err.text);
        return 0;
    }
    return r < 0 ? r : objs_add(l->a, to, now);
}

static int reseal_method(struct look *l, const struct auth_method *m, struct objs *to)
{
    struct err err;
    struct auth_method *now = model_copy(&auth_method_schema, l->a, m);
    int r = now ? login_open(l->c->ring, l->snap, l->a, now, &err) : -ENOMEM;
    if (r == 0)
        r = login_seal(l->c->ring, l->snap, l->a, now, &err);
    if (r == -EBADMSG) {
        log_error("server", "%s", err.text);
        return 0;
    }
    return r < 0 ? r : objs_add(l->a, to, now);
}

/* Handles one method per pass. There are few, and each may be as large as a log entry. */
static int find_method(struct look *l, const struct root_key *k, struct objs *ret)
{
    struct state_iter it;
    const struct auth_method *m;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_AUTH_METHODS);
    while (r == 0 && !ret->n && (m = state_next(&it)))
        if (login_is_due(m, k))
            r = reseal_method(l, m, ret);
    return r;
}

static int find_variables(struct look *l, const struct root_key *k, struct objs *ret)
{
    struct state_iter it;
    const struct variable *v;
    size_t bytes = 0;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_VARIABLES);
    while (r == 0 && ret->n < PIECE && bytes < PIECE_BYTES && (v = state_next(&it)))
        if (uuid_eq(&v->key_id, &k->id)) {
            r = reseal(l, v, ret);
            bytes += v->sealed.n;
        }
    return r;
}

static int rekey(struct look *l, const struct root_key *k)
{
    struct objs variables = {0}, methods = {0};
    int r = find_method(l, k, &methods);
    if (r == 0 && !methods.n)
        r = find_variables(l, k, &variables);
    if (r < 0 || !(variables.n + methods.n))
        return r < 0 ? r : store(l, k, ROOT_KEY_INACTIVE);
    struct command *c = propose(l, CMD_VARIABLES_RESEALED);
    if (!c)
        return -ENOMEM;
    c->variables_resealed.objects = variables;
    c->variables_resealed.methods = methods;
    l->out->busy = true;
    return 0;
}

/* --- deletion --- */

static int forget(struct look *l, const struct root_key *k)
{
    nsec_t due = MAX(k->create_time, k->publish_time) + l->c->rotate_after + l->c->keep_for;
    if (due > l->now || is_referenced(l->snap, TABLE_ROOT_KEYS, k, COMMAND_VERSION, NULL)) {
        again_at(l, MAX(due, l->now + LATER));
        return 0;
    }
    struct command *c = propose(l, CMD_ROOT_KEYS);
    return c ? uuids_add(l->a, &c->root_keys.deleted, &k->id) : -ENOMEM;
}

/* --- the controller --- */

static int look_at_old(struct look *l)
{
    struct state_iter it;
    const struct root_key *k;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_ROOT_KEYS);
    while (r == 0 && !l->out->commands.n && (k = state_next(&it)))
        if (k->state == ROOT_KEY_REKEYING && has_outer_of(l, k)) /* This needs the key's KEK. */
            r = rekey(l, k);
        else if (k->state == ROOT_KEY_INACTIVE || k->state == ROOT_KEY_DEPRECATED)
            r = forget(l, k);
    return r;
}

static bool opens(struct look *l)
{
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    int r = keyring_active(l->c->ring, l->snap, &k, &err);
    if (r < 0 && !l->c->told)
        log_error("server", "variables can neither be read nor written: %s", err.text);
    l->c->told = r < 0;
    return r == 0;
}

/* Handles a restored state whose KEK is missing. Other servers first get time to send it. After
 * that, new keys are created if nothing was encrypted. Otherwise the operator has to decide:
 * rotating the root key gives up the encrypted data, and needs a new KEK. */
static int go_on_without(struct look *l)
{
    l->out->next = l->now + 5 * NSEC_SEC;
    if (!l->c->closed_since)
        l->c->closed_since = l->now;
    if (l->now - l->c->closed_since < CLOSED_FOR)
        return 0;
    return state_is_sealed(l->snap, NULL) ? have_outer(l) : begin(l);
}

/* Rewraps the root keys whose lost KEK has come back with this leader. */
static int unite(struct look *l)
{
    struct objs strays = {0};
    int r = keyring_unite(l->c->ring, l->snap, l->a, &strays);
    struct command *c = strays.n ? propose(l, CMD_ROOT_KEYS) : NULL;
    if (c)
        c->root_keys.stored = strays;
    return strays.n && !c ? -ENOMEM : r;
}

/* Each pass makes one change, which triggers the next pass. */
static int decide(void *ctx, struct arena *a, const struct snap *snap, nsec_t now, uint64_t seed[2],
                  struct duty_result *ret)
{
    struct look l = {ctx, a, snap, now, seed, ret};
    const struct root_key *active = state_active_root_key(snap);
    if (!l.c->ring)
        return 0;
    if (!active)
        return begin(&l);
    if (!opens(&l))
        return go_on_without(&l);
    l.c->closed_since = 0;
    int r = unite(&l);
    if (r == 0 && !ret->commands.n)
        r = rotate(&l, active);
    return r < 0 || ret->commands.n ? r : look_at_old(&l);
}

static bool cares(const struct store_change *c, bool busy)
{
    return c->table == TABLE_ROOT_KEYS ||
           (busy && (c->table == TABLE_VARIABLES || c->table == TABLE_AUTH_METHODS));
}

const struct duty_rules key_care_rules = {cares, decide, .may_block = true};

// SPDX-License-Identifier: Apache-2.0
#include "server/keys/rotation.h"

#include <errno.h>
#include <openssl/rand.h>

#include "base/log.h"
#include "server/access/login_secrets.h"
#include "server/apply/references.h"
#include "server/keys/authority.h"
#include "server/keys/kek_store.h"

#define READY_POLL (NSEC_SEC / 2)
#define GC_INTERVAL (10 * NSEC_MIN)
#define KEK_WAIT (10 * NSEC_SEC)
enum { BATCH_MAX = 500, BATCH_BYTES = 1 << 20 }; /* Limits on the variables in one log entry. */

struct rotation_pass {
    struct key_rotation *c;
    struct arena *a;
    const struct snap *snap;
    nsec_t now;
    uint64_t *seed;
    struct controller_result *out;
};

static void schedule_pass(struct rotation_pass *l, nsec_t at)
{
    l->out->next = l->out->next ? MIN(l->out->next, at) : at;
}

static struct command *add_command(struct rotation_pass *l, enum command_type type)
{
    struct command *c = command_new(l->a, type);
    return c && objs_add(l->a, &l->out->commands, c) == 0 ? c : NULL;
}

static bool has_kek_of(const struct rotation_pass *l, const struct root_key *k)
{
    return keyring_get_kek(l->c->ring, &k->kek_id, NULL);
}

static int store_key(struct rotation_pass *l, const struct root_key *k, int state)
{
    const struct root_key *active = state_active_root_key(l->snap);
    struct command *c = add_command(l, CMD_ROOT_KEYS);
    struct root_key *now = c ? arena_memdup(l->a, k, sizeof(*k)) : NULL;
    if (!now || objs_add(l->a, &c->root_keys.stored, now) < 0)
        return -ENOMEM;
    now->state = state;
    if (active && !has_kek_of(l, active))
        c->root_keys.lost = active->kek_id;
    return 0;
}

static int create_key(struct rotation_pass *l, int state, nsec_t publish_time)
{
    struct root_key k;
    struct uuid id, kek;
    struct err err;
    uuid_from_seed(l->seed, &id);
    (void)keyring_region_kek(l->c->ring, l->snap, &kek);
    int r = keyring_generate(l->c->ring, l->a, &id, &kek, &k, &err);
    if (r < 0) {
        log_error("server", "creating a root key: %s", err.text);
        return r;
    }
    const struct root_key *active = state_active_root_key(l->snap);
    k.publishes_rsa_only = active ? active->publishes_rsa_only : l->c->may_publish_rsa_only;
    k.create_time = l->now;
    k.publish_time = publish_time;
    return store_key(l, &k, state);
}

/* --- the first keys --- */

static int create_kek(struct key_rotation *c)
{
    uint8_t secret[KEY_SIZE];
    struct err err;
    int r = RAND_bytes(secret, KEY_SIZE) == 1 ? 0 : err_set(&err, -EIO, "no randomness");
    if (r == 0 && c->dir)
        r = kek_store_save(c->dir, secret, &err);
    if (r == 0 && (r = keyring_add_kek(c->ring, secret)) < 0)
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

static int ensure_kek(struct rotation_pass *l)
{
    struct uuid kek;
    return keyring_region_kek(l->c->ring, l->snap, &kek) ? 0 : create_kek(l->c);
}

static int create_first_key(struct rotation_pass *l)
{
    if (ensure_kek(l) < 0)
        return -EIO; /* The controller retries soon. */
    if (l->c->ready)
        return create_key(l, ROOT_KEY_ACTIVE, 0);
    schedule_pass(l, l->now + READY_POLL);
    return 0;
}

/* --- rotation --- */

static const struct root_key *next_published(const struct rotation_pass *l)
{
    const struct root_key *k, *first = NULL;
    struct state_iter it;
    state_iter_all(&it, l->snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)))
        if (k->state == ROOT_KEY_PREPUBLISHED && has_kek_of(l, k) &&
            (!first || k->publish_time < first->publish_time))
            first = k;
    return first;
}

/* Verifiers cache the key set, so the next key is published long before it signs anything. */
static int rotate_if_due(struct rotation_pass *l, const struct root_key *active)
{
    const struct root_key *next = next_published(l);
    nsec_t since = MAX(active->create_time, active->publish_time),
           half = since + l->c->rotate_after / 2;
    if (next && next->publish_time <= l->now)
        return store_key(l, next, ROOT_KEY_ACTIVE);
    if (next)
        schedule_pass(l, next->publish_time);
    else if (half <= l->now)
        return create_key(l, ROOT_KEY_PREPUBLISHED, MAX(since + l->c->rotate_after, l->now));
    else
        schedule_pass(l, half);
    return 0;
}

/* --- re-encryption --- */

static int reencrypt_variable(struct rotation_pass *l, const struct variable *v, struct objs *to)
{
    struct err err;
    struct variable *now = arena_memdup(l->a, v, sizeof(*v));
    int r = now ? keyring_decrypt_variable(l->c->ring, l->snap, l->a, now, &err) : -ENOMEM;
    if (r == 0)
        r = keyring_encrypt_variable(l->c->ring, l->snap, l->a, now, &err);
    if (r == -EBADMSG) { /* A corrupt variable stays, and so does its key. */
        log_error("server", "%s", err.text);
        return 0;
    }
    return r < 0 ? r : objs_add(l->a, to, now);
}

static int reencrypt_method(struct rotation_pass *l, const struct auth_method *m, struct objs *to)
{
    struct err err;
    struct auth_method *now = model_copy(&auth_method_schema, l->a, m);
    int r = now ? login_decrypt(l->c->ring, l->snap, l->a, now, &err) : -ENOMEM;
    if (r == 0)
        r = login_encrypt(l->c->ring, l->snap, l->a, now, &err);
    if (r == -EBADMSG) {
        log_error("server", "%s", err.text);
        return 0;
    }
    return r < 0 ? r : objs_add(l->a, to, now);
}

/* Handles one method per pass. There are few, and each may be as large as a log entry. */
static int reencrypt_next_method(struct rotation_pass *l, const struct root_key *k,
                                 struct objs *ret)
{
    struct state_iter it;
    const struct auth_method *m;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_AUTH_METHODS);
    while (r == 0 && !ret->n && (m = state_next(&it)))
        if (login_needs_rekey(m, k))
            r = reencrypt_method(l, m, ret);
    return r;
}

static int reencrypt_variables(struct rotation_pass *l, const struct root_key *k, struct objs *ret)
{
    struct state_iter it;
    const struct variable *v;
    size_t bytes = 0;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_VARIABLES);
    while (r == 0 && ret->n < BATCH_MAX && bytes < BATCH_BYTES && (v = state_next(&it)))
        if (uuid_eq(&v->key_id, &k->id)) {
            r = reencrypt_variable(l, v, ret);
            bytes += v->sealed.n;
        }
    return r;
}

static int rekey_batch(struct rotation_pass *l, const struct root_key *k)
{
    struct objs variables = {0}, methods = {0};
    int r = reencrypt_next_method(l, k, &methods);
    if (r == 0 && !methods.n)
        r = reencrypt_variables(l, k, &variables);
    if (r < 0 || !(variables.n + methods.n))
        return r < 0 ? r : store_key(l, k, ROOT_KEY_INACTIVE);
    struct command *c = add_command(l, CMD_VARIABLES_RESEALED);
    if (!c)
        return -ENOMEM;
    c->variables_resealed.objects = variables;
    c->variables_resealed.methods = methods;
    l->out->busy = true;
    return 0;
}

/* --- deletion --- */

static int delete_if_unused(struct rotation_pass *l, const struct root_key *k)
{
    nsec_t due = MAX(k->create_time, k->publish_time) + l->c->rotate_after + l->c->keep_for;
    if (due > l->now || is_referenced(l->snap, TABLE_ROOT_KEYS, k, COMMAND_VERSION, NULL)) {
        schedule_pass(l, MAX(due, l->now + GC_INTERVAL));
        return 0;
    }
    struct command *c = add_command(l, CMD_ROOT_KEYS);
    return c ? uuids_add(l->a, &c->root_keys.deleted, &k->id) : -ENOMEM;
}

/* --- the controller --- */

static int check_retired_keys(struct rotation_pass *l)
{
    struct state_iter it;
    const struct root_key *k;
    int r = 0;
    state_iter_all(&it, l->snap, TABLE_ROOT_KEYS);
    while (r == 0 && !l->out->commands.n && (k = state_next(&it)))
        if (k->state == ROOT_KEY_REKEYING && has_kek_of(l, k)) /* This needs the key's KEK. */
            r = rekey_batch(l, k);
        else if (k->state == ROOT_KEY_INACTIVE || k->state == ROOT_KEY_DEPRECATED)
            r = delete_if_unused(l, k);
    return r;
}

static bool can_decrypt_active(struct rotation_pass *l)
{
    cleanup_ring_key struct ring_key *k = NULL;
    struct err err;
    int r = keyring_active(l->c->ring, l->snap, &k, &err);
    if (r < 0 && !l->c->failure_logged)
        log_error("server", "variables can neither be read nor written: %s", err.text);
    l->c->failure_logged = r < 0;
    return r == 0;
}

/* Handles a restored state whose KEK is missing. Other servers first get time to send it. After
 * that, new keys are created if nothing was encrypted. Otherwise the operator has to decide:
 * rotating the root key gives up the encrypted data, and needs a new KEK. */
static int handle_missing_kek(struct rotation_pass *l)
{
    l->out->next = l->now + 5 * NSEC_SEC;
    if (!l->c->failing_since)
        l->c->failing_since = l->now;
    if (l->now - l->c->failing_since < KEK_WAIT)
        return 0;
    return state_is_sealed(l->snap, NULL) ? ensure_kek(l) : create_first_key(l);
}

/* Rewraps the root keys whose lost KEK has come back with this leader. */
static int rewrap_strays(struct rotation_pass *l)
{
    struct objs strays = {0};
    int r = keyring_rewrap(l->c->ring, l->snap, l->a, &strays);
    struct command *c = strays.n ? add_command(l, CMD_ROOT_KEYS) : NULL;
    if (c)
        c->root_keys.stored = strays;
    return strays.n && !c ? -ENOMEM : r;
}

static int rewrap_ca(struct rotation_pass *l)
{
    struct cluster_ca *ca = authority_rewrap(l->c->ring, l->snap, l->a);
    struct command *c = ca ? add_command(l, CMD_ENROLLMENT) : NULL;
    if (c)
        c->enrollment.ca = ca;
    return ca && !c ? -ENOMEM : 0;
}

/* Each pass makes one change, which triggers the next pass. */
static int reconcile_keys(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                          uint64_t seed[2], struct controller_result *ret)
{
    struct rotation_pass l = {ctx, a, snap, now, seed, ret};
    const struct root_key *active = state_active_root_key(snap);
    if (!l.c->ring)
        return 0;
    if (!active)
        return create_first_key(&l);
    if (!can_decrypt_active(&l))
        return handle_missing_kek(&l);
    l.c->failing_since = 0;
    int r = rewrap_strays(&l);
    if (r == 0 && !ret->commands.n)
        r = rewrap_ca(&l);
    if (r == 0 && !ret->commands.n)
        r = rotate_if_due(&l, active);
    return r < 0 || ret->commands.n ? r : check_retired_keys(&l);
}

static bool is_relevant_change(const struct store_change *c, bool busy)
{
    return c->table == TABLE_ROOT_KEYS || c->table == TABLE_CLUSTER_CA ||
           (busy && (c->table == TABLE_VARIABLES || c->table == TABLE_AUTH_METHODS));
}

const struct controller_ops key_rotation_controller = {is_relevant_change, reconcile_keys,
                                                       .may_block = true};

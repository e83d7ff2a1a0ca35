// SPDX-License-Identifier: Apache-2.0
/* Applies changes to variables and root keys. Their contents are already encrypted; this file only
 * decides whether a change is allowed. */
#include "server/apply/fsm_parts.h"
#include "server/apply/references.h"

enum { VARIABLE_NAMESPACE_FORMAT = 12 }; /* A new variable needs its namespace from then on. */

static bool is_locked_by_other(const struct variable *old, const struct variable *by)
{
    return old && old->lock && (!by->lock || !streq(by->lock->id, old->lock->id));
}

bool fsm_has_key(struct fsm_apply *f, struct str sealed, const struct uuid *key_id)
{
    bool opens = !sealed.n || state_get_root_key(f->snap, key_id);
    f->result->outdated = !opens;
    return opens;
}

/* Only growth is checked, as for placements, because a limit can be lowered below the usage. */
static bool check_quota(struct fsm_apply *f, const struct variable *old, const struct variable *v)
{
    const struct quota *q = state_quota_of(f->snap, v->ns);
    int64_t limit = q ? quota_variables_max(q, f->cmd->variable.region) : INT64_MAX;
    int64_t growth = (int64_t)v->sealed.n - (old ? (int64_t)old->sealed.n : 0);
    if (limit == INT64_MAX || growth <= 0)
        return true;
    int64_t needed = state_quota_sum(f->snap, q->name).variables + growth;
    if (needed <= limit)
        return true;
    fsm_refuse(f, 400, "quota \"%s\": variables exhausted (%lld bytes needed > %lld limit)",
               q->name, (long long)needed, (long long)limit);
    return false;
}

/* The holder keeps its lock. Acquiring a lock without items keeps the variable's contents. */
static void store_variable(struct fsm_apply *f, const struct variable *old, struct variable *v)
{
    if (!old && f->cmd->version >= VARIABLE_NAMESPACE_FORMAT &&
        !state_get_namespace(f->snap, v->ns)) {
        fsm_refuse(f, 400, "variable \"%s\" is in nonexistent namespace \"%s\"", v->path, v->ns);
        return;
    }
    if (old && !v->sealed.n) {
        v->key_id = old->key_id;
        v->sealed = old->sealed;
    }
    if (!fsm_has_key(f, v->sealed, &v->key_id) || !check_quota(f, old, v))
        return;
    if (f->cmd->variable.op != VARIABLE_LOCK)
        v->lock = old ? old->lock : NULL;
    v->modify_time = f->cmd->now;
    v->create_time = old ? old->create_time : f->cmd->now;
    f->result->create_index = old ? old->create_index : f->result->index;
    f->result->create_time = v->create_time;
    f->result->modify_time = v->modify_time;
    if (state_upsert_variable(f->st, v) < 0)
        fsm_refuse(f, 400, "the path of the variable is too long");
}

/* Releases a lock on request or on expiry. The contents stay. */
static void release_lock(struct fsm_apply *f, const struct variable *old, const struct variable *by)
{
    if (!old) {
        fsm_refuse(f, 404, "variable doesn't exist");
    } else if (!old->lock) {
        fsm_refuse(f, 409, "variable doesn't hold a lock");
    } else if (is_locked_by_other(old, by)) {
        f->result->variable = VARIABLE_IS_LOCKED;
    } else {
        struct variable unlocked = *old;
        unlocked.lock = NULL;
        f->result->create_index = old->create_index;
        f->result->create_time = old->create_time;
        f->result->modify_time = old->modify_time;
        (void)state_upsert_variable(f->st, &unlocked); /* The key's length is unchanged. */
    }
}

void fsm_variable(struct fsm_apply *f)
{
    int32_t op = f->cmd->variable.op;
    struct variable *v = f->cmd->variable.object;
    const struct variable *old = state_get_variable(f->snap, v->ns, v->path);
    if (op == VARIABLE_RELEASE) {
        release_lock(f, old, v);
        return;
    }
    if ((op == VARIABLE_CAS || op == VARIABLE_DELETE_CAS) &&
        v->modify_index != (old ? old->modify_index : 0))
        f->result->variable = VARIABLE_DIFFERS;
    else if (is_locked_by_other(old, v))
        f->result->variable = VARIABLE_IS_LOCKED;
    else if (op != VARIABLE_DELETE && op != VARIABLE_DELETE_CAS)
        store_variable(f, old, v);
    else if (old)
        (void)state_delete_variable(f->st, v->ns, v->path);
}

/* An object that changed meanwhile already uses the new key, or is handled by a later pass. */
void fsm_variables_resealed(struct fsm_apply *f)
{
    OBJS_FOR (const struct variable, v, f->cmd->variables_resealed.objects) {
        const struct variable *old = state_get_variable(f->snap, v->ns, v->path);
        if (old && old->modify_index == v->modify_index && fsm_has_key(f, v->sealed, &v->key_id))
            (void)state_reseal_variable(f->st, v);
    }
    OBJS_FOR (const struct auth_method, m, f->cmd->variables_resealed.methods) {
        const struct auth_method *old = state_get_auth_method(f->snap, m->name);
        if (old && old->modify_index == m->modify_index && fsm_has_key(f, m->sealed, &m->key_id))
            (void)state_reseal_auth_method(f->st, m);
    }
}

/* --- root keys --- */

static void delete_key(struct fsm_apply *f, const struct uuid *id)
{
    const struct root_key *k = state_get_root_key(f->snap, id);
    if (!k)
        fsm_refuse(f, 404, "root key not found");
    else if (k->state == ROOT_KEY_ACTIVE)
        fsm_refuse(f, 400, "active root key cannot be deleted - call rotate first");
    else if (!f->cmd->root_keys.force &&
             is_referenced(f->snap, TABLE_ROOT_KEYS, k, f->cmd->version, NULL))
        fsm_refuse(f, 400, "root key in use, cannot delete");
    else
        (void)state_delete_root_key(f->st, id);
}

/* Only one key is active. A full rotation marks the older keys for re-encryption. */
static void retire_other_keys(struct fsm_apply *f, const struct root_key *active)
{
    struct objs others = {0};
    struct state_iter it;
    const struct root_key *k;
    state_iter_all(&it, f->snap, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)))
        if (!uuid_eq(&k->id, &active->id) &&
            (k->state == ROOT_KEY_ACTIVE ||
             (f->cmd->root_keys.rekey && k->state == ROOT_KEY_INACTIVE)) &&
            objs_add(f->arena, &others, (void *)k) < 0)
            abort(); /* Skipping the entry would make this server's state diverge. */
    OBJS_FOR (const struct root_key, other, others) {
        struct root_key now = *other;
        now.state = f->cmd->root_keys.rekey ? ROOT_KEY_REKEYING : ROOT_KEY_INACTIVE;
        (void)state_upsert_root_key(f->st, &now);
    }
}

/* Returns whether the key was prepared for the current state. After a restore or another change, it
 * could bring back a deleted key, or be wrapped with another KEK than the region's. No single KEK
 * could then decrypt the state. */
static bool key_fits_state(const struct fsm_apply *f, const struct root_key *k)
{
    const struct root_key *active = state_active_root_key(f->snap),
                          *old = state_get_root_key(f->snap, &k->id);
    bool replaces_lost =
        active && k->state == ROOT_KEY_ACTIVE && uuid_eq(&f->cmd->root_keys.lost, &active->kek_id);
    return k->modify_index == (old ? old->modify_index : 0) &&
           (!active || uuid_eq(&k->kek_id, &active->kek_id) || replaces_lost);
}

void fsm_root_keys(struct fsm_apply *f)
{
    OBJS_FOR (const struct root_key, k, f->cmd->root_keys.stored)
        if (!key_fits_state(f, k)) {
            f->result->outdated = true;
            fsm_refuse(f, 409, "the region's root keys have changed meanwhile");
            return;
        }
    OBJS_FOR (struct root_key, k, f->cmd->root_keys.stored) {
        if (k->state == ROOT_KEY_ACTIVE)
            retire_other_keys(f, k);
        (void)state_upsert_root_key(f->st, k);
    }
    for (size_t i = 0; i < f->cmd->root_keys.deleted.n && !f->result->code; i++)
        delete_key(f, &f->cmd->root_keys.deleted.items[i]);
}

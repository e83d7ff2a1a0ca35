// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "model/deployment.h"
#include "model/migration.h"
#include "model/msgpack.h"
#include "state/alloc_record.h"
#include "state/state_impl.h"

struct state *state_new(void)
{
    struct state *st = calloc(1, sizeof(*st));
    if (!st)
        return NULL;
    pthread_mutex_init(&st->lock, NULL);
    st->store = store_new(state_tables, STATE_TABLE_MAX);
    st->scratch = arena_new(0);
    return st->store && st->scratch ? st : state_free(st);
}

struct state *state_free(struct state *st)
{
    if (!st)
        return NULL;
    for (size_t i = 0; i < st->replaced.n; i++)
        store_free(st->replaced.items[i]);
    vec_free(&st->replaced);
    store_free(st->store);
    forget_dirty(st);
    vec_free(&st->dirty);
    map_free(&st->dirty_index);
    arena_free(st->scratch);
    pthread_mutex_destroy(&st->lock);
    free(st);
    return NULL;
}

struct snap *state_pin(struct state *st)
{
    pthread_mutex_lock(&st->lock);
    struct snap *v = store_pin(st->store);
    pthread_mutex_unlock(&st->lock);
    return v;
}

const void *state_ref(const void *object)
{
    if (object)
        obj_ref(&record_of_data(object)->obj);
    return object;
}

const void *state_unref(const void *object)
{
    if (object)
        obj_unref(&record_of_data(object)->obj);
    return NULL;
}

uint64_t state_serial(const void *object)
{
    return object ? record_of_data(object)->serial : 0;
}

size_t state_object_bytes(const void *object)
{
    if (!object)
        return 0;
    struct record *r = record_of_data(object);
    const struct wire_form *w = atomic_load(&r->wire);
    return record_bytes(r) + record_placement_bytes(r) + (w ? w->n : 0);
}

uint64_t state_bytes_written(const struct state *st)
{
    return st->bytes_written;
}

struct str state_msgpack(const struct schema *s, const void *object)
{
    struct record *r = record_of_data(object);
    struct wire_form *w = atomic_load(&r->wire), *other = NULL;
    if (w)
        return str_n(w->bytes, w->n);
    cleanup_buf struct buf b = {0};
    model_msgpack(s, object, &b);
    w = b.failed ? NULL : malloc(sizeof(*w) + b.n);
    if (!w)
        return str_n(NULL, 0);
    w->n = b.n;
    memcpy(w->bytes, b.p, b.n);
    if (!atomic_compare_exchange_strong(&r->wire, &other, w)) {
        free(w); /* another thread was faster */
        w = other;
    }
    return str_n(w->bytes, w->n);
}

const struct node *state_get_node(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_NODES, &k);
}

void state_fetch_nodes_ahead(const struct snap *v, const struct objs *allocs, size_t i)
{
    struct str keys[TRIE_FETCH_MAX];
    size_t n = 0;
    if (i % TRIE_FETCH_MAX)
        return;
    for (size_t k = i; k < MIN(i + TRIE_FETCH_MAX, allocs->n); k++) {
        const struct allocation *x = allocs->items[k];
        if (!alloc_terminal(x))
            keys[n++] = uuid_key(&x->node_id);
    }
    snap_fetch_ahead(v, TABLE_NODES, keys, n);
}

const struct job *state_get_job(const struct snap *v, const char *ns, const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_JOBS, &k);
}

const struct job *state_get_job_version(const struct snap *v, const char *ns, const char *id,
                                        uint64_t version)
{
    struct key k = key_of_version(ns, id, version);
    return table_data(v, TABLE_JOB_VERSIONS, &k);
}

const struct job_submission *state_get_job_submission(const struct snap *v, const char *ns,
                                                      const char *id, uint64_t version)
{
    struct key k = key_of_version(ns, id, version);
    return table_data(v, TABLE_JOB_SUBMISSIONS, &k);
}

const struct job_stats *state_get_job_stats(const struct snap *v, const char *ns, const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_JOB_STATS, &k);
}

const struct job_scaling *state_get_job_scaling(const struct snap *v, const char *ns,
                                                const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_JOB_SCALING, &k);
}

const struct job_summary *state_get_job_summary(const struct snap *v, const char *ns,
                                                const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_JOB_SUMMARIES, &k);
}

const struct allocation *state_get_alloc(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_ALLOCS, &k);
}

const struct job *state_parent_of(const struct snap *v, const struct job *child)
{
    const struct job *parent =
        isempty(child->parent_id) ? NULL : state_get_job(v, child->ns, child->parent_id);
    return parent && parent->create_index <= child->create_index ? parent : NULL;
}

bool state_job_awaits_placement(const struct snap *v, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, v, j->ns, j->id);
    while ((e = state_next(&it)) && e->status != EVAL_PENDING && e->status != EVAL_BLOCKED)
        ;
    return e;
}

bool state_job_is_deploying(const struct snap *v, const struct job *j)
{
    const struct deployment *d = state_latest_deployment(v, j->ns, j->id);
    return d && deployment_is_of(d, j) && !deployment_terminal(d);
}

const struct job *state_version_before_failure(const struct snap *v, const struct job *j,
                                               const struct allocation *x)
{
    const struct deployment *d = state_latest_deployment(v, j->ns, j->id);
    const bool has_failed = d && deployment_is_of(d, j) && d->status == DEPLOYMENT_FAILED;
    const struct job *stable = has_failed ? state_revert_target(v, d) : NULL;
    const bool has_served = has_failed && x && x->job_version < j->version && alloc_was_healthy(x);
    return has_served && (!stable || stable->version < x->job_version) ? x->job : stable;
}

const struct job *state_revert_target(const struct snap *v, const struct deployment *d)
{
    struct state_iter it;
    const struct job *j;
    state_job_versions(&it, v, d->ns, d->job_id);
    const bool skips_stops = snap_entry_version(v) >= 6; /* They were stable in earlier formats. */
    while ((j = state_next(&it)) &&
           (!j->stable || j->create_index != d->job_create_index || (skips_stops && j->stop)))
        ;
    return j;
}

const struct evaluation *state_get_eval(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_EVALS, &k);
}

const struct deployment *state_get_deployment(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_DEPLOYMENTS, &k);
}

const struct deployment *state_latest_deployment(const struct snap *v, const char *ns,
                                                 const char *job_id)
{
    struct state_iter it;
    const struct deployment *latest = NULL;
    state_deployments_by_job(&it, v, ns, job_id);
    for (const struct deployment *d; (d = state_next(&it));)
        if (!latest || d->create_index > latest->create_index)
            latest = d;
    return latest;
}

const void *state_get_named(const struct snap *v, enum state_table table, const char *name)
{
    static const struct namespace ns = {.name = "default",
                                        .description = "Default shared namespace",
                                        .create_index = 1,
                                        .modify_index = 1};
    static const struct node_pool pools[] = {
        {"all", "Node pool with all nodes in the cluster.", {0}, 1, 1, NODE_IDENTITY_TTL},
        {"default", "Default node pool.", {0}, 1, 1, NODE_IDENTITY_TTL},
    };
    static const struct {
        enum state_table table;
        const void *object;
    } initial[] = {
        {TABLE_NAMESPACES, &ns}, {TABLE_NODE_POOLS, &pools[0]}, {TABLE_NODE_POOLS, &pools[1]}};
    struct key k = key_of_text(name);
    const void *o = table_data(v, table, &k);
    for (size_t i = 0; !o && i < ARRAY_LEN(initial); i++)
        if (initial[i].table == table && streq(name, *(char *const *)initial[i].object))
            o = initial[i].object;
    return o;
}

const struct service_registration *state_get_service(const struct snap *v, const char *ns,
                                                     const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_SERVICES, &k);
}

const struct acl_token *state_get_token(const struct snap *v, const struct uuid *accessor)
{
    struct key k = key_of_uuid(accessor);
    return table_data(v, TABLE_ACL_TOKENS, &k);
}

static const void *first_of(const struct snap *v, enum state_table t, enum state_index index,
                            const struct key *k)
{
    struct state_iter it;
    if (k->n > STORE_KEY_MAX)
        return NULL;
    snap_iter_index(&it.it, v, t, index, key_str(k));
    return state_next(&it);
}

const struct acl_token *state_get_token_by_secret(const struct snap *v, const struct uuid *secret)
{
    struct key k = key_of_uuid(secret);
    return first_of(v, TABLE_ACL_TOKENS, TOKENS_BY_SECRET, &k);
}

const struct one_time_token *state_get_one_time_token(const struct snap *v,
                                                      const struct uuid *accessor)
{
    struct key k = key_of_uuid(accessor);
    return table_data(v, TABLE_ONE_TIME_TOKENS, &k);
}

const struct one_time_token *state_get_one_time_token_by_secret(const struct snap *v,
                                                                const struct uuid *secret)
{
    struct key k = key_of_uuid(secret);
    return first_of(v, TABLE_ONE_TIME_TOKENS, ONE_TIME_TOKENS_BY_SECRET, &k);
}

const void *state_get_object(const struct snap *v, const struct object_kind *kind,
                             struct object_key key)
{
    if (!kind->has_id && !kind->namespace_offset)
        return state_get_named(v, kind->table, key.name);
    struct key k = key_of_object(kind, key);
    return table_data(v, kind->table, &k);
}

const struct acl_role *state_get_role(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_ACL_ROLES, &k);
}

const struct auth_method *state_get_auth_method(const struct snap *v, const char *name)
{
    struct key k = key_of_text(name);
    return table_data(v, TABLE_AUTH_METHODS, &k);
}

const struct binding_rule *state_get_binding_rule(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_BINDING_RULES, &k);
}

const struct acl_role *state_get_role_by_name(const struct snap *v, const char *name)
{
    struct key k = key_of_text(name);
    return first_of(v, TABLE_ACL_ROLES, ROLES_BY_NAME, &k);
}

uint64_t state_acl_bootstrap_index(const struct snap *v)
{
    struct key k = {1, "1"};
    const struct acl_bootstrap *b = table_data(v, TABLE_ACL_BOOTSTRAP, &k);
    return b ? b->modify_index : 0;
}

const struct variable *state_get_variable(const struct snap *v, const char *ns, const char *path)
{
    struct key k = key_of_id(ns, path);
    return table_data(v, TABLE_VARIABLES, &k);
}

const struct root_key *state_get_root_key(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_ROOT_KEYS, &k);
}

const struct root_key *state_active_root_key(const struct snap *v)
{
    struct state_iter it;
    const struct root_key *k;
    state_iter_all(&it, v, TABLE_ROOT_KEYS);
    while ((k = state_next(&it)) && k->state != ROOT_KEY_ACTIVE)
        ;
    return k;
}

static bool opens(const struct uuid *root_key, struct str sealed, const struct uuid *key_id)
{
    return sealed.n && (!root_key || uuid_eq(root_key, key_id));
}

const char *state_region(const struct snap *v)
{
    struct state_iter it;
    const char *region = NULL;
    state_iter_all(&it, v, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it)); region = j->region)
        if (isempty(j->region) || (region && !streq(region, j->region)))
            return NULL;
    return region;
}

bool state_is_sealed(const struct snap *v, const struct uuid *root_key)
{
    struct state_iter it;
    const struct variable *var;
    const struct auth_method *m;
    state_iter_all(&it, v, TABLE_AUTH_METHODS);
    while ((m = state_next(&it)))
        if (opens(root_key, m->sealed, &m->key_id))
            return true;
    state_iter_all(&it, v, TABLE_VARIABLES);
    while ((var = state_next(&it)) && !opens(root_key, var->sealed, &var->key_id))
        ;
    return var;
}

const struct periodic_launch *state_get_launch(const struct snap *v, const char *ns, const char *id)
{
    struct key k = key_of_id(ns, id);
    return table_data(v, TABLE_PERIODIC_LAUNCHES, &k);
}

const struct scheduler_config *state_scheduler_config(const struct snap *v)
{
    static struct preemption_config preemption;
    static const struct scheduler_config initial = {.preemption = &preemption,
                                                    .memory_oversubscription = true};
    struct key k = {1, "1"};
    const struct scheduler_config *c = table_data(v, TABLE_SCHEDULER_CONFIG, &k);
    return c ? c : &initial;
}

const struct autopilot_config *state_autopilot_config(const struct snap *v)
{
    static const struct autopilot_config initial = {
        .cleanup_dead_servers = true,
        .last_contact_threshold = 200 * NSEC_MSEC,
        .max_trailing_logs = 250,
        .server_stabilization_time = 10 * NSEC_SEC,
    };
    struct key k = {1, "1"};
    const struct autopilot_config *c = table_data(v, TABLE_AUTOPILOT_CONFIG, &k);
    return c ? c : &initial;
}

struct node_usage state_node_usage(const struct snap *v, const struct uuid *node_id)
{
    struct key k = key_of_uuid(node_id);
    const struct node_usage *u = table_data(v, TABLE_NODE_USAGE, &k);
    return u ? *u : (struct node_usage){.node_id = *node_id};
}

const struct quota *state_quota_of(const struct snap *v, const char *ns)
{
    const struct namespace *n = state_get_namespace(v, ns);
    return n && !isempty(n->quota) ? state_get_quota(v, n->quota) : NULL;
}

struct quota_sum state_quota_sum(const struct snap *v, const char *quota)
{
    struct key k = key_of_text(quota);
    const struct quota_sum *s = table_data(v, TABLE_QUOTA_SUMS, &k);
    return s ? *s : (struct quota_sum){.quota = quota};
}

struct state_key state_key_table(enum state_table table)
{
    return (struct state_key){.table = table, .index = STORE_WHOLE};
}

static struct state_key key_from(enum state_table table, int index, const struct key *k)
{
    struct state_key r = state_key_table(table);
    /* Nothing is ever stored under a key too long: any change of the table may tell so. */
    if (k->n > STORE_KEY_MAX)
        return r;
    r.index = index;
    r.n = k->n;
    memcpy(r.b, k->b, k->n);
    return r;
}

struct state_key state_key_uuid(enum state_table table, enum state_index index,
                                const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return key_from(table, (int)index, &k);
}

struct state_key state_key_text(enum state_table table, enum state_index index, const char *ns,
                                const char *id)
{
    struct key k = ns ? key_of_id(ns, id) : key_of_text(id);
    return key_from(table, (int)index, &k);
}

uint64_t state_index(const struct snap *v)
{
    return snap_index(v);
}

uint64_t state_key_index(const struct snap *v, const struct state_key *k)
{
    if (k->index == STORE_WHOLE)
        return snap_table_index(v, k->table);
    return snap_key_index(v, k->table, (unsigned)k->index, str_n(k->b, k->n));
}

int state_watch(struct state *st, struct store_watch *w, const struct state_key *k,
                uint64_t min_index)
{
    return store_watch_add(st->store, w, k->table, k->index, str_n(k->b, k->n), min_index);
}

void state_listen(struct state *st, struct store_listener *l)
{
    store_listen(st->store, l);
}

// SPDX-License-Identifier: Apache-2.0
#include "cli/dump.h"

#include <errno.h>
#include <inttypes.h>

#include "state/offline.h"
#include "state/instances.h"

/* A stored table that has no row here is printed under its internal name. */
static const char *const table_keys[STATE_TABLE_MAX] = {
    [TABLE_ACL_BOOTSTRAP] = "ACLBootstrap",
    [TABLE_ACL_POLICIES] = "ACLPolicies",
    [TABLE_ACL_ROLES] = "ACLRoles",
    [TABLE_ACL_TOKENS] = "ACLTokens",
    [TABLE_ALLOCS] = "Allocs",
    [TABLE_AUTH_METHODS] = "ACLAuthMethods",
    [TABLE_AUTOPILOT_CONFIG] = "AutopilotConfig",
    [TABLE_BINDING_RULES] = "ACLBindingRules",
    [TABLE_CLIENT_CERTIFICATES] = "ClientCertificates",
    [TABLE_CAUSE_RECORDS] = "CauseRecords",
    [TABLE_CLUSTER_CA] = "ClusterCA",
    [TABLE_DEPLOYMENTS] = "Deployments",
    [TABLE_EVALS] = "Evals",
    [TABLE_JOBS] = "Jobs",
    [TABLE_JOB_DEPENDENCIES] = "JobDependencies",
    [TABLE_CSI_PLUGINS] = "CSIPlugins",
    [TABLE_CSI_VOLUMES] = "CSIVolumes",
    [TABLE_CSI_CLAIMS] = "CSIClaims",
    [TABLE_CSI_OWNERS] = "CSIOwners",
    [TABLE_JOB_SCALING] = "ScalingEvents",
    [TABLE_JOB_SUBMISSIONS] = "JobSubmissions",
    [TABLE_JOB_SUMMARIES] = "JobSummaries",
    [TABLE_JOB_VERSIONS] = "JobVersions",
    [TABLE_JOIN_TOKENS] = "JoinTokens",
    [TABLE_NAMESPACES] = "Namespaces",
    [TABLE_NODES] = "Nodes",
    [TABLE_NODE_POOLS] = "NodePools",
    [TABLE_ONE_TIME_TOKENS] = "OneTimeTokens",
    [TABLE_PERIODIC_LAUNCHES] = "PeriodicLaunches",
    [TABLE_QUOTAS] = "QuotaSpecs",
    [TABLE_ROOT_KEYS] = "RootKeys",
    [TABLE_SCHEDULER_CONFIG] = "SchedulerConfig",
    [TABLE_SERVICES] = "ServiceRegistrations",
    [TABLE_VARIABLES] = "Variables",
    [TABLE_VOLUMES] = "HostVolumes",
    [TABLE_VOLUME_CLAIMS] = "HostVolumeClaims",
};

int dump_drain(struct cli *c, struct json_writer *w)
{
    if (w->out->failed)
        return err_errno(&c->err, -ENOMEM, "cannot encode the output");
    if (fwrite(nonull(w->out->p), 1, w->out->n, stdout) != w->out->n)
        return err_errno(&c->err, -errno, "cannot write the output");
    buf_reset(w->out);
    return 0;
}

int dump_finish(struct cli *c, struct json_writer *w)
{
    buf_addc(w->out, '\n');
    int r = dump_drain(c, w);
    if (r == 0 && fflush(stdout) != 0)
        r = err_errno(&c->err, -errno, "cannot write the output");
    return r;
}

void dump_raft_config(struct json_writer *w, const struct raft_config *config)
{
    enum { SUFFRAGE_VOTER, SUFFRAGE_NONVOTER };
    jw_obj_begin(w);
    jw_key(w, "Servers");
    jw_arr_begin(w);
    for (size_t i = 0; i < config->n; i++) {
        const struct raft_server *s = &config->servers[i];
        jw_obj_begin(w);
        jw_key(w, "Suffrage");
        jw_int(w, s->voter ? SUFFRAGE_VOTER : SUFFRAGE_NONVOTER);
        jw_key(w, "ID");
        jw_str(w, UUID_Z(&s->id));
        jw_key(w, "Address");
        jw_str(w, s->address);
        jw_obj_end(w);
    }
    jw_arr_end(w);
    jw_obj_end(w);
}

static void dump_snapshot_meta(struct cli *c, struct json_writer *w, const struct state_dump *d)
{
    const struct raft_snapshot_info *info = d->snapshot;
    jw_key(w, "SnapshotMeta");
    jw_arr_begin(w);
    jw_obj_begin(w);
    jw_key(w, "Version");
    jw_uint(w, info->version);
    jw_key(w, "ID");
    jw_str(w, arena_printf(c->arena, "%" PRIu64 "-%" PRIu64, info->term, info->index));
    jw_key(w, "Index");
    jw_uint(w, info->index);
    jw_key(w, "Term");
    jw_uint(w, info->term);
    jw_key(w, "Configuration");
    dump_raft_config(w, &info->config);
    jw_key(w, "Size");
    jw_uint(w, d->snapshot_size);
    jw_obj_end(w);
    jw_arr_end(w);
}

static void dump_indexes(struct json_writer *w, const struct snap *state)
{
    jw_key(w, "Indexes");
    jw_arr_begin(w);
    for (enum state_table t = 0; t < STATE_TABLE_MAX; t++) {
        if (!state_stored_schema(t) || !snap_table_index(state, t) ||
            state_table_is_local_guess(state, t))
            continue;
        jw_obj_begin(w);
        jw_key(w, "Key");
        jw_str(w, state_table_name(t));
        jw_key(w, "Value");
        jw_uint(w, snap_table_index(state, t));
        jw_obj_end(w);
    }
    jw_arr_end(w);
}

static int dump_table(struct cli *c, struct json_writer *w, const struct snap *state,
                      enum state_table t, const struct filter *filter)
{
    const struct schema *schema = state_stored_schema(t);
    const bool has_ciphertext = t == TABLE_ROOT_KEYS || t == TABLE_VARIABLES ||
                                t == TABLE_AUTH_METHODS || t == TABLE_CLUSTER_CA;
    struct state_iter it;
    int r = 0;
    if (filter && filter_check(filter, schema, &c->err) < 0)
        state_iter_none(&it);
    else
        state_iter_all(&it, state, t);
    w->flags = JSONF_PRETTY | (has_ciphertext ? JSONF_SECRETS : DUMP_ALL_FIELDS);
    jw_key(w, table_keys[t] ? table_keys[t] : state_table_name(t));
    jw_arr_begin(w);
    for (const void *object; r == 0 && (object = state_next(&it));) {
        int matches = filter ? filter_matches(filter, schema, object) : 1;
        if (matches < 0)
            return err_set(&c->err, matches, "the filter is too expensive to evaluate");
        if (matches)
            jw_obj(w, schema, object);
        r = dump_drain(c, w);
    }
    jw_arr_end(w);
    return r;
}

static int dump_tables(struct cli *c, const struct state_dump *d, const struct filter *filter)
{
    cleanup_buf struct buf out = {0};
    struct json_writer w = json_writer(&out, JSONF_PRETTY);
    jw_obj_begin(&w);
    for (enum state_table t = 0; t < STATE_TABLE_MAX; t++) {
        int r = state_stored_schema(t) && !state_table_is_local_guess(d->state, t)
                    ? dump_table(c, &w, d->state, t, filter)
                    : 0;
        if (r < 0)
            return r;
    }
    dump_indexes(&w, d->state);
    if (d->snapshot)
        dump_snapshot_meta(c, &w, d);
    jw_obj_end(&w);
    return dump_finish(c, &w);
}

static int check_filter_fits_a_table(const struct filter *filter, struct err *err)
{
    for (enum state_table t = 0; t < STATE_TABLE_MAX; t++)
        if (state_stored_schema(t) && filter_check(filter, state_stored_schema(t), err) == 0)
            return 0;
    return err_set(err, -EINVAL, "no type of object has all of these fields with such values");
}

int dump_state(struct cli *c, const struct state_dump *d)
{
    struct budget budget = filter_budget();
    struct filter *filter = NULL;
    if (isempty(d->filter))
        return dump_tables(c, d, NULL);
    int r = filter_parse(c->arena, str_of(d->filter), &budget, &filter, &c->err);
    if (r == 0)
        r = check_filter_fits_a_table(filter, &c->err);
    r = r < 0 ? err_wrap(&c->err, r, "Invalid filter expression") : dump_tables(c, d, filter);
    filter_free(filter);
    return r;
}

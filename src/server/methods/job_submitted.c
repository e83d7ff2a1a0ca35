// SPDX-License-Identifier: Apache-2.0
#include "server/methods/job_submitted.h"

#include "base/hash.h"
#include "jobspec/jobspec.h"
#include "jobspec/round_trip.h"
#include "model/csi.h"
#include "model/multiregion.h"
#include "model/release.h"
#include "rpc/messages_job.h"
#include "rpc/messages_plan.h"
#include "server/server_internal.h"

/* A launched job has the identity of its parent. A caller may stop and start it, but with any other
 * change it becomes a job of its own. */
static void detach_if_changed(struct job *j, const struct job *stored)
{
    struct job same = *j;
    same.stop = stored->stop;
    if (model_equal(&job_schema, &same, stored, false))
        return;
    j->parent_id = j->idempotency_token = NULL;
    j->dispatched = false;
}

/* Nomad's `job start` means the stored job, with all its settings. Returns false when memory is
 * short. */
static bool restore_extensions(struct arena *a, struct job **j, const struct job *stored)
{
    const int r = job_is_lossy_start(a, *j, stored);
    if (r <= 0)
        return r == 0;
    if (!(*j = model_copy(&job_schema, a, stored)))
        return false;
    model_reset_fields(&job_schema, *j, FF_SERVER | FF_RELAYED);
    (*j)->stop = false;
    return true;
}

struct job *job_copy_submitted(struct server *s, struct rpc_call *call)
{
    const struct job *given = *(struct job **)rpc_subject_of(call);
    struct err err;
    if (given && job_check_limits(given, &err) < 0) {
        rpc_fail(call, 400, "%s", err.text);
        return NULL;
    }
    struct job *j = given ? model_copy(&job_schema, call->arena, given) : NULL;
    if (!j) {
        rpc_fail(call, given ? 503 : 400, given ? "out of memory" : "Job must be specified");
        return NULL;
    }
    const bool is_copy = j->multiregion && !job_spans_regions(j);
    if (!job_spans_regions(j)) /* It is the first part of the subject of the tasks' identities. */
        j->region = s->o->region;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *stored = state_get_job(snap, j->ns, nonull(j->id));
    job_fill_blanks(j, stored);
    const int r = job_adopt_reverted_releases(call->arena, j, stored);
    model_keep_echoes(&job_schema, j, stored);
    if (r < 0 || (stored && !restore_extensions(call->arena, &j, stored))) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    if (is_copy) /* Without an index, it would replace the jobs of the other regions. */
        j->create_index = stored ? stored->create_index : 1;
    if (stored && (!isempty(j->parent_id) || j->dispatched))
        detach_if_changed(j, stored);
    return j;
}

/* Returns false when memory is short. */
static bool find_bidirectional(const struct task_group *g, struct map *ret)
{
    OBJS_FOR (const struct task, t, g->tasks)
        OBJS_FOR (struct volume_mount, m, t->volume_mounts)
            if (streq(m->propagation_mode, "bidirectional") &&
                map_put(ret, str_of(nonull(m->volume)), m, NULL) < 0)
                return false;
    return true;
}

static bool allows_host_volume(struct rpc_call *call, const char *name, bool reads)
{
    return caller_may(call, CAP_MOUNT_READWRITE, NULL, name) ||
           caller_require(call, reads ? CAP_MOUNT_READONLY : CAP_MOUNT_READWRITE, NULL, name);
}

static bool allows_mount(struct rpc_call *call, const struct map *bidirectional,
                         const struct okv *volume)
{
    const struct volume_request *q = volume->value;
    const char *source = nonull(q->source);
    if (streq(q->type, "csi"))
        return caller_require(call, CAP_CSI_MOUNT_VOLUME, rpc_common_of(call)->ns, NULL) &&
               caller_require(call, CAP_PLUGIN_READ, NULL, NULL);
    if (!streq(q->type, "host"))
        return true;
    const bool reads = q->read_only && !map_get(bidirectional, str_of(volume->key));
    /* A policy cannot name "db[0]", which is one of the per_alloc volumes "db". */
    const char *index = has_suffix(source, "]") ? strrchr(source, '[') : NULL;
    const char *base =
        index ? arena_strndup(call->arena, source, (size_t)(index - source)) : source;
    return base && allows_host_volume(call, source, reads) &&
           (!index || allows_host_volume(call, base, reads));
}

bool job_allows_mounts(struct rpc_call *call, const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        cleanup_map struct map shared = {0};
        if (g->volumes.n && !find_bidirectional(g, &shared))
            return false;
        for (size_t i = 0; i < g->volumes.n; i++)
            if (!allows_mount(call, &shared, &g->volumes.items[i]))
                return false;
    }
    return !job_has_csi_plugin(j) ||
           caller_require(call, CAP_CSI_REGISTER_PLUGIN, rpc_common_of(call)->ns, NULL);
}

bool allows_policy_override(struct rpc_call *call, bool override)
{
    return !override || caller_require(call, CAP_SENTINEL_OVERRIDE, rpc_common_of(call)->ns, NULL);
}

bool job_allows_submission(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    const struct job_register_args *args = call->args;
    return allows_policy_override(call, args->policy_override) &&
           (!args->job || job_allows_mounts(call, args->job));
}

bool job_allows_plan(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    return allows_policy_override(call,
                                  ((const struct job_plan_args *)call->args)->policy_override);
}

// SPDX-License-Identifier: Apache-2.0
/* Implements the Alloc.* RPC methods. */
#include <errno.h>
#include <limits.h>

#include "server/methods/alloc_endpoint.h"
#include "base/hash.h"
#include "model/ending.h"
#include "model/resize.h"
#include "rpc/messages_alloc.h"
#include "server/keys/signing.h"
#include "server/server_internal.h"
#include "server/write.h"
#include "state/moves.h"

struct alloc_stub *server_alloc_stub(struct arena *a, const struct allocation *x)
{
    struct alloc_stub *b = arena_new_of(a, struct alloc_stub);
    if (!b)
        return NULL;
    *b = (struct alloc_stub){
        .id = x->id,
        .eval_id = x->eval_id,
        .node_id = x->node_id,
        .followup_eval_id = x->followup_eval_id,
        .preempted_by = x->preempted_by,
        .preempted = x->preempted_allocations,
        .next = x->next_allocation,
        .name = x->name,
        .ns = x->ns,
        .node_name = x->node_name,
        .job_id = x->job_id,
        .task_group = x->task_group,
        .desired_description = x->desired_description,
        .client_description = x->client_description,
        .job_type = x->job ? x->job->type : JOB_SERVICE,
        .desired_status = x->desired_status,
        .client_status = x->client_status,
        .job_version = x->job_version,
        .create_index = x->create_index,
        .modify_index = x->modify_index,
        .task_states = x->task_states,
        .checks_failing = x->checks_failing,
        .resize_state = alloc_resize_state(x),
        .end = alloc_end(x),
        .deployment_status = x->deployment_status,
        .reschedule_tracker = x->reschedule_tracker,
        .desired_transition = x->desired_transition,
        .create_time = x->create_time,
        .modify_time = x->modify_time,
    };
    return b;
}

static void filter_allocs(struct objs *list, struct alloc_listing l)
{
    size_t kept = 0;
    for (size_t i = 0; i < list->n; i++) {
        const struct allocation *a = list->items[i];
        objs_fetch_ahead(list, i, offsetof(struct allocation, ns), 1);
        if ((!l.ns || streq(l.ns, a->ns)) &&
            (!l.job_create_index || l.job_create_index == a->job_create_index ||
             (l.with_ending && !alloc_client_terminal(a))))
            list->items[kept++] = list->items[i];
    }
    list->n = kept;
}

static void *build_alloc_row(struct rpc_call *call, const void *object, const void *with,
                             const void *ctx)
{
    const struct allocation *a = object;
    const struct alloc_listing *l = ctx;
    struct alloc_stub *b = server_alloc_stub(call->arena, a);
    if (b && l->resources)
        b->resources = a->resources;
    if (b && l->no_task_states)
        b->task_states = (struct omap){0};
    return b;
}

int read_alloc_stubs(struct rpc_call *call, struct state_iter *it, struct alloc_listing l)
{
    struct objs *list = &((struct allocs_reply *)call->reply)->allocations;
    if (state_collect(it, call->arena, list) < 0)
        return read_error(call, 503, "out of memory");
    filter_allocs(list, l);
    int code = read_page(call, &allocation_schema, l.order, list);
    return code
               ?: read_rows(call, &allocation_schema, list,
                            (struct row_builder){build_alloc_row, &l});
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct alloc_list_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_table(TABLE_ALLOCS);
    if (state_iter_uuid_prefix(&it, snap, TABLE_ALLOCS, nonull(args->c.prefix)) < 0)
        return read_error(call, 400, "\"%s\" is not the beginning of an ID", args->c.prefix);
    read_skip_unchanged(call, snap, ret_key, &it);
    return read_alloc_stubs(call, &it,
                            (struct alloc_listing){
                                .ns = streq(args->c.ns, "*") ? NULL : nonull(args->c.ns),
                                .order = PAGE_BY_CREATION,
                                .resources = args->fields && args->fields->resources,
                                .no_task_states = args->fields && !args->fields->task_states,
                            });
}

/* Returns NULL if memory is short. */
static struct allocation *without_other_groups(struct rpc_call *call, const struct allocation *a)
{
    if (a->job->task_groups.n == 1)
        return (struct allocation *)a;
    struct allocation *copy = arena_memdup(call->arena, a, sizeof(*a));
    if (!copy || !(copy->job = job_with_group_only(call->arena, a->job, a->task_group)))
        return NULL;
    call->shared = NULL; /* The state has no encoding of this job. */
    return copy;
}

static int read_alloc(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    struct alloc_args *args = call->args;
    const struct allocation *a = state_get_alloc(snap, &args->alloc_id);
    *ret_key = state_key_uuid(TABLE_ALLOCS, STATE_BY_ID, &args->alloc_id);
    if (a && args->own_group_only && !(a = without_other_groups(call, a)))
        return read_error(call, 503, "out of memory");
    ((struct alloc_reply *)call->reply)->alloc = (struct allocation *)a;
    return 0;
}

static bool expose_is_set(const struct objs *services, bool clear)
{
    bool is_set = false;
    OBJS_FOR (struct service, service, *services)
        OBJS_FOR (struct service_check, check, service->checks) {
            is_set |= check->expose;
            check->expose &= !clear;
        }
    return is_set;
}

static bool job_exposes(const struct job *j, bool clear)
{
    bool is_set = false;
    OBJS_FOR (struct task_group, g, j->task_groups) {
        is_set |= expose_is_set(&g->services, clear);
        OBJS_FOR (struct task, t, g->tasks)
            is_set |= expose_is_set(&t->services, clear);
    }
    return is_set;
}

/* A 0.1.0 client cannot read `Expose = true`, and no client uses it. Returns NULL if out of
 * memory. */
static struct allocation *adapt_for_client(struct rpc_call *call, const struct allocation *a,
                                           const struct node *n)
{
    if (smap_get(&n->attributes, "nomad.release") || !job_exposes(a->job, false))
        return (struct allocation *)a;
    struct allocation *copy = model_copy(&allocation_schema, call->arena, a);
    struct job *job = copy ? model_copy(&job_schema, call->arena, a->job) : NULL;
    if (!job)
        return NULL;
    job_exposes(job, true);
    copy->job = job;
    call->shared = NULL; /* That cache knows only stored objects. */
    return copy;
}

/* Nomad's clients use a task's default identity for nothing else. */
static bool uses_default_identity(const struct task *t)
{
    return t->templates.n || t->secrets.n ||
           (t->identity && (t->identity->env || t->identity->file));
}

/* Clients of Nomad want the default identities with the allocation, since 1.4. */
static bool wants_identities(const struct node *n, const struct allocation *a)
{
    const struct task_group *g = job_find_group(a->job, a->task_group);
    if (!g || alloc_client_terminal(a))
        return false;
    OBJS_FOR (const struct task, t, g->tasks)
        if (uses_default_identity(t))
            return node_runs_nomad_before(n, INT_MAX, 0) && !node_runs_nomad_before(n, 1, 4);
    return false;
}

/* An identity that cannot be signed is left out. Returns NULL if out of memory. */
static struct allocation *with_identities(struct server *s, struct rpc_call *call,
                                          const struct snap *snap, const struct allocation *a)
{
    const struct task_group *g = job_find_group(a->job, a->task_group);
    struct allocation *copy = arena_memdup(call->arena, a, sizeof(*a));
    if (!copy)
        return NULL;
    OBJS_FOR (const struct task, t, g->tasks) {
        if (!uses_default_identity(t))
            continue;
        const struct identity_handle of = {
            .alloc_id = a->id, .identity = IDENTITY_DEFAULT, .workload = t->name};
        struct signed_token token;
        struct err err = {0};
        int r = server_sign(s, snap, call->arena, a, &of, &token, &err);
        if (r == 0)
            r = smap_set(call->arena, &copy->signed_identities, t->name, token.jwt);
        if (r == -ENOMEM)
            return NULL;
        if (r < 0)
            log_warn("server", "alloc_id=%s task=%s: no identity: %s", UUID_Z(&a->id), t->name,
                     err.text);
    }
    return copy;
}

/* The allocation of a deleted namespace gets an index that no namespace has. `default` is never
 * deleted. Returns NULL if out of memory. */
static const struct allocation *with_namespace_index(struct rpc_call *call, const struct snap *snap,
                                                     const struct allocation *a)
{
    if (!a || streq(a->ns, "default"))
        return a;
    const struct namespace *ns = state_get_namespace(snap, a->ns);
    struct allocation *copy = arena_memdup(call->arena, a, sizeof(*a));
    if (copy)
        copy->ns_index =
            ns && ns->create_index < a->create_index ? ns->create_index : a->create_index;
    return copy;
}

static int note_revival(struct rpc_call *call, const struct snap *snap, const struct allocation *x)
{
    struct full_allocs_reply *reply = call->reply;
    const enum revival r = state_revival_of(snap, x);
    if (r == REVIVAL_STARTS)
        return 0;
    return uuids_add(call->arena, r == REVIVAL_WAITS ? &reply->deferred : &reply->displaced,
                     &x->id);
}

/* Returns each requested allocation that exists, once. Clients use this to fetch theirs. */
static int read_allocs(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct alloc_ids_args *args = call->args;
    struct full_allocs_reply *reply = call->reply;
    cleanup_map struct map seen = {0};
    *ret_key = state_key_table(TABLE_ALLOCS);
    for (size_t i = 0; i < args->alloc_ids.n; i++) {
        const struct allocation *a = state_get_alloc(snap, &args->alloc_ids.items[i]);
        void *repeated = NULL;
        if (a && map_put(&seen, uuid_key(&a->id), &seen, &repeated) < 0)
            return read_error(call, 503, "out of memory");
        if (repeated)
            continue;
        if (a && args->own_group_only &&
            !(a = with_namespace_index(call, snap, without_other_groups(call, a))))
            return read_error(call, 503, "out of memory");
        const struct node *n = a ? state_get_node(snap, &a->node_id) : NULL;
        struct allocation *sent = a && n ? adapt_for_client(call, a, n) : (struct allocation *)a;
        if (n && sent && wants_identities(n, sent)) {
            if (!read_may_sign(s))
                return READ_ON_WORKER;
            sent = with_identities(s, call, snap, sent);
        }
        if (a && (!sent || objs_add(call->arena, &reply->allocs, sent) < 0 ||
                  note_revival(call, snap, sent) < 0))
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_alloc);
}

static void handle_get_many(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_allocs);
}

/* The controller of moves follows the replacement of a service. Returns 0 or -ENOMEM. */
static int add_forced_move(struct arena *a, const struct snap *snap, const struct allocation *x,
                           nsec_t now, struct command *c)
{
    const struct node *n = state_get_node(snap, &x->node_id);
    if (x->job->type != JOB_SERVICE || alloc_terminal(x) || state_move_of_alloc(snap, x) ||
        (n && n->drain))
        return 0;
    struct move *m = move_of_alloc(a, x, MOVE_ALLOC_STOP);
    if (!m || !(m = model_copy(&move_schema, a, m)))
        return -ENOMEM;
    m->step = MOVE_STOPPING;
    m->keeps_home = true;
    m->deadline = m->step_time = now;
    return objs_add(a, &c->alloc_transition.moves, m);
}

/* Marks the allocation for migration, so that the scheduler replaces it. */
static void handle_stop(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct alloc_stop_args *args = call->args;
    struct eval_id_reply *reply = rpc_reply(call);
    struct command *c = command_new(call->arena, CMD_ALLOC_TRANSITION);
    struct snap *snap = state_pin(s->state);
    const struct allocation *a = state_get_alloc(snap, &args->alloc_id);
    struct evaluation *e = NULL;
    if (a && reply && c) {
        const struct job *j = a->job;
        e = server_new_eval(s, call->arena, arena_strdup(call->arena, a->ns),
                            arena_strdup(call->arena, a->job_id), j->type, j->priority,
                            TRIGGER_ALLOC_STOP);
        c->alloc_transition.transition = model_new(&desired_transition_schema, call->arena);
        e = add_forced_move(call->arena, snap, a, server_stamp(s), c) == 0 ? e : NULL;
    }
    state_unpin(snap);
    if (!a) {
        rpc_fail(call, 404, "alloc not found");
        return;
    }
    if (!e || !c->alloc_transition.transition || objs_add(call->arena, &c->evals, e) < 0 ||
        uuids_add(call->arena, &c->alloc_transition.ids, &args->alloc_id) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    c->now = server_stamp(s);
    c->alloc_transition.transition->migrate = 1;
    if (args->no_shutdown_delay)
        c->alloc_transition.transition->no_shutdown_delay = 1;
    if (args->reschedule) /* Informational only: it is replaced in any case. */
        c->alloc_transition.transition->reschedule = 1;
    reply->eval_id = e->id;
    server_write(s, call, c, NULL);
}

static const struct rpc_method methods[] = {
    {"Alloc.List", &alloc_list_args_schema, &allocs_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_list, ON(NAMESPACE)},
    {"Alloc.GetAlloc", &alloc_args_schema, &alloc_reply_schema, RPC_READ | RPC_NODE_TOO,
     CAP_READ_JOB, handle_get, ON(ALLOC, "AllocID")},
    {"Alloc.GetAllocs", &alloc_ids_args_schema, &full_allocs_reply_schema,
     RPC_READ | RPC_NODE | RPC_SECRETS | RPC_SPARSE, CAP_NODE_SELF, handle_get_many,
     ON(OWN_ALLOCS, "AllocIDs")},
    {"Alloc.Stop", &alloc_stop_args_schema, &eval_id_reply_schema, RPC_WRITE, CAP_ALLOC_LIFECYCLE,
     handle_stop, ON(ALLOC, "AllocID")},
};
const struct rpc_endpoint alloc_endpoint = {methods, ARRAY_LEN(methods)};

// SPDX-License-Identifier: Apache-2.0
#include "server/access/subject.h"

#include "model/migration.h"
#include "rpc/authorize.h"
#include "rpc/messages_variable.h"
#include "server/access/access.h"
#include "server/variable_rules.h"

/* ---- callers with a token ---- */

/* A caller who has the capability in no namespace does not learn that the object is missing. */
static bool allows_stored(struct rpc_call *call, const char *ns, const struct allocation *alloc)
{
    call->subject_missing = !ns;
    return caller_require_method(call, ns ? ns : "*", NULL, alloc);
}

static bool allows_name(struct rpc_call *call, const char *name)
{
    bool is_namespace = cap_scope(call->method->capability) == CAP_SCOPE_NAMESPACE;
    return caller_require_method(call, is_namespace ? nonull(name) : NULL,
                                 is_namespace ? NULL : nonull(name), NULL);
}

static bool allows_names(struct rpc_call *call)
{
    const void *subject = rpc_subject_of(call);
    if (cap_scope(call->method->capability) <= CAP_SCOPE_AREA)
        return caller_require_method(call, NULL, NULL, NULL);
    if (call->subject->type == FT_STR)
        return allows_name(call, *(const char *const *)subject);
    const struct objs *list = subject; /* A named object begins with its name. */
    const struct strs *names = subject;
    bool of_objects = call->subject->type == FT_OBJS;
    for (size_t i = 0; i < (of_objects ? list->n : names->n); i++)
        if (!allows_name(call, of_objects ? *(char *const *)list->items[i] : names->items[i]))
            return false;
    return caller_require_anywhere(call); /* The list may be empty. */
}

static bool allows_variable_change(struct rpc_call *call)
{
    const struct variable_apply_args *args = call->args;
    int op = variable_op(args->op);
    bool deletes = op == VARIABLE_DELETE || op == VARIABLE_DELETE_CAS;
    return caller_require(call, deletes ? CAP_DESTROY_VARIABLE : CAP_WRITE_VARIABLE, args->c.ns,
                          args->var ? nonull(args->var->path) : "");
}

bool subject_allows_caller(const struct snap *snap, struct rpc_call *call)
{
    const enum cap_scope about = cap_scope(call->method->capability);
    const char *ns = rpc_common_of(call)->ns;
    const void *subject = rpc_subject_of(call);
    switch (call->method->subject.kind) {
    case SUBJECT_CLUSTER:
    case SUBJECT_NODE:
        return caller_require_method(call, NULL, NULL, NULL);
    case SUBJECT_ROWS:
        return about > CAP_SCOPE_AREA || caller_require_method(call, NULL, NULL, NULL);
    case SUBJECT_SUBMITTED:
        return about == CAP_SCOPE_VARIABLE ? allows_variable_change(call)
                                           : caller_require_method(call, ns, NULL, NULL);
    case SUBJECT_NAMESPACE:
    case SUBJECT_SERVICE:
        return caller_require_method(call, ns, NULL, NULL);
    case SUBJECT_NAMED:
        return allows_names(call);
    case SUBJECT_VARIABLE:
        return caller_require_method(call, ns, nonull(*(const char *const *)subject), NULL);
    case SUBJECT_ALLOC: {
        const struct allocation *a = state_get_alloc(snap, subject);
        return allows_stored(call, a ? a->ns : NULL, a);
    }
    case SUBJECT_EVAL: {
        const struct evaluation *e = state_get_eval(snap, subject);
        return allows_stored(call, e ? e->ns : NULL, NULL);
    }
    case SUBJECT_DEPLOYMENT: {
        const struct deployment *d = state_get_deployment(snap, subject);
        return allows_stored(call, d ? d->ns : NULL, NULL);
    }
    default:
        return caller_require(call, CAP_NODE_SELF, NULL, NULL);
    }
}

/* ---- nodes ---- */

static size_t count_allocs(const struct rpc_call *call)
{
    const void *subject = rpc_subject_of(call);
    return call->subject->type == FT_UUIDS ? ((const struct uuids *)subject)->n
                                           : ((const struct objs *)subject)->n;
}

static const struct allocation *nth_alloc(const struct snap *snap, const struct rpc_call *call,
                                          size_t i)
{
    const void *subject = rpc_subject_of(call);
    if (call->subject->type == FT_UUIDS)
        return state_get_alloc(snap, &((const struct uuids *)subject)->items[i]);
    const struct field *id = schema_field(call->subject->sub, str_of(call->method->subject.item));
    return state_get_alloc(snap, field_ptr(id, ((const struct objs *)subject)->items[i]));
}

const struct allocation *subject_first_alloc(const struct snap *snap, const struct rpc_call *call)
{
    const struct allocation *a = NULL;
    for (size_t i = 0; !a && i < count_allocs(call); i++)
        a = nth_alloc(snap, call, i);
    return a;
}

bool subject_node_may_read(const struct node *n, const struct allocation *a)
{
    return n &&
           (a->create_index >= n->create_index || !a->job || node_in_pool(n, a->job->node_pool));
}

/* A purged node that returns in another pool still reports the end of its old allocations. */
static bool owns_alloc(const struct snap *snap, const struct rpc_call *call,
                       const struct allocation *a)
{
    return uuid_eq(&a->node_id, &call->node_id) &&
           (call->method->flags & RPC_WRITE ||
            subject_node_may_read(state_get_node(snap, &a->node_id), a));
}

static bool owns_allocs(const struct snap *snap, struct rpc_call *call)
{
    for (size_t i = 0; i < count_allocs(call); i++) {
        const struct allocation *a = nth_alloc(snap, call, i);
        call->subject_missing |= !a;
        if (a && !owns_alloc(snap, call, a))
            return false;
    }
    return true;
}

static bool owns_keys(const struct rpc_call *call)
{
    const struct omap *by_node = rpc_subject_of(call);
    for (size_t i = 0; i < by_node->n; i++)
        if (!streq(by_node->items[i].key, UUID_Z(&call->node_id)))
            return false;
    return true;
}

/* Returns whether `own` may have to wait for `other`, or take over its data. */
static bool follows(const struct allocation *own, const struct allocation *other)
{
    return uuid_eq(&own->previous_allocation, &other->id) ||
           (!uuid_is_zero(&own->previous_allocation) && other->create_index < own->create_index &&
            other->job_create_index == own->job_create_index && streq(other->name, own->name) &&
            !alloc_has_started(own));
}

/* Returns whether an allocation of the node may follow `source`, which is the ID of an allocation
 * or of a node. */
static bool migrates_from(const struct snap *snap, const struct uuid *node,
                          const struct uuid *source)
{
    const struct allocation *other = state_get_alloc(snap, source);
    struct state_iter it, there;
    state_allocs_by_node(&it, snap, node);
    for (const struct allocation *own; (own = state_next(&it));) {
        if (uuid_is_zero(&own->previous_allocation) ||
            !subject_node_may_read(state_get_node(snap, node), own))
            continue;
        if (other && follows(own, other))
            return true;
        state_allocs_by_node(&there, snap, source);
        for (const struct allocation *x; (x = state_next(&there));)
            if (follows(own, x))
                return true;
    }
    return false;
}

static bool owns_or_migrates(const struct snap *snap, struct rpc_call *call, bool exists,
                             bool is_own)
{
    call->subject_missing = !exists;
    return !exists || is_own ||
           (!(call->method->flags & RPC_WRITE) &&
            migrates_from(snap, &call->node_id, rpc_subject_of(call)));
}

static bool node_owns_subject(const struct snap *snap, struct rpc_call *call)
{
    const void *subject = rpc_subject_of(call);
    switch (call->method->subject.kind) {
    case SUBJECT_OWN_ALLOCS:
        return owns_allocs(snap, call);
    case SUBJECT_OWN_NODE:
        return owns_keys(call);
    case SUBJECT_NODE:
        return owns_or_migrates(snap, call, state_get_node(snap, subject),
                                uuid_eq(subject, &call->node_id));
    case SUBJECT_ALLOC: {
        const struct allocation *a = state_get_alloc(snap, subject);
        return owns_or_migrates(snap, call, a, a && owns_alloc(snap, call, a));
    }
    case SUBJECT_SERVICE: {
        const struct service_registration *r =
            state_get_service(snap, rpc_common_of(call)->ns, nonull(*(char *const *)subject));
        return !r || uuid_eq(&r->node_id, &call->node_id);
    }
    default:
        return false;
    }
}

bool subject_allows_node(const struct snap *snap, struct rpc_call *call)
{
    if (node_owns_subject(snap, call))
        return !call->method->also || call->method->also(call, NULL);
    err_set(&call->err, 0, "Permission denied: it belongs to another node");
    return false;
}

/* ---- rows of lists ---- */

static const char *string_field(const struct schema *s, const char *name, const void *object)
{
    const struct field *f = schema_field(s, str_of(name));
    return f && f->type == FT_STR ? nonull(*(const char *const *)field_ptr(f, object)) : NULL;
}

bool server_may_see(const struct rpc_call *call, const struct schema *s, const void *object)
{
    enum capability c = call->method->capability;
    if (!call->acl || acl_is_management(call->acl))
        return true;
    switch (cap_scope(c)) {
    case CAP_SCOPE_NAMESPACE:
        return acl_may(call->acl, c,
                       string_field(s, c == CAP_ANY_IN_NAMESPACE ? "Name" : "Namespace", object),
                       NULL);
    case CAP_SCOPE_NODE_POOL:
        return acl_may(call->acl, c, NULL, string_field(s, "Name", object));
    case CAP_SCOPE_VARIABLE:
        return acl_may(call->acl, c, string_field(s, "Namespace", object),
                       string_field(s, "Path", object));
    default:
        return true;
    }
}

// SPDX-License-Identifier: Apache-2.0
/* What a call is about: the namespace of its job, allocation, evaluation or deployment, the node
 * pools that it names. Field names say so, which are the same in all messages. */
#include "model/job.h"
#include "acl/acl.h"
#include "model/volume.h"
#include "rpc/gate.h"
#include "rpc/messages.h"
#include "server/access.h"

static const void *arg(const struct rpc_call *call, const char *name, enum ftype type)
{
    const struct field *f = schema_field(call->method->args, str_of(name));
    return f && f->type == type ? field_ptr(f, call->args) : NULL;
}

static const struct uuid *id_arg(const struct rpc_call *call, const char *name)
{
    const struct uuid *id = arg(call, name, FT_UUID);
    return id && !uuid_is_zero(id) ? id : NULL;
}

/* "*": of something that is not there. Who may do it nowhere does not learn that. */
static const char *namespace_of(const struct snap *snap, const struct rpc_call *call)
{
    const struct uuid *alloc = id_arg(call, "AllocID"), *eval = id_arg(call, "EvalID"),
                      *deployment = id_arg(call, "DeploymentID");
    const struct field *f = schema_field(call->method->args, str_of("Job"));
    const struct job *job =
        f && f->sub == &job_schema ? *(void *const *)field_ptr(f, call->args) : NULL;
    const char *asked = ((const struct rpc_common *)call->args)->ns;
    const struct field *v = schema_field(call->method->args, str_of("Volume"));
    const struct volume *volume =
        v && v->sub == &volume_schema ? *(void *const *)field_ptr(v, call->args) : NULL;
    if (job && !isempty(job->ns))
        return job->ns;
    if (volume && !isempty(volume->ns))
        return volume->ns;
    if (alloc) {
        const struct allocation *a = state_get_alloc(snap, alloc);
        return a ? a->ns : "*";
    }
    if (eval) {
        const struct evaluation *e = state_get_eval(snap, eval);
        return e ? e->ns : "*";
    }
    if (deployment) {
        const struct deployment *d = state_get_deployment(snap, deployment);
        return d ? d->ns : "*";
    }
    return isempty(asked) ? "default" : asked;
}

static bool may_all(const struct rpc_call *call, const struct strs *names, struct subject *ret)
{
    for (size_t i = 0; names && i < names->n; i++) {
        ret->name = names->items[i];
        if (!caller_may(call, call->method->capability, NULL, ret->name))
            return false;
    }
    return true;
}

static bool may_pools(const struct rpc_call *call, struct subject *ret)
{
    const char *const *name = arg(call, "Name", FT_STR);
    const struct objs *pools = arg(call, "NodePools", FT_OBJS);
    if (name) {
        ret->name = *name;
        return caller_may(call, call->method->capability, NULL, ret->name);
    }
    for (size_t i = 0; pools && i < pools->n; i++) {
        ret->name = ((const struct node_pool *)pools->items[i])->name;
        if (!caller_may(call, call->method->capability, NULL, ret->name))
            return false;
    }
    return may_all(call, arg(call, "Names", FT_STRS), ret);
}

bool server_allows(const struct snap *snap, const struct rpc_call *call, struct subject *ret)
{
    enum capability c = call->method->capability;
    *ret = (struct subject){0};
    if (call->acl == &acl_of_nodes && call->method->flags & RPC_NODE_TOO)
        return true; /* the method looks what they may see */
    switch (cap_about(c)) {
    case ABOUT_CALLER:
    case ABOUT_AREA:
        return caller_may(call, c, NULL, NULL);
    case ABOUT_NAMESPACE:
        if (c == CAP_ANY_IN_NAMESPACE) { /* of namespaces themselves; a list leaves out */
            const char *const *name = arg(call, "Name", FT_STR);
            ret->ns = name ? *name : NULL;
            return !name || caller_may(call, c, ret->ns, NULL);
        }
        ret->ns = namespace_of(snap, call);
        return caller_may(call, c, ret->ns, NULL);
    case ABOUT_NODE_POOL:
        return may_pools(call, ret);
    default: /* the method looks itself, once it knows the path */
        return true;
    }
}

static const char *text_of(const struct schema *s, const char *name, const void *object)
{
    const struct field *f = schema_field(s, str_of(name));
    return f && f->type == FT_STR ? nonull(*(const char *const *)field_ptr(f, object)) : NULL;
}

bool server_may_see(const struct rpc_call *call, const struct schema *s, const void *object)
{
    enum capability c = call->method->capability;
    if (!call->acl || acl_is_management(call->acl))
        return true;
    switch (cap_about(c)) {
    case ABOUT_NAMESPACE:
        return acl_may(call->acl, c,
                       text_of(s, c == CAP_ANY_IN_NAMESPACE ? "Name" : "Namespace", object), NULL);
    case ABOUT_NODE_POOL:
        return acl_may(call->acl, c, NULL, text_of(s, "Name", object));
    case ABOUT_VARIABLE:
        return acl_may(call->acl, c, text_of(s, "Namespace", object), text_of(s, "Path", object));
    default:
        return true;
    }
}

// SPDX-License-Identifier: Apache-2.0
#include "rpc/audit_hook.h"

#include "rpc/table.h"

struct audited_call {
    const struct rpc_audit_hook *hook;
    void *event;
    void (*done)(struct rpc_call *call); /* The call's original callback. */
    void *ctx;
};

void rpc_set_audit_hook(struct rpc_table *t, const struct rpc_audit_hook *w)
{
    t->audit_hook = w;
}

static void on_audited_call_done(struct rpc_call *call)
{
    const struct audited_call *n = call->ctx;
    call->done = n->done;
    call->ctx = n->ctx;
    n->hook->completed(n->hook->ctx, n->event, call);
    call->done(call);
}

static bool needs_audit(const struct rpc_method *m)
{
    return rpc_is_privileged(m) && !(m->flags & (RPC_ANY_THREAD | RPC_NODE)) &&
           m->capability != CAP_NODE_SELF && m->capability != CAP_SERVER;
}

bool rpc_note(struct rpc_table *t, struct rpc_call *call, const struct rpc_origin *origin)
{
    const struct rpc_audit_hook *w = t->audit_hook;
    void *event = NULL;
    if (!w || !needs_audit(call->method))
        return true;
    struct audited_call *n = arena_new_of(call->arena, struct audited_call);
    if (!n || w->received(w->ctx, call, origin, &event) < 0) {
        err_set(&call->err, 0, "the audit log cannot be written, so nothing was done");
        call->code = 500;
        return false;
    }
    if (!event)
        return true;
    *n = (struct audited_call){w, event, call->done, call->ctx};
    call->done = on_audited_call_done;
    call->ctx = n;
    return true;
}

/* --- Finding the object of a call --- */

static const char *find_object_name(const struct schema *s, const void *object)
{
    static const char *const names[] = {"ID", "Name", "Path"};
    for (size_t i = 0; object && i < ARRAY_LEN(names); i++) {
        const struct field *f = schema_field(s, str_of(names[i]));
        if (f && f->type == FT_STR && !(f->flags & FF_SECRET) && !field_is_empty(f, object))
            return *(const char *const *)field_ptr(f, object);
    }
    return NULL;
}

static const char *format_key_field(struct arena *a, const struct field *f, const void *p)
{
    switch ((enum ftype)f->type) {
    case FT_STR:
        return *(const char *const *)p;
    case FT_UUID:
        return arena_strdup(a, UUID_Z((const struct uuid *)p));
    case FT_STRS:
        return ((const struct strs *)p)->items[0];
    case FT_UUIDS:
        return arena_strdup(a, UUID_Z(&((const struct uuids *)p)->items[0]));
    default:
        return NULL;
    }
}

/* Only the listed fields are used, because others may hold secrets. */
static const char *find_key_argument(const struct rpc_call *call)
{
    static const char *const keys[] = {
        "JobID", "AllocID",     "NodeID",     "DeploymentID",     "KeyID", "ID", "Name",
        "Names", "AccessorIDs", "ACLRoleIDs", "ACLBindingRuleIDs"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const struct field *f = schema_field(call->method->args, str_of(keys[i]));
        if (f && !(f->flags & FF_SECRET) && !field_is_empty(f, call->args))
            return format_key_field(call->arena, f, field_ptr(f, call->args));
    }
    return NULL;
}

const char *rpc_object_of(const struct rpc_call *call)
{
    for (size_t i = 0; i < call->method->args->n_fields; i++) {
        const struct field *f = &call->method->args->fields[i];
        const void *p = field_ptr(f, call->args);
        const struct objs *list = p;
        const char *name = f->type == FT_OBJ ? find_object_name(f->sub, *(void *const *)p)
                           : f->type == FT_OBJS && list->n
                               ? find_object_name(f->sub, list->items[0])
                               : NULL;
        if (name)
            return name;
    }
    return find_key_argument(call);
}

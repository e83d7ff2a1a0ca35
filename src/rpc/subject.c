// SPDX-License-Identifier: Apache-2.0
#include "rpc/subject.h"

#include "rpc/rpc.h"

#define BIT(N) (1U << (N))
#define GLOBAL (BIT(CAP_SCOPE_CALLER) | BIT(CAP_SCOPE_AREA))

/* For each kind of subject: the types that its argument may have, and the kinds of capabilities
 * that can be checked for it. */
static const struct {
    unsigned types, capabilities;
} rules[SUBJECT_KIND_MAX] = {
    [SUBJECT_CLUSTER] = {0, GLOBAL},
    [SUBJECT_NAMESPACE] = {0, BIT(CAP_SCOPE_NAMESPACE)},
    [SUBJECT_ROWS] = {0, GLOBAL | BIT(CAP_SCOPE_NAMESPACE) | BIT(CAP_SCOPE_VARIABLE) |
                             BIT(CAP_SCOPE_NODE_POOL)},
    [SUBJECT_SUBMITTED] = {BIT(FT_OBJ), BIT(CAP_SCOPE_NAMESPACE) | BIT(CAP_SCOPE_VARIABLE)},
    [SUBJECT_NAMED] = {BIT(FT_STR) | BIT(FT_STRS) | BIT(FT_OBJS),
                       GLOBAL | BIT(CAP_SCOPE_NAMESPACE) | BIT(CAP_SCOPE_NODE_POOL)},
    [SUBJECT_VARIABLE] = {BIT(FT_STR), BIT(CAP_SCOPE_VARIABLE)},
    [SUBJECT_SERVICE] = {BIT(FT_STR), BIT(CAP_SCOPE_NAMESPACE)},
    [SUBJECT_ALLOC] = {BIT(FT_UUID), GLOBAL | BIT(CAP_SCOPE_NAMESPACE)},
    [SUBJECT_EVAL] = {BIT(FT_UUID), BIT(CAP_SCOPE_NAMESPACE)},
    [SUBJECT_DEPLOYMENT] = {BIT(FT_UUID), BIT(CAP_SCOPE_NAMESPACE)},
    [SUBJECT_NODE] = {BIT(FT_UUID), GLOBAL},
    [SUBJECT_NODE_SESSION] = {BIT(FT_UUID) | BIT(FT_OBJ), BIT(CAP_SCOPE_CALLER)},
    [SUBJECT_OWN_ALLOCS] = {BIT(FT_UUIDS) | BIT(FT_OBJS), BIT(CAP_SCOPE_CALLER)},
    [SUBJECT_OWN_NODE] = {BIT(FT_OLMAP), BIT(CAP_SCOPE_CALLER)},
};

static bool has_field(const struct schema *s, const char *name, enum ftype type)
{
    const struct field *f = schema_field(s, str_of(nonull(name)));
    return f && f->type == type;
}

static bool argument_fits(const struct rpc_subject *subject, const struct field *f)
{
    if (!f || !(rules[subject->kind].types & BIT(f->type)))
        return false;
    if (subject->kind == SUBJECT_SUBMITTED)
        return has_field(f->sub, "Namespace", FT_STR);
    return subject->kind != SUBJECT_OWN_ALLOCS || f->type == FT_UUIDS ||
           has_field(f->sub, subject->item, FT_UUID);
}

bool rpc_subject_resolve(const struct rpc_method *m, const struct field **ret_field)
{
    const struct rpc_subject *subject = &m->subject;
    const struct field *f = subject->field ? schema_field(m->args, str_of(subject->field)) : NULL;
    const bool valid =
        m->capability != CAP_UNDECLARED &&
        rules[subject->kind].capabilities & BIT(cap_scope(m->capability)) &&
        (m->capability == CAP_NODE_SELF) == (subject->kind >= SUBJECT_NODE_SESSION) &&
        (rules[subject->kind].types ? argument_fits(subject, f) : !subject->field);
    *ret_field = valid ? f : NULL;
    return valid;
}

void *rpc_subject_of(const struct rpc_call *call)
{
    return call->subject ? field_ptr(call->subject, call->args) : NULL;
}

const struct uuid *rpc_subject_id(const struct rpc_call *call, enum rpc_subject_kind kind)
{
    if (call->method->subject.kind != kind || !call->subject || call->subject->type != FT_UUID)
        return NULL;
    const struct uuid *id = rpc_subject_of(call);
    return uuid_is_zero(id) ? NULL : id;
}

/* The object's namespace wins over the request's, which is often only the default. */
static void unify_namespace(struct rpc_call *call, const void *object)
{
    struct rpc_common *c = rpc_common_of(call);
    const char **ns = field_ptr(schema_field(call->subject->sub, str_of("Namespace")), object);
    if (isempty(*ns))
        *ns = c->ns;
    else
        c->ns = *ns;
}

void rpc_normalize(struct rpc_call *call, bool from_server)
{
    struct rpc_common *c = rpc_common_of(call);
    void *const *submitted =
        call->method->subject.kind == SUBJECT_SUBMITTED ? rpc_subject_of(call) : NULL;
    if (call->normalized)
        return;
    call->normalized = true;
    model_reset_fields(call->method->args, call->args, FF_SERVER | (from_server ? 0 : FF_RELAYED));
    if (isempty(c->ns))
        c->ns = "default";
    if (submitted && *submitted)
        unify_namespace(call, *submitted);
}

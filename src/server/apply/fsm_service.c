// SPDX-License-Identifier: Apache-2.0
/* Applies service registrations. A registration takes its namespace, job and node from its
 * allocation. It is deleted with the allocation (state/write_service.c), or when its node is
 * lost. */
#include "server/apply/fsm_parts.h"

bool fsm_service_changed(const struct snap *snap, const struct service_registration *r)
{
    const struct service_registration *old = state_get_service(snap, r->ns, r->id);
    struct service_registration same = *r;
    if (!old)
        return true;
    same.create_index = old->create_index;
    same.modify_index = old->modify_index;
    return !model_equal(&service_registration_schema, old, &same, true);
}

static void reject_command(struct fsm_apply *f, int code, const char *text)
{
    f->result->code = code;
    err_set(&f->result->err, 0, "%s", text);
}

/* Ignores late registrations from ended allocations and from absent nodes. A node registers all its
 * services again once it is ready. */
static void store_registration(struct fsm_apply *f, struct service_registration *r)
{
    const struct allocation *a = state_get_alloc(f->snap, &r->alloc_id);
    const struct node *n = a ? state_get_node(f->snap, &a->node_id) : NULL;
    if (!n || (node_is_away(n) && !n->held) || alloc_client_terminal(a) || isempty(r->id) ||
        isempty(r->name))
        return;
    if (f->cmd->version < 6)
        r->phase = NULL;
    r->ns = a->ns;
    r->job_id = a->job_id;
    r->node_id = a->node_id;
    if (fsm_service_changed(f->snap, r) && state_upsert_service(f->st, r) < 0)
        reject_command(f, 400, "the name of a service is too long");
}

void fsm_services(struct fsm_apply *f)
{
    OBJS_FOR (struct service_registration, r, f->cmd->services.stored)
        store_registration(f, r);
    OBJS_FOR (const struct job_ref, ref, f->cmd->services.deleted)
        if (state_delete_service(f->st, ref->ns, ref->id) < 0)
            reject_command(f, 404, "service registration not found");
}

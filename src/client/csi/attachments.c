// SPDX-License-Identifier: Apache-2.0
/* Has the node's controller plugins attach and detach the volumes of the claims that the leader
 * assigns to them. Nothing is stored: after a restart, the calls are repeated. */
#include "client/csi/internal.h"

/* This is the progress of one step of one claim. */
struct attachment {
    struct list node;
    struct arena *arena;
    struct csi_claim *claim; /* This copy receives the publish_context. */
    struct csi_retry retry;
    nsec_t not_before; /* The previous controller's list may be fresh until then. */
    bool is_calling, is_done;
};

static struct attachment *find_attachment(const struct csi_manager *m, const struct csi_claim *c)
{
    list_for_each (it, &m->attachments) {
        struct attachment *x = list_item(it, struct attachment, node);
        if (uuid_eq(&x->claim->id, &c->id) && x->claim->step_index == c->step_index)
            return x;
    }
    return NULL;
}

static struct attachment *add_attachment(struct csi_manager *m, const struct csi_claim *c)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct attachment *x = a ? arena_new_of(a, struct attachment) : NULL;
    if (!x || !(x->claim = model_copy(&csi_claim_schema, a, c)))
        return NULL;
    x->arena = take_ptr(a);
    x->not_before = c->is_handed_over ? now_mono() + CSI_HANDOVER_DELAY : 0;
    list_add_tail(&m->attachments, &x->node);
    return x;
}

static void free_attachment(struct attachment *x)
{
    list_del(&x->node);
    csi_retry_clear(&x->retry);
    arena_free(x->arena);
}

/* These codes do not say that the node has lost access, so they are not enough to fence it. */
static bool has_nothing_to_detach(const struct csi_claim *c, int32_t code)
{
    return c->step == CSI_DETACHING && !c->may_be_mounted &&
           (code == GRPC_NOT_FOUND || code == GRPC_UNIMPLEMENTED);
}

static void on_response(void *ctx, const struct csi_response *r)
{
    struct attachment *x = ctx;
    const struct csi_response *copy = NULL;
    x->is_calling = false;
    if (r->code != GRPC_OK && !has_nothing_to_detach(x->claim, r->code))
        csi_retry_fail(&x->retry, x->claim, r->code, r->message);
    else if (model_encoded_size(&csi_response_schema, r) > CSI_REPORT_BYTES_MAX ||
             !(copy = model_copy(&csi_response_schema, x->arena, r)))
        csi_retry_fail(&x->retry, x->claim, GRPC_OUT_OF_RANGE,
                       "the plugin's publish_context is too large");
    else
        x->claim->publish_context = copy->publish_context;
    x->is_done = copy;
}

static void advance_assignment(struct csi_manager *m, const struct csi_assignment *work)
{
    const struct csi_claim *c = work->claim;
    struct csi_local_instance *controller = csi_instances_find(m, c->plugin_id, CSI_CONTROLLER);
    struct attachment *x = find_attachment(m, c);
    struct csi_claim_request r;
    if ((!x && !(x = add_attachment(m, c))) || !controller || x->is_done || x->is_calling)
        return;
    if (!controller->info.controller->attaches) { /* The plugin has been reconfigured. */
        x->is_done = c->step == CSI_ATTACHING || !c->may_be_mounted;
        if (!x->is_done)
            csi_retry_fail(&x->retry, c, GRPC_UNIMPLEMENTED,
                           "the plugin can no longer detach volumes");
        return;
    }
    const nsec_t not_before =
        MAX(x->not_before, csi_instance_takes_over_at(controller, CSI_CONTROLLER));
    if (now_mono() < not_before) {
        csi_wake_at(m, not_before);
        return;
    }
    if (!csi_retry_is_due(m, &x->retry, work->volume) ||
        csi_volume_is_busy(m, c->plugin_id, c->external_id) ||
        !csi_feed_is_fresh(&m->feeds[CSI_CONTROLLER]))
        return;
    csi_claim_request_init(
        &r, c->step == CSI_ATTACHING ? CSI_CONTROLLER_PUBLISH : CSI_CONTROLLER_UNPUBLISH, c,
        work->volume);
    /* In other modes, a writer may come to share the attachment. */
    r.request.read_only =
        csi_mode_is_read_only(c->access_mode) && controller->info.controller->attaches_read_only;
    x->is_calling = true;
    csi_call_start(controller, &r.request, on_response, x);
}

void csi_attachments_advance(struct csi_manager *m)
{
    const struct csi_feed *f = &m->feeds[CSI_CONTROLLER];
    list_for_each_safe (it, &m->attachments) {
        struct attachment *x = list_item(it, struct attachment, node);
        const struct csi_assignment *work = csi_feed_find(f, &x->claim->id);
        if (!x->is_calling && (!work || work->claim->step_index != x->claim->step_index))
            free_attachment(x);
    }
    OBJS_FOR (const struct csi_assignment, work, f->assignments)
        advance_assignment(m, work);
}

bool csi_attachments_report(struct csi_manager *m, const struct csi_claim *c,
                            struct csi_report *report)
{
    const struct attachment *x = find_attachment(m, c);
    if (x && x->is_done)
        report->publish_context = x->claim->publish_context;
    else if (x)
        report->failure = x->retry.failure;
    return x && (x->is_done || report->failure);
}

void csi_attachments_free(struct csi_manager *m)
{
    list_for_each_safe (it, &m->attachments)
        free_attachment(list_item(it, struct attachment, node));
}

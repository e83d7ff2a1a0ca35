// SPDX-License-Identifier: Apache-2.0
/* Tracks the calls to CSI plugins that are in flight, and decides when a failed one is repeated. */
#include "base/log.h"
#include "base/retry.h"
#include "base/text.h"
#include "client/csi/internal.h"
#include "csi/connection.h"

#define CALL_TIMEOUT (2 * NSEC_MIN)
#define PROBE_TIMEOUT (10 * NSEC_SEC)

/* --- back-off --- */

void csi_wake_at(struct csi_manager *m, nsec_t at)
{
    if (!m->pass_cb || !m->has_had_plugin || at == INT64_MAX || (m->timer_at && m->timer_at <= at))
        return;
    m->timer_at = at;
    env_timer_start(m->timer, m->pass_cb,
                    (uint64_t)((MAX(at - now_mono(), 0) + NSEC_MSEC - 1) / NSEC_MSEC));
}

void csi_retry_fail(struct csi_retry *r, const struct csi_claim *c, int32_t code, const char *text)
{
    /* After these codes, the specification expects somebody to correct the cause first. */
    static const struct retry_policy soon = {NSEC_SEC / 2, 10 * NSEC_SEC},
                                     seldom = {30 * NSEC_SEC, 5 * NSEC_MIN};
    const bool needs_correction = code == GRPC_INVALID_ARGUMENT || code == GRPC_ALREADY_EXISTS ||
                                  code == GRPC_OUT_OF_RANGE || code == GRPC_UNIMPLEMENTED;
    if (!streq(r->failure, text)) {
        log_warn("csi", "volume \"%s\" in namespace \"%s\": %s", c->volume_id, c->ns, text);
        free(r->failure);
        r->failure = strdup(text);
    }
    r->at = now_mono() + retry_delay(needs_correction ? &seldom : &soon, &r->failures);
}

void csi_retry_clear(struct csi_retry *r)
{
    free(take_ptr(r->failure));
    r->failures = 0;
    r->at = 0;
}

bool csi_retry_is_due(struct csi_manager *m, struct csi_retry *r, const struct csi_volume *v)
{
    if (r->recoveries != m->recoveries || (v && r->volume_time != v->modify_time))
        r->at = 0;
    r->recoveries = m->recoveries;
    if (v)
        r->volume_time = v->modify_time;
    if (r->at <= now_mono())
        return true;
    csi_wake_at(m, r->at);
    return false;
}

/* --- calls --- */

struct call {
    struct list node;
    struct arena *arena;
    struct csi_local_instance *instance;
    int32_t method;
    const char *volume_id;
    csi_call_cb cb;
    void *ctx;
};

bool csi_volume_is_busy(const struct csi_manager *m, const char *plugin_id, const char *volume_id)
{
    list_for_each (it, &m->calls) {
        const struct call *c = list_item(it, struct call, node);
        if (!isempty(volume_id) && streq(c->volume_id, volume_id) &&
            streq(c->instance->spec.config->id, plugin_id))
            return true;
    }
    return false;
}

static const char *describe_error(const struct call *c, const struct csi_response *r)
{
    enum { MESSAGE_MAX = 800 };
    const char *text =
        arena_printf(c->arena, "%s: rpc error: code = %s desc = %s",
                     enum_text(&csi_method_texts, c->method), enum_text(&grpc_code_texts, r->code),
                     nonull(text_shorten(c->arena, r->message, MESSAGE_MAX)));
    return text ? text : "out of memory";
}

static void finish_call(void *ctx, const struct csi_response *response)
{
    struct call *c = ctx;
    struct csi_response r = *response;
    list_del(&c->node);
    if (r.code != GRPC_OK)
        r.message = describe_error(c, response);
    if (r.code == GRPC_UNAVAILABLE)
        c->instance->probe_at = 0;
    csi_wake_at(c->instance->manager, now_mono());
    c->cb(c->ctx, &r);
    arena_free(c->arena);
}

void csi_call_start(struct csi_local_instance *x, const struct csi_request *request, csi_call_cb cb,
                    void *ctx)
{
    static const struct csi_response no_memory = {GRPC_UNAVAILABLE, "out of memory"};
    struct arena *a = arena_new(0);
    struct call *c = a ? arena_new_of(a, struct call) : NULL;
    if (c)
        *c = (struct call){
            .arena = a, x, request->method, arena_strdup(a, nonull(request->volume_id)), cb, ctx};
    if (c && c->volume_id &&
        csi_connection_call(x->connection, request,
                            request->method == CSI_PROBE ? PROBE_TIMEOUT : CALL_TIMEOUT,
                            finish_call, c) == 0) {
        list_add_tail(&x->manager->calls, &c->node);
        return;
    }
    arena_free(a);
    csi_wake_at(x->manager, now_mono());
    cb(ctx, &no_memory);
}

void csi_calls_end(struct csi_local_instance *x)
{
    static const struct csi_response ended = {GRPC_UNAVAILABLE,
                                              "the plugin or its agent has stopped"};
    x->connection = csi_connection_free(x->connection);
    list_for_each_safe (it, &x->manager->calls) {
        struct call *c = list_item(it, struct call, node);
        if (c->instance == x)
            finish_call(c, &ended);
    }
}

/* Each of the job's mount options replaces the volume's. */
void csi_claim_request_init(struct csi_claim_request *r, enum csi_method method,
                            const struct csi_claim *c, const struct csi_volume *v)
{
    *r = (struct csi_claim_request){
        {(int32_t)method, c->external_id, .node_id = c->external_node_id,
         .capabilities = {r->capabilities, 1}, .mount_options = &r->options,
         .read_only = c->read_only, .capacity_min = c->expand_to,
         .publish_context = c->publish_context},
        {c->attachment_mode, c->access_mode},
        {&r->capability}};
    if (v) {
        r->request.secrets = v->secrets;
        r->request.context = v->context;
    }
    if (v && v->mount_options)
        r->options = *v->mount_options;
    if (c->mount_options && !isempty(c->mount_options->fs_type))
        r->options.fs_type = c->mount_options->fs_type;
    if (c->mount_options && c->mount_options->mount_flags.n)
        r->options.mount_flags = c->mount_options->mount_flags;
}

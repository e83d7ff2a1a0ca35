// SPDX-License-Identifier: Apache-2.0
/* Finds out what the node's instances of CSI plugins can do, and probes their health. */
#include <errno.h>

#include "base/retry.h"
#include "client/csi/internal.h"
#include "csi/connection.h"

#define PROBE_INTERVAL (10 * NSEC_SEC)

/* A new instance gets these calls in turn. The last one is then repeated. */
static const enum csi_method steps[] = {CSI_PROBE,
                                        CSI_GET_PLUGIN_INFO,
                                        CSI_GET_PLUGIN_CAPABILITIES,
                                        CSI_CONTROLLER_GET_CAPABILITIES,
                                        CSI_NODE_GET_CAPABILITIES,
                                        CSI_NODE_GET_INFO,
                                        CSI_PROBE};

struct csi_local_instance *csi_instance_add(struct csi_manager *m,
                                            const struct csi_instance_spec *spec)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct csi_local_instance *x = a ? arena_new_of(a, struct csi_local_instance) : NULL;
    if (!x)
        return NULL;
    *x = (struct csi_local_instance){.manager = m,
                                     .spec = *spec,
                                     .deadline = now_mono() +
                                                 MIN(spec->config->health_timeout, INT64_MAX / 2)};
    x->spec.socket_path = NULL;
    if (!(x->spec.config = model_copy(&csi_plugin_config_schema, a, spec->config)) ||
        !(x->info.controller = arena_new_of(a, struct csi_controller_info)) ||
        !(x->info.node = arena_new_of(a, struct csi_node_info)) ||
        !(x->connection = csi_connection_new(m->env->loop, spec->socket_path)))
        return NULL;
    x->arena = take_ptr(a);
    x->info.plugin_id = x->spec.config->id;
    x->info.alloc_id = spec->alloc_id;
    list_add_tail(&m->instances, &x->node);
    m->has_had_plugin = true;
    csi_wake_at(m, now_mono());
    return x;
}

struct csi_local_instance *csi_instance_remove(struct csi_local_instance *x)
{
    if (!x)
        return NULL;
    list_del(&x->node);
    csi_calls_end(x);
    x->manager->have_instances_changed |= x->was_healthy;
    csi_wake_at(x->manager, now_mono());
    free(x->problem);
    arena_free(x->arena);
    return NULL;
}

static struct csi_local_instance *find_best(const struct csi_manager *m, const char *plugin_id,
                                            enum csi_role role)
{
    struct csi_local_instance *best = NULL;
    list_for_each (it, &m->instances) {
        struct csi_local_instance *x = list_item(it, struct csi_local_instance, node);
        if (x->was_healthy && streq(x->info.plugin_id, plugin_id) &&
            csi_config_has_role(x->spec.config, role) &&
            (!best || (x->info.healthy == best->info.healthy ? x->spec.age > best->spec.age
                                                             : x->info.healthy)))
            best = x;
    }
    return best;
}

struct csi_local_instance *csi_instances_find(const struct csi_manager *m, const char *plugin_id,
                                              enum csi_role role)
{
    struct csi_local_instance *x = find_best(m, plugin_id, role);
    return x && x->info.healthy ? x : NULL;
}

nsec_t csi_instance_takes_over_at(const struct csi_local_instance *x, enum csi_role role)
{
    list_for_each (it, &x->manager->instances) {
        const struct csi_local_instance *other = list_item(it, struct csi_local_instance, node);
        if (other != x && streq(other->info.plugin_id, x->info.plugin_id) &&
            csi_config_has_role(other->spec.config, role))
            return x->chosen_at[role] + CSI_HANDOVER_DELAY;
    }
    return 0;
}

/* An agent that has just started has yet to examine its instances. */
bool csi_instances_depend_on(const struct csi_manager *m, const char *plugin_id,
                             const struct uuid *alloc_id)
{
    const struct csi_local_instance *x = csi_instances_find(m, plugin_id, CSI_NODE);
    if (x)
        return uuid_eq(&x->spec.alloc_id, alloc_id);
    list_for_each (it, &m->instances) {
        x = list_item(it, struct csi_local_instance, node);
        if (!x->was_healthy && x->deadline < INT64_MAX && uuid_eq(&x->spec.alloc_id, alloc_id) &&
            streq(x->info.plugin_id, plugin_id))
            return true;
    }
    return false;
}

int csi_instances_describe(const struct csi_manager *m, struct arena *a, enum csi_role role,
                           struct omap *ret)
{
    list_for_each (it, &m->instances) {
        const struct csi_local_instance *x = list_item(it, struct csi_local_instance, node);
        struct csi_instance info = x->info;
        if (x != find_best(m, info.plugin_id, role))
            continue;
        info.health_description = info.healthy ? "healthy" : x->problem;
        if (role == CSI_NODE)
            info.controller = NULL;
        else
            info.node = NULL;
        struct csi_instance *copy = model_copy(&csi_instance_schema, a, &info);
        if (!copy || omap_set(a, ret, copy->plugin_id, copy) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* --- probes --- */

/* Returns the problem with a response, or NULL. The node's registration must stay small. */
static const char *learn_from(struct csi_local_instance *x, const struct csi_response *r)
{
    enum { INFO_BYTES_MAX = 8 << 10 };
    if (r->code != GRPC_OK)
        return r->message;
    if (steps[x->step] == CSI_PROBE)
        return r->instance->healthy ? NULL : "the plugin reports that it is not ready";
    if (model_encoded_size(&csi_instance_schema, r->instance) > INFO_BYTES_MAX)
        return "the plugin's name or topology is too large";
    const struct csi_instance *part = model_copy(&csi_instance_schema, x->arena, r->instance);
    if (!part)
        return "out of memory";
    switch (steps[x->step]) {
    case CSI_GET_PLUGIN_INFO:
        x->info.provider = part->provider;
        x->info.version = part->version;
        break;
    case CSI_GET_PLUGIN_CAPABILITIES:
        x->info.has_controller_service = part->has_controller_service;
        x->info.has_topology = part->has_topology;
        x->expands_only_offline = r->expands_only_offline;
        break;
    case CSI_CONTROLLER_GET_CAPABILITIES:
        x->info.controller = part->controller;
        break;
    case CSI_NODE_GET_CAPABILITIES:
        x->info.node = part->node;
        break;
    default:
        x->info.node->id = part->node->id;
        x->info.node->max_volumes = part->node->max_volumes;
        x->info.node->topology = part->node->topology;
    }
    return NULL;
}

static bool needs_step(const struct csi_local_instance *x, enum csi_method method)
{
    if (method == CSI_CONTROLLER_GET_CAPABILITIES)
        return x->info.has_controller_service &&
               csi_config_has_role(x->spec.config, CSI_CONTROLLER);
    return method < CSI_NODE_GET_CAPABILITIES || csi_config_has_role(x->spec.config, CSI_NODE);
}

static void on_probed(void *ctx, const struct csi_response *r)
{
    static const struct retry_policy policy = {20 * NSEC_MSEC, 2 * NSEC_SEC};
    struct csi_local_instance *x = ctx;
    const char *problem = learn_from(x, r);
    x->is_probing = false;
    free(x->problem);
    x->problem = problem ? strdup(problem) : NULL;
    if (problem) {
        x->probe_at = now_mono() + retry_delay(&policy, &x->failures);
    } else if (x->step + 1 < ARRAY_LEN(steps)) {
        while (!needs_step(x, steps[++x->step]))
            ;
    } else {
        x->failures = 0;
        x->was_healthy = true;
        x->probe_at = now_mono() + PROBE_INTERVAL;
    }
}

/* The callback may remove the instance, so it comes last. */
static void advance_instance(struct csi_local_instance *x)
{
    struct csi_manager *m = x->manager;
    const nsec_t now = now_mono();
    if (!x->is_probing && x->probe_at <= now) {
        x->is_probing = true;
        csi_call_start(x, &(struct csi_request){(int32_t)steps[x->step]}, on_probed, x);
    }
    csi_wake_at(
        m, MIN(x->is_probing ? INT64_MAX : x->probe_at, x->was_healthy ? INT64_MAX : x->deadline));
    if (x->was_healthy && x->info.healthy != !x->failures) {
        x->info.healthy = !x->failures;
        x->info.update_time = now_wall();
        m->have_instances_changed = true;
        m->recoveries += x->info.healthy;
        x->spec.health_cb(x->spec.ctx, x->failures ? nonull(x->problem) : NULL, false);
    } else if (!x->was_healthy && x->deadline <= now) {
        x->deadline = INT64_MAX;
        x->spec.health_cb(x->spec.ctx, x->problem ? x->problem : "the plugin does not respond",
                          true);
    }
}

void csi_instances_advance(struct csi_manager *m)
{
    list_for_each_safe (it, &m->instances)
        advance_instance(list_item(it, struct csi_local_instance, node));
    list_for_each (it, &m->instances) {
        struct csi_local_instance *x = list_item(it, struct csi_local_instance, node);
        for (enum csi_role role = CSI_NODE; role < CSI_ROLES; role++) {
            const bool is_chosen = x == csi_instances_find(m, x->info.plugin_id, role);
            x->chosen_at[role] = is_chosen ? x->chosen_at[role] ?: now_mono() : 0;
        }
    }
}

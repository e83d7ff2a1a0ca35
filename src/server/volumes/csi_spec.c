// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_spec.h"

#include <errno.h>

/* Every step of a claim copies the volume. */
enum { VOLUME_BYTES_MAX = 256 << 10 };

#define INVALID(...) err_set(err, -EINVAL, __VA_ARGS__)

static bool lacks_segments(struct objs topologies)
{
    OBJS_FOR (const struct csi_topology, t, topologies)
        if (!t->segments.n)
            return true;
    return false;
}

static bool has_long_name(const struct csi_volume *v)
{
    const char *const names[] = {v->name, v->external_id, v->clone_id, v->snapshot_id};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (strlen(nonull(names[i])) > CSI_NAME_MAX)
            return true;
    return false;
}

static int check_fields(const struct csi_volume *v, struct err *err)
{
    const struct csi_topology_request *t = v->requested_topologies;
    const struct {
        bool applies;
        const char *text;
    } faults[] = {
        {isempty(v->id), "missing volume id"},
        {!isempty(v->id) && !csi_id_is_valid(v->id), "a volume id has " CSI_ID_RULE},
        {isempty(v->plugin_id), "missing plugin id"},
        {has_long_name(v), "name, external_id, clone_id and snapshot_id have " CSI_NAME_RULE},
        {!isempty(v->snapshot_id) && !isempty(v->clone_id),
         "only one of snapshot_id and clone_id is allowed"},
        {!v->capabilities.n, "must include at least one capability block"},
        {t && lacks_segments(t->required), "required topology is missing segments field"},
        {t && lacks_segments(t->preferred), "preferred topology is missing segments field"},
        {v->capacity < 0 || v->capacity_min < 0 || v->capacity_max < 0,
         "a capacity must not be negative"},
        {!isempty(v->on_node_loss) && !streq(v->on_node_loss, CSI_LOSS_WAIT) &&
             !streq(v->on_node_loss, CSI_LOSS_RELEASE) && !streq(v->on_node_loss, CSI_LOSS_AUTO),
         "on_node_loss must be \"" CSI_LOSS_AUTO "\", \"" CSI_LOSS_WAIT "\" or \"" CSI_LOSS_RELEASE
         "\""},
        {model_encoded_size(&csi_volume_schema, v) > VOLUME_BYTES_MAX,
         "the definition is larger than 256 KiB"},
    };
    cleanup_buf struct buf all = {0};
    for (size_t i = 0; i < ARRAY_LEN(faults); i++)
        if (faults[i].applies)
            buf_printf(&all, "%s%s", all.n ? ", " : "", faults[i].text);
    if (all.n || all.failed)
        return INVALID("validation: %s", nonull(all.p));
    OBJS_FOR (const struct volume_capability, c, v->capabilities) {
        if (!csi_access_mode_is_valid(c->access_mode))
            return INVALID(
                "validation: unknown volume access mode: \"%.64s\" (use one of " CSI_ACCESS_MODES
                ")",
                nonull(c->access_mode));
        if (!csi_attachment_mode_is_valid(c->attachment_mode))
            return INVALID(
                "validation: unknown volume attachment mode: \"%.64s\" (use " VOLUME_FILESYSTEM
                " or " VOLUME_BLOCK_DEVICE ")",
                nonull(c->attachment_mode));
    }
    return 0;
}

static int check_plugin(const struct snap *snap, const struct csi_volume *v, bool creates,
                        struct err *err)
{
    const struct csi_plugin *p = state_get_csi_plugin(snap, v->plugin_id);
    const struct csi_counts counts = state_count_csi_instances(snap, v->plugin_id);
    if (!p)
        return INVALID("no CSI plugin named: %s could be found", v->plugin_id);
    if (!counts.healthy[CSI_CONTROLLER] &&
        (counts.controller_required || (creates && counts.expected[CSI_CONTROLLER])))
        return INVALID("no healthy controllers for CSI plugin: %s", v->plugin_id);
    if (creates && (!counts.controller_required || !p->controller))
        return INVALID("plugin has no controller");
    return creates && !p->controller->creates ? INVALID("plugin does not support creating volumes")
                                              : 0;
}

/* A plugin without the capability may ignore the source, and return an empty volume. */
static int check_source(const struct snap *snap, const struct csi_volume *v, struct err *err)
{
    const struct csi_controller_info *c = state_get_csi_plugin(snap, v->plugin_id)->controller;
    if (!isempty(v->clone_id) && !c->clones)
        return INVALID("plugin does not support cloning volumes, so clone_id cannot be used");
    if (!isempty(v->snapshot_id) && !c->creates_snapshots)
        return INVALID("plugin does not support snapshots, so snapshot_id cannot be used");
    return 0;
}

bool csi_spec_lacks_source(const struct csi_volume *v, const struct csi_external_volume *created)
{
    return (!isempty(v->clone_id) && !streq(v->clone_id, created->clone_id)) ||
           (!isempty(v->snapshot_id) && !streq(v->snapshot_id, created->snapshot_id));
}

/* Earlier formats do not record where a context came from. */
bool csi_spec_keeps_context(const struct csi_volume *old, bool creates)
{
    return old->has_plugin_context || creates;
}

bool csi_spec_replace_context(struct csi_volume *v, struct smap context)
{
    bool has_lost_values = false;
    for (size_t i = 0; i < v->context.n; i++)
        has_lost_values |=
            !streq(smap_get(&context, v->context.items[i].key), v->context.items[i].value);
    v->context = context;
    return has_lost_values;
}

/* --- updates --- */

static bool has_capability(struct objs all, const char *access_mode, const char *attachment_mode)
{
    OBJS_FOR (const struct volume_capability, c, all)
        if ((isempty(c->access_mode) || streq(c->access_mode, access_mode)) &&
            (isempty(c->attachment_mode) || streq(c->attachment_mode, attachment_mode)))
            return true;
    return false;
}

static int keep_fixed_fields(const struct csi_volume *old, struct csi_volume *v, struct err *err)
{
    static const struct skv fixed[] = {
        {"Name", "name"},        {"ExternalID", "external ID"}, {"PluginID", "plugin ID"},
        {"CloneID", "clone ID"}, {"SnapshotID", "snapshot ID"}, {"Parameters", "parameters"}};
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
        const struct field *f = schema_field(&csi_volume_schema, str_of(fixed[i].key));
        const struct schema one_field = {.size = sizeof(*v), .fields = f, .n_fields = 1};
        if (!field_is_empty(f, v) && !model_equal(&one_field, old, v, true))
            return INVALID("volume %s cannot be updated", fixed[i].value);
        memcpy(field_ptr(f, v), field_ptr(f, old), f->size);
    }
    return 0;
}

/* Wrong mount options can be corrected while a claim is failing because of them. */
static int check_claims(const struct snap *snap, const struct csi_volume *old,
                        const struct csi_volume *v, struct err *err)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it));) {
        if (c->step != CSI_WAITING &&
            has_capability(old->capabilities, c->access_mode, c->attachment_mode) &&
            !has_capability(v->capabilities, c->access_mode, c->attachment_mode))
            return INVALID("volume requested capabilities update was not compatible with existing "
                           "capability in use");
        if (c->step == CSI_MOUNTED &&
            !model_equal(&mount_options_schema, old->mount_options, v->mount_options, true))
            return INVALID("can not update mount options while volume is in use");
    }
    return 0;
}

bool csi_spec_expands(const struct csi_volume *old, const struct csi_volume *v)
{
    return old && v->capacity_min > old->capacity &&
           (v->capacity_min != old->capacity_min || v->capacity_max != old->capacity_max);
}

bool csi_spec_expands_only_on_nodes(const struct snap *snap, const char *plugin_id)
{
    const struct csi_plugin *p = state_get_csi_plugin(snap, plugin_id);
    struct state_iter it;
    if (!p || (p->controller ? p->controller->expands : p->has_controller_service))
        return false;
    state_nodes_with_csi_plugins(&it, snap);
    for (const struct node *n; (n = state_next(&it));) {
        const struct csi_instance *x = node_healthy_csi_instance(n, CSI_NODE, plugin_id);
        if (x && x->node->expands)
            return true;
    }
    return false;
}

static int check_capacity(const struct snap *snap, const struct csi_volume *old,
                          struct csi_volume *v, struct err *err)
{
    const struct csi_plugin *p = state_get_csi_plugin(snap, v->plugin_id);
    if (!v->capacity_min && !v->capacity_max) {
        v->capacity_min = old->capacity_min;
        v->capacity_max = old->capacity_max;
    }
    const int64_t floor = MAX(v->capacity_min, old->capacity);
    if (v->capacity_max && v->capacity_max < floor &&
        (v->capacity_min != old->capacity_min || v->capacity_max != old->capacity_max))
        return INVALID("max requested capacity (%lld bytes) less than or equal to %s (%lld bytes)",
                       (long long)v->capacity_max, floor == v->capacity_min ? "min" : "current",
                       (long long)floor);
    if (csi_spec_expands(old, v) && !(p->controller && p->controller->expands) &&
        !csi_spec_expands_only_on_nodes(snap, v->plugin_id))
        return INVALID("expand is not implemented by this controller plugin, so the requested "
                       "capacity cannot be raised");
    return 0;
}

static int merge_update(const struct snap *snap, const struct csi_volume *old, struct csi_volume *v,
                        struct err *err)
{
    /* The request may be what the API has returned. */
    if (v->mount_options && old->mount_options &&
        strs_has(&v->mount_options->mount_flags, CSI_REDACTED))
        return INVALID("validation: the mount flags are " CSI_REDACTED "; repeat the real ones");
    if (keep_fixed_fields(old, v, err) < 0 || check_claims(snap, old, v, err) < 0 ||
        check_capacity(snap, old, v, err) < 0)
        return -EINVAL;
    if (old->topologies.n && !model_equal(&csi_topology_request_schema, old->requested_topologies,
                                          v->requested_topologies, true))
        return INVALID("volume topology request update was not compatible with existing topology");
    v->topologies = old->topologies;
    v->capacity = old->capacity;
    v->modify_time = old->modify_time;
    v->has_plugin_context = old->has_plugin_context;
    if (!v->context.n)
        v->context = old->context;
    return 0;
}

static void drop_empty_blocks(struct csi_volume *v)
{
    if (v->mount_options && isempty(v->mount_options->fs_type) && !v->mount_options->mount_flags.n)
        v->mount_options = NULL;
    if (v->requested_topologies && !v->requested_topologies->required.n &&
        !v->requested_topologies->preferred.n)
        v->requested_topologies = NULL;
}

int csi_spec_prepare(const struct snap *snap, struct csi_volume *v, bool creates, struct err *err)
{
    drop_empty_blocks(v);
    if (check_fields(v, err) < 0 || check_plugin(snap, v, creates, err) < 0)
        return -EINVAL;
    const struct csi_volume *old = state_get_csi_volume(snap, v->ns, v->id);
    if (!state_get_namespace(snap, v->ns))
        return INVALID("volume %s is in nonexistent namespace %s", v->id, v->ns);
    if (old && old->is_deleting)
        return INVALID("the deletion of volume %s is unfinished and may still happen: delete it "
                       "again, or restart the plugin's controllers and then deregister it",
                       v->id);
    /* Nomad's CLI and Terraform omit the field, and must not make the volume less safe. */
    if (streq(v->on_node_loss, CSI_LOSS_AUTO))
        v->on_node_loss = NULL;
    else if (isempty(v->on_node_loss) && old && streq(old->on_node_loss, CSI_LOSS_WAIT))
        v->on_node_loss = CSI_LOSS_WAIT;
    if (old)
        return merge_update(snap, old, v, err) < 0
                   ? err_wrap(err, -EINVAL, "unable to update volume")
                   : 0;
    if (creates && isempty(v->name))
        return INVALID("validation: missing Name");
    if (creates && check_source(snap, v, err) < 0)
        return -EINVAL;
    if (v->capacity_max && v->capacity_max < v->capacity_min)
        return INVALID(
            "LimitBytes cannot be less than RequiredBytes: capacity_max is below capacity_min");
    if (!v->topologies.n && v->requested_topologies)
        v->topologies = v->requested_topologies->required;
    return 0;
}

/* Many plugins confirm nothing, and Nomad accepts that. */
int csi_spec_check_confirmed(const struct csi_volume *v, const struct csi_response *r,
                             struct err *err)
{
    OBJS_FOR (const struct volume_capability, c, v->capabilities)
        if (r->is_confirmed && !has_capability(r->capabilities, c->access_mode, c->attachment_mode))
            return INVALID(
                "volume capability validation failed: the plugin does not confirm %s with %s",
                c->access_mode, c->attachment_mode);
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "server/events/event_kinds.h"

#include <stdio.h>

#include "model/json.h"
#include "model/legacy_resources.h"
#include "server/apply/command.h"

static struct event_kind event_kinds[STATE_TABLE_MAX] = {
    [TABLE_JOBS] =
        {"Job", "Job", &job_schema, CAP_READ_JOB, {"ID", "ParentID"}, NULL, "JobDeregistered"},
    [TABLE_ALLOCS] = {"Allocation",
                      "Allocation",
                      &allocation_schema,
                      CAP_READ_JOB,
                      {"ID", "JobID", "DeploymentID", "NodeID"}},
    [TABLE_EVALS] = {"Evaluation",
                     "Evaluation",
                     &evaluation_schema,
                     CAP_READ_JOB,
                     {"ID", "JobID", "DeploymentID"}},
    [TABLE_DEPLOYMENTS] =
        {"Deployment", "Deployment", &deployment_schema, CAP_READ_JOB, {"ID", "JobID"}},
    [TABLE_NODES] =
        {"Node", "Node", &node_schema, CAP_NODE_READ, {"ID"}, NULL, "NodeDeregistration"},
    [TABLE_SERVICES] = {"Service",
                        "Service",
                        &service_registration_schema,
                        CAP_READ_JOB,
                        {"ID", "JobID", "ServiceName"},
                        "ServiceRegistration",
                        "ServiceDeregistration"},
    [TABLE_VOLUMES] = {"HostVolume",
                       "Volume",
                       &volume_schema,
                       CAP_HOST_VOLUME_READ,
                       {"ID", "Name", "PluginID"},
                       "HostVolumeRegistered",
                       "HostVolumeDeleted"},
    [TABLE_CSI_VOLUMES] = {"CSIVolume",
                           "Volume",
                           &csi_volume_schema,
                           CAP_CSI_READ_VOLUME,
                           {"ID", "Name", "PluginID"},
                           "CSIVolumeRegistered",
                           "CSIVolumeDeregistered"},
    [TABLE_CSI_PLUGINS] = {"CSIPlugin",
                           "Plugin",
                           &csi_plugin_schema,
                           CAP_PLUGIN_READ,
                           {"ID"},
                           NULL,
                           "CSIPluginDeregistered"},
    [TABLE_VARIABLES] = {"Variable",
                         "Metadata",
                         &variable_schema,
                         CAP_LIST_VARIABLE,
                         {"Path"},
                         "VariableUpdated",
                         "VariableUpdated"},
};

/* Adds the kinds of model/kinds.def. Those without a namespace need a management token. */
__attribute__((constructor)) static void add_object_events(void)
{
    static char types[STATE_TABLE_MAX][2][48];
    FOR_EACH_KIND (kind) {
        char *stored = types[kind->table][0], *deleted = types[kind->table][1];
        snprintf(stored, sizeof(types[0][0]), "%sUpserted", kind->events.topic);
        snprintf(deleted, sizeof(types[0][0]), "%sDeleted", kind->events.topic);
        event_kinds[kind->table] = (struct event_kind){
            kind->events.topic,
            kind->events.payload,
            kind->schema,
            kind->namespace_offset ? kind->methods[OBJECT_GET].capability : CAP_MANAGEMENT,
            {kind->schema->fields[0].name, kind->events.filter_field},
            stored,
            deleted};
    }
}

static const char *const entry_types[CMD_TYPE_MAX] = {
    [CMD_JOB_REGISTER] = "JobRegistered",
    [CMD_PERIODIC] = "JobRegistered",
    [CMD_DISPATCH] = "JobRegistered",
    [CMD_JOB_DEREGISTER] = "JobDeregistered",
    [CMD_JOB_STABLE] = "JobUpdated",
    [CMD_JOB_TAG] = "JobUpdated",
    [CMD_NODE_REGISTER] = "NodeRegistration",
    [CMD_NODE_STATUS] = "NodeStreamEvent",
    [CMD_NODE_ELIGIBILITY] = "NodeEligibility",
    [CMD_NODE_DRAIN] = "NodeDrain",
    [CMD_NODE_DRAINED] = "NodeDrain",
    [CMD_NODE_PURGE] = "NodeDeregistration",
    [CMD_ALLOC_CLIENT] = "AllocationUpdated",
    [CMD_ALLOC_TRANSITION] = "AllocationUpdateDesiredStatus",
    [CMD_PLAN] = "PlanResult",
    [CMD_DEPLOYMENT] = "DeploymentStatusUpdate",
};

static const char *deployment_type(const struct deployment *old, const struct deployment *now)
{
    for (size_t i = 0; old && i < MIN(old->task_groups.n, now->task_groups.n); i++) {
        const struct deployment_state *a = old->task_groups.items[i].value,
                                      *b = now->task_groups.items[i].value;
        if (a->promoted != b->promoted)
            return "DeploymentPromotion";
        if (a->healthy != b->healthy || a->unhealthy != b->unhealthy)
            return "DeploymentAllocHealth";
    }
    return entry_types[CMD_DEPLOYMENT];
}

static const char *event_type_of(int cause, const struct store_change *c)
{
    const struct event_kind *k = &event_kinds[c->table];
    if (!c->now)
        return c->table == TABLE_JOBS && cause == CMD_REAP ? "JobBatchDeregistered" : k->deleted;
    if (c->table == TABLE_CSI_VOLUMES && cause != CMD_CSI_VOLUME)
        return "CSIVolumeClaim";
    if (k->stored)
        return cause == CMD_VARIABLES_RESEALED ? NULL : k->stored;
    if (cause == CMD_DEPLOYMENT && c->table == TABLE_DEPLOYMENTS)
        return deployment_type(state_data(c->old), state_data(c->now));
    if (cause >= 0 && cause < CMD_TYPE_MAX && entry_types[cause])
        return entry_types[cause];
    return c->table == TABLE_NODES ? "NodeStreamEvent" : "EvaluationUpdated";
}

size_t events_of(const struct store_changes *all, const struct store_change *c,
                 struct event ret[EVENTS_PER_CHANGE_MAX])
{
    const char *type =
        event_kinds[c->table].topic && (c->old || c->now) ? event_type_of(all->cause, c) : NULL;
    if (!type)
        return 0;
    ret[0] =
        (struct event){&event_kinds[c->table], type, state_data(c->now ? c->now : c->old), !c->now};
    if (all->cause != CMD_PLAN || c->table != TABLE_EVALS)
        return 1;
    /* Nomad stores the result of an evaluation after its plan, so listeners wait for this type. */
    ret[1] = ret[0];
    ret[1].type = "EvaluationUpdated";
    return 2;
}

/* --- filtering --- */

/* Returns "" if the object has no such field. */
static const char *field_text(const struct event *e, const char *name, struct uuid_text *scratch)
{
    const struct field *f = schema_field(e->kind->schema, str_of(name));
    if (!f || f->type != FT_UUID)
        return f ? nonull(*(const char *const *)field_ptr(f, e->object)) : "";
    *scratch = uuid_text(field_ptr(f, e->object));
    return scratch->z;
}

enum capability event_filter_lacks(const struct event_filter *f)
{
    if (!f->acl || acl_is_management(f->acl))
        return CAP_NONE;
    if (val_get(f->topics, str_of("*")))
        return CAP_MANAGEMENT;
    for (const struct event_kind *k = event_kinds; k < event_kinds + STATE_TABLE_MAX; k++)
        if (k->topic && val_get(f->topics, str_of(k->topic)) &&
            cap_scope(k->needs) != CAP_SCOPE_VARIABLE && /* Variables are checked per path. */
            !acl_may(f->acl, k->needs, f->ns, NULL))
            return k->needs;
    return CAP_NONE;
}

static bool has_text(const struct val *keys, struct str text)
{
    for (size_t i = 0; text.n && i < keys->list.n; i++)
        if (keys->list.items[i].type == VAL_STR && str_eq(keys->list.items[i].s, text))
            return true;
    return false;
}

static bool is_subscribed(const struct event_filter *f, const char *topic, const struct event *e)
{
    struct uuid_text scratch;
    const struct val *keys = val_get(f->topics, str_of(topic));
    if (!keys || keys->type != VAL_LIST)
        return false;
    bool found = has_text(keys, str_of("*"));
    for (size_t i = 0; !found && i < ARRAY_LEN(e->kind->keys) && e->kind->keys[i]; i++)
        found = has_text(keys, str_of(field_text(e, e->kind->keys[i], &scratch)));
    return found;
}

bool event_passes(const struct event_filter *f, const struct event *e)
{
    struct uuid_text scratch;
    const char *ns = field_text(e, "Namespace", &scratch);
    return (!*ns || streq(f->ns, "*") || streq(f->ns, ns)) &&
           (is_subscribed(f, e->kind->topic, e) || is_subscribed(f, "*", e)) &&
           (!f->acl ||
            acl_may(f->acl, e->kind->needs, ns, field_text(e, e->kind->keys[0], &scratch)));
}

bool event_predates_namespace(const struct event_filter *f, const struct event *e, uint64_t index,
                              const struct snap *snap)
{
    struct uuid_text scratch;
    if (!f->acl || acl_is_management(f->acl))
        return false;
    const struct namespace *ns =
        state_get_named(snap, TABLE_NAMESPACES, field_text(e, "Namespace", &scratch));
    /* The default namespace is never deleted, but its first change counts as its creation. */
    return ns && index < ns->create_index && !streq(ns->name, "default");
}

/* --- encoding --- */

static void write_text(struct json_writer *w, const char *key, const char *text)
{
    jw_key(w, key);
    jw_val(w, val_str(str_of(text)));
}

static void undo_report(struct allocation *a)
{
    a->client_status = ALLOC_PENDING;
    a->client_description = NULL;
    a->task_states = (struct omap){0};
    a->deployment_status = NULL;
    a->network_status = NULL;
    a->modify_index = a->create_index;
    a->modify_time = a->create_time;
}

bool event_can_restore(const struct allocation *placed, const struct allocation *reported)
{
    struct allocation restored = *reported;
    undo_report(&restored);
    return model_equal(&allocation_schema, &restored, placed, true);
}

/* Omits secrets, and replaces an allocation's job by its version. */
static void write_payload(struct json_writer *w, const struct event *e)
{
    const struct schema *s = e->kind->schema;
    jw_key(w, e->kind->payload);
    if (s == &allocation_schema) {
        struct allocation a = *(const struct allocation *)e->object;
        if (e->is_as_placed)
            undo_report(&a);
        a.job = NULL;
        jw_obj(w, s, &a);
        jw_obj_reopen(w);
        legacy_write_alloc(w, &a);
        jw_obj_end(w);
        jw_key(w, "JobVersion");
        jw_uint(w, a.job_version);
    } else if (s == &job_schema) {
        struct job j = *(const struct job *)e->object;
        struct update_strategy none = {0}; /* Nomad's is never null. */
        j.update = j.update ?: &none;
        jw_obj(w, s, &j);
    } else if (s == &acl_token_schema) {
        struct acl_token t = *(const struct acl_token *)e->object;
        t.secret_id = (struct uuid){{0}};
        jw_obj(w, s, &t);
    } else if (s == &node_schema) {
        jw_obj(w, s, e->object);
        jw_obj_reopen(w);
        jw_key(w, "Drain");
        jw_bool(w, ((const struct node *)e->object)->drain);
        jw_obj_end(w);
    } else if (s == &variable_schema) {
        struct variable v = *(const struct variable *)e->object;
        v.lock = NULL;
        jw_obj(w, s, &v);
    } else {
        jw_obj(w, s, e->object);
    }
    if (e->deleted) {
        jw_key(w, "Deleted");
        jw_bool(w, true);
    }
}

void event_json(const struct event *e, uint64_t index, struct buf *out)
{
    struct json_writer w = json_writer(out, JSONF_AGENT | JSONF_EVENT);
    struct uuid_text scratch;
    jw_obj_begin(&w);
    write_text(&w, "Topic", e->kind->topic);
    write_text(&w, "Type", e->type);
    write_text(&w, "Key", field_text(e, e->kind->keys[0], &scratch));
    write_text(&w, "Namespace", field_text(e, "Namespace", &scratch));
    jw_key(&w, "FilterKeys");
    jw_arr_begin(&w);
    for (size_t i = 1; i < ARRAY_LEN(e->kind->keys) && e->kind->keys[i]; i++)
        jw_val(&w, val_str(str_of(field_text(e, e->kind->keys[i], &scratch))));
    jw_arr_end(&w);
    jw_key(&w, "Index");
    jw_uint(&w, index);
    jw_key(&w, "Payload");
    jw_obj_begin(&w);
    write_payload(&w, e);
    jw_obj_end(&w);
    jw_obj_end(&w);
}

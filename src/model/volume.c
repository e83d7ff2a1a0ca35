// SPDX-License-Identifier: Apache-2.0
#include "model/volume.h"

#include "model/json.h"
#include "model/table.h"

#define B CHG_NONE

#define S struct volume_capability
static const struct field capability_fields[] = {
    F(1, attachment_mode, "AttachmentMode", "attachment_mode", FT_STR, B),
    F(2, access_mode, "AccessMode", "access_mode", FT_STR, B),
};
SCHEMA(volume_capability_schema, "HostVolumeCapability", capability_fields);
#undef S

#define S struct volume_snapshot
static const struct field snapshot_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, create_time, "CreateTime", NULL, FT_INT, B),
    F(3, bytes, "SizeBytes", NULL, FT_INT, B),
};
SCHEMA(volume_snapshot_schema, "HostVolumeSnapshot", snapshot_fields);
#undef S

#define S struct volume
static const struct field volume_fields[] = {VOLUME_FIELDS()};
SCHEMA(volume_schema, "HostVolume", volume_fields);
#undef S

#define S struct volume_claim
static const struct field claim_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, ns, "Namespace", NULL, FT_STR, B),
    F(3, job_id, "JobID", NULL, FT_STR, B),
    F(4, task_group, "TaskGroupName", NULL, FT_STR, B),
    F(5, alloc_id, "AllocID", NULL, FT_UUID, B),
    F(6, volume_id, "VolumeID", NULL, FT_UUID, B),
    F(7, volume_name, "VolumeName", NULL, FT_STR, B),
    F(8, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(9, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(10, alloc_name, "AllocName", NULL, FT_STR, B, .flags = FF_OMIT),
};
SCHEMA(volume_claim_schema, "TaskGroupHostVolumeClaim", claim_fields);
#undef S

static const char *per_alloc_suffix(const struct volume_request *q, const char *alloc_name)
{
    return q->per_alloc ? strrchr(nonull(alloc_name), '[') : NULL;
}

bool volume_source_equals(const struct volume_request *q, const char *alloc_name, const char *name)
{
    const size_t n = strlen(nonull(q->source));
    return strncmp(name, nonull(q->source), n) == 0 &&
           streq(name + n, nonull(per_alloc_suffix(q, alloc_name)));
}

const char *volume_source(struct arena *a, const struct volume_request *q, const char *alloc_name)
{
    const char *suffix = per_alloc_suffix(q, alloc_name);
    return suffix ? arena_printf(a, "%s%s", nonull(q->source), suffix) : nonull(q->source);
}

/* The default access mode cannot be filled into the job, because on another node the same name may
 * refer to a statically configured volume. */
static const char *effective_access_mode(const struct volume_request *q)
{
    if (!isempty(q->access_mode))
        return q->access_mode;
    return q->read_only ? VOLUME_READER : VOLUME_WRITER;
}

static bool has_capability(const struct volume *v, const char *access, const char *attachment)
{
    OBJS_FOR (const struct volume_capability, c, v->capabilities)
        if (streq(c->access_mode, access) && streq(c->attachment_mode, attachment))
            return true;
    return false;
}

const char *volume_refusal(const struct volume *v, const struct volume_request *q)
{
    const char *access = effective_access_mode(q);
    if (!isempty(v->unfinished))
        return streq(v->unfinished, VOLUME_DELETE) ? "is being deleted"
               : streq(v->unfinished, VOLUME_MOVE) ? "is on its way from another node"
                                                   : "is not finished yet";
    if (v->unconfirmed && !isempty(v->conflict))
        return "has a conflict after a restore, which `nomad volume status` explains";
    if (v->unconfirmed)
        return "has not been confirmed by its node since a snapshot was restored";
    if (!streq(v->state, VOLUME_READY))
        return "is not ready";
    if (!has_capability(v, access,
                        isempty(q->attachment_mode) ? VOLUME_FILESYSTEM : q->attachment_mode))
        return "lacks the requested capability";
    if (streq(access, VOLUME_READER) && !q->read_only)
        return "is requested with a read-only access mode but without read_only";
    if (streq(access, VOLUME_WRITER) && q->read_only)
        return "is requested with a writable access mode and with read_only";
    return NULL;
}

bool volume_has_copy_on(const struct volume *v, const struct uuid *node)
{
    return uuids_has(v->copies, node);
}

const struct volume_report *volume_report_of(const struct node *n, const struct uuid *id)
{
    for (size_t i = 0; n && i < n->volume_reports.n; i++) {
        const struct volume_report *r = n->volume_reports.items[i];
        if (r && uuid_eq(&r->id, id))
            return r;
    }
    return NULL;
}

bool volume_is_missing_on(const struct volume *v, const struct node *own)
{
    return node_is_in_service(own) && streq(v->state, VOLUME_UNAVAILABLE);
}

bool volume_source_is(const struct volume_request *q, const char *alloc_name, const char *name)
{
    return !volume_is_csi(q) && volume_source_equals(q, alloc_name, name);
}

const struct volume_request *volume_find_request(const struct task_group *g, const char *alloc_name,
                                                 const char *name)
{
    for (size_t i = 0; g && i < g->volumes.n; i++)
        if (volume_source_is(g->volumes.items[i].value, alloc_name, name))
            return g->volumes.items[i].value;
    return NULL;
}

bool node_has_volume(const struct node *n, const struct volume *v)
{
    const struct host_volume *offer = n ? omap_get(&n->host_volumes, nonull(v->name)) : NULL;
    return offer && uuid_eq(&offer->id, &v->id);
}

bool node_has_complete_copy(const struct node *n, const struct volume *v)
{
    const struct volume_report *report = volume_report_of(n, &v->id);
    return report && !report->arriving && volume_has_copy_on(v, &n->id);
}

bool group_has_host_volume(const struct task_group *g)
{
    for (size_t i = 0; g && i < g->volumes.n; i++)
        if (!volume_is_csi(g->volumes.items[i].value))
            return true;
    return false;
}

bool volume_is_exclusive(const struct volume_request *q)
{
    return streq(q->access_mode, VOLUME_SINGLE_WRITER);
}

int64_t volume_quota_bytes(const struct volume *v)
{
    return v->capacity ? v->capacity : MAX(v->capacity_min, v->capacity_max);
}

void volume_parameters_json(const struct smap *parameters, struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    jw_obj_begin(&w);
    for (size_t i = 0; i < parameters->n; i++) {
        jw_key(&w, parameters->items[i].key);
        jw_str(&w, nonull(parameters->items[i].value));
    }
    jw_obj_end(&w);
}

const char *volume_why_busy(struct arena *a, const struct volume *v)
{
    if (v && !isempty(v->conflict))
        return v->conflict;
    return v && !isempty(v->unfinished) && !isempty(v->failure)
               ? arena_printf(a, "it is not ready: %s", v->failure)
               : "it is not ready";
}
/* The snapshots of these plugins are directories, which another node can read. */
const char *volume_why_fixed(const struct smap *attributes, const struct volume *v)
{
    if (isempty(v->plugin_id))
        return "it was registered there";
    if (!smap_get(attributes, "nomad.release"))
        return "the node's agent is Nomad's, which cannot transfer volume data";
    return v->snapshots.n && !list_has("mkdir,quota,btrfs", v->plugin_id)
               ? "its plugin cannot take snapshots along"
               : NULL;
}

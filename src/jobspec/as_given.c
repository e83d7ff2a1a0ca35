// SPDX-License-Identifier: Apache-2.0
/* Writes a parsed job without the defaults that its file does not set. Whoever submits the result
 * then gets the defaults of the servers, such as their job_default_priority. */
#include "jobspec/jobspec.h"
#include "model/json.h"
#include "model/multiregion.h"

/* An unset field is null if Nomad's library has a pointer for it, and otherwise "" or 0. The fields
 * that are not listed already have the value that Nomad's parser gives them. */
static const struct unset_fields {
    const struct schema *schema;
    const char *null, *zero;
} unset_fields[] = {
    {&job_schema,
     "Stop ParentID Type Priority AllAtOnce NodePool Status StatusDescription Stable Version "
     "SubmitTime CreateIndex ModifyIndex JobModifyIndex DispatchIdempotencyToken"},
    {&task_group_schema, "PreventRescheduleOnLost"},
    {&task_schema, "KillTimeout"},
    {&affinity_schema, "Weight"},
    {&spread_schema, "Weight"},
    {&update_strategy_schema, "HealthCheck"},
    {&migrate_strategy_schema, "HealthCheck"},
    {&restart_policy_schema, "Mode"},
    {&reschedule_policy_schema, "DelayFunction"},
    {&disconnect_schema, "LostAfter Replace Reconcile"},
    {&ephemeral_disk_schema, "Sticky Migrate SizeMB"},
    {&periodic_schema, "Enabled Spec ProhibitOverlap TimeZone"},
    {&parameterized_schema, .zero = "Payload"},
    {&multiregion_strategy_schema, "MaxParallel OnFailure"},
    {&job_region_schema, "Count"},
    {&network_resource_schema, "MBits"},
    {&port_schema, .zero = "HostNetwork"},
    {&resources_schema, "Cores MemoryMB MemoryMaxMB DiskMB IOPS SecretsMB"},
    {&requested_device_schema, "Count"},
    {&numa_schema, .zero = "Affinity"},
    {&service_schema, .zero = "AddressMode Provider"},
    {&weights_schema, .zero = "Passing Warning"},
    {&check_restart_schema, "Grace"},
    {&scaling_policy_schema, "Enabled"},
    {&volume_mount_schema, "ReadOnly PropagationMode SELinuxLabel"},
    {&template_schema, "SourcePath EmbeddedTmpl ChangeSignal LeftDelim RightDelim Envvars Once"},
    {&artifact_schema, "GetterMode GetterInsecure RelativeDest"},
    {&log_config_schema, "MaxFiles MaxFileSizeMB Disabled"},
    {&identity_schema, .zero = "Name"},
    {&consul_schema, .zero = "Cluster"},
    {&vault_schema, "Namespace ChangeSignal AllowTokenExpiration", "Cluster"},
};

static struct unset_fields unset_fields_of(const struct schema *s)
{
    for (size_t i = 0; i < ARRAY_LEN(unset_fields); i++)
        if (unset_fields[i].schema == s)
            return unset_fields[i];
    return (struct unset_fields){0};
}

static int compare_addresses(const void *a, const void *b)
{
    const uintptr_t x = (uintptr_t)(*(void *const *)a), y = (uintptr_t)(*(void *const *)b);
    return (x > y) - (x < y);
}

/* A shorthand or an inherited block can set a field without an entry in `given`. */
static bool is_unset(const struct field *f, const void *obj, const struct objs *given)
{
    const void *address = field_ptr(f, obj);
    struct field alone = *f;
    const struct schema one_field = {.fields = &alone, .n_fields = 1};
    union {
        int64_t number;
        const char *text;
    } fallback = {0};
    assert(f->size <= sizeof(fallback));
    alone.offset = 0;
    field_set_default(&alone, &fallback);
    return model_equal(&one_field, address, &fallback, true) &&
           !(given->n &&
             bsearch(&address, given->items, given->n, sizeof(address), compare_addresses));
}

static void write_object(struct json_writer *w, const struct schema *s, const void *obj,
                         const struct objs *given);

static void write_value(struct json_writer *w, const struct field *f, const void *obj,
                        const struct objs *given)
{
    if ((f->type != FT_OBJ && f->type != FT_OBJS) || field_is_empty(f, obj)) {
        jw_field(w, f, obj);
    } else if (f->type == FT_OBJ) {
        write_object(w, f->sub, *(void **)field_ptr(f, obj), given);
    } else {
        jw_arr_begin(w);
        OBJS_FOR (const void, item, *(const struct objs *)field_ptr(f, obj))
            write_object(w, f->sub, item, given);
        jw_arr_end(w);
    }
}

static void write_object(struct json_writer *w, const struct schema *s, const void *obj,
                         const struct objs *given)
{
    const struct unset_fields unset = unset_fields_of(s);
    jw_obj_begin(w);
    for (const struct field *f = s->fields; f < s->fields + s->n_fields; f++) {
        if (f->flags & FF_OMIT && field_is_empty(f, obj))
            continue;
        jw_key(w, f->name);
        if (list_has(unset.null, f->name) && is_unset(f, obj, given))
            jw_null(w);
        else if (list_has(unset.zero, f->name) && is_unset(f, obj, given))
            jw_val(w, f->type == FT_STR ? val_str(str_of("")) : val_int(0));
        else
            write_value(w, f, obj, given);
    }
    jw_obj_end(w);
}

void job_json_as_given(const struct job *j, struct objs *given, struct buf *out)
{
    struct json_writer w = json_writer(out, JSONF_AGENT);
    if (given->n)
        qsort(given->items, given->n, sizeof(*given->items), compare_addresses);
    write_object(&w, &job_schema, j, given);
}

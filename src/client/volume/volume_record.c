// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_record.h"

#include <errno.h>

#include "model/table.h"
#include "model/volume.h"

#define N CHG_NONE

#define S struct volume_record
static const struct field fields[] = {
    F(1, id, "ID", NULL, FT_UUID, N),
    F(2, name, "Name", NULL, FT_STR, N),
    F(3, ns, "Namespace", NULL, FT_STR, N),
    F(4, plugin_id, "PluginID", NULL, FT_STR, N),
    F(5, host_path, "HostPath", NULL, FT_STR, N),
    F(6, capacity_min, "CapacityMin", NULL, FT_INT, N),
    F(7, capacity_max, "CapacityMax", NULL, FT_INT, N),
    F(8, capacity, "Capacity", NULL, FT_INT, N),
    F(9, parameters, "Parameters", NULL, FT_SMAP, N),
    F(10, phase, "Phase", NULL, FT_INT, N),
    F(11, snapshot, "Snapshot", NULL, FT_STR, N),
    F(12, since, "Since", NULL, FT_INT, N),
    F(13, create_time, "CreateTime", NULL, FT_INT, N),
    F(14, arriving, "Arriving", NULL, FT_BOOL, N),
    F(15, capabilities, "Capabilities", NULL, FT_OBJS, N, .sub = &volume_capability_schema),
    F(16, constraints, "Constraints", NULL, FT_OBJS, N, .sub = &constraint_schema),
    F(17, inode, "Inode", NULL, FT_INT, N),
    F(18, birth_time, "BirthTime", NULL, FT_INT, N),
};
SCHEMA(volume_record_schema, "VolumeRecord", fields);
#undef S

const struct record_kind volume_record_kind = {
    .magic = "NMDVOLUM", .what = "volume record", .version = 1, .schema = &volume_record_schema};

int volume_record_decode(struct arena *a, struct str bytes, struct volume_record **ret,
                         struct err *err)
{
    void *object = NULL;
    int r = record_deserialize(&volume_record_kind, a, bytes, &object, err);
    struct volume_record *v = object;
    if (r < 0)
        return r;
    if (uuid_is_zero(&v->id) || isempty(v->name) || v->phase < 0 || v->phase >= VOLUME_PHASE_MAX)
        return err_set(err, -EBADMSG, "the record has no volume");
    *ret = v;
    return 0;
}

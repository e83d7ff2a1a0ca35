// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "csi/codec.h"
#include "csi/csi.pb-c.h"

const char *const csi_access_modes[] = {
    NULL,
    VOLUME_WRITER,
    VOLUME_READER,
    CSI_MULTI_NODE_READER,
    CSI_MULTI_NODE_SINGLE_WRITER,
    CSI_MULTI_NODE_MULTI_WRITER,
    VOLUME_SINGLE_WRITER,
    VOLUME_MULTI_WRITER,
};

/* After an allocation has failed, the message is incomplete and must not be packed. */
struct encoder {
    struct arena *arena;
    bool failed;
};

static void *allocate(struct encoder *e, size_t size)
{
    void *p = arena_alloc(e->arena, size);
    e->failed |= !p;
    return p;
}

static void *copy_message(struct encoder *e, const void *message,
                          const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *copy = allocate(e, type->sizeof_message);
    if (copy) {
        memcpy(copy, message, type->sizeof_message);
        copy->descriptor = type;
    }
    return copy;
}

/* Allocates a message. protobuf-c spells its name in two ways. */
#define NEW(e, Type, type, ...)                                                                    \
    copy_message(e, &(struct Pb__##Type){__VA_ARGS__}, &pb__##type##__descriptor)
/* These initialize a field. As in proto3, a zero is not sent. */
#define SCALAR(field, value) .has_##field = (value) != 0, .field = (value)
#define MAP(e, field, map) .n_##field = (map).n, .field = encode_map(e, &(map))

static char *encode_string(const char *text)
{
    return isempty(text) ? NULL : (char *)text;
}

static Pb__MapEntry **encode_map(struct encoder *e, const struct smap *map)
{
    Pb__MapEntry **entries = allocate(e, map->n * sizeof(*entries));
    for (size_t i = 0; entries && i < map->n; i++)
        entries[i] = NEW(e, MapEntry, map_entry, .key = (char *)nonull(map->items[i].key),
                         .value = (char *)nonull(map->items[i].value));
    return entries;
}

static Pb__MountVolume *encode_mount(struct encoder *e, const struct mount_options *options)
{
    const struct mount_options o = options ? *options : (struct mount_options){0};
    char **flags = allocate(e, o.mount_flags.n * sizeof(*flags));
    for (size_t i = 0; flags && i < o.mount_flags.n; i++)
        flags[i] = (char *)nonull(o.mount_flags.items[i]);
    return NEW(e, MountVolume, mount_volume, .fs_type = encode_string(o.fs_type),
               .n_mount_flags = o.mount_flags.n, .mount_flags = flags);
}

/* Returns NULL if the request has no capability at that index. */
static Pb__VolumeCapability *encode_capability(struct encoder *e, const struct csi_request *q,
                                               size_t index)
{
    const struct volume_capability *c =
        index < q->capabilities.n ? q->capabilities.items[index] : NULL;
    if (!c)
        return NULL;
    int64_t mode = ARRAY_LEN(csi_access_modes) - 1;
    while (mode > 0 && !streq(c->access_mode, csi_access_modes[mode]))
        mode--;
    Pb__VolumeCapability m = {.access_mode = NEW(e, Number, number, SCALAR(value, mode))};
    if (streq(c->attachment_mode, VOLUME_BLOCK_DEVICE))
        m.block = NEW(e, Empty, empty, .base = {0});
    else if (streq(c->attachment_mode, VOLUME_FILESYSTEM))
        m.mount = encode_mount(e, q->mount_options);
    return copy_message(e, &m, &pb__volume_capability__descriptor);
}

/* A list that came from JSON can have NULL items, which are skipped. */
static size_t count_objects(const struct objs *list)
{
    size_t n = 0;
    for (size_t i = 0; i < list->n; i++)
        n += list->items[i] != NULL;
    return n;
}

static Pb__VolumeCapability **encode_capabilities(struct encoder *e, const struct csi_request *q)
{
    Pb__VolumeCapability **items = allocate(e, q->capabilities.n * sizeof(*items));
    for (size_t i = 0, n = 0; items && i < q->capabilities.n; i++)
        if (q->capabilities.items[i])
            items[n++] = encode_capability(e, q, i);
    return items;
}

static Pb__Topology **encode_topologies(struct encoder *e, const struct objs *list)
{
    Pb__Topology **items = allocate(e, list->n * sizeof(*items));
    for (size_t i = 0, n = 0; items && i < list->n; i++) {
        const struct csi_topology *t = list->items[i];
        if (t)
            items[n++] = NEW(e, Topology, topology, MAP(e, segments, t->segments));
    }
    return items;
}

/* The specification does not allow a requirement with two empty lists. */
static Pb__TopologyRequirement *encode_requirement(struct encoder *e,
                                                   const struct csi_topology_request *t)
{
    if (!t || count_objects(&t->required) + count_objects(&t->preferred) == 0)
        return NULL;
    return NEW(e, TopologyRequirement, topology_requirement,
               .n_requisite = count_objects(&t->required),
               .requisite = encode_topologies(e, &t->required),
               .n_preferred = count_objects(&t->preferred),
               .preferred = encode_topologies(e, &t->preferred));
}

static Pb__CapacityRange *encode_range(struct encoder *e, const struct csi_request *q)
{
    if (!q->capacity_min && !q->capacity_max)
        return NULL;
    return NEW(e, CapacityRange, capacity_range, SCALAR(required_bytes, q->capacity_min),
               SCALAR(limit_bytes, q->capacity_max));
}

static Pb__ContentSource *encode_source(struct encoder *e, const struct csi_request *q)
{
    if (!isempty(q->snapshot_id))
        return NEW(e, ContentSource, content_source,
                   .snapshot = NEW(e, Source, source, .id = (char *)q->snapshot_id));
    if (!isempty(q->clone_id))
        return NEW(e, ContentSource, content_source,
                   .volume = NEW(e, Source, source, .id = (char *)q->clone_id));
    return NULL;
}

static ProtobufCMessage *encode_list_request(struct encoder *e, const struct csi_request *q)
{
    const int32_t max = (int32_t)MIN(MAX(q->max_entries, 0), INT32_MAX);
    Pb__ListRequest m = {SCALAR(max_entries, max),
                         .starting_token = encode_string(q->starting_token)};
    if (q->method == CSI_LIST_SNAPSHOTS) {
        m.source_volume_id = encode_string(q->volume_id);
        m.snapshot_id = encode_string(q->snapshot_id);
        m.n_secrets = q->secrets.n;
        m.secrets = encode_map(e, &q->secrets);
    }
    return copy_message(e, &m, &pb__list_request__descriptor);
}

static ProtobufCMessage *encode_message(struct encoder *e, const struct csi_request *q)
{
    char *id = encode_string(q->volume_id), *name = encode_string(q->name);
    char *staging = encode_string(q->staging_path), *target = encode_string(q->target_path);
    switch (q->method) {
    case CSI_CREATE_VOLUME:
        return NEW(e, CreateVolumeRequest, create_volume_request, .name = name,
                   .capacity_range = encode_range(e, q),
                   .n_capabilities = count_objects(&q->capabilities),
                   .capabilities = encode_capabilities(e, q), MAP(e, parameters, q->parameters),
                   MAP(e, secrets, q->secrets), .content_source = encode_source(e, q),
                   .accessibility_requirements = encode_requirement(e, q->topologies));
    case CSI_DELETE_VOLUME:
        return NEW(e, DeleteRequest, delete_request, .id = id, MAP(e, secrets, q->secrets));
    case CSI_VALIDATE_CAPABILITIES:
        return NEW(e, ValidateRequest, validate_request, .volume_id = id,
                   MAP(e, volume_context, q->context),
                   .n_capabilities = count_objects(&q->capabilities),
                   .capabilities = encode_capabilities(e, q), MAP(e, parameters, q->parameters),
                   MAP(e, secrets, q->secrets));
    case CSI_LIST_VOLUMES:
    case CSI_LIST_SNAPSHOTS:
        return encode_list_request(e, q);
    case CSI_CONTROLLER_EXPAND:
        return NEW(e, ControllerExpandRequest, controller_expand_request, .volume_id = id,
                   .capacity_range = encode_range(e, q), MAP(e, secrets, q->secrets),
                   .capability = encode_capability(e, q, 0));
    case CSI_CREATE_SNAPSHOT:
        return NEW(e, CreateSnapshotRequest, create_snapshot_request, .source_volume_id = id,
                   .name = name, MAP(e, secrets, q->secrets), MAP(e, parameters, q->parameters));
    case CSI_DELETE_SNAPSHOT:
        return NEW(e, DeleteRequest, delete_request, .id = encode_string(q->snapshot_id),
                   MAP(e, secrets, q->secrets));
    case CSI_CONTROLLER_PUBLISH:
        return NEW(e, ControllerPublishRequest, controller_publish_request, .volume_id = id,
                   .node_id = encode_string(q->node_id), .capability = encode_capability(e, q, 0),
                   SCALAR(readonly, q->read_only), MAP(e, secrets, q->secrets),
                   MAP(e, volume_context, q->context));
    case CSI_CONTROLLER_UNPUBLISH:
        return NEW(e, ControllerUnpublishRequest, controller_unpublish_request, .volume_id = id,
                   .node_id = encode_string(q->node_id), MAP(e, secrets, q->secrets));
    case CSI_NODE_STAGE:
        return NEW(e, NodeStageRequest, node_stage_request, .volume_id = id,
                   MAP(e, publish_context, q->publish_context), .staging_target_path = staging,
                   .capability = encode_capability(e, q, 0), MAP(e, secrets, q->secrets),
                   MAP(e, volume_context, q->context));
    case CSI_NODE_UNSTAGE:
        return NEW(e, UnmountRequest, unmount_request, .volume_id = id, .path = staging);
    case CSI_NODE_PUBLISH:
        return NEW(e, NodePublishRequest, node_publish_request, .volume_id = id,
                   MAP(e, publish_context, q->publish_context), .staging_target_path = staging,
                   .target_path = target, .capability = encode_capability(e, q, 0),
                   SCALAR(readonly, q->read_only), MAP(e, secrets, q->secrets),
                   MAP(e, volume_context, q->context));
    case CSI_NODE_UNPUBLISH:
        return NEW(e, UnmountRequest, unmount_request, .volume_id = id, .path = target);
    case CSI_NODE_EXPAND:
        return NEW(e, NodeExpandRequest, node_expand_request, .volume_id = id,
                   .volume_path = target, .capacity_range = encode_range(e, q),
                   .staging_target_path = staging, .capability = encode_capability(e, q, 0),
                   MAP(e, secrets, q->secrets));
    default:
        return NEW(e, Empty, empty, .base = {0});
    }
}

int csi_encode_request(struct arena *a, const struct csi_request *request, struct str *ret)
{
    struct encoder e = {.arena = a};
    const ProtobufCMessage *message = encode_message(&e, request);
    void *bytes = e.failed ? NULL : arena_alloc(a, protobuf_c_message_get_packed_size(message));
    if (!bytes)
        return -ENOMEM;
    *ret = str_n(bytes, protobuf_c_message_pack(message, bytes));
    return 0;
}

const char *csi_method_path(struct arena *a, enum csi_method method)
{
    assert(method < CSI_METHODS);
    const char *service = method < CSI_CONTROLLER_GET_CAPABILITIES ? "Identity/"
                          : method < CSI_NODE_GET_CAPABILITIES     ? "Controller/"
                                                                   : "Node/";
    return arena_concat(a, "/csi.v1.", service, csi_method_texts.texts[method]);
}

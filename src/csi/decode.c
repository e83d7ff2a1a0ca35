// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/text.h"
#include "csi/codec.h"
#include "csi/csi.pb-c.h"

/* Two bytes on the wire can take more than a hundred in memory. */
enum { MEMORY_MAX = 64 << 20 };

struct decoder {
    struct arena *arena;
    size_t allocated;
    bool is_out_of_memory;
    const char *missing; /* This names a required field that the message lacks. */
    struct csi_response response;
    struct csi_instance instance;
};

static void *allocate(void *decoder, size_t size)
{
    struct decoder *d = decoder;
    d->allocated += size;
    void *p = d->allocated > MEMORY_MAX ? NULL : arena_alloc(d->arena, size);
    d->is_out_of_memory |= !p;
    return p;
}

static void leave_in_arena(void *decoder, void *p)
{
}

static void *copy_object(struct decoder *d, const void *object, size_t size)
{
    void *copy = allocate(d, size);
    return copy ? memcpy(copy, object, size) : NULL;
}

static void append_object(struct decoder *d, struct objs *list, void *object)
{
    if (object && objs_add(d->arena, list, object) < 0)
        d->is_out_of_memory = true;
}

/* Repairs the text in place. */
static const char *decode_string(char *text)
{
    const size_t n = strlen(nonull(text));
    for (size_t i = 0; i < n; i++) {
        i += utf8_bad(str_n(text + i, n - i));
        if (i < n)
            text[i] = '?';
    }
    return text;
}

static const char *decode_required(struct decoder *d, char *text, const char *name)
{
    if (isempty(text))
        d->missing = name;
    return decode_string(text);
}

static struct smap decode_map(struct decoder *d, Pb__MapEntry **entries, size_t n)
{
    struct smap map = {.items = n ? allocate(d, n * sizeof(*map.items)) : NULL};
    for (size_t i = 0; map.items && i < n; i++)
        map.items[map.n++] = (struct skv){nonull(decode_string(entries[i]->key)),
                                          nonull(decode_string(entries[i]->value))};
    if (map_sort(d->arena, &map) < 0)
        d->is_out_of_memory = true;
    return map;
}

static struct csi_topology *decode_topology(struct decoder *d, const Pb__Topology *m)
{
    const struct csi_topology t = {decode_map(d, m->segments, m->n_segments)};
    return copy_object(d, &t, sizeof(t));
}

/* --- plugins --- */

static void decode_probe(struct decoder *d, const void *message)
{
    const Pb__ProbeResponse *m = message;
    d->instance.healthy = !m->ready || m->ready->value;
}

static void decode_plugin_info(struct decoder *d, const void *message)
{
    const Pb__PluginInfoResponse *m = message;
    d->instance.provider = decode_required(d, m->name, "name");
    d->instance.version = decode_string(m->vendor_version);
}

/* Sets the flag of each capability. The first flag is for the specification's number 1. */
static void set_capabilities(const Pb__CapabilitiesResponse *m, bool *const *flags, int64_t n)
{
    for (size_t i = 0; i < m->n_capabilities; i++) {
        const Pb__Number *type = m->capabilities[i]->type;
        if (type && type->value >= 1 && type->value <= n)
            *flags[type->value - 1] = true;
    }
}

static void decode_plugin_capabilities(struct decoder *d, const void *message)
{
    enum { ONLINE = 1, OFFLINE };
    const Pb__CapabilitiesResponse *m = message;
    bool *const flags[] = {&d->instance.has_controller_service, &d->instance.has_topology};
    bool online = false, offline = false;
    set_capabilities(m, flags, ARRAY_LEN(flags));
    for (size_t i = 0; i < m->n_capabilities; i++) {
        const Pb__Number *expansion = m->capabilities[i]->volume_expansion;
        online |= expansion && expansion->value == ONLINE;
        offline |= expansion && expansion->value == OFFLINE;
    }
    d->response.expands_only_offline = offline && !online;
}

static void decode_controller_capabilities(struct decoder *d, const void *message)
{
    struct csi_controller_info c = {0};
    bool *const flags[] = {
        &c.creates,           &c.attaches,          &c.lists_volumes, &c.gets_capacity,
        &c.creates_snapshots, &c.lists_snapshots,   &c.clones,        &c.attaches_read_only,
        &c.expands,           &c.lists_attachments, &c.has_condition, &c.gets_volume};
    set_capabilities(message, flags, ARRAY_LEN(flags));
    d->instance.controller = copy_object(d, &c, sizeof(c));
}

static void decode_node_capabilities(struct decoder *d, const void *message)
{
    struct csi_node_info node = {0};
    bool *const flags[] = {&node.stages, &node.has_stats, &node.expands, &node.has_condition};
    set_capabilities(message, flags, ARRAY_LEN(flags));
    d->instance.node = copy_object(d, &node, sizeof(node));
}

static void decode_node_info(struct decoder *d, const void *message)
{
    const Pb__NodeInfoResponse *m = message;
    const struct csi_node_info node = {
        .id = decode_required(d, m->node_id, "node_id"),
        .max_volumes = m->max_volumes_per_node > 0 ? m->max_volumes_per_node : INT64_MAX,
        .topology = m->accessible_topology ? decode_topology(d, m->accessible_topology) : NULL,
    };
    d->instance.node = copy_object(d, &node, sizeof(node));
}

/* --- volumes --- */

static void add_volume(struct decoder *d, const Pb__Volume *m, const Pb__VolumeStatus *status)
{
    if (!m) {
        d->missing = "volume";
        return;
    }
    const Pb__ContentSource *source = m->content_source;
    struct csi_external_volume v = {
        .external_id = decode_required(d, m->volume_id, "volume_id"),
        .capacity = MAX(m->capacity_bytes, 0),
        .context = decode_map(d, m->volume_context, m->n_volume_context),
        .clone_id = source && source->volume ? decode_string(source->volume->id) : NULL,
        .snapshot_id = source && source->snapshot ? decode_string(source->snapshot->id) : NULL,
    };
    for (size_t i = 0; i < m->n_accessible_topology; i++)
        append_object(d, &v.topologies, decode_topology(d, m->accessible_topology[i]));
    for (size_t i = 0; status && i < status->n_published_node_ids; i++)
        if (strs_add(d->arena, &v.published_nodes, decode_string(status->published_node_ids[i])) <
            0)
            d->is_out_of_memory = true;
    if (status && status->condition) {
        v.is_abnormal = status->condition->abnormal;
        v.status = decode_string(status->condition->message);
    }
    append_object(d, &d->response.volumes, copy_object(d, &v, sizeof(v)));
}

static void decode_created_volume(struct decoder *d, const void *message)
{
    const Pb__CreateVolumeResponse *m = message;
    add_volume(d, m->volume, NULL);
}

static void decode_volumes(struct decoder *d, const void *message)
{
    const Pb__ListVolumesResponse *m = message;
    for (size_t i = 0; i < m->n_entries; i++)
        add_volume(d, m->entries[i]->volume, m->entries[i]->status);
    d->response.next_token = decode_string(m->next_token);
}

static struct volume_capability *decode_capability(struct decoder *d, const Pb__VolumeCapability *m)
{
    const uint64_t mode = m->access_mode ? (uint64_t)m->access_mode->value : 0;
    const struct volume_capability c = {
        .attachment_mode = m->mount   ? VOLUME_FILESYSTEM
                           : m->block ? VOLUME_BLOCK_DEVICE
                                      : NULL,
        .access_mode = mode < ARRAY_LEN(csi_access_modes) ? csi_access_modes[mode] : NULL,
    };
    return copy_object(d, &c, sizeof(c));
}

static void decode_validation(struct decoder *d, const void *message)
{
    const Pb__ValidateResponse *m = message;
    d->response.message = decode_string(m->message);
    d->response.is_confirmed = m->confirmed != NULL;
    for (size_t i = 0; m->confirmed && i < m->confirmed->n_capabilities; i++)
        append_object(d, &d->response.capabilities,
                      decode_capability(d, m->confirmed->capabilities[i]));
}

static void decode_expansion(struct decoder *d, const void *message)
{
    const Pb__ControllerExpandResponse *m = message;
    d->response.capacity = MAX(m->capacity_bytes, 0);
    d->response.needs_node_expansion = m->node_expansion_required;
}

static void decode_publish_context(struct decoder *d, const void *message)
{
    const Pb__ControllerPublishResponse *m = message;
    d->response.publish_context = decode_map(d, m->publish_context, m->n_publish_context);
}

/* --- snapshots --- */

static void decode_snapshot(struct decoder *d, const void *message)
{
    const Pb__Snapshot *m = ((const Pb__SnapshotEntry *)message)->snapshot;
    if (!m) {
        d->missing = "snapshot";
        return;
    }
    const struct csi_snapshot s = {
        .id = decode_required(d, m->snapshot_id, "snapshot_id"),
        .external_source_id = decode_string(m->source_volume_id),
        .size = MAX(m->size_bytes, 0),
        .create_time = m->creation_time ? m->creation_time->value : 0,
        .is_ready = m->ready_to_use,
    };
    append_object(d, &d->response.snapshots, copy_object(d, &s, sizeof(s)));
}

static void decode_snapshots(struct decoder *d, const void *message)
{
    const Pb__ListSnapshotsResponse *m = message;
    for (size_t i = 0; i < m->n_entries; i++)
        decode_snapshot(d, m->entries[i]);
    d->response.next_token = decode_string(m->next_token);
}

/* The responses of the other methods have no field that is used. */
static const struct response_type {
    const ProtobufCMessageDescriptor *descriptor;
    void (*decode)(struct decoder *d, const void *message);
    bool has_instance;
} response_types[CSI_METHODS] = {
    [CSI_PROBE] = {&pb__probe_response__descriptor, decode_probe, true},
    [CSI_GET_PLUGIN_INFO] = {&pb__plugin_info_response__descriptor, decode_plugin_info, true},
    [CSI_GET_PLUGIN_CAPABILITIES] = {&pb__capabilities_response__descriptor,
                                     decode_plugin_capabilities, true},
    [CSI_CONTROLLER_GET_CAPABILITIES] = {&pb__capabilities_response__descriptor,
                                         decode_controller_capabilities, true},
    [CSI_CREATE_VOLUME] = {&pb__create_volume_response__descriptor, decode_created_volume},
    [CSI_VALIDATE_CAPABILITIES] = {&pb__validate_response__descriptor, decode_validation},
    [CSI_LIST_VOLUMES] = {&pb__list_volumes_response__descriptor, decode_volumes},
    [CSI_CONTROLLER_EXPAND] = {&pb__controller_expand_response__descriptor, decode_expansion},
    [CSI_CREATE_SNAPSHOT] = {&pb__snapshot_entry__descriptor, decode_snapshot},
    [CSI_LIST_SNAPSHOTS] = {&pb__list_snapshots_response__descriptor, decode_snapshots},
    [CSI_CONTROLLER_PUBLISH] = {&pb__controller_publish_response__descriptor,
                                decode_publish_context},
    [CSI_NODE_GET_CAPABILITIES] = {&pb__capabilities_response__descriptor, decode_node_capabilities,
                                   true},
    [CSI_NODE_GET_INFO] = {&pb__node_info_response__descriptor, decode_node_info, true},
};

int csi_decode_response(struct arena *a, enum csi_method method, struct str message,
                        struct csi_response *ret, struct err *err)
{
    assert(method < CSI_METHODS);
    const struct response_type *type = &response_types[method];
    struct decoder d = {.arena = a};
    ProtobufCAllocator allocator = {allocate, leave_in_arena, &d};
    const ProtobufCMessage *m =
        protobuf_c_message_unpack(type->descriptor ?: &pb__empty__descriptor, &allocator, message.n,
                                  (const uint8_t *)message.p);
    if (m && type->decode)
        type->decode(&d, m);
    if (type->has_instance)
        d.response.instance = copy_object(&d, &d.instance, sizeof(d.instance));
    if (d.is_out_of_memory)
        return err_set(err, -ENOMEM, "the plugin's response needs too much memory");
    if (!m)
        return err_set(err, -EBADMSG, "the plugin's response is not a valid CSI message");
    if (d.missing)
        return err_set(err, -EBADMSG, "the plugin's response lacks the required field %s",
                       d.missing);
    *ret = d.response;
    return 0;
}

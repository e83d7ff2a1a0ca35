// SPDX-License-Identifier: Apache-2.0
#include "model/csi_rules.h"

#include <errno.h>
#include <strings.h>

#define FOREVER (INT64_MAX / 8) /* Sums of such durations and a time do not overflow. */

bool csi_access_mode_is_valid(const char *mode)
{
    return csi_mode_is_read_only(mode) || streq(mode, VOLUME_WRITER) ||
           streq(mode, CSI_MULTI_NODE_SINGLE_WRITER) || streq(mode, CSI_MULTI_NODE_MULTI_WRITER);
}

bool csi_attachment_mode_is_valid(const char *mode)
{
    return streq(mode, VOLUME_FILESYSTEM) || streq(mode, VOLUME_BLOCK_DEVICE);
}

bool csi_mode_is_read_only(const char *mode)
{
    return streq(mode, VOLUME_READER) || streq(mode, CSI_MULTI_NODE_READER);
}

bool csi_id_is_valid(const char *id)
{
    if (isempty(id) || strlen(id) > CSI_ID_MAX || streq(id, ".") || streq(id, ".."))
        return false;
    for (; *id; id++)
        if (*id == '/' || (unsigned char)*id < ' ' || *id == 0x7f)
            return false;
    return true;
}

bool csi_volume_is_writable(const struct csi_volume *v)
{
    OBJS_FOR (const struct volume_capability, c, v->capabilities)
        if (!csi_mode_is_read_only(c->access_mode))
            return true;
    return false;
}

/* The specification makes the keys of a topology case-insensitive, but not their values. */
static const char *find_segment(const struct csi_topology *t, const char *key)
{
    for (size_t i = 0; i < t->segments.n; i++)
        if (strcasecmp(t->segments.items[i].key, key) == 0)
            return t->segments.items[i].value;
    return NULL;
}

static bool has_segments(const struct csi_topology *t, const struct smap *wanted)
{
    for (size_t i = 0; i < wanted->n; i++)
        if (!t || !streq(find_segment(t, wanted->items[i].key), wanted->items[i].value))
            return false;
    return true;
}

bool csi_volume_is_accessible(const struct csi_volume *v, const struct csi_topology *t)
{
    OBJS_FOR (const struct csi_topology, wanted, v->topologies)
        if (has_segments(t, &wanted->segments))
            return true;
    return !v->topologies.n;
}

nsec_t csi_group_stops_within(const struct task_group *g)
{
    const nsec_t after = group_stop_after(g);
    return after ? MIN(after, FOREVER) + MIN(group_kill_timeout(g), FOREVER) : 0;
}

int csi_claims_for(struct arena *a, const struct task_group *g, const struct allocation *x,
                   struct objs *ret)
{
    struct omap by_volume = {0};
    for (size_t i = 0; g && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (!volume_is_csi(q))
            continue;
        const char *id = volume_source(a, q, x->name);
        struct csi_claim *c = id ? omap_get(&by_volume, id) : NULL;
        if (c && (q->read_only || !c->read_only))
            continue;
        if (!c && (!id || !(c = arena_new_of(a, struct csi_claim)) ||
                   omap_set(a, &by_volume, id, c) < 0 || objs_add(a, ret, c) < 0))
            return -ENOMEM;
        *c = (struct csi_claim){.ns = x->ns,
                                .volume_id = id,
                                .job_id = x->job_id,
                                .alloc_id = x->id,
                                .node_id = x->node_id,
                                .access_mode = q->access_mode,
                                .attachment_mode = q->attachment_mode,
                                .read_only = q->read_only,
                                .mount_options = q->mount_options,
                                .stops_within = csi_group_stops_within(g)};
    }
    return 0;
}

static bool allows_many_writers(const struct csi_volume *v)
{
    OBJS_FOR (const struct volume_capability, c, v->capabilities)
        if (streq(c->access_mode, CSI_MULTI_NODE_MULTI_WRITER))
            return true;
    return false;
}

bool csi_claim_is_sole_writer(const struct csi_volume *v, const struct csi_claim *c)
{
    return !c->read_only &&
           (!streq(c->access_mode, CSI_MULTI_NODE_MULTI_WRITER) || (v && !allows_many_writers(v)));
}

/* In these modes, the specification allows only one NodePublishVolume. */
static bool is_sole_user(const struct csi_claim *c)
{
    return streq(c->access_mode, VOLUME_READER) || streq(c->access_mode, VOLUME_WRITER);
}

bool csi_claims_conflict(const struct csi_volume *v, const struct csi_claim *holder,
                         const struct csi_claim *c)
{
    if (is_sole_user(holder) || is_sole_user(c) ||
        !streq(holder->attachment_mode, c->attachment_mode))
        return true;
    if (c->read_only)
        return false;
    /* A node stages a volume only once, and may have done that read-only. */
    if (holder->read_only)
        return csi_mode_is_read_only(holder->access_mode) && uuid_eq(&holder->node_id, &c->node_id);
    return csi_claim_is_sole_writer(v, holder) || csi_claim_is_sole_writer(v, c);
}

bool csi_plugin_fences(const struct csi_plugin *p)
{
    /* These providers can advertise the call, but their storage stays accessible after it. */
    static const char *const exceptions[] = {"seaweedfs", "hostpath", "ceph.com"};
    for (size_t i = 0; p && i < ARRAY_LEN(exceptions); i++)
        if (strstr(nonull(p->provider), exceptions[i]))
            return false;
    return p && p->controller && p->controller->attaches;
}

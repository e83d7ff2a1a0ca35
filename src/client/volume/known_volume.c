// SPDX-License-Identifier: Apache-2.0
/* The entries of the volume manager's lists: known volumes and changes. */
#include <errno.h>

#include "client/volume/manager_internal.h"

struct known_volume *known_volume_find(const struct volume_manager *mgr, const struct uuid *id)
{
    list_for_each (it, &mgr->volumes) {
        struct known_volume *v = list_item(it, struct known_volume, node);
        if (uuid_eq(&v->record->id, id))
            return v;
    }
    return NULL;
}

void known_volume_free(struct known_volume *v)
{
    list_del(&v->node);
    arena_free(v->a);
    free(v->failure);
    free(v);
}

int known_volume_set(struct known_volume *v, const struct volume_record *r)
{
    struct arena *a = arena_new(0);
    struct volume_record *copy = a ? model_copy(&volume_record_schema, a, r) : NULL;
    if (!copy) {
        arena_free(a);
        return -ENOMEM;
    }
    arena_free(v->a);
    v->a = a;
    v->record = copy;
    return 0;
}

struct known_volume *known_volume_named(const struct volume_manager *mgr, const char *name)
{
    list_for_each (it, &mgr->volumes) {
        struct known_volume *v = list_item(it, struct known_volume, node);
        if (streq(v->record->name, name))
            return v;
    }
    return NULL;
}

struct known_volume *known_volume_new(struct volume_manager *mgr, const struct volume_record *r)
{
    struct known_volume *v = calloc(1, sizeof(*v));
    if (!v || known_volume_set(v, r) < 0) {
        free(v);
        return NULL;
    }
    list_add_tail(&mgr->volumes, &v->node);
    return v;
}

struct volume_change *volume_change_new(struct volume_manager *mgr, enum volume_manager_op what)
{
    struct volume_change *ch = calloc(1, sizeof(*ch));
    if (!ch || !(ch->a = arena_new(0))) {
        free(ch);
        return NULL;
    }
    ch->mgr = mgr;
    ch->op = what;
    list_add_tail(&mgr->changes, &ch->node);
    return ch;
}

void volume_change_drop(struct volume_change *ch)
{
    struct rpc_call *call = take_ptr(ch->call);
    list_del(&ch->node);
    ch->run = plugin_run_cancel(ch->run);
    ch->unit = backend_unit_cancel(ch->unit);
    if (call) {
        call->cancel = NULL;
        rpc_fail(call, 503, "agent is shutting down");
    }
    if (ch->work_pending) { /* The work's completion callback frees it. */
        ch->mgr = NULL;
        return;
    }
    arena_free(ch->a);
    free(ch);
}

// SPDX-License-Identifier: Apache-2.0
/* What the event stream says of a change of the state: topic, type, keys and payload are Nomad's.
 * Pure. */
#pragma once
#include "acl/acl.h"
#include "state/state.h"

struct event_kind {
    const char *topic, *payload; /* payload: the key of the object */
    const struct schema *schema;
    enum capability needs;
    const char *keys[4];          /* fields: the key, then what else a topic's key may be */
    const char *stored, *deleted; /* types; NULL: as the entry says; nobody is told */
};

struct event {
    const struct event_kind *kind;
    const char *type;
    const void *object; /* of the state */
    bool deleted;
};

/* False: that change is no event. The object is borrowed. */
bool event_of(const struct store_changes *all, const struct store_change *c, struct event *ret);

struct event_filter {
    struct val topics; /* lists of keys by topic; either may be "*" */
    const char *ns;    /* or "*" */
    struct acl *acl;   /* NULL: may see all */
};
/* What its reader lacks for one of its topics; CAP_NONE: nothing. */
enum capability event_filter_lacks(const struct event_filter *f);
bool event_passes(const struct event_filter *f, const struct event *e);
/* Returns whether the event at `index` belongs to an earlier namespace of the same name, whose
 * owner may have been another team. It is false for readers who may see everything. */
bool event_predates_namespace(const struct event_filter *f, const struct event *e, uint64_t index,
                              const struct snap *snap);
void event_json(const struct event *e, uint64_t index, struct buf *out);

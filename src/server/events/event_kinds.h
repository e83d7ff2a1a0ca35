// SPDX-License-Identifier: Apache-2.0
/* Converts state changes to the events of the event stream, filters them for a reader, and encodes
 * them as JSON. Topics, types, keys and payloads follow Nomad's. event_feed.c uses these functions,
 * which are pure. */
#pragma once
#include "acl/acl.h"
#include "state/state.h"

/* Describes the events of one table. */
struct event_kind {
    const char *topic, *payload; /* `payload` is the JSON key of the object. */
    const struct schema *schema;
    enum capability needs;
    const char *keys[4]; /* The names of the fields for the event's Key and its FilterKeys. */
    /* The event types. If `stored` is NULL, the command determines the type. If `deleted` is NULL,
     * a deletion has no event. */
    const char *stored, *deleted;
};

struct event {
    const struct event_kind *kind;
    const char *type;
    const void *object; /* The stored object. */
    bool deleted;
    bool is_as_placed; /* It shows the allocation in `object` without its client's report. */
};

enum { EVENTS_PER_CHANGE_MAX = 2 };
/* Fills in the events of a change, which borrow its object, and returns their number. */
size_t events_of(const struct store_changes *all, const struct store_change *c,
                 struct event ret[EVENTS_PER_CHANGE_MAX]);

/* Returns whether an event with `is_as_placed` for `reported` shows exactly `placed`. */
bool event_can_restore(const struct allocation *placed, const struct allocation *reported);

struct event_filter {
    struct val topics; /* Lists of keys by topic. Topics and keys may be "*". */
    const char *ns;    /* A namespace, or "*". */
    struct acl *acl;   /* NULL allows everything. */
};
/* Returns a capability that the reader lacks for one of its topics, or CAP_NONE. */
enum capability event_filter_lacks(const struct event_filter *f);
/* Returns whether the event matches the filter and the reader may see it. */
bool event_passes(const struct event_filter *f, const struct event *e);
/* Returns whether the event at `index` belongs to an earlier namespace of the same name, whose
 * owner may have been another team. It is false for readers who may see everything. */
bool event_predates_namespace(const struct event_filter *f, const struct event *e, uint64_t index,
                              const struct snap *snap);
void event_json(const struct event *e, uint64_t index, struct buf *out);

// SPDX-License-Identifier: Apache-2.0
/* What the node knows of a volume that was made on it or registered there: a record each in
 * <state_dir>/volumes. */
#pragma once
#include "client/env/record_dir.h"

enum volume_phase {
    VOLUME_PHASE_READY,
    VOLUME_PHASE_MAKING,    /* for the first time; nobody has heard that it is there */
    VOLUME_PHASE_REMOVING,  /* it does not come back */
    VOLUME_PHASE_RESTORING, /* from `snapshot` */
    VOLUME_PHASE_MAX
};

struct volume_record {
    struct uuid id;
    const char *name, *ns;
    const char *plugin_id;                        /* who makes it; "": somebody else did */
    const char *host_path;                        /* "": not known yet */
    int64_t capacity_min, capacity_max, capacity; /* bytes */
    struct smap parameters;
    int64_t phase; /* enum volume_phase */
    const char *snapshot;
    /* The rest is only kept for servers whose restored snapshot is older than the volume or its
     * last move. `since` and `arriving` are those of struct volume_report. */
    int64_t since, create_time;
    bool arriving;
    struct objs capabilities, constraints;
};

extern const struct schema volume_record_schema;
extern const struct record_kind volume_record_kind;

/* -EBADMSG too for one that says nothing of use. */
int volume_record_decode(struct arena *a, struct str bytes, struct volume_record **ret,
                         struct err *err);

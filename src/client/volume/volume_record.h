// SPDX-License-Identifier: Apache-2.0
/* The stored state of a dynamic host volume that was created or registered on this node. The volume
 * manager keeps one record for each volume in <state_dir>/volumes (client/env/record_dir.h). The
 * phase tells a restarted agent which operation was interrupted. */
#pragma once
#include "client/env/record_dir.h"

enum volume_phase {
    VOLUME_PHASE_READY,
    VOLUME_PHASE_CREATING,  /* The first creation, which has not been reported to the servers. */
    VOLUME_PHASE_REMOVING,  /* The deletion has begun and will be completed. */
    VOLUME_PHASE_RESTORING, /* The volume is being restored from `snapshot`. */
    VOLUME_PHASE_MAX
};

struct volume_record {
    struct uuid id;
    const char *name, *ns;
    const char *plugin_id; /* The backend or plugin, or "" for a registered volume. */
    const char *host_path; /* Empty until it is known. */
    int64_t capacity_min, capacity_max, capacity; /* In bytes. */
    struct smap parameters;
    int64_t phase; /* enum volume_phase */
    const char *snapshot;
    /* These identify the directory of a plugin's or a registered volume, or of one that a move
     * has given a second copy. They are 0 otherwise. See volume_verify(). */
    int64_t inode, birth_time;
    /* The node itself does not need the remaining members. Servers use them to recover the volume
     * after restoring a snapshot that is older than the volume or its last move. See struct
     * volume_report for `since` and `arriving`. */
    int64_t since, create_time;
    bool arriving;
    struct objs capabilities, constraints;
};

extern const struct schema volume_record_schema;
extern const struct record_kind volume_record_kind;

/* Decodes a record like record_deserialize(). Also returns -EBADMSG if it lacks an ID, a name or a
 * valid phase. */
int volume_record_decode(struct arena *a, struct str bytes, struct volume_record **ret,
                         struct err *err);

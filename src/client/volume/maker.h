// SPDX-License-Identifier: Apache-2.0
/* Who makes volumes: those built in are rows of volume_makers(), others are programs of the
 * machine's owner (plugin.h). All that a maker does may be asked of it again, also after it died
 * over it. */
#pragma once
#include "client/volume/volume_record.h"

struct client_config;

enum maker_verb {
    MAKER_MAKE, /* and grow: one that is there stays, with the larger capacity */
    MAKER_REMOVE,
    MAKER_MEASURE,
    MAKER_SNAPSHOT,
    MAKER_SNAPSHOT_REMOVE,
    MAKER_RESTORE,
    MAKER_PROBE, /* has this machine what it needs? Of makers that are `apart` */
    MAKER_VERB_MAX
};

struct maker_order {
    enum maker_verb verb;
    const struct volume_record *volume;
    const char *snapshot;                 /* its name */
    const char *volumes_dir;              /* where volumes are to be */
    const char *run_dir;                  /* of nomad-helper */
    const char *thin_pool;                /* of LVM, for new volumes */
    int64_t create_marker, remove_marker; /* MAKER_MEASURE gets them from node_volume_args. */
};
struct maker_result {
    const char *path; /* at first, where it is, if that is known */
    int64_t capacity; /* bytes; 0: not limited */
    int64_t used;     /* bytes of the volume, or of the snapshot; -1: not known. Of MAKER_PROBE:
                       * percent of what it makes volumes of */
    int64_t inode, birth_time; /* MAKER_MEASURE sets them for node_volume_reply. */
    bool marker_done;
    struct strs garbage; /* trees that are to be removed, in their own time */
};

struct volume_maker {
    const char *name, *version;
    bool copies; /* for a snapshot: nobody may write meanwhile */
    bool apart;  /* it needs more rights than the agent has: maker_unit.h */
    /* Can it be used on this machine? NULL: on every one. */
    bool (*offered)(const struct client_config *c);
    /* On the thread pool or apart, where it may wait for disks. -EOPNOTSUPP: not with this maker,
     * or not on this file system. What it returns is in `a`. */
    int (*run)(const struct maker_order *o, struct arena *a, struct maker_result *ret,
               struct err *err);
};
const struct volume_maker *const *volume_makers(size_t *ret_n);
const struct volume_maker *volume_maker_find(const char *name);

extern const struct volume_maker volume_maker_mkdir, volume_maker_quota, volume_maker_btrfs,
    volume_maker_lvm;

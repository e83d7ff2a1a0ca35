// SPDX-License-Identifier: Apache-2.0
/* Defines the commands that Raft log entries contain, and their encoding. The leader builds a
 * command with command_new(), and every server decodes it and passes it to fsm_apply(). Each type
 * has a row in command_kinds (command.c) with its record, which is the schema of its fields, and
 * its apply function. Fields are encoded by number, and a record never reuses a number. A change
 * and its evaluation are one entry. The leader sets `now`, which never goes back; applying reads no
 * other clock.
 *
 * The meaning of a format version never changes. During a rolling upgrade, entries are written in
 * the newest version that all servers read. docs/raft.md lists version 6 and later ones.
 *   2: A restored state has a later index than any lost one (server/apply/restore.h). Batch
 *      allocations that a drain has stopped are not replaced.
 *   3: Job sources, scaling events and a limit on kept versions. Each version keeps its final
 *      status. Nodes can be purged, and can limit their number of allocations.
 *   4: Service registrations. Client updates that arrive out of order are ignored.
 *   5: ACLs, variables, keys, quotas, dynamic host volumes, deployments and child jobs. */
#pragma once
#include "model/access.h"
#include "model/cluster.h"
#include "model/csi.h"
#include "model/enrollment.h"
#include "model/eval.h"
#include "model/job_history.h"
#include "model/kinds.h"
#include "model/launch.h"
#include "server/apply/entry.h"
#include "model/disk_sync.h"

enum { COMMAND_VERSION = 14 };
enum { DRAIN_ACCESSOR_FORMAT = 12 };

enum command_type {
    CMD_NONE,
    CMD_JOB_REGISTER,
    CMD_JOB_DEREGISTER,
    CMD_EVAL_UPDATE, /* Contains only evaluations. */
    CMD_NODE_REGISTER,
    CMD_NODE_STATUS,
    CMD_NODE_ELIGIBILITY,
    CMD_ALLOC_CLIENT,
    CMD_ALLOC_TRANSITION,
    CMD_PLAN,
    CMD_REAP,
    CMD_JOB_SUMMARIES, /* Recomputes the job summaries. */
    CMD_NODE_EVALUATE = 14,
    CMD_SCHEDULER_CONFIG,
    CMD_JOB_STABLE,
    CMD_AUTOPILOT_CONFIG,
    CMD_RESTORE, /* See server/apply/restore.h. */
    CMD_NODE_DRAIN = 24,
    CMD_NODE_DRAINED,
    CMD_SCALING_EVENT, /* Does not change the job. Since version 3. */
    CMD_NODE_PURGE = 27,
    CMD_SERVICES = 28,       /* Since version 4. */
    CMD_ACCESS = 30,         /* ACL objects other than policies. Since version 5. */
    CMD_ONE_TIME_TOKEN = 34, /* Since version 5. */
    CMD_VARIABLE = 35,       /* This and the next two exist since version 5. */
    CMD_VARIABLES_RESEALED,
    CMD_ROOT_KEYS,
    CMD_VOLUME = 40, /* This and the next exist since version 5. */
    CMD_VOLUME_CLAIM,
    CMD_DEPLOYMENT, /* This and the next three exist since version 5. */
    CMD_JOB_TAG,
    CMD_PERIODIC,
    CMD_DISPATCH,
    CMD_ENROLLMENT, /* Since version 7. */
    CMD_CSI_VOLUME, /* This and the next exist since version 11. */
    CMD_CSI_CLAIMS,
    CMD_INSTANCE_SYNC, /* This and the next exist since version 13. */
    CMD_DISK,
#define KIND(type, NAME, table_name, table, entry, ...) CMD_##NAME = (entry),
#include "model/kinds.def"
    CMD_TYPE_MAX = NEXT_ENTRY
};

/* An allocation that a plan stops. */
struct stop_record {
    struct uuid id;
    const char *description; /* Versions before 13 have this instead of the reason. */
    int64_t client_status;   /* enum alloc_client, or -1 */
    int64_t reason;          /* enum stop_reason */
    bool needs_reservation;  /* See stop_request. It exists since version 14. */
};
static inline enum stop_reason stop_record_reason(const struct stop_record *s)
{
    return stop_reason_or_guess(s->reason, s->description);
}
/* Links an allocation to its follow-up evaluation. */
struct mark_record {
    struct uuid alloc_id, eval_id;
};
struct job_ref {
    const char *ns, *id;
};

/* The numbers of these operations are stored in the log. */
enum variable_op {
    VARIABLE_SET,
    /* Sets only if modify_index matches; 0 matches a missing variable. */
    VARIABLE_CAS,
    VARIABLE_DELETE,
    VARIABLE_DELETE_CAS,
    VARIABLE_LOCK, /* Acquires the lock and sets the variable. */
    VARIABLE_RELEASE,
    VARIABLE_OP_MAX
};

/* The numbers of these operations are stored in the log. */
enum volume_op {
    VOLUME_OP_NEW,
    VOLUME_OP_SET,
    VOLUME_OP_MARK_DELETED, /* Marks the data for deletion, unless it is in use. */
    VOLUME_OP_FORGET,
    VOLUME_OP_FAILED, /* Records another failed attempt, described by `failure`. */
    VOLUME_OP_LEFT,   /* The copy on `from_node` has been deleted. */
    VOLUME_OP_FOUND,  /* Stores the volume as its nodes report it. Since version 6. */
    VOLUME_OP_MAX
};

struct command {
    uint8_t version;             /* The format of the entry that the command was decoded from. */
    int32_t type;                /* An enum command_type, which selects the union member. */
    const struct schema *record; /* command_new() and command_decode() set this. */
    nsec_t now;                  /* The leader's wall clock. */
    struct objs evals;           /* Each is a struct evaluation. */
    const char *actor;           /* Some records name the caller. It exists since version 9. */
    union {
        struct {
            struct job *job;
            /* The expected index of the stored job: 0 for no job, UINT64_MAX for any. */
            uint64_t job_modify_index;
            struct job_submission *submission; /* Since version 3. */
            struct scaling_event *event;       /* Since version 3. */
            uint64_t versions_kept; /* 0 selects the fixed limit from before version 3. */
            /* If set, a new version is created even for an unchanged job, with a deployment of this
             * ID that waits for other regions. Since version 5. */
            struct uuid joint;
        } job_register;
        struct {
            const char *ns, *job_id;
            bool purge, no_shutdown_delay; /* no_shutdown_delay exists since version 2. */
            uint64_t versions_kept;        /* See job_register. */
        } job_deregister;
        struct {
            const char *ns, *job_id;
            uint64_t version;
            bool stable;
        } job_stable;
        struct {
            const char *ns, *job_id;
            uint64_t version;
            bool latest;             /* Tags the latest version instead of `version`. */
            struct version_tag *tag; /* If NULL, the tag called `name` is removed. */
            const char *name;
        } job_tag;
        struct { /* The child is built from the stored job and gets the evaluation's job ID. */
            const char *ns, *job_id;
            uint64_t job_modify_index;
            /* The old and the new periodic_launch.launch, or 0 for a manual launch. */
            nsec_t after, until;
            int64_t missed; /* The number of launches missed between those times. */
            struct dispatch with;
        } launch;
        struct {
            const char *ns, *job_id;
            struct scaling_event *event;
        } scaling_event;
        struct {
            struct node *node;
        } node_register;
        struct {
            struct uuid id;
            int32_t status;
            bool held;
            bool is_overdue; /* The node is only marked, and its status stays. */
            struct node_event *event;
        } node_status;
        struct {
            struct uuid id;
            int32_t eligibility;
        } node_eligibility;
        struct {
            struct uuid id;
        } node_evaluate, node_purge;
        struct {
            struct uuid id;
            struct drain_strategy *strategy; /* NULL cancels the drain. */
            bool mark_eligible;
            struct smap meta;
            const char *accessor_id; /* The caller's token. Since DRAIN_ACCESSOR_FORMAT. */
        } node_drain;
        struct {
            struct uuids ids; /* Nodes that are empty, unless they changed after seen_index. */
            uint64_t seen_index;
            /* For a single node, maps keys like "volume db (0a1b2c3d)" to why the volume stays. */
            struct smap left;
        } node_drained;
        struct {
            struct objs allocs; /* Allocations with only the fields that the client owns. */
        } alloc_client;
        struct {
            struct uuids ids;
            /* Its migrate_disable_placement exists since version 2. */
            struct desired_transition *transition;
            /* If set, the command only grants restart slots until this time. Since version 5. */
            nsec_t turn_until;
            /* If set, the command only stores this rebalancing target for each ID. A zero cancels
             * the move. It exists since version 10. */
            struct uuids targets;
            /* These change the tables of state/moves.h. They exist since version 14, but an older
             * entry may have them too. */
            struct objs moves, reserved, released;
            struct uuids forgotten_moves;
        } alloc_transition;
        struct {
            struct uuid eval_id;
            const char *ns, *job_id;
            uint64_t job_version, job_modify_index;
            uint64_t snapshot_index; /* The plan was made from this state. Since version 13. */
            /* Each is a stop_record. The stop of a replaced allocation is applied only with its
             * replacement. */
            struct objs stops;
            struct objs placed; /* New allocations, without their job. */
            struct uuids inplace, unknown;
            struct uuids resizes; /* These in-place updates also change sizes. Since version 8. */
            struct objs marks;    /* Each is a mark_record. */
            /* A new deployment. This and the following members exist since version 5. */
            struct deployment *begun;
            struct uuid deployment_id; /* The active deployment, which in-place updates join. */
            bool deployed;             /* The active deployment has succeeded. */
            struct omap resized;       /* The new desired counts, as a deployment_state by group. */
        } plan;
        struct { /* Deletes the listed objects unless they changed after seen_index. */
            uint64_t seen_index;
            struct objs jobs; /* Each is a job_ref. */
            struct uuids orphans, allocs, evals, deployments, nodes;
            struct uuids tokens, one_time_tokens; /* Expired tokens. */
            /* These are stored first. One without a time is deleted instead. Since version 9. */
            struct objs cause_records;
            /* Each is an instance with only its identity. Of the second list, only the copy
             * `lost_id` is released. Both exist since version 13. */
            struct objs instances, kept_disks;
        } reap;
        struct {
            struct scheduler_config *config;
            uint64_t replaced_index; /* The expected modify index, or UINT64_MAX for any. */
        } scheduler_config;
        struct {
            struct autopilot_config *config;
            uint64_t replaced_index; /* The expected modify index, or UINT64_MAX for any. */
        } autopilot_config;
        struct {
            struct restore_part *part;
        } restore;
        struct {
            struct objs stored;  /* Each is a service_registration. */
            struct objs deleted; /* Each is a job_ref with a registration's namespace and ID. */
        } services;
        struct {
            struct objs tokens, roles; /* The acl_token and acl_role objects to store. */
            struct uuids dead_tokens, dead_roles;
            bool bootstrap;       /* The token is the bootstrap token. */
            uint64_t reset_index; /* Allows another bootstrap if the last one had this index. */
            bool copied; /* Replicated from another region, so references may not resolve yet. */
            struct objs methods, rules; /* The auth_method and binding_rule objects to store. */
            struct strs dead_methods;
            struct uuids dead_rules;
        } access;
        struct {
            struct one_time_token token;
            bool used; /* Redeems and deletes the stored token. */
        } one_time;
        struct {
            int32_t op; /* enum variable_op */
            struct variable *object;
            const char *region; /* The local region, which selects the quota limits. */
        } variable;
        struct {
            struct objs objects; /* Variables, each with the modify_index that was decrypted. */
            struct objs methods; /* Auth methods, each with the modify_index that was decrypted. */
        } variables_resealed;
        struct {
            struct objs stored; /* Root keys. An active one retires the previous active key. */
            struct uuids deleted;
            bool rekey; /* The data of the retired keys has to be re-encrypted. */
            bool force; /* Deletes keys even if variables are encrypted with them. */
            /* The ID of the active key's KEK, if no server has that KEK. Only then may a key that
             * is wrapped with another KEK become active. */
            struct uuid lost;
        } root_keys;
        struct {
            int32_t op; /* enum volume_op */
            struct volume *object;
            struct objs companions; /* Since format 14, these volumes arrive with `object`. */
            const char *region;     /* The local region, which selects the quota limits. */
            bool force; /* Allocations that were lost with the node do not count as users. */
        } volume;
        struct {
            struct uuids dead;
        } volume_claim;
        struct {
            struct uuid id;
            int32_t event;                   /* enum deployment_event */
            struct strs groups;              /* The groups to promote. An empty list means all. */
            struct uuids healthy, unhealthy; /* Allocation IDs. */
            const char *why;                 /* The reason for a failure. */
            bool revert; /* The failure reverts the job to its stable version. */
            uint64_t versions_kept;
        } deployment;
        struct { /* Each member is optional, and the entry is applied completely or not at all. */
            struct cluster_ca *ca; /* Its modify_index is that of the CA that it replaces, or 0. */
            struct join_token *token;
            struct uuid used_token, used_by; /* A join token, and the key that it admits. */
            struct acl_token *root_token;    /* The management token of a joining server. */
            struct client_certificate *issued;
            struct uuid revoked;  /* A join token or a client's key. */
            struct uuids expired; /* Join tokens and clients' keys whose records are deleted. */
        } enrollment;
        struct {
            /* Its modify_time is that of the volume that it replaces, or 0. */
            struct csi_volume *object;
            bool removes, force; /* A forced removal drops the claims of ended allocations. */
            /* The rest exists since version 12. A new volume is refused if its storage has got
             * another owner after this index, at which the caller's access was checked. */
            uint64_t seen_index;
            /* It is stored, or deleted if it has no namespace. It may come without `object`. */
            struct csi_owner *owner;
            struct uuid settled; /* This record of a creation or a hold is deleted, if it exists. */
            /* If this is set, only the request that was recorded at this index is withdrawn from
             * `settled`, which stays while it has others. */
            uint64_t withdrawn_index;
        } csi_volume;
        struct {
            /* Each is a csi_claim with the stored step_index, or 0 if it is new. If one has
             * changed, the whole entry is refused. */
            struct objs stored, deleted;
            struct uuid node_id;
            struct objs reports; /* Each is a csi_report of that node. */
        } csi_claims;
        struct instance_sync instance_sync;
        struct {
            const char *ns, *job_id;
            struct uuid id;
            bool restores; /* Otherwise the disk is released. */
            bool deletes;  /* The release is about a kept copy. */
        } disk;
        struct { /* This serves each kind of model/kinds.h that has its own type of entry. */
            struct objs stored;
            union object_keys deleted;
            const char *ns; /* The namespace of the deleted keys, if the kind has one. */
        } objects;
    };
};

struct fsm_apply;
struct command_kind {
    const char *text; /* The name of the type, or NULL for an unused number. */
    const struct schema *record;
    void (*apply)(struct fsm_apply *f); /* NULL if the command changes nothing. */
    uint8_t since; /* The oldest format version that has this type, or 0 for all. */
};
const struct command_kind *command_kind(int64_t type);

/* Creates an empty command in `a`. Returns NULL if out of memory. */
struct command *command_new(struct arena *a, enum command_type type);

/* These return the objects to store and the keys to delete. `c` has the type kind->entry. */
struct objs *command_objects(const struct command *c, const struct object_kind *kind);
union object_keys *command_deleted_keys(const struct command *c, const struct object_kind *kind);

/* Appends the version byte and the encoded record to `out`. */
void command_encode(const struct command *c, uint8_t version, struct buf *out);
/* Decodes an entry into `a`. Returns 0, -EBADMSG, -ENOMEM, or -EPROTONOSUPPORT if a newer version
 * wrote it. */
int command_decode(struct arena *a, const void *p, size_t n, struct command **ret);

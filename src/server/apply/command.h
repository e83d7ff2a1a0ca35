// SPDX-License-Identifier: Apache-2.0
/* What a Raft entry says. Each type is a row of command_kinds: its record, and the function that
 * applies it. Records are positional; a number that a record has given to a field is never given to
 * another. A change and its evaluation are one entry. The leader stamps `now`, which never goes
 * back; apply reads no other clock. The meaning of a version never changes. While servers are
 * upgraded one after the other, entries are written in the newest version that all of them read.
 *
 * Versions: 2, a restored state has a later index than any that was lost (server/apply/restore.h),
 * and batch work that a drain has stopped is not placed again. 3, jobs have sources and scaling
 * events, and say how many of their versions are kept; each version keeps the status that it ended
 * with; nodes are purged, and may limit how many allocations they get. 4, instances of services,
 * and a client's word that comes after a later one is not heard. 5, access control, variables,
 * keys, quotas, volumes that nodes make, deployments, and jobs that launch others. Version 6 and
 * later ones are listed in docs/raft.md. */
#pragma once
#include "model/access.h"
#include "model/cluster.h"
#include "model/eval.h"
#include "model/job_history.h"
#include "model/kinds.h"
#include "model/launch.h"
#include "server/apply/entry.h"

enum { COMMAND_VERSION = 6 };

enum command_type {
    CMD_NONE,
    CMD_JOB_REGISTER,
    CMD_JOB_DEREGISTER,
    CMD_EVAL_UPDATE, /* only evaluations */
    CMD_NODE_REGISTER,
    CMD_NODE_STATUS,
    CMD_NODE_ELIGIBILITY,
    CMD_ALLOC_CLIENT,
    CMD_ALLOC_TRANSITION,
    CMD_PLAN,
    CMD_REAP,
    CMD_JOB_SUMMARIES, /* counts them anew */
    CMD_NODE_EVALUATE = 14,
    CMD_SCHEDULER_CONFIG,
    CMD_JOB_STABLE,
    CMD_AUTOPILOT_CONFIG,
    CMD_RESTORE, /* see server/apply/restore.h */
    CMD_NODE_DRAIN = 24,
    CMD_NODE_DRAINED,
    CMD_SCALING_EVENT, /* without a change of the job. Since version 3 */
    CMD_NODE_PURGE = 27,
    CMD_SERVICES = 28,       /* since version 4 */
    CMD_ACCESS = 30,         /* tokens and roles. Since version 5 */
    CMD_ONE_TIME_TOKEN = 34, /* since version 5 */
    CMD_VARIABLE = 35,       /* this and the next two: since version 5 */
    CMD_VARIABLES_RESEALED,
    CMD_ROOT_KEYS,
    CMD_VOLUME = 40, /* this and the next: since version 5 */
    CMD_VOLUME_CLAIM,
    CMD_DEPLOYMENT, /* this and the next three: since version 5 */
    CMD_JOB_TAG,
    CMD_PERIODIC,
    CMD_DISPATCH,
#define KIND(type, NAME, table_name, table, entry, ...) CMD_##NAME = (entry),
#include "model/kinds.def"
    CMD_TYPE_MAX = NEXT_ENTRY
};

struct stop_record {
    struct uuid id;
    const char *description;
    int64_t client_status; /* enum alloc_client, or -1 */
};
struct mark_record {
    struct uuid alloc_id, eval_id;
};
struct job_ref {
    const char *ns, *id;
};

enum variable_op { /* numbers are part of the log */
                   VARIABLE_SET,
                   VARIABLE_CAS, /* only if the one stored is of the object's modify_index; 0: there
                                    is none */
                   VARIABLE_DELETE,
                   VARIABLE_DELETE_CAS,
                   VARIABLE_LOCK, /* and set */
                   VARIABLE_RELEASE,
                   VARIABLE_OP_MAX
};

enum volume_op { /* numbers are part of the log */
                 VOLUME_OP_NEW,
                 VOLUME_OP_SET,
                 VOLUME_OP_DOOM, /* its data is to go, unless somebody uses it */
                 VOLUME_OP_FORGET,
                 VOLUME_OP_FAILED, /* `failure` says what of it, once more */
                 VOLUME_OP_LEFT,   /* the copy on `from_node` is gone */
                 VOLUME_OP_FOUND,  /* It is as its nodes report it. Since version 6 */
                 VOLUME_OP_MAX
};

struct command {
    uint8_t version;             /* of the entry it was read from */
    int32_t type;                /* enum command_type: which record it has */
    const struct schema *record; /* command_new() and command_decode() set this. */
    nsec_t now;                  /* wall clock of the leader */
    struct objs evals;           /* evaluation */
    union {
        struct {
            struct job *job;
            uint64_t job_modify_index; /* of the job that is there; 0: none; UINT64_MAX: any */
            struct job_submission *submission; /* since version 3 */
            struct scaling_event *event;       /* likewise */
            uint64_t versions_kept;            /* 0: as many as before version 3 */
            /* Since version 5: a new version whatever it says, with a deployment of this ID that
             * waits for other regions. */
            struct uuid joint;
        } job_register;
        struct {
            const char *ns, *job_id;
            bool purge, no_shutdown_delay; /* no_shutdown_delay: since version 2 */
            uint64_t versions_kept;        /* as above */
        } job_deregister;
        struct {
            const char *ns, *job_id;
            uint64_t version;
            bool stable;
        } job_stable;
        struct {
            const char *ns, *job_id;
            uint64_t version;
            bool latest;             /* that one */
            struct version_tag *tag; /* NULL: what has that name loses it */
            const char *name;
        } job_tag;
        struct { /* the child is made from the stored job, and named by the evaluation */
            const char *ns, *job_id;
            uint64_t job_modify_index;
            nsec_t after, until; /* periodic_launch.launch as it is, and will be; 0: by a person */
            int64_t missed;      /* times between the two */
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
            struct drain_strategy *strategy; /* NULL: the drain ends */
            bool mark_eligible;
            struct smap meta;
        } node_drain;
        struct {
            struct uuids ids; /* those that did not change since seen_index are empty */
            uint64_t seen_index;
            struct smap left; /* of a single one: "volume db (0a1b2c3d)", and why it stays */
        } node_drained;
        struct {
            struct objs allocs; /* allocation: the client's fields */
        } alloc_client;
        struct {
            struct uuids ids;
            struct desired_transition *transition; /* migrate_disable_placement: since version 2 */
            nsec_t turn_until; /* nothing but that: their turns have come. Since version 5 */
        } alloc_transition;
        struct {
            struct uuid eval_id;
            const char *ns, *job_id;
            uint64_t job_version, job_modify_index;
            struct objs stops; /* stop_record; of what a placement replaces: applied only with it */
            struct objs placed; /* allocation, without job */
            struct uuids inplace, unknown;
            struct objs marks;        /* mark_record */
            struct deployment *begun; /* since version 5, as what follows */
            struct uuid
                deployment_id;   /* the one under way: what is updated in place belongs to it */
            bool deployed;       /* ... and it has come to a good end */
            struct omap resized; /* deployment_state by group: how many it wants */
        } plan;
        struct { /* what did not change since seen_index */
            uint64_t seen_index;
            struct objs jobs; /* job_ref */
            struct uuids orphans, allocs, evals, deployments, nodes;
            struct uuids tokens, one_time_tokens; /* that have expired */
        } reap;
        struct {
            struct scheduler_config *config;
            uint64_t replaced_index; /* only if the one stored is of this index; UINT64_MAX: any */
        } scheduler_config;
        struct {
            struct autopilot_config *config;
            uint64_t replaced_index; /* likewise */
        } autopilot_config;
        struct {
            struct restore_part *part;
        } restore;
        struct {
            struct objs stored;  /* service_registration */
            struct objs deleted; /* job_ref: namespace and ID of others */
        } services;
        struct {
            struct objs tokens, roles; /* acl_token, acl_role: to store */
            struct uuids dead_tokens, dead_roles;
            bool bootstrap;             /* the first token */
            uint64_t reset_index;       /* ... or the first one again, after this one */
            bool copied;                /* from another region: what it points to may follow */
            struct objs methods, rules; /* auth_method, binding_rule */
            struct strs dead_methods;
            struct uuids dead_rules;
        } access;
        struct {
            struct one_time_token token;
            bool used; /* the one that is stored; it goes */
        } one_time;
        struct {
            int32_t op; /* enum variable_op */
            struct variable *object;
            const char *region; /* this one: which limits of a quota count */
        } variable;
        struct {
            struct objs objects; /* variable; modify_index: of the one that was opened */
            struct objs methods; /* auth_method; likewise */
        } variables_resealed;
        struct {
            struct objs stored; /* root_key: one that is active puts the one before out of use */
            struct uuids deleted;
            bool rekey; /* whose variables then are to be sealed anew */
            bool force; /* delete even what variables are sealed with */
            /* The active key's outer key, where no server has it: only then may a key that is
             * sealed with another one become active. */
            struct uuid lost;
        } root_keys;
        struct {
            int32_t op; /* enum volume_op */
            struct volume *object;
            const char *region; /* this one: which limits of a quota count */
            bool force;         /* what was lost with the node does not use it any more */
        } volume;
        struct {
            struct uuids dead;
        } volume_claim;
        struct {
            struct uuid id;
            int32_t event;                   /* enum deployment_event */
            struct strs groups;              /* to promote; none: all */
            struct uuids healthy, unhealthy; /* allocations */
            const char *why;                 /* it failed */
            bool revert;                     /* ... and the job goes back to its stable version */
            uint64_t versions_kept;
        } deployment;
        struct { /* This serves each kind of model/kinds.h that has its own type of entry. */
            struct objs stored;
            union object_keys deleted;
            const char *ns; /* The namespace of the deleted keys, if the kind has one. */
        } objects;
    };
};

struct fsm_apply;
struct command_kind {
    const char *text; /* NULL: a number that nobody uses */
    const struct schema *record;
    void (*apply)(struct fsm_apply *f); /* NULL: changes nothing */
    uint8_t since;                      /* the version that servers need to read it; 0: all do */
};
const struct command_kind *command_kind(int64_t type);

/* With an empty record; NULL when memory is short. */
struct command *command_new(struct arena *a, enum command_type type);

/* These return the lists of objects to store and of keys to delete. `c` has the type kind->entry.
 */
struct objs *command_objects(const struct command *c, const struct object_kind *kind);
union object_keys *command_deleted_keys(const struct command *c, const struct object_kind *kind);

/* Version byte and positional record. */
void command_encode(const struct command *c, uint8_t version, struct buf *out);
/* -EBADMSG, -ENOMEM, -EPROTONOSUPPORT: written by a newer version. */
int command_decode(struct arena *a, const void *p, size_t n, struct command **ret);

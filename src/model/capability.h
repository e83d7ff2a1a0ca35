// SPDX-License-Identifier: Apache-2.0
/* What callers may be allowed to do. Every method of the RPC table names one of these; a policy
 * (src/acl) grants them. Names in policies are Nomad's. A capability's number says what it is
 * about, and which bit it has in a set of its kind. */
#pragma once
#include "base/str.h"

enum cap_about {
    ABOUT_CALLER, /* who calls, whatever policies say */
    ABOUT_AREA,   /* the cluster as a whole */
    ABOUT_NAMESPACE,
    ABOUT_VARIABLE, /* a path within a namespace */
    ABOUT_NODE_POOL,
    ABOUT_HOST_VOLUME,
    ABOUT_MAX
};

/* clang-format off */
#define CALLER_CAPABILITIES(CAP)                                                                   \
    CAP(UNDECLARED, "a declared capability") /* nobody; a method that names none has this */      \
    CAP(NONE, "") /* everybody; the method does not ask who it is */                               \
    CAP(FILTERED, "") /* everybody; the answer leaves out what the caller may not see */           \
    CAP(SIGNED_IN, "a valid token")                                                                \
    CAP(NODE_SELF, "a node's secret") /* a client agent about itself; the method looks which */    \
    CAP(SERVER, "a server's certificate") /* servers of a region among themselves */               \
    CAP(MANAGEMENT, "a management token")
/* Of the blocks agent, node, operator, quota and plugin. */
#define AREA_CAPABILITIES(CAP)                                                                     \
    CAP(AGENT_READ, "agent:read") CAP(AGENT_WRITE, "agent:write")                                  \
    CAP(NODE_READ, "node:read") CAP(NODE_WRITE, "node:write")                                      \
    CAP(OPERATOR_READ, "operator:read") CAP(OPERATOR_WRITE, "operator:write")                      \
    CAP(QUOTA_READ, "quota:read") CAP(QUOTA_WRITE, "quota:write")                                  \
    CAP(PLUGIN_LIST, "plugin:list") CAP(PLUGIN_READ, "plugin:read")                                \
    CAP(SNAPSHOT_SAVE, "snapshot-save") CAP(LICENSE_READ, "license-read")                          \
    CAP(KEYRING_READ, "keyring-read") CAP(KEYRING_ROTATE, "keyring-rotate")                        \
    CAP(KEYRING_DELETE, "keyring-delete")
#define NAMESPACE_CAPABILITIES(CAP)                                                                \
    CAP(ANY_IN_NAMESPACE, "any capability") /* whoever has one of those below */                   \
    CAP(READ_SERVICES, "read-job") /* with read-job; nodes and tasks have it, too */               \
    CAP(LIST_JOBS, "list-jobs") CAP(PARSE_JOB, "parse-job") CAP(READ_JOB, "read-job")              \
    CAP(SUBMIT_JOB, "submit-job") CAP(REGISTER_JOB, "register-job")                                \
    CAP(DEREGISTER_JOB, "deregister-job") CAP(PURGE_JOB, "purge-job")                              \
    CAP(REVERT_JOB, "revert-job") CAP(STABLE_JOB, "stable-job") CAP(PLAN_JOB, "plan-job")          \
    CAP(EVALUATE_JOB, "evaluate-job") CAP(TAG_JOB_VERSION, "tag-job-version")                      \
    CAP(DISPATCH_JOB, "dispatch-job") CAP(FORCE_PERIODIC_JOB, "force-periodic-job")                \
    CAP(SCALE_JOB, "scale-job") CAP(READ_JOB_SCALING, "read-job-scaling")                          \
    CAP(LIST_SCALING_POLICIES, "list-scaling-policies")                                            \
    CAP(READ_SCALING_POLICY, "read-scaling-policy")                                                \
    CAP(READ_LOGS, "read-logs") CAP(READ_FS, "read-fs") CAP(ALLOC_EXEC, "alloc-exec")              \
    CAP(ALLOC_NODE_EXEC, "alloc-node-exec") CAP(ALLOC_LIFECYCLE, "alloc-lifecycle")                \
    CAP(GC_ALLOC, "gc-allocation") CAP(PAUSE_ALLOC, "pause-allocation")                            \
    CAP(FAIL_DEPLOYMENT, "fail-deployment") CAP(PAUSE_DEPLOYMENT, "pause-deployment")              \
    CAP(PROMOTE_DEPLOYMENT, "promote-deployment") CAP(UNBLOCK_DEPLOYMENT, "unblock-deployment")    \
    CAP(CANCEL_DEPLOYMENT, "cancel-deployment")                                                    \
    CAP(SET_ALLOC_HEALTH, "set-alloc-health-deployment")                                           \
    CAP(DELETE_SERVICE, "delete-service-registration")                                             \
    CAP(CSI_REGISTER_PLUGIN, "csi-register-plugin") CAP(CSI_WRITE_VOLUME, "csi-write-volume")      \
    CAP(CSI_READ_VOLUME, "csi-read-volume") CAP(CSI_LIST_VOLUME, "csi-list-volume")                \
    CAP(CSI_MOUNT_VOLUME, "csi-mount-volume")                                                      \
    CAP(HOST_VOLUME_CREATE, "host-volume-create") CAP(HOST_VOLUME_READ, "host-volume-read")        \
    CAP(HOST_VOLUME_REGISTER, "host-volume-register") CAP(HOST_VOLUME_WRITE, "host-volume-write")  \
    CAP(HOST_VOLUME_DELETE, "host-volume-delete")                                                  \
    CAP(SENTINEL_OVERRIDE, "sentinel-override")                                                    \
    CAP(SUBMIT_RECOMMENDATION, "submit-recommendation")
#define VARIABLE_CAPABILITIES(CAP)                                                                 \
    CAP(LIST_VARIABLE, "list") CAP(READ_VARIABLE, "read") CAP(WRITE_VARIABLE, "write")             \
    CAP(DESTROY_VARIABLE, "destroy")
#define NODE_POOL_CAPABILITIES(CAP)                                                                \
    CAP(READ_NODE_POOL, "read") CAP(WRITE_NODE_POOL, "write") CAP(DELETE_NODE_POOL, "delete")
#define HOST_VOLUME_CAPABILITIES(CAP)                                                              \
    CAP(MOUNT_READONLY, "mount-readonly") CAP(MOUNT_READWRITE, "mount-readwrite")
/* clang-format on */

enum { CAPS_OF_A_KIND = 64 };
enum capability {
#define CAP(ID, text) CAP_##ID,
    CALLER_CAPABILITIES(CAP) CAP_AREA_ = ABOUT_AREA * CAPS_OF_A_KIND - 1,
    AREA_CAPABILITIES(CAP) CAP_NAMESPACE_ = ABOUT_NAMESPACE * CAPS_OF_A_KIND - 1,
    NAMESPACE_CAPABILITIES(CAP) CAP_VARIABLE_ = ABOUT_VARIABLE * CAPS_OF_A_KIND - 1,
    VARIABLE_CAPABILITIES(CAP) CAP_NODE_POOL_ = ABOUT_NODE_POOL * CAPS_OF_A_KIND - 1,
    NODE_POOL_CAPABILITIES(CAP) CAP_HOST_VOLUME_ = ABOUT_HOST_VOLUME * CAPS_OF_A_KIND - 1,
    HOST_VOLUME_CAPABILITIES(CAP)
#undef CAP
        CAP_MAX = ABOUT_MAX * CAPS_OF_A_KIND
};

static inline enum cap_about cap_about(enum capability c)
{
    return (enum cap_about)((unsigned)c / CAPS_OF_A_KIND);
}
static inline uint64_t cap_bit(enum capability c)
{
    return 1ULL << ((unsigned)c % CAPS_OF_A_KIND);
}
/* As a policy has it: "read-job"; "" for CAP_NONE. */
const char *cap_name(enum capability c);
/* What stands before it where the kind is not clear: "variables:", "node_pool:", "". */
const char *cap_kind(enum capability c);
/* The bit of that name; 0: there is none. Names with a blank or a colon are for people only. */
uint64_t cap_find(enum cap_about about, struct str name);

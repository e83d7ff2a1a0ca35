// SPDX-License-Identifier: Apache-2.0
/* Lists the ACL capabilities. Every RPC method requires one, and policies (src/acl) grant them
 * under Nomad's names. Each CAP(ID, name) below defines the enumerator CAP_<ID>.
 *
 * A capability's scope is the kind of object that it applies to. Its number encodes both the scope
 * and its bit in a 64-bit set of that scope's capabilities. All functions are pure. */
#pragma once
#include "base/str.h"

enum cap_scope {
    CAP_SCOPE_CALLER, /* The caller's identity, regardless of policies. */
    CAP_SCOPE_AREA,   /* An area of the whole cluster, such as its nodes. */
    CAP_SCOPE_NAMESPACE,
    CAP_SCOPE_VARIABLE, /* A variable path within a namespace. */
    CAP_SCOPE_NODE_POOL,
    CAP_SCOPE_HOST_VOLUME,
    CAP_SCOPE_MAX
};

/* clang-format off */
#define CALLER_CAPABILITIES(CAP)                                                                   \
    CAP(UNDECLARED, "a declared capability") /* The default for a method; denies everyone. */      \
    CAP(NONE, "") /* Allows everyone; the caller is not looked up */                               \
    CAP(FILTERED, "") /* Allows everyone; the response omits what is hidden from them */           \
    CAP(SIGNED_IN, "a valid token")                                                                \
    CAP(NODE_SELF, "a node's secret") /* A client about its own node; the handler checks it. */    \
    CAP(SERVER, "a server's certificate") /* For calls between a region's servers */               \
    CAP(MANAGEMENT, "a management token")
/* The policy blocks agent, node, operator, quota and plugin grant these. */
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
    CAP(ANY_IN_NAMESPACE, "any capability") /* Implied by any of those below. */                   \
    CAP(READ_SERVICES, "read-job") /* Held with read-job, and by nodes and tasks. */               \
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

enum { CAPS_PER_SCOPE = 64 };
enum capability {
#define CAP(ID, text) CAP_##ID,
    CALLER_CAPABILITIES(CAP) CAP_AREA_ = CAP_SCOPE_AREA * CAPS_PER_SCOPE - 1,
    AREA_CAPABILITIES(CAP) CAP_NAMESPACE_ = CAP_SCOPE_NAMESPACE * CAPS_PER_SCOPE - 1,
    NAMESPACE_CAPABILITIES(CAP) CAP_VARIABLE_ = CAP_SCOPE_VARIABLE * CAPS_PER_SCOPE - 1,
    VARIABLE_CAPABILITIES(CAP) CAP_NODE_POOL_ = CAP_SCOPE_NODE_POOL * CAPS_PER_SCOPE - 1,
    NODE_POOL_CAPABILITIES(CAP) CAP_HOST_VOLUME_ = CAP_SCOPE_HOST_VOLUME * CAPS_PER_SCOPE - 1,
    HOST_VOLUME_CAPABILITIES(CAP)
#undef CAP
        CAP_MAX = CAP_SCOPE_MAX * CAPS_PER_SCOPE
};

static inline enum cap_scope cap_scope(enum capability c)
{
    return (enum cap_scope)((unsigned)c / CAPS_PER_SCOPE);
}
static inline uint64_t cap_bit(enum capability c)
{
    return 1ULL << ((unsigned)c % CAPS_PER_SCOPE);
}
/* Returns the name that policies use, such as "read-job", or "" for CAP_NONE. */
const char *cap_name(enum capability c);
/* Returns the prefix that makes the name unambiguous in messages, such as "variables:", or "". */
const char *cap_prefix(enum capability c);
/* Returns the bit of the named capability in that scope, or 0 if there is none. Names that contain
 * a space or a colon are only for messages and are never found. */
uint64_t cap_find(enum cap_scope scope, struct str name);

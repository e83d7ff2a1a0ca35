// SPDX-License-Identifier: Apache-2.0
/* The subject of an RPC method is the object that it acts on. Each row of the method table declares
 * its subject with ON(), and the authorization check requires the method's capability for that
 * object (rpc/authorize.h). Calls are routed by the same declaration, so the object that was
 * checked is the one that is reached. */
#pragma once
#include "model/capability.h"
#include "model/schema.h"

struct rpc_call;
struct rpc_method;

enum rpc_subject_kind {
    SUBJECT_UNDECLARED, /* Such a method is always refused. */
    SUBJECT_CLUSTER,    /* The cluster, this agent or the caller as a whole. */
    SUBJECT_NAMESPACE,  /* Objects of the request's namespace; the handler looks nowhere else. */
    SUBJECT_ROWS,       /* A list whose rows read_page() checks one by one. */
    SUBJECT_SUBMITTED,  /* A job, volume or variable in the request, which names its namespace. */
    SUBJECT_NAMED,      /* Objects of model/kinds.h: a name, a list of names or of objects. */
    SUBJECT_VARIABLE,   /* A path in the request's namespace. */
    SUBJECT_SERVICE,    /* The ID of a service registration in the request's namespace. */
    /* For this and the next two kinds, the field is the ID of a stored object. The object's
     * namespace is checked, not the request's. */
    SUBJECT_ALLOC,
    SUBJECT_EVAL,
    SUBJECT_DEPLOYMENT,
    SUBJECT_NODE, /* The ID of a node. */
    /* The remaining kinds are for methods that only client agents call (CAP_NODE_SELF). */
    SUBJECT_NODE_SESSION, /* A node or its ID. The handler authenticates it, because agents
                             depend on the different errors for unknown and outdated nodes. */
    SUBJECT_OWN_ALLOCS,   /* Allocation IDs, or objects that each have one in the field `item`. */
    SUBJECT_OWN_NODE,     /* A map whose keys are node IDs. */
    SUBJECT_KIND_MAX
};

struct rpc_subject {
    enum rpc_subject_kind kind;
    const char *field; /* The argument that identifies the object, if the kind has one. */
    /* For SUBJECT_OWN_ALLOCS, the field of each list item that has the allocation ID, or NULL. */
    const char *item;
};

/* For rows of the method table: ON(CLUSTER), ON(ALLOC, "AllocID"). */
#define ON(KIND, ...) .subject = {SUBJECT_##KIND, __VA_ARGS__}

/* Returns whether the row declares a capability and a subject that fits both the capability and
 * the arguments. *ret_field is the subject's argument, or NULL if it has none or is not valid. */
bool rpc_subject_resolve(const struct rpc_method *m, const struct field **ret_field);

/* Returns a pointer to the subject's argument, or NULL if the subject has none. */
void *rpc_subject_of(const struct rpc_call *call);

/* Returns the ID of the subject if it is of that kind and the ID is not zero, or else NULL. */
const struct uuid *rpc_subject_id(const struct rpc_call *call, enum rpc_subject_kind kind);

/* Normalizes a request, so that the authorization check and the handler see the same thing. It
 * fills in the namespace, makes the request and its submitted object agree on it, and resets the
 * fields that callers may not set (FF_SERVER, and FF_RELAYED unless `from_server`). Only the first
 * call has an effect, so a handler that is run again keeps what it has filled in. */
void rpc_normalize(struct rpc_call *call, bool from_server);

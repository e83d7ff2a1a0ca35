// SPDX-License-Identifier: Apache-2.0
/* Implements the RPC methods that list, read, write and delete the stored objects of model/kinds.h.
 * object_endpoint.c builds the method table from the kinds' rows, object_read.c has the read
 * handlers, and object_write.c has the write handlers. Reads run on any thread, and writes run on
 * the leader's event loop.
 *
 * Most kinds need nothing here. A kind whose methods depend on the caller or on the server's keys
 * defines a struct object_hooks and is added to the table in object_endpoint.c. */
#pragma once
#include "server/query.h"
#include "server/server_internal.h"

/* One object of an upsert request. */
struct object_upsert {
    struct server *server;
    struct rpc_call *call;
    const struct snap *snap;
    nsec_t now;   /* The time of the log entry. */
    size_t index; /* The object's position in the request, for error messages. */
    void *object;
};

/* Each member is optional. */
struct object_hooks {
    /* Replaces the default validation. Returns the object to store, in the call's arena, or NULL
     * after failing the call or arranging for it to be handled again. */
    void *(*prepare)(const struct object_upsert *u);
    /* Replaces a stored object by the form that responses show. Returns 0, or an HTTP status with
     * call->err set. */
    int (*present)(struct server *s, struct rpc_call *call, const struct snap *snap,
                   enum object_op op, void **object);
    /* Restricts callers without a management token to the keys that this function lists. `token`
     * is the caller's and may be NULL. Returns 0 or -ENOMEM. */
    int (*list_readable)(const struct snap *snap, struct arena *a, const struct acl_token *token,
                         struct strs *ret);
    bool hides_missing; /* Such callers get 403 instead of learning that an object is missing. */
    bool watches_table; /* A blocking read of one object wakes up on each change of the table. */
    bool is_derived;    /* Upserts are written with server_write_derived(). */
    enum page_order order;
};
extern const struct object_hooks policy_hooks, role_hooks, token_hooks, auth_method_hooks,
    binding_rule_hooks;

/* This is the `context` of each of these RPC methods. */
struct object_context {
    const struct object_kind *kind;
    const struct object_hooks *hooks;
};

/* These are the handlers of the operations in enum object_op. */
void object_handle_list(void *server, struct rpc_call *call);
void object_handle_get(void *server, struct rpc_call *call);
void object_handle_get_many(void *server, struct rpc_call *call);
void object_handle_upsert(void *server, struct rpc_call *call);
void object_handle_delete(void *server, struct rpc_call *call);
void object_handle_check_delete(void *server, struct rpc_call *call);

/* Returns whether the call's kind is available. Otherwise it fails the call. */
bool object_kind_is_enabled(const struct server *s, struct rpc_call *call);

/* Completes a read of one object, which may be NULL: checks that the caller may see it, and puts it
 * into the struct object_reply. Returns 0, or an HTTP status with call->err set. */
int object_reply_with(struct server *s, struct rpc_call *call, const struct snap *snap,
                      const void *object);

/* A callback for server_write(). Replaces each object of the struct object_list_reply by its stored
 * version. */
void object_reply_stored(struct server *s, struct rpc_call *call, const struct fsm_result *result);

/* Lists the objects whose key begins with `prefix`, including built-in ones, in the order of their
 * keys. `ns` may be "*". Returns 0, -ENOMEM, or -EINVAL if no ID can have that prefix. */
int objects_with_prefix(struct arena *a, const struct snap *snap, const struct object_kind *kind,
                        const char *ns, const char *prefix, struct objs *ret);

// SPDX-License-Identifier: Apache-2.0
/* Authenticates and authorizes the RPC calls that reach this server, using the ACL tokens, policies
 * and roles in the state. The RPC layer calls server_admit() before each handler, and handlers use
 * the other functions for finer checks. Compiled ACLs are cached per token. Any thread may call the
 * checks. */
#pragma once
#include "acl/acl.h"
#include "base/hash.h"
#include "state/state.h"

struct rpc_call;
struct server;

struct access_cache;

/* Implements rpc_authorizer.admit. Returns 0 if the call is allowed, or an HTTP status with
 * call->err set. */
int server_admit(struct server *s, struct rpc_call *call);
/* Implements rpc_authorizer.epoch. The result changes whenever permissions may have changed. */
uint64_t server_access_epoch(struct server *s);
/* Returns the index of the last change to tokens, roles or policies. */
uint64_t server_access_index(const struct snap *snap);
/* Returns the token's compiled ACL, which the caller must acl_unref(), or NULL if out of memory. */
struct acl *server_acl_of(struct server *s, const struct snap *snap, const struct acl_token *t);
/* Lists the names of the token's policies, including those of its roles. Returns 0 or -ENOMEM. */
int server_policies_of(const struct snap *snap, struct arena *a, const struct acl_token *t,
                       struct strs *ret);
struct workload;
/* Lists each acl_policy that is attached to the task, its group, its job or all jobs of its
 * namespace. Returns 0 or -ENOMEM. */
int server_policies_of_task(const struct snap *snap, struct arena *a, const struct workload *w,
                            struct objs *ret);
/* Returns the call's ACL token, or NULL if it is missing, unknown or expired. */
const struct acl_token *server_token_of(struct server *s, const struct snap *snap,
                                        struct rpc_call *call);
/* Identifies a caller in logs. The strings are in the call's arena, and NULL without a valid
 * token. */
struct token_name {
    const char *accessor, *name;
    bool node; /* The caller is a node, using its own credentials. */
};
/* Describes the call's token, regardless of its permissions. */
void server_describe_token(struct server *s, struct rpc_call *call, struct token_name *ret);
/* Returns whether the caller may see `object`, a row with schema `s` of the list that it
 * requested. */
bool server_may_see(const struct rpc_call *call, const struct schema *s, const void *object);
/* Returns true if ACLs are enabled. Otherwise fails the call. */
bool require_acls(const struct server *s, struct rpc_call *call);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct access_cache *access_cache_new(struct arena *a);
/* Evicts the entries of deleted tokens and nodes once they outnumber the existing ones, so it is
 * cheap to call often. Returns the number of entries that remain. */
size_t access_cache_prune(struct access_cache *c, struct state *st);
/* Frees the cached ACLs. The cache itself belongs to the arena. */
void access_cache_clear(struct access_cache *c);

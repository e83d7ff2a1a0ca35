// SPDX-License-Identifier: Apache-2.0
/* Who calls this server, by the state's tokens, policies and roles; and whether they may. */
#pragma once
#include "acl/acl.h"
#include "base/hash.h"
#include "state/state.h"

struct rpc_call;
struct server;

struct access_cache;

/* For a rpc_gate of an agent that is a server: see `admit` there. */
int server_admit(struct server *s, struct rpc_call *call);
/* For the same gate: see `epoch` there. */
uint64_t server_access_epoch(struct server *s);
/* Returns the index of the last change to tokens, roles or policies. */
uint64_t server_access_index(const struct snap *snap);
/* What the token allows, with a reference; NULL: memory. */
struct acl *server_acl_of(struct server *s, const struct snap *snap, const struct acl_token *t);
/* The names of all policies that the token has, by itself and by its roles. -ENOMEM. */
int server_policies_of(const struct snap *snap, struct arena *a, const struct acl_token *t,
                       struct strs *ret);
/* Policies (acl_policy) that are attached to a task, its group, its job or all jobs of its
 * namespace. -ENOMEM. */
struct workload;
int server_policies_of_task(const struct snap *snap, struct arena *a, const struct workload *w,
                            struct objs *ret);
/* Whom the call's token belongs to; NULL: it is no token, or over. */
const struct acl_token *server_token_of(struct server *s, const struct snap *snap,
                                        struct rpc_call *call);
/* For a log: whose token the call shows, whatever it may. In the call's arena; NULL: nobody's. */
struct token_name {
    const char *accessor, *name;
    bool node; /* it is an agent's own, of a node */
};
void server_name_token(struct server *s, struct rpc_call *call, struct token_name *ret);
/* `object` is of the schema and belongs to a list that the call asks for: the caller may see it. */
bool server_may_see(const struct rpc_call *call, const struct schema *s, const void *object);
/* There is access control; else the call has failed. */
bool access_is_on(const struct server *s, struct rpc_call *call);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct access_cache *access_cache_new(struct arena *a);
/* Frees the cached ACLs. The cache itself belongs to the arena. */
void access_cache_clear(struct access_cache *c);

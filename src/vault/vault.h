// SPDX-License-Identifier: Apache-2.0
/* The HTTP clients for the Vault and OpenBao clusters in the agent's configuration. `struct vaults`
 * is the set of clusters, and `struct vault` is one of them. Requests are built with vault/api.h.
 * Call all functions on the event loop, unless they are marked as pure. */
#pragma once
#include "net/remote.h"
#include "vault/api.h"

struct vault_config {
    const char *name; /* The cluster's name. */
    /* The default namespace and role, and the mount path of the JWT auth method. */
    const char *ns, *role, *method_path;
    /* The parent of the tasks' tokens. If it is NULL or "", tasks log in with their workload
     * identities. */
    const char *token;
    bool has_client_certificate; /* vaults_new() sets this from `remote`. */
    struct remote_config remote; /* The connection settings; `address` is required. */
};

struct vaults;

/* Creates the clients from `configs` (vault_config), which are copied. Returns NULL if memory runs
 * out. */
struct vaults *vaults_new(uv_loop_t *loop, const struct objs *configs);
/* Cancels all requests without calling their callbacks. The event loop must then run until its
 * handles are closed. Accepts NULL and returns NULL. */
struct vaults *vaults_free(struct vaults *all);

struct vault;
/* Iterates over the clusters. Start with `*at` set to 0. Returns NULL at the end. */
struct vault *vaults_next(const struct vaults *all, size_t *at);
/* Returns the named cluster, or NULL. `all` may be NULL. */
struct vault *vaults_find(const struct vaults *all, const char *cluster);
const struct vault_config *vault_config_of(const struct vault *v);

/* Sends a request as remote_send() does. If `token` is NULL or "", no token is sent. If `ns` is
 * NULL or "", the configured namespace is used. */
int vault_send(struct vault *v, const struct vault_request *q, const char *token, const char *ns,
               remote_response_cb cb, void *user, struct remote_call **ret);
/* Revokes a token and its leases in the background. The request is retried until Vault responds or
 * until the wall-clock time `until`; 0 means for one day. Returns 0 or -ENOMEM. */
int vault_revoke(struct vault *v, const char *token, const char *ns, nsec_t until);

/* Adds Nomad's node attributes from the response of /v1/sys/seal-status. Returns 0 or -ENOMEM.
 * Pure. */
int vault_attributes(struct arena *a, const char *cluster, struct val status, struct smap *ret);

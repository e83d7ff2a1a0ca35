// SPDX-License-Identifier: Apache-2.0
/* The clusters of Vault and OpenBao that this machine knows. Loop thread only. */
#pragma once
#include "net/remote.h"
#include "vault/ask.h"

struct vault_config {
    const char *name; /* of the cluster */
    const char *ns, *role, *method_path;
    const char *token;           /* by which those of tasks are made; NULL or "": by identities */
    bool has_client_certificate; /* vaults_new() sets this from `there`. */
    struct remote_config there;  /* `address` is set */
};

struct vaults;

/* configs: vault_config, copied. NULL: memory. */
struct vaults *vaults_new(uv_loop_t *loop, const struct objs *configs);
/* Nothing is called any more. Then run the loop until its handles are closed. Accepts NULL; returns
 * NULL. */
struct vaults *vaults_free(struct vaults *all);

struct vault;
/* The next one from *at = 0 on; NULL: there are no more. */
struct vault *vaults_next(const struct vaults *all, size_t *at);
struct vault *vaults_find(const struct vaults *all, const char *cluster); /* accepts NULL */
const struct vault_config *vault_config_of(const struct vault *v);

/* token, ns: NULL or "": none, and the configuration's. As remote_ask(). */
int vault_send(struct vault *v, const struct vault_ask *q, const char *token, const char *ns,
               remote_answer_cb answer, void *user, struct remote_call **ret);
/* The token and all that was given for it end. Nobody waits: it is tried until Vault answers, or
 * until then (0: a day). -ENOMEM. */
int vault_revoke(struct vault *v, const char *token, const char *ns, nsec_t until);

/* Node attributes from what /v1/sys/seal-status answers, as Nomad has them. Pure. -ENOMEM. */
int vault_attributes(struct arena *a, const char *cluster, struct val status, struct smap *ret);

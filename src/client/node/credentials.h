// SPDX-License-Identifier: Apache-2.0
/* Chooses the token with which a client authenticates to the servers. All servers accept the node's
 * secret once it has registered. Since Nomad 1.11, servers also sign and renew a node identity.
 * From an unknown node they expect that identity, an operator's introduction token, or no token at
 * all. The functions do no I/O; client_identity.c stores the credentials. */
#pragma once
#include "base/uuid.h"

struct credentials {
    char secret[UUID_TEXT_LEN + 1];
    char *identity;    /* Owned. NULL if there is none, or if it was refused. */
    const char *intro; /* The introduction token, borrowed. NULL or "" if there is none. */
    unsigned denials;  /* Consecutive denied registrations without an identity. */
    unsigned heartbeats_without_identity;
    bool renew_identity; /* The next heartbeat requests a new identity. */
    bool was_refused;    /* A server has refused the identity, so queries go to the leader. */
};

/* Returns the token for a registration. This is never the secret, which a server cannot verify for
 * an unknown node. */
const char *credentials_to_register(const struct credentials *c);
/* Returns the token for all other calls: the identity, or else the secret. */
const char *credentials_to_call(const struct credentials *c);
/* Stores a copy of an identity that a server has signed. Returns whether it is a new one. */
bool credentials_renew(struct credentials *c, const char *identity);
/* Records a successful registration. */
void credentials_accepted(struct credentials *c);
/* Records a denied registration or heartbeat, so that the next registration tries another token. */
void credentials_denied(struct credentials *c);
void credentials_free(struct credentials *c);

// SPDX-License-Identifier: Apache-2.0
/* What a client agent shows servers to prove which node it is. All take the node's secret once it
 * has registered. Servers of Nomad since 1.11 sign an identity, too, and renew it; from a node that
 * they do not know they want that, an operator's introduction or nothing at all. Pure. */
#pragma once
#include "base/uuid.h"

struct credentials {
    char secret[UUID_TEXT_LEN + 1];
    char *identity;    /* NULL: none, or it was refused */
    const char *intro; /* borrowed; NULL or "": none */
    unsigned denials;  /* of registrations without an identity, in a row */
};

/* For a registration: never the secret, which tells nothing to who does not know the node. */
const char *credentials_to_register(const struct credentials *c);
/* For everything else. */
const char *credentials_to_call(const struct credentials *c);
/* Takes what a server has signed. False: nothing new. */
bool credentials_renew(struct credentials *c, const char *identity);
/* A registration was taken. */
void credentials_taken(struct credentials *c);
/* One was denied, or a heartbeat: the next registration shows something else. */
void credentials_denied(struct credentials *c);
void credentials_free(struct credentials *c);

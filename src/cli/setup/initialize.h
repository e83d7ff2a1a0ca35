// SPDX-License-Identifier: Apache-2.0
/* Initializes the first server of a cluster. The agent runs under a staging configuration that only
 * this machine can reach, until it has ACLs, a CA and a certificate. The functions report errors as
 * those of setup.h do. */
#pragma once
#include "cli/setup/setup.h"
#include "cli/stored_files.h"
#include "server/keys/keyring.h"

struct initialization {
    nsec_t certificate_ttl;           /* 0 keeps the default, or the snapshot's value. */
    struct existing_cluster existing; /* The state that the server has, or that of the snapshot. */
    struct snapshot_file
        snapshot; /* The snapshot to restore. Its `state` is NULL if there is none. */
    uint8_t recovery_key[KEY_SIZE];
};

/* Leaves the agent stopped, with its final configuration. After an error it returns the machine to
 * its previous configuration, unless that would expose a restored or secured cluster. */
int setup_initialize(struct setup *s, const struct initialization *how);
/* Calls Setup.Configure. */
int setup_configure_ca(struct cli *c, bool generate, nsec_t certificate_ttl);
/* Updates the file of the recovery key if it exists, because a restore can change that key. */
int setup_refresh_recovery_key(struct setup *s);

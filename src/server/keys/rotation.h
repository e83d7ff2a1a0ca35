// SPDX-License-Identifier: Apache-2.0
/* The leader's controller for root keys (keyring.h). It creates the first key, rotates the active
 * key when it is old, re-encrypts variables and auth methods in batches after a full rotation, and
 * deletes unused keys. Its passes run outside the event loop. */
#pragma once
#include "server/controllers/controller.h"
#include "server/keys/keyring.h"

struct key_rotation {
    struct region_keys *ring;
    const char *dir;     /* The directory of the KEK files, or NULL for memory only. */
    nsec_t rotate_after; /* The age at which a key is rotated. */
    nsec_t keep_for;     /* The additional time for which an unused key is kept. */
    /* A majority of the voters has the KEK, so it is as durable as the log, and all servers can
     * read log entries about keys. The event loop sets this. */
    _Atomic bool ready;
    /* All servers store root_key.publishes_rsa_only. The event loop sets this. */
    _Atomic bool may_publish_rsa_only;
    bool failure_logged;  /* The failure to decrypt the active key has been logged. */
    nsec_t failing_since; /* The time when that failure began, or 0. */
};

extern const struct controller_ops key_rotation_controller; /* Its ctx is a struct key_rotation. */

// SPDX-License-Identifier: Apache-2.0
/* Records on the thread pool: the loop never waits for a disk. Writes of one allocation keep their
 * order; several waiting ones become one. Loop thread only.
 *
 * A write that fails is repeated every second, until it succeeds or a newer one replaces it. */
#pragma once
#include <uv.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/uuid.h"

struct record_store;

/* Makes `dir` (0700) if missing. */
int record_store_create(uv_loop_t *loop, const char *dir, struct record_store **ret,
                        struct err *err);
/* Lets what is under way and queued be written first (blocks); callbacks do not run any more. */
struct record_store *record_store_free(struct record_store *s);

typedef void (*record_saved_cb)(void *user, int r);
/* Takes the buffer's content. cb (may be NULL) runs later, once these bytes or newer ones are
 * written; r < 0: they are not (logged). Without cb the write waits 0.1 s for newer bytes. `sync`:
 * they must outlive a power cut, not only the agent. */
int record_store_save(struct record_store *s, const struct uuid *alloc, struct buf *bytes,
                      bool sync, record_saved_cb cb, void *user);
/* Does the same, but asks the owner for the bytes only when their write begins. Many changes then
 * cost one encoding, and a record that waits takes no memory. The encoder reports a failure in
 * `out->failed`. */
typedef void (*record_encode_cb)(void *owner, struct buf *out);
int record_store_save_latest(struct record_store *s, const struct uuid *alloc,
                             record_encode_cb encode, void *owner, bool sync, record_saved_cb cb,
                             void *user);
int record_store_remove(struct record_store *s, const struct uuid *alloc);
/* Returns whether a write of this record is waiting or in progress, other than a repeated one. */
bool record_store_is_behind(struct record_store *s, const struct uuid *alloc);
/* Callbacks of this user will not run. If it owns a record that waits, that is encoded now. */
void record_store_cancel(struct record_store *s, void *user);

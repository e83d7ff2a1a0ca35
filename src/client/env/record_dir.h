// SPDX-License-Identifier: Apache-2.0
/* What an agent must know again after it died: a directory with one file an object, named by its
 * id, replaced whole (written aside, synced, renamed), with version and CRC-32C. A file that cannot
 * be read is set aside as <id>.bad and reported; it stops nothing. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "model/schema.h"

struct record_kind {
    const char *magic; /* 8 bytes */
    const char *what;  /* "allocation record" */
    uint32_t version;
    const struct schema *schema;
};

void record_seal(const struct record_kind *k, const void *object, struct buf *out);
/* -EBADMSG (cut, wrong checksum), -EPROTONOSUPPORT (newer version). */
int record_open(const struct record_kind *k, struct arena *a, struct str bytes, void **ret,
                struct err *err);

/* Calls back for every file with content; < 0 sets it aside. 0 also when the directory is missing.
 */
typedef int (*record_take_cb)(void *user, const struct uuid *id, struct str bytes, struct err *err);
int records_each(const char *dir, const char *what, record_take_cb cb, void *user, struct err *err);
/* Synchronous. `sync`: on disk on return. */
int records_write(const char *dir, const struct uuid *id, struct str bytes, bool sync,
                  struct err *err);
int records_remove(const char *dir, const struct uuid *id, struct err *err);

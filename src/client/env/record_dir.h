// SPDX-License-Identifier: Apache-2.0
/* Stores records, the state that an agent needs again after a restart or crash. A directory holds
 * one file for each object, named by the object's ID. A file has a version and a CRC-32C, and is
 * replaced atomically (write, sync, rename). An unreadable file is logged and renamed to <id>.bad,
 * and does not stop the agent. The functions that access files block. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "model/schema.h"

struct record_kind {
    const char *magic; /* The first 8 bytes of each file. */
    const char *what;  /* A name for messages, such as "allocation record". */
    uint32_t version;
    const struct schema *schema;
};

/* Appends the header and the encoded object to `out`. */
void record_serialize(const struct record_kind *k, const void *object, struct buf *out);
/* Verifies a record and decodes it into `a`. Returns -EBADMSG if it is truncated or its checksum is
 * wrong, and -EPROTONOSUPPORT if its version is too new. */
int record_deserialize(const struct record_kind *k, struct arena *a, struct str bytes, void **ret,
                       struct err *err);

/* Receives the content of one file. A negative result renames the file to <id>.bad. */
typedef int (*record_visit_cb)(void *user, const struct uuid *id, struct str bytes,
                               struct err *err);
/* Calls `cb` for every non-empty record in `dir`. A missing directory is not an error. */
int records_each(const char *dir, const char *what, record_visit_cb cb, void *user,
                 struct err *err);
/* Replaces a record. With `sync`, the data is on disk when this returns. */
int records_write(const char *dir, const struct uuid *id, struct str bytes, bool sync,
                  struct err *err);
int records_remove(const char *dir, const struct uuid *id, struct err *err);

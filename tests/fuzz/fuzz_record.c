// SPDX-License-Identifier: Apache-2.0
/* Any bytes as the record of an allocation or a volume, with and without a valid head: refused or
 * decoded, no crash. */
#include "base/hash.h"
#include "client/env/records.h"
#include "client/volume/volume_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void one(const void *p, size_t n)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct alloc_record *r;
    struct volume_record *v;
    struct err err;
    cleanup_buf struct buf b = {0};
    if (records_decode(a, str_n(p, n), &r, &err) == 0)
        records_encode(r, &b);
    if (volume_record_decode(a, str_n(p, n), &v, &err) == 0)
        record_serialize(&volume_record_kind, v, &b);
}

static void with_head(const char *magic, uint32_t version, const uint8_t *data, size_t size)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b, magic);
    buf_add_be32(&b, version);
    buf_add_be32(&b, (uint32_t)size);
    buf_add_be32(&b, crc32c(0, data, size));
    buf_add(&b, data, size);
    one(b.p, b.n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    one(data, size);
    with_head("NMDALLOC", RECORD_VERSION, data, size);
    with_head(volume_record_kind.magic, volume_record_kind.version, data, size);
    return 0;
}

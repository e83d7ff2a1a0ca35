// SPDX-License-Identifier: Apache-2.0
#include "http/coding.h"

#include <libdeflate.h>
#include <zstd.h>

enum {
    COMPRESS_MIN_BYTES = 1400, /* A smaller body fits into one packet anyway. */
    GZIP_LEVEL = 5,
    ZSTD_LEVEL = 1,
};

const char *coding_name(enum http_coding c)
{
    return c == CODING_ZSTD ? "zstd" : c == CODING_GZIP ? "gzip" : "identity";
}

/* A weight of zero, as in "gzip;q=0", refuses the coding. */
static bool accepts_coding(const char *header, enum http_coding c)
{
    const char *at = strcasestr(header, coding_name(c));
    const char *weight = at ? memchr(at, '=', strcspn(at, ",")) : NULL;
    return at && (!weight || strtod(weight + 1, NULL) > 0);
}

enum http_coding coding_accepted(const char *header)
{
    if (header && accepts_coding(header, CODING_ZSTD))
        return CODING_ZSTD;
    return header && accepts_coding(header, CODING_GZIP) ? CODING_GZIP : CODING_NONE;
}

void coding_compress(enum http_coding c, struct str body, struct buf *out)
{
    buf_reset(out);
    if (c == CODING_NONE || body.n < COMPRESS_MIN_BYTES || !buf_reserve(out, body.n))
        return;
    if (c == CODING_ZSTD) {
        size_t n = ZSTD_compress(out->p, body.n, body.p, body.n, ZSTD_LEVEL);
        out->n = ZSTD_isError(n) ? 0 : n;
        return;
    }
    struct libdeflate_compressor *z = libdeflate_alloc_compressor(GZIP_LEVEL);
    out->n = z ? libdeflate_gzip_compress(z, body.p, body.n, out->p, body.n) : 0;
    libdeflate_free_compressor(z);
}

bool coding_gunzip(struct str packed, size_t size, struct buf *out)
{
    cleanup_free char *plain = malloc(size + 1);
    struct libdeflate_decompressor *z = plain ? libdeflate_alloc_decompressor() : NULL;
    const bool is_done = z && libdeflate_gzip_decompress(z, packed.p, packed.n, plain, size,
                                                         NULL) == LIBDEFLATE_SUCCESS;
    libdeflate_free_decompressor(z);
    if (is_done)
        buf_add(out, plain, size);
    return is_done && !out->failed;
}

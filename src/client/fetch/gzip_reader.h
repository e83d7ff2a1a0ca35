// SPDX-License-Identifier: Apache-2.0
/* Decompresses a file of gzip or zlib streams. It uses zlib, because libarchive does not verify
 * gzip's CRC. */
#pragma once
#include <sys/types.h>
#include <zlib.h>

#include "base/err.h"

struct gzip_reader {
    z_stream stream;
    gz_header header;
    int fd;
    off_t offset;
    off_t member_end;        /* The offset after the last whole member. */
    bool is_at_foreign_data; /* The data at `member_end` is no gzip header. */
    unsigned char input[1 << 16];
};

/* Reads from the start of `fd`, which stays the caller's. Close the reader even after an error. */
int gzip_reader_open(struct gzip_reader *reader, int fd);
/* Returns the number of bytes, which is less than `size` only at the end, or a negative errno. */
ssize_t gzip_read(struct gzip_reader *reader, unsigned char *out, size_t size, struct err *err);
void gzip_reader_close(struct gzip_reader *reader);

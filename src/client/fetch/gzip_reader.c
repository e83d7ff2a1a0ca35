// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/gzip_reader.h"

#include <errno.h>
#include <unistd.h>

enum { GZIP_OR_ZLIB_HEADER = MAX_WBITS + 32 };

int gzip_reader_open(struct gzip_reader *reader, int fd)
{
    *reader = (struct gzip_reader){.fd = fd};
    return inflateInit2(&reader->stream, GZIP_OR_ZLIB_HEADER) == Z_OK ? 0 : -ENOMEM;
}

ssize_t gzip_read(struct gzip_reader *reader, unsigned char *out, size_t size, struct err *err)
{
    z_stream *z = &reader->stream;
    z->next_out = out;
    z->avail_out = (uInt)size;
    while (z->avail_out && !reader->is_at_foreign_data) {
        if (!z->avail_in) {
            const ssize_t n =
                pread(reader->fd, reader->input, sizeof(reader->input), reader->offset);
            if (n < 0)
                return err_errno(err, -errno, "cannot read it");
            if (n == 0 && reader->offset == reader->member_end)
                break;
            reader->offset += n;
            z->next_in = reader->input;
            z->avail_in = (uInt)n;
        }
        const int r = inflate(z, Z_NO_FLUSH);
        if (r == Z_STREAM_END) {
            reader->member_end = reader->offset - z->avail_in;
            (void)inflateReset(z);
            (void)inflateGetHeader(z, &reader->header);
        } else if (r != Z_OK) {
            if (!reader->member_end || reader->header.done == 1)
                return err_set(err, -EBADMSG, "%s", z->msg ? z->msg : "the data is incomplete");
            reader->is_at_foreign_data = true;
        }
    }
    return (ssize_t)(size - z->avail_out);
}

void gzip_reader_close(struct gzip_reader *reader)
{
    inflateEnd(&reader->stream);
}

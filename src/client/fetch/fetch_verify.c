// SPDX-License-Identifier: Apache-2.0
/* Verifies that unpacking has seen all of a compressed file or a tar archive. libarchive ignores
 * gzip's CRC, takes a damaged header of a later member or entry for the end, and leaves the rest
 * unread after a tar archive. */
#include <archive.h>
#include <errno.h>

#include "client/fetch/gzip_reader.h"
#include "client/fetch/parts.h"

enum { CHUNK = 1 << 16, TAR_END_MARKER = 1024 };

struct verification {
    const struct fetch_unpacked *seen;
    int64_t bytes;
    int64_t final_zeros; /* The decompressed data ends with this many zero bytes. */
    off_t end;           /* The compressed data ends at this offset. */
};

static int count_output(struct verification *v, const unsigned char *data, size_t size,
                        struct err *err)
{
    size_t used = size;
    while (used && !data[used - 1])
        used--;
    v->final_zeros = (used ? 0 : v->final_zeros) + (int64_t)(size - used);
    v->bytes += (int64_t)size;
    return v->seen->max_bytes > 0 && v->bytes > v->seen->max_bytes
               ? err_set(err, -EPERM, "it has too much data after its last entry")
               : 0;
}

static int read_gzip(struct verification *v, int fd, struct err *err)
{
    struct gzip_reader reader;
    unsigned char chunk[CHUNK];
    int r = gzip_reader_open(&reader, fd);
    for (ssize_t n; r == 0 && (n = gzip_read(&reader, chunk, sizeof(chunk), err));)
        r = n < 0 ? (int)n : count_output(v, chunk, (size_t)n, err);
    v->end = reader.member_end;
    gzip_reader_close(&reader);
    return r;
}

/* The zstd filter reports data that is no frame as an error, whereas the others stop before it. It
 * also drops its last output then, which only the end marker of a tar archive can rule out. */
static int explain_failure(const struct verification *v, struct archive *in, struct err *err)
{
    const char *text = archive_error_string(in) ?: "it ends too early";
    return v->seen->is_tar && strstr(text, "Unknown frame descriptor")
               ? 0
               : err_set(err, -EBADMSG, "%s", text);
}

static int read_other(struct verification *v, int fd, struct err *err)
{
    struct archive *in = archive_read_new();
    struct archive_entry *entry;
    const void *data;
    size_t size;
    la_int64_t offset;
    bool is_single_file;
    int r = 0;
    if (!in)
        return -ENOMEM;
    /* Each kind of single file detects the compression. */
    int status = fetch_format_choose(in, fd, "xz", &is_single_file);
    if (status == ARCHIVE_OK)
        status = lseek(fd, 0, SEEK_SET) < 0 ? ARCHIVE_FATAL : archive_read_open_fd(in, fd, CHUNK);
    /* A stream that fails before its first output passes for an empty one, with only this trace. */
    if (status == ARCHIVE_OK && archive_error_string(in))
        status = ARCHIVE_FATAL;
    if (status == ARCHIVE_OK)
        status = archive_read_next_header(in, &entry);
    while (r == 0 && status == ARCHIVE_OK &&
           (status = archive_read_data_block(in, &data, &size, &offset)) == ARCHIVE_OK)
        r = count_output(v, data, size, err);
    if (r == 0 && status != ARCHIVE_EOF)
        r = explain_failure(v, in, err);
    if (r == 0)
        v->end = archive_filter_bytes(in, -1);
    archive_read_free(in);
    return r;
}

/* A tar program that writes to a pipe may pad the compressed data with zeros. */
static bool is_padding(int fd, off_t offset)
{
    unsigned char chunk[CHUNK];
    ssize_t n;
    for (; (n = pread(fd, chunk, sizeof(chunk), offset)) > 0; offset += n)
        if (chunk[0] || memcmp(chunk, chunk + 1, (size_t)n - 1) != 0)
            return false;
    return n == 0;
}

static int refuse_early_end(const struct fetch_unpacked *seen, struct err *err)
{
    return err_set(err, -EBADMSG, "the header before byte %lld is blank",
                   (long long)seen->zeros_from);
}

static int verify_compressed(int fd, const struct fetch_unpacked *seen, struct err *err)
{
    struct verification v = {.seen = seen};
    const int r = seen->is_gzip ? read_gzip(&v, fd, err) : read_other(&v, fd, err);
    if (r < 0)
        return r;
    if (!(seen->is_tar && v.final_zeros >= TAR_END_MARKER) && !is_padding(fd, v.end))
        return err_set(err, -EBADMSG, "the data at byte %lld is not compressed", (long long)v.end);
    if (seen->size >= 0 && seen->size != v.bytes)
        return err_set(err, -EBADMSG, "%lld of its %lld bytes could be unpacked",
                       (long long)seen->size, (long long)v.bytes);
    return seen->zeros_from >= 0 && v.bytes - v.final_zeros > seen->zeros_from
               ? refuse_early_end(seen, err)
               : 0;
}

int fetch_verify_stream(int fd, const struct fetch_unpacked *seen, struct err *err)
{
    int r = 0;
    if (seen->is_compressed)
        r = verify_compressed(fd, seen, err);
    else if (seen->zeros_from >= 0 && !is_padding(fd, seen->zeros_from))
        r = refuse_early_end(seen, err);
    return r < 0 ? err_wrap(err, r, "archive is damaged") : 0;
}

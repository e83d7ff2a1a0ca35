// SPDX-License-Identifier: Apache-2.0
/* Removes the content coding of a downloaded body. Ranges count encoded bytes, so this happens only
 * when the body is whole. zlib is used because libarchive does not verify gzip's CRC. */
#include <errno.h>
#include <zlib.h>

#include "base/write.h"
#include "client/fetch/parts.h"

enum { CHUNK = 1 << 16, GZIP_OR_ZLIB_HEADER = MAX_WBITS + 32 };

struct decoder {
    z_stream stream;
    int fd;
    off_t offset;
    bool is_between_members;
    unsigned char input[CHUNK];
};

/* Returns the number of decoded bytes, which is less than `size` only at the end. */
static ssize_t read_decoded(struct decoder *d, unsigned char *out, size_t size, struct err *err)
{
    d->stream.next_out = out;
    d->stream.avail_out = (uInt)size;
    while (d->stream.avail_out) {
        if (!d->stream.avail_in) {
            const ssize_t n = pread(d->fd, d->input, sizeof(d->input), d->offset);
            if (n < 0)
                return err_errno(err, -errno, "cannot read it");
            if (n == 0 && d->is_between_members)
                break;
            d->offset += n;
            d->stream.next_in = d->input;
            d->stream.avail_in = (uInt)n;
        }
        const int r = inflate(&d->stream, Z_NO_FLUSH);
        d->is_between_members = r == Z_STREAM_END;
        if (r == Z_STREAM_END ? inflateReset(&d->stream) != Z_OK : r != Z_OK)
            return err_set(err, -EBADMSG, "cannot decode the response's Content-Encoding: %s",
                           d->stream.msg ? d->stream.msg : "the data is incomplete");
    }
    return (ssize_t)(size - d->stream.avail_out);
}

static bool is_gzipped_twice(int fd)
{
    struct decoder d = {.fd = fd};
    unsigned char magic[2];
    const bool found = inflateInit2(&d.stream, GZIP_OR_ZLIB_HEADER) == Z_OK &&
                       read_decoded(&d, magic, sizeof(magic), NULL) == sizeof(magic) &&
                       memcmp(magic, "\x1f\x8b", sizeof(magic)) == 0;
    inflateEnd(&d.stream);
    return found;
}

static int copy_decoded(struct decoder *d, int to, int64_t max_bytes, struct err *err)
{
    unsigned char chunk[CHUNK];
    char most[24];
    for (int64_t total = 0;;) {
        const ssize_t n = read_decoded(d, chunk, sizeof(chunk), err);
        if (n <= 0)
            return (int)n;
        total += n;
        if (max_bytes > 0 && total > max_bytes)
            return err_set(err, -EFBIG, "it is larger than %s",
                           size_text((uint64_t)max_bytes, most));
        const int r = write_all(to, str_n((const char *)chunk, (size_t)n));
        if (r < 0)
            return err_errno(err, r, "cannot store it");
    }
}

/* Servers and uploaders often label a compressed file, such as app.tar.gz, with its own compression
 * as the content coding. Such a file is wanted as it is, unless it was compressed once more. */
static bool is_wanted_encoded(const struct fetch_spec *s, enum content_coding coding, int fd)
{
    if (fetch_header(s, "Accept-Encoding") || fetch_header(s, "Range"))
        return true;
    if (!isempty(s->digest_type))
        return fetch_digest_check(fd, s->digest_type, s->digest, NULL) == 0;
    const struct str path = str_n(s->url, strcspn(s->url, "?#"));
    if (coding == CODING_UNSUPPORTED)
        return fetch_is_archive(s) || str_has_suffix(path, ".br") || str_has_suffix(path, "zst");
    return (has_suffix(nonull(s->archive), "gz") || str_has_suffix(path, ".gz") ||
            str_has_suffix(path, ".tgz")) &&
           !is_gzipped_twice(fd);
}

int fetch_decode_body(const struct fetch_spec *s, const struct file_version *version, int from,
                      int to, struct err *err)
{
    const struct server_digest *digest = &version->digest;
    if (is_wanted_encoded(s, version->coding, from))
        return digest->type && !fetch_header(s, "Accept-Encoding")
                   ? fetch_check_server_digest(from, digest, err)
                   : 0;
    if (version->coding == CODING_UNSUPPORTED)
        return err_set(err, -EREMOTEIO,
                       "the response has a Content-Encoding other than gzip or deflate");
    struct decoder d = {.fd = from, .is_between_members = true};
    const int64_t limit = s->max_download > 0 && s->max_bytes > 0
                              ? MIN(s->max_download, s->max_bytes)
                              : MAX(s->max_download, s->max_bytes);
    int r = inflateInit2(&d.stream, GZIP_OR_ZLIB_HEADER) == Z_OK ? copy_decoded(&d, to, limit, err)
                                                                 : -ENOMEM;
    inflateEnd(&d.stream);
    if (r == 0 && digest->type)
        r = fetch_check_server_digest(to, digest, err);
    return r < 0 ? r : 1;
}

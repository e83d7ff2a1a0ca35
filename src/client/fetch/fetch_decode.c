// SPDX-License-Identifier: Apache-2.0
/* Removes the content coding of a downloaded body. Ranges count encoded bytes, so this happens only
 * when the body is whole. */
#include <errno.h>

#include "base/write.h"
#include "client/fetch/gzip_reader.h"
#include "client/fetch/parts.h"

enum { CHUNK = 1 << 16 };

static bool is_gzipped_twice(int fd)
{
    struct gzip_reader d;
    unsigned char magic[2];
    const bool found = gzip_reader_open(&d, fd) == 0 &&
                       gzip_read(&d, magic, sizeof(magic), NULL) == sizeof(magic) &&
                       memcmp(magic, "\x1f\x8b", sizeof(magic)) == 0;
    gzip_reader_close(&d);
    return found;
}

static int copy_decoded(struct gzip_reader *d, int to, int64_t max_bytes, struct err *err)
{
    unsigned char chunk[CHUNK];
    char most[24];
    for (int64_t total = 0;;) {
        const ssize_t n = gzip_read(d, chunk, sizeof(chunk), err);
        if (n < 0)
            return err_wrap(err, (int)n, "cannot decode the response's Content-Encoding");
        if (n == 0 && d->is_at_foreign_data)
            return err_set(err, -EBADMSG, "the response has data after its Content-Encoding ends");
        if (n == 0)
            return 0;
        total += n;
        if (max_bytes > 0 && total > max_bytes)
            return err_set(err, -EFBIG, "it is larger than %s",
                           size_text((uint64_t)max_bytes, most));
        const int r = write_all(to, str_n((const char *)chunk, (size_t)n));
        if (r < 0)
            return err_errno(err, r, "cannot store it");
    }
}

bool fetch_has_gzip_name(const char *url)
{
    const struct str path = str_n(url, strcspn(url, "?#"));
    return str_has_suffix(path, ".gz") || str_has_suffix(path, ".tgz");
}

/* Servers and uploaders often label a compressed file, such as app.tar.gz, with its own compression
 * as the content coding. Such a file is wanted as it is, unless it was compressed once more. */
static bool is_wanted_encoded(const struct fetch_spec *s, const struct fetch_encoding *encoding,
                              int fd)
{
    if (!isempty(s->digest_type))
        return fetch_digest_check(fd, s->digest_type, s->digest, NULL) == 0;
    const struct str path = str_n(s->url, strcspn(s->url, "?#"));
    if (encoding->coding == CODING_UNSUPPORTED)
        return fetch_is_archive(s) || str_has_suffix(path, ".br") || str_has_suffix(path, "zst");
    return (has_suffix(nonull(s->archive), "gz") || fetch_has_gzip_name(s->url) ||
            fetch_has_gzip_name(nonull(s->file_name)) || encoding->has_gzip_name) &&
           !is_gzipped_twice(fd);
}

static int decode_and_check(const struct fetch_spec *s, const struct server_digest *digest,
                            int from, int to, struct err *err)
{
    struct gzip_reader d;
    const int64_t limit = s->max_download > 0 && s->max_bytes > 0
                              ? MIN(s->max_download, s->max_bytes)
                              : MAX(s->max_download, s->max_bytes);
    int r = gzip_reader_open(&d, from);
    if (r == 0)
        r = copy_decoded(&d, to, limit, err);
    gzip_reader_close(&d);
    return r == 0 && digest->type ? fetch_check_server_digest(to, digest, err) : r;
}

int fetch_decode_body(const struct fetch_spec *s, const struct fetch_encoding *encoding, int from,
                      int to, struct err *err)
{
    const struct server_digest *digest = &encoding->digest;
    if (fetch_header(s, "Accept-Encoding") || fetch_header(s, "Range"))
        return digest->type && encoding->coding == CODING_GZIP
                   ? decode_and_check(s, digest, from, to, err)
                   : 0;
    if (is_wanted_encoded(s, encoding, from))
        return digest->type ? fetch_check_server_digest(from, digest, err) : 0;
    if (encoding->coding == CODING_UNSUPPORTED)
        return err_set(err, -EREMOTEIO,
                       "the response has a Content-Encoding other than gzip or deflate");
    const int r = decode_and_check(s, digest, from, to, err);
    return r < 0 ? r : 1;
}

// SPDX-License-Identifier: Apache-2.0
/* Verifies a compressed file or a zip archive. Unpacking does not suffice: libarchive ignores
 * gzip's CRC, takes a damaged header of a later member for the end, leaves the rest unread after a
 * tar archive, and accepts the directory of a zip archive that is stored inside a cut one. */
#include <archive.h>
#include <endian.h>
#include <errno.h>
#include <sys/stat.h>

#include "client/fetch/gzip_reader.h"
#include "client/fetch/parts.h"

enum { CHUNK = 1 << 16, TAR_END_MARKER = 1024 };

struct verification {
    int64_t max_bytes, bytes;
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
    return v->max_bytes > 0 && v->bytes > v->max_bytes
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

/* The zstd filter reports data that is no frame as an error, whereas the others stop before it. */
static int explain_failure(struct archive *in, struct err *err)
{
    const char *text = archive_error_string(in) ?: "it ends too early";
    return strstr(text, "Unknown frame descriptor") ? 0 : err_set(err, -EBADMSG, "%s", text);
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
        r = explain_failure(in, err);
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

int fetch_verify_compression(int fd, bool is_gzip, bool is_tar, int64_t max_bytes, struct err *err)
{
    struct verification v = {.max_bytes = max_bytes};
    int r = is_gzip ? read_gzip(&v, fd, err) : read_other(&v, fd, err);
    if (r == 0 && !(is_tar && v.final_zeros >= TAR_END_MARKER) && !is_padding(fd, v.end))
        r = err_set(err, -EBADMSG, "the data at byte %lld is not compressed", (long long)v.end);
    return r < 0 ? err_wrap(err, r, "archive is damaged") : 0;
}

/* ---- zip ---- */

/* These are from APPNOTE.TXT, 4.3.15 and 4.3.16. The end record may have a comment of 64 KiB. */
enum {
    ZIP_END_SIZE = 22,
    ZIP_END_DIRECTORY_AT = 16,
    ZIP64_LOCATOR_SIZE = 20,
    ZIP64_LOCATOR_END_AT = 8,
    ZIP_TAIL_MAX = ZIP64_LOCATOR_SIZE + ZIP_END_SIZE + UINT16_MAX
};

static bool has_signature(int fd, uint64_t offset, const char *signature)
{
    char found[4];
    return offset <= INT64_MAX && pread(fd, found, sizeof(found), (off_t)offset) == sizeof(found) &&
           memcmp(found, signature, sizeof(found)) == 0;
}

static uint64_t read_little_endian(const char *p, size_t size)
{
    uint64_t value = 0;
    memcpy(&value, p, size);
    return le64toh(value);
}

/* Only an archive behind a program, such as a self-extracting one, may have relative offsets. */
int fetch_verify_zip(int fd, struct err *err)
{
    struct stat st;
    char tail[ZIP_TAIL_MAX];
    if (!has_signature(fd, 0, "PK\3\4"))
        return 0;
    const ssize_t n = fstat(fd, &st) < 0 ? -1
                                         : pread(fd, tail, sizeof(tail),
                                                 MAX(st.st_size - (off_t)sizeof(tail), (off_t)0));
    if (n < 0)
        return err_errno(err, -errno, "cannot read the archive");
    ssize_t end = n - ZIP_END_SIZE;
    while (end >= ZIP64_LOCATOR_SIZE && memcmp(tail + end, "PK\5\6", 4) != 0)
        end--;
    if (end >= ZIP64_LOCATOR_SIZE) {
        const char *locator = tail + end - ZIP64_LOCATOR_SIZE;
        if (memcmp(locator, "PK\6\7", 4) == 0
                ? has_signature(fd, read_little_endian(locator + ZIP64_LOCATOR_END_AT, 8), "PK\6\6")
                : has_signature(fd, read_little_endian(tail + end + ZIP_END_DIRECTORY_AT, 4),
                                "PK\1\2"))
            return 0;
    }
    return err_set(err, -EBADMSG, "archive is damaged: its central directory is missing");
}

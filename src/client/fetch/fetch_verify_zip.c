// SPDX-License-Identifier: Apache-2.0
/* Verifies the central directory of a zip archive, which has no check value. libarchive takes a
 * damaged entry of the directory for its end, never compares the two copies of a name, and accepts
 * the directory of an archive that is stored inside a cut one. */
#include <endian.h>
#include <errno.h>
#include <sys/stat.h>

#include "client/fetch/parts.h"

/* These are from APPNOTE.TXT, 4.3.7 and 4.3.12 to 4.3.16. A comment may have 64 KiB. */
enum {
    LOCAL_SIZE = 30,
    LOCAL_NAME_LENGTH_AT = 26,
    ENTRY_SIZE = 46,
    ENTRY_NAME_LENGTH_AT = 28,
    ENTRY_EXTRA_LENGTH_AT = 30,
    ENTRY_COMMENT_LENGTH_AT = 32,
    ENTRY_LOCAL_AT = 42,
    END_SIZE = 22,
    END_ENTRIES_AT = 10,
    END_DIRECTORY_AT = 16,
    END64_SIZE = 56,
    END64_ENTRIES_AT = 32,
    END64_DIRECTORY_AT = 48,
    LOCATOR_SIZE = 20,
    LOCATOR_END64_AT = 8,
    TAIL_MAX = LOCATOR_SIZE + END_SIZE + UINT16_MAX,
    COMPARED_NAME_MAX = 4096
};

struct directory {
    uint64_t offset, entries;
};

static bool read_exactly(int fd, uint64_t offset, char *ret, size_t size)
{
    return offset <= INT64_MAX && pread(fd, ret, size, (off_t)offset) == (ssize_t)size;
}

static bool read_record(int fd, uint64_t offset, const char *signature, char *ret, size_t size)
{
    return read_exactly(fd, offset, ret, size) && memcmp(ret, signature, strlen(signature)) == 0;
}

static uint64_t little_endian(const char *p, size_t size)
{
    uint64_t value = 0;
    memcpy(&value, p, size);
    return le64toh(value);
}

/* Returns 1 if the file has an end record, 0 if it has none, or a negative errno. */
static int find_directory(int fd, struct directory *ret)
{
    struct stat st;
    char tail[TAIL_MAX], end64[END64_SIZE];
    if (fstat(fd, &st) < 0)
        return -errno;
    const ssize_t n =
        pread(fd, tail, sizeof(tail), MAX(st.st_size - (off_t)sizeof(tail), (off_t)0));
    if (n < 0)
        return -errno;
    ssize_t at = n - END_SIZE;
    while (at >= LOCATOR_SIZE && memcmp(tail + at, "PK\5\6", 4) != 0)
        at--;
    if (at < LOCATOR_SIZE)
        return 0;
    const char *end = tail + at, *locator = end - LOCATOR_SIZE;
    if (memcmp(locator, "PK\6\7", 4) == 0 &&
        read_record(fd, little_endian(locator + LOCATOR_END64_AT, 8), "PK\6\6", end64,
                    sizeof(end64)))
        *ret = (struct directory){little_endian(end64 + END64_DIRECTORY_AT, 8),
                                  little_endian(end64 + END64_ENTRIES_AT, 8)};
    else /* The highest number only refers to the zip64 record. */
        *ret = (struct directory){little_endian(end + END_DIRECTORY_AT, 4),
                                  little_endian(end + END_ENTRIES_AT, 2) % UINT16_MAX};
    return 1;
}

/* Old programs write the two copies of a name with different separators or code pages. */
static bool is_same_character(unsigned char a, unsigned char b)
{
    return a == b || (a & b & 0x80) || (a == '/' && b == '\\') || (a == '\\' && b == '/');
}

/* An offset beyond 4 GiB is in an extra field, and such an entry is not compared. */
static bool has_same_name(int fd, uint64_t entry_at, const char entry[ENTRY_SIZE])
{
    char local[LOCAL_SIZE], name[COMPARED_NAME_MAX], local_name[COMPARED_NAME_MAX];
    const uint64_t local_at = little_endian(entry + ENTRY_LOCAL_AT, 4);
    const size_t length = MIN(little_endian(entry + ENTRY_NAME_LENGTH_AT, 2), sizeof(name));
    if (local_at == UINT32_MAX)
        return true;
    if (!read_record(fd, local_at, "PK\3\4", local, sizeof(local)) ||
        MIN(little_endian(local + LOCAL_NAME_LENGTH_AT, 2), sizeof(name)) != length ||
        !read_exactly(fd, entry_at + ENTRY_SIZE, name, length) ||
        !read_exactly(fd, local_at + LOCAL_SIZE, local_name, length))
        return false;
    for (size_t i = 0; i < length; i++)
        if (!is_same_character((unsigned char)name[i], (unsigned char)local_name[i]))
            return false;
    return true;
}

static int compare_names(int fd, uint64_t at, struct err *err)
{
    char entry[ENTRY_SIZE];
    for (uint64_t i = 1; read_record(fd, at, "PK\1\2", entry, sizeof(entry)); i++) {
        if (!has_same_name(fd, at, entry))
            return err_set(
                err, -EBADMSG,
                "archive is damaged: entry %llu has another name in the central directory",
                (unsigned long long)i);
        at += ENTRY_SIZE + little_endian(entry + ENTRY_NAME_LENGTH_AT, 2) +
              little_endian(entry + ENTRY_EXTRA_LENGTH_AT, 2) +
              little_endian(entry + ENTRY_COMMENT_LENGTH_AT, 2);
    }
    return 0;
}

int fetch_verify_zip(int fd, int64_t entries, struct err *err)
{
    struct directory d = {0};
    char signature[4];
    const int r = find_directory(fd, &d);
    if (r < 0)
        return err_errno(err, r, "cannot read the archive");
    /* Only an archive behind a program, such as a self-extracting one, may have relative offsets.
     */
    if (r == 0 || (read_record(fd, 0, "PK\3\4", signature, sizeof(signature)) &&
                   !read_record(fd, d.offset, "PK\1\2", signature, sizeof(signature))))
        return err_set(err, -EBADMSG, "archive is damaged: its central directory is missing");
    if ((uint64_t)entries < d.entries)
        return err_set(err, -EBADMSG, "archive is damaged: %lld of its %llu entries can be read",
                       (long long)entries, (unsigned long long)d.entries);
    return compare_names(fd, d.offset, err);
}

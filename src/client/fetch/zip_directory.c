// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/zip_directory.h"

#include <endian.h>
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/str.h"

/* These are from APPNOTE.TXT, 4.3.7, 4.3.12 to 4.3.16, 4.4.2, 4.5.3 and 4.6.9. */
enum {
    LOCAL_SIZE = 30,
    LOCAL_NAME_LENGTH_AT = 26,
    LOCAL_EXTRA_LENGTH_AT = 28,
    ENTRY_SIZE = 46,
    ENTRY_SYSTEM_AT = 5,
    ENTRY_FLAGS_AT = 8,
    ENTRY_METHOD_AT = 10,
    ENTRY_CRC_AT = 16,
    ENTRY_PACKED_SIZE_AT = 20,
    ENTRY_SIZE_AT = 24,
    ENTRY_NAME_LENGTH_AT = 28,
    ENTRY_EXTRA_LENGTH_AT = 30,
    ENTRY_COMMENT_LENGTH_AT = 32,
    ENTRY_ATTRIBUTES_AT = 38,
    ENTRY_LOCAL_AT = 42,
    END_SIZE = 22,
    END_ENTRIES_AT = 10,
    END_DIRECTORY_SIZE_AT = 12,
    END_DIRECTORY_AT = 16,
    END64_SIZE = 56,
    END64_ENTRIES_AT = 32,
    END64_DIRECTORY_SIZE_AT = 40,
    END64_DIRECTORY_AT = 48,
    LOCATOR_SIZE = 20,
    LOCATOR_END64_AT = 8,
    TAIL_MAX = LOCATOR_SIZE + END_SIZE + UINT16_MAX, /* A comment may have 64 KiB. */
    EXTRA_HEADER_SIZE = 4,
    EXTRA_ZIP64 = 0x0001,
    EXTRA_UNICODE_PATH = 0x7075,
    UNICODE_PATH_CRC_AT = 1,
    UNICODE_PATH_NAME_AT = 5,
    SYSTEM_DOS = 0,
    SYSTEM_UNIX = 3,
    SYSTEM_MACOS = 19,
    DOS_READ_ONLY = 0x01,
    DOS_DIRECTORY = 0x10
};

static bool read_exactly(int fd, uint64_t offset, char *ret, size_t size)
{
    return offset <= INT64_MAX && pread(fd, ret, size, (off_t)offset) == (ssize_t)size;
}

static bool read_record(int fd, uint64_t offset, const char *signature, char *ret, size_t size)
{
    return read_exactly(fd, offset, ret, size) && memcmp(ret, signature, strlen(signature)) == 0;
}

static bool has_signature(int fd, uint64_t offset, const char *signature)
{
    char found[4];
    return read_record(fd, offset, signature, found, sizeof(found));
}

static uint64_t little_endian(const char *p, size_t size)
{
    uint64_t value = 0;
    memcpy(&value, p, size);
    return le64toh(value);
}

static int refuse(struct err *err, const char *why)
{
    return err_set(err, -EBADMSG, "archive is damaged: %s", why);
}

/* ---- the end record ---- */

struct end_record {
    uint64_t at, entries, directory_size, directory_offset;
};

/* `end` follows the locator of a zip64 archive, whose offset is wrong behind a program. */
static struct end_record parse_end(int fd, const char *end, uint64_t at)
{
    char end64[END64_SIZE];
    const char *locator = end - LOCATOR_SIZE;
    const uint64_t places[] = {little_endian(locator + LOCATOR_END64_AT, 8),
                               at - LOCATOR_SIZE - END64_SIZE};
    for (size_t i = 0; memcmp(locator, "PK\6\7", 4) == 0 && i < ARRAY_LEN(places); i++)
        if (read_record(fd, places[i], "PK\6\6", end64, sizeof(end64)))
            return (struct end_record){places[i], little_endian(end64 + END64_ENTRIES_AT, 8),
                                       little_endian(end64 + END64_DIRECTORY_SIZE_AT, 8),
                                       little_endian(end64 + END64_DIRECTORY_AT, 8)};
    return (struct end_record){at, little_endian(end + END_ENTRIES_AT, 2),
                               little_endian(end + END_DIRECTORY_SIZE_AT, 4),
                               little_endian(end + END_DIRECTORY_AT, 4)};
}

/* Returns whether a local header ends at the offset, as before a jar inside another. */
static bool follows_header(int fd, uint64_t offset)
{
    char before[LOCAL_SIZE + ZIP_NAME_MAX];
    const size_t n = MIN(offset, sizeof(before));
    if (!read_exactly(fd, offset - n, before, n))
        return false;
    for (size_t at = 0; at + LOCAL_SIZE <= n; at++)
        if (memcmp(before + at, "PK\3\4", 4) == 0 &&
            at + LOCAL_SIZE + little_endian(before + at + LOCAL_NAME_LENGTH_AT, 2) +
                    little_endian(before + at + LOCAL_EXTRA_LENGTH_AT, 2) ==
                n)
            return true;
    return false;
}

int zip_directory_open(int fd, struct zip_directory *ret, struct err *err)
{
    char tail[TAIL_MAX];
    const off_t size = lseek(fd, 0, SEEK_END), start = MAX(size - (off_t)sizeof(tail), (off_t)0);
    const ssize_t n = size < 0 ? -1 : pread(fd, tail, sizeof(tail), start);
    if (n < 0)
        return err_errno(err, -errno, "cannot read the archive");
    ssize_t at = n - END_SIZE;
    while (at >= LOCATOR_SIZE && memcmp(tail + at, "PK\5\6", 4) != 0)
        at--;
    if (at < LOCATOR_SIZE && has_signature(fd, 0, "PK\5\6"))
        return err_set(err, -EBADMSG, "archive is empty");
    const bool begins_as_zip = has_signature(fd, 0, "PK\3\4");
    if (at < LOCATOR_SIZE && !begins_as_zip)
        return err_set(err, -EBADMSG, "not a zip archive: it has no central directory");
    if (at < LOCATOR_SIZE)
        return refuse(err, "its central directory is missing");
    const struct end_record end = parse_end(fd, tail + at, (uint64_t)(start + at));
    *ret = (struct zip_directory){.fd = fd, .next = end.directory_offset, .listed = end.entries};
    if (has_signature(fd, ret->next, "PK\1\2"))
        return 0;
    /* Only an archive behind a program may have relative offsets. */
    ret->next = end.at - end.directory_size;
    ret->base = ret->next - end.directory_offset;
    return !begins_as_zip && ret->base < ret->next && !follows_header(fd, ret->base) &&
                   has_signature(fd, ret->next, "PK\1\2")
               ? 0
               : refuse(err, "its central directory is missing");
}

/* ---- entries ---- */

static struct str find_extra(struct str extra, uint64_t id)
{
    for (size_t at = 0, n; at + EXTRA_HEADER_SIZE <= extra.n; at += EXTRA_HEADER_SIZE + n) {
        n = MIN(little_endian(extra.p + at + 2, 2), extra.n - at - EXTRA_HEADER_SIZE);
        if (little_endian(extra.p + at, 2) == id)
            return str_n(extra.p + at + EXTRA_HEADER_SIZE, n);
    }
    return (struct str){0};
}

/* The zip64 field has only the values that do not fit, in a fixed order. */
static uint64_t take_wide(const char *narrow, struct str *zip64)
{
    const uint64_t value = little_endian(narrow, 4);
    if (value != UINT32_MAX || zip64->n < 8)
        return value;
    *zip64 = str_n(zip64->p + 8, zip64->n - 8);
    return little_endian(zip64->p - 8, 8);
}

/* Old programs write the two copies of a name with different separators or code pages. */
static bool is_same_character(unsigned char a, unsigned char b)
{
    return a == b || (a & b & 0x80) || (a == '/' && b == '\\') || (a == '\\' && b == '/');
}

/* The directory has no check value, so the name's second copy stands in for one. */
static bool find_data(int fd, uint64_t local_at, struct str name, uint64_t *ret)
{
    char local[LOCAL_SIZE + ZIP_NAME_MAX];
    if (!read_record(fd, local_at, "PK\3\4", local, LOCAL_SIZE + name.n) ||
        little_endian(local + LOCAL_NAME_LENGTH_AT, 2) != name.n)
        return false;
    for (size_t i = 0; i < name.n; i++)
        if (!is_same_character((unsigned char)name.p[i], (unsigned char)local[LOCAL_SIZE + i]))
            return false;
    *ret = local_at + LOCAL_SIZE + name.n + little_endian(local + LOCAL_EXTRA_LENGTH_AT, 2);
    return true;
}

static bool is_from_unix(const char *entry)
{
    return entry[ENTRY_SYSTEM_AT] == SYSTEM_UNIX || entry[ENTRY_SYSTEM_AT] == SYSTEM_MACOS;
}

/* A name is a string of bytes, unless the entry also has it in UTF-8. Some programs for Windows
 * separate directories with backslashes. */
static bool copy_name(const char *entry, struct str name, struct str extra, char *ret)
{
    const struct str unicode = find_extra(extra, EXTRA_UNICODE_PATH);
    if (unicode.n > UNICODE_PATH_NAME_AT && little_endian(unicode.p + UNICODE_PATH_CRC_AT, 4) ==
                                                crc32(0, (const Bytef *)name.p, (uInt)name.n))
        name = str_n(unicode.p + UNICODE_PATH_NAME_AT, unicode.n - UNICODE_PATH_NAME_AT);
    if (name.n > ZIP_NAME_MAX || memchr(name.p, 0, name.n))
        return false;
    memcpy(ret, name.p, name.n);
    ret[name.n] = 0;
    const bool has_backslashes = !is_from_unix(entry) && !strchr(ret, '/');
    for (char *p = ret; has_backslashes && (p = strchr(p, '\\'));)
        *p = '/';
    return true;
}

static mode_t mode_of(const char *entry, const char *name)
{
    const uint64_t attributes = little_endian(entry + ENTRY_ATTRIBUTES_AT, 4);
    mode_t mode = is_from_unix(entry) ? (mode_t)(attributes >> 16) : 0;
    if (entry[ENTRY_SYSTEM_AT] == SYSTEM_DOS)
        mode = (attributes & DOS_DIRECTORY ? S_IFDIR | 0775 : 0664) &
               ~(attributes & DOS_READ_ONLY ? 0222U : 0U);
    if (!mode)
        mode = 0664;
    if (has_suffix(name, "/") && !S_ISDIR(mode))
        return S_IFDIR | (mode & 0777) | 0111;
    /* Info-ZIP records a pipe if it has read the file from one. */
    return !(mode & S_IFMT) || S_ISFIFO(mode) ? S_IFREG | (mode & 0777) : mode;
}

/* Without zip64, the number of entries overflows or stays at its maximum. */
static int check_count(const struct zip_directory *d, struct err *err)
{
    if (d->count == d->listed ||
        (d->count > UINT16_MAX && (d->listed == UINT16_MAX || d->listed == (uint16_t)d->count)))
        return 0;
    return err_set(err, -EBADMSG, "archive is damaged: it has %llu entries instead of %llu",
                   (unsigned long long)d->count, (unsigned long long)d->listed);
}

int zip_directory_next(struct zip_directory *d, struct zip_entry *ret, struct err *err)
{
    char entry[ENTRY_SIZE], rest[ZIP_NAME_MAX + UINT16_MAX];
    if (!read_record(d->fd, d->next, "PK\1\2", entry, sizeof(entry)))
        return check_count(d, err);
    const struct str name = str_n(rest, little_endian(entry + ENTRY_NAME_LENGTH_AT, 2));
    if (name.n > ZIP_NAME_MAX)
        return refuse(err, "a name is too long");
    const struct str extra = str_n(rest + name.n, little_endian(entry + ENTRY_EXTRA_LENGTH_AT, 2));
    if (!read_exactly(d->fd, d->next + ENTRY_SIZE, rest, name.n + extra.n) ||
        !copy_name(entry, name, extra, ret->name))
        return refuse(err, "a name cannot be read");
    struct str zip64 = find_extra(extra, EXTRA_ZIP64);
    ret->size = take_wide(entry + ENTRY_SIZE_AT, &zip64);
    ret->packed_size = take_wide(entry + ENTRY_PACKED_SIZE_AT, &zip64);
    if (!find_data(d->fd, d->base + take_wide(entry + ENTRY_LOCAL_AT, &zip64), name, &ret->data_at))
        return err_set(err, -EBADMSG, "archive is damaged: entry \"%s\" has no matching header",
                       ret->name);
    ret->mode = mode_of(entry, ret->name);
    ret->flags = (uint16_t)little_endian(entry + ENTRY_FLAGS_AT, 2);
    ret->method = (uint16_t)little_endian(entry + ENTRY_METHOD_AT, 2);
    ret->crc = (uint32_t)little_endian(entry + ENTRY_CRC_AT, 4);
    d->next += ENTRY_SIZE + name.n + extra.n + little_endian(entry + ENTRY_COMMENT_LENGTH_AT, 2);
    d->count++;
    return 1;
}

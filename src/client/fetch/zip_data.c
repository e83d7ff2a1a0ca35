// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/zip_data.h"

#include <endian.h>
#include <errno.h>
#include <unistd.h>

enum { CHUNK = 1 << 16, FLAG_ENCRYPTED = 0x1, FLAGS_OF_METHOD = 0x6, VERSION_ZIP64 = 45 };

static void add_number(struct buf *out, uint64_t value, size_t size)
{
    const uint64_t bytes = htole64(value);
    buf_add(out, &bytes, size);
}

/* The layout is that of APPNOTE.TXT, 4.3.7 and 4.5.3. */
static void add_local_header(struct buf *out, const struct zip_entry *entry)
{
    buf_addz(out, "PK\3\4");
    add_number(out, VERSION_ZIP64, 2);
    add_number(out, entry->flags & FLAGS_OF_METHOD, 2);
    add_number(out, entry->method, 2);
    add_number(out, 0, 4); /* time and date */
    add_number(out, entry->crc, 4);
    add_number(out, UINT64_MAX, 8); /* Both sizes are in the extra field. */
    add_number(out, 1, 2);          /* length of the name */
    add_number(out, 20, 2);         /* length of the extra field */
    buf_addz(out, "f");
    add_number(out, 1, 2); /* ID of the zip64 field */
    add_number(out, 16, 2);
    add_number(out, entry->size, 8);
    add_number(out, entry->packed_size, 8);
}

static la_ssize_t read_chunk(struct archive *in, void *context, const void **ret)
{
    struct zip_data *data = context;
    *ret = data->chunk.p;
    if (!data->has_sent_header) {
        data->has_sent_header = true;
        return (la_ssize_t)data->chunk.n;
    }
    const ssize_t n =
        pread(data->fd, data->chunk.p, MIN(data->remaining, (uint64_t)CHUNK), (off_t)data->at);
    if (n < 0) {
        archive_set_error(in, errno, "it cannot be read");
        return n;
    }
    data->at += (uint64_t)n;
    data->remaining -= (uint64_t)n;
    return n;
}

static int refuse(const struct zip_entry *entry, const char *why, struct err *err)
{
    return err_set(err, -EBADMSG, "archive is damaged: entry \"%s\": %s", entry->name,
                   why ?: "it ends too early");
}

static int open_content(struct zip_data *data, const struct zip_entry *entry, struct err *err)
{
    struct archive_entry *header;
    if (entry->flags & FLAG_ENCRYPTED)
        return err_set(err, -EBADMSG, "entry \"%s\" is encrypted", entry->name);
    /* libarchive verifies nothing if there are no packed data. */
    if (!entry->packed_size && (entry->size || entry->crc))
        return refuse(entry, "its data are missing", err);
    /* libarchive fails on an empty LZMA stream, and an empty file has nothing to verify. */
    const struct zip_entry empty = {0};
    add_local_header(&data->chunk, entry->size || entry->crc ? entry : &empty);
    if (!buf_reserve(&data->chunk, MIN(entry->packed_size, (uint64_t)CHUNK)) ||
        data->chunk.failed || !(data->in = archive_read_new()))
        return err_set(err, -ENOMEM, "out of memory");
    if (archive_read_support_format_zip_streamable(data->in) != ARCHIVE_OK ||
        archive_read_open(data->in, data, NULL, read_chunk, NULL) != ARCHIVE_OK ||
        archive_read_next_header(data->in, &header) != ARCHIVE_OK)
        return refuse(entry, archive_error_string(data->in), err);
    return 0;
}

/* The check value is verified by the read that reaches the end. */
static int read_link(struct zip_data *data, const struct zip_entry *entry, struct err *err)
{
    char target[ZIP_NAME_MAX + 1];
    size_t length = 0;
    for (la_ssize_t n;
         (n = archive_read_data(data->in, target + length, sizeof(target) - length));) {
        if (n < 0)
            return refuse(entry, archive_error_string(data->in), err);
        length += (size_t)n;
        if (length == sizeof(target))
            return refuse(entry, "its target is too long", err);
    }
    target[length] = 0;
    archive_entry_copy_symlink(data->entry, target);
    return 0;
}

int zip_data_open(int fd, const struct zip_entry *entry, struct zip_data *ret, struct err *err)
{
    *ret = (struct zip_data){.entry = archive_entry_new(),
                             .fd = fd,
                             .at = entry->data_at,
                             .remaining = entry->packed_size};
    if (!ret->entry)
        return err_set(err, -ENOMEM, "out of memory");
    if (entry->size > INT64_MAX || entry->packed_size > INT64_MAX ||
        (S_ISDIR(entry->mode) && entry->size && !has_suffix(entry->name, "/")))
        return refuse(entry, "its size is invalid", err);
    archive_entry_copy_pathname(ret->entry, entry->name);
    archive_entry_set_mode(ret->entry, entry->mode);
    if (S_ISDIR(entry->mode))
        return 0;
    archive_entry_set_size(ret->entry, (la_int64_t)entry->size);
    const int r = open_content(ret, entry, err);
    return r == 0 && S_ISLNK(entry->mode) ? read_link(ret, entry, err) : r;
}

void zip_data_close(struct zip_data *data)
{
    archive_read_free(data->in);
    archive_entry_free(data->entry);
    buf_free(&data->chunk);
}

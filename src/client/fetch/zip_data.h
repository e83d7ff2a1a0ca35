// SPDX-License-Identifier: Apache-2.0
/* Lets libarchive decompress and verify one entry of a zip archive. It sees an archive with a
 * single regular file, whose header is made from the central directory (zip_directory.h). */
#pragma once
#include <archive.h>
#include <archive_entry.h>

#include "base/buf.h"
#include "client/fetch/zip_directory.h"

struct zip_data {
    struct archive *in;          /* It yields the content of a regular file, or is NULL. */
    struct archive_entry *entry; /* It has the name, the mode, the size and a link's target. */
    int fd;
    uint64_t at, remaining;
    bool has_sent_header;
    struct buf chunk;
};

/* Blocks. `ret` must not move, and must be closed even after an error. */
int zip_data_open(int fd, const struct zip_entry *entry, struct zip_data *ret, struct err *err);
void zip_data_close(struct zip_data *data);

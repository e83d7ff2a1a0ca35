// SPDX-License-Identifier: Apache-2.0
/* Reads the central directory of a zip archive, which alone says what the archive holds. libarchive
 * cannot be trusted with that. It takes a damaged entry for the end, ignores a directory that it
 * does not find at once, changes names, and accepts an archive that is stored inside a cut one. */
#pragma once
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"

enum { ZIP_NAME_MAX = 4096 };

struct zip_directory {
    int fd;
    uint64_t base; /* The archive's offsets count from here, behind a launch script for example. */
    uint64_t next; /* This is the position of the next entry in the file. */
    uint64_t listed; /* The end record has this number of entries. */
    uint64_t count;  /* This many have been read. */
};

struct zip_entry {
    char name[ZIP_NAME_MAX + 1];
    mode_t mode; /* It includes the type. */
    uint16_t flags, method;
    uint32_t crc;
    uint64_t size, packed_size;
    uint64_t data_at; /* This is the position of the packed data in the file. */
};

/* Both block, and return -EBADMSG for a damaged archive. The directory borrows `fd`. */
int zip_directory_open(int fd, struct zip_directory *ret, struct err *err);
/* Returns 1 for an entry, or 0 after the last one. */
int zip_directory_next(struct zip_directory *d, struct zip_entry *ret, struct err *err);

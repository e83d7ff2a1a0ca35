// SPDX-License-Identifier: Apache-2.0
/* Reading what a task printed: files <prefix>.<N> of one directory as one stream. The highest N is
 * being written; rotation takes the lowest away. Never waits: at the end it says 0 and may be asked
 * again. Loses nothing at a rotation: a file is left only when it is read to its end and a higher
 * one exists. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "base/uuid.h"

struct log_place {
    bool from_end;
    int64_t offset; /* bytes after the first one that is still there, or before the last one */
    int64_t lines;  /* instead, if above 0: where the last so many lines begin */
    bool follow;    /* else what is written from now on is not read */
    /* An offset from the start counts from this file. If it is gone, reading begins at the next. */
    bool has_file;
    int64_t file;
};

/* A task can fill the directory, and it is listed on the event loop. Beyond this many entries the
 * reader fails with -E2BIG. */
enum { LOG_ENTRIES_MAX = 20000 };

struct log_files {
    int64_t *items; /* The numbers N, ascending. */
    size_t n, cap;
};

struct log_reader {
    int dir_fd; /* owned */
    char prefix[300];
    struct log_files files; /* as they were listed last */
    int fd;                 /* current file, -1: none yet */
    int64_t number, offset; /* of the current file */
    bool bounded;
    int64_t last_number, last_offset; /* where a bounded one ends */
    int64_t lines;                    /* still to go back; -1: in place */
    bool at_last_byte;                /* nothing was looked at on the way back */
};

/* Returns -E2BIG with a text if the directory is beyond the limit already. It borrows dir_fd. */
int log_reader_check(int dir_fd, struct err *err);
/* Takes dir_fd. */
int log_reader_open(int dir_fd, const char *prefix, const struct log_place *place,
                    struct log_reader *ret);
void log_reader_close(struct log_reader *r);
/* Bytes read, 0 at the end, -errno; -EAGAIN: still on the way to the next bytes, go on
 * asking. The bytes came from <prefix>.<*ret_number> at *ret_offset. */
ssize_t log_reader_read(struct log_reader *r, void *buf, size_t n, int64_t *ret_number,
                        int64_t *ret_offset);

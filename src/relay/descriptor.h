// SPDX-License-Identifier: Apache-2.0
/* The .stream file of one stream: lines "key=value" (relay/format.h). Pure. */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* How a stream is copied to the journal. */
struct journal_options {
    struct str fields; /* Borrowed lines "FIELD=value\n". If it is empty, nothing is copied. */
    uint64_t task;     /* The streams with the same value share one rate limit. */
    uint64_t burst, interval_ms; /* Lines for each interval. If either is 0, there is no limit. */
};

struct descriptor {
    char dir[4096]; /* absolute */
    char prefix[256];
    unsigned max_files;
    uint64_t max_file_size;
    struct journal_options journal; /* descriptor_parse() makes its fields point into the text. */
};

/* -EINVAL with a text for anything that is not complete and in range. Unknown keys are ignored. */
int descriptor_parse(struct str text, struct descriptor *ret, struct err *err);
int descriptor_check(const struct descriptor *d, struct err *err);
void descriptor_print(const struct descriptor *d, struct buf *b);
/* "web.stdout.12" with prefix "web.stdout" -> 12; -EINVAL for any other name. */
int descriptor_file_number(const char *prefix, const char *name, unsigned *ret);

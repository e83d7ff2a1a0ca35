// SPDX-License-Identifier: Apache-2.0
/* Reads the tables of the template tests. Each line holds a template and the output that Go
 * produces for it, both as quoted Go strings. */
#pragma once
#include "../cmocka_all.h"

#include <stdio.h>

#include "base/quoted.h"

/* Parses the quoted string at *at and advances *at. Fails the test if it is malformed. */
static inline struct str row_field(struct arena *a, const char **at, const char *end)
{
    const char *why = "";
    struct str s;
    if (quoted_parse(a, at, end, &s, &why) < 0)
        fail_msg("%s: %.60s", why, *at);
    return s;
}

/* Calls `check` for each line, with the unquoted template in `text` and the rest of the line from
 * `want` to `end`. Fails the test if any call returns false. */
static inline void each_row(const char *path, void *ctx,
                            bool (*check)(void *ctx, struct arena *a, struct str text,
                                          const char *want, const char *end))
{
    char *line = NULL;
    size_t bad = 0, cap = 0;
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    for (ssize_t n; (n = getline(&line, &cap, f)) > 0;) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *at = line;
        struct str text = row_field(a, &at, line + n);
        bad += !check(ctx, a, text, at + 1, line + n);
    }
    free(line);
    fclose(f);
    assert_int_equal(bad, 0);
}

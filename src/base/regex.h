// SPDX-License-Identifier: Apache-2.0
/* Finds and replaces matches of a regular expression in Go's dialect, for HCL and templates.
 * Constraints and filters use model/regexp.h, which has the same dialect but takes larger patterns.
 *
 * Zero a struct regex, set its options, call regex_compile(), and call regex_release() even if that
 * failed. The struct holds the last match, so only one thread may use it, and it must not move. */
#pragma once
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/buf.h"
#include "base/regex_cost.h"

struct regex {
    /* This option also accepts what only PCRE2 understands, such as look-ahead, and "$01" as "$1".
     * Job files of released versions may depend on it. */
    bool allows_extensions;
    /* If the caller sets meter.budget, matches are charged to it and subjects must be valid UTF-8.
     * Otherwise each match has a fixed limit. */
    struct regex_meter meter;
    size_t subject_max; /* regex_compile() sets this to regex_subject_max(). */

    pcre2_code *code;
    pcre2_match_data *match;
    pcre2_match_context *limits;
    struct buf names; /* The names of a translated pattern's groups, each NUL-terminated. */
};

/* Returns 0, or -EINVAL or -ENOMEM with the reason in `err`. */
int regex_compile(struct regex *re, struct str pattern, struct err *err);
void regex_release(struct regex *re);

struct regex_match {
    size_t from, to;
};
/* The state of an iteration over one subject. Initialize it to zero. */
struct regex_walk {
    size_t at, last; /* The next offset to search, and 1 + the end of the previous match. */
};
/* Finds the next match, as Go's FindAll would. Returns 1, 0 if there are no more, or -E2BIG if
 * matching takes too much work. */
int regex_find(struct regex *re, struct str s, struct regex_walk *walk, struct regex_match *ret);
/* Appends `with`, expanding $1, ${1}, $name, ${name} and $$ for the last match in `s`. An unknown
 * group is empty. Stops early once `out` is longer than `max`. */
void regex_expand(const struct regex *re, struct str s, struct str with,
                  bool (*is_name_char)(uint32_t c), size_t max, struct buf *out);

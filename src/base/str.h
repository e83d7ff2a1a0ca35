// SPDX-License-Identifier: Apache-2.0
/* Borrowed byte strings. A `struct str` never owns its bytes and need not end in NUL. */
#pragma once
#include <string.h>

#include "base/macros.h"

struct str {
    const char *p;
    size_t n;
};

#define STR_FMT "%.*s"
#define STR_ARG(s) (int)(s).n, (s).p

static inline struct str str_of(const char *z)
{
    return (struct str){z, z ? strlen(z) : 0};
}
static inline struct str str_n(const char *p, size_t n)
{
    return (struct str){p, n};
}
static inline bool str_eq(struct str a, struct str b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}
static inline bool str_eqz(struct str a, const char *z)
{
    return str_eq(a, str_of(z));
}
static inline bool all_zero(const void *p, size_t n)
{
    return n == 0 || (!*(const char *)p && memcmp(p, (const char *)p + 1, n - 1) == 0);
}
/* NULL and "" are the same text everywhere in this program. */
static inline const char *nonull(const char *z)
{
    return z ? z : "";
}
static inline bool isempty(const char *z)
{
    return !z || !*z;
}
static inline bool streq(const char *a, const char *b)
{
    return strcmp(nonull(a), nonull(b)) == 0;
}
bool str_has_prefix(struct str s, const char *prefix);
bool str_has_suffix(struct str s, const char *suffix);
static inline bool has_prefix(const char *z, const char *prefix)
{
    return strncmp(nonull(z), prefix, strlen(prefix)) == 0;
}
bool has_suffix(const char *z, const char *suffix);
int str_cmp(struct str a, struct str b);
/* Compares two elements of an array of C strings, for qsort() and bsearch(). */
int compare_string_pointers(const void *a, const void *b);
/* Returns whether `s` is in the NULL-terminated list, which may itself be NULL. */
bool str_in_list(struct str s, const char *const *words);
/* Returns whether `z` is among the `n` words. */
bool text_in_array(const char *z, const char *const *words, size_t n);
/* Decodes "~0" and "~1" in one segment of a JSON pointer (RFC 6901), in place. Returns `segment`,
 * which may be NULL. */
char *json_pointer_unescape(char *segment);
static inline bool ascii_is_digit(int c)
{
    return c >= '0' && c <= '9';
}
/* Removes the first line from a text that is not empty, and returns it without its line feed. */
struct str str_take_line(struct str *text);

/* Returns the length of the C0 or C1 control character that begins at `p`, or 0. */
size_t control_length(const char *p);
/* Replaces every byte of a control character, line feeds included, by a space. */
void blank_control_characters(char *text);

/* "17 B", "1.5 GiB", "320 MiB". */
const char *size_text(uint64_t bytes, char ret[24]);

/* "100GB" (1000s), "512MiB" (1024s), "4096" bytes. -EINVAL, -ERANGE. */
int parse_size(struct str s, int64_t *ret);

/* Is `word` in "one, two three"? */
bool list_has(const char *list, const char *word);
/* Is `number` in "0,10-20"? 1, 0; -EINVAL for other texts; none has NULL and "". */
int ranges_have(const char *ranges, uint64_t number);
/* Reads the first range of a list such as "22, 80 8500-8600" and moves *list to the next one.
 * Returns false if that range is malformed. */
bool range_next(const char **list, int64_t *ret_from, int64_t *ret_to);

/* Whole-string number parsing: -EINVAL on any other character or on overflow (-ERANGE). */
int parse_i64(struct str s, int64_t *ret);
int parse_u64(struct str s, uint64_t *ret);
int parse_double(struct str s, double *ret);
/* As Go's programs take it: 1, t, T, true, True, TRUE and their opposites. */
int parse_bool(struct str s, bool *ret);
/* Also accepts the words that YAML-based tools pass on: yes, y, on and their opposites. */
int parse_switch(const char *text, bool *ret);

/* Letters to add, drop or change, and neighbours to swap; limit + 1 when it is more than limit. */
size_t edit_distance(struct str a, struct str b, size_t limit);
/* The known name nearest to `word` (case folded, distance at most a third of its
 * length, two for short words), or NULL. */
const char *nearest_name(struct str word, const char *const *names, size_t n_names);

// SPDX-License-Identifier: Apache-2.0
/* A value whose type is only known at run time: a task's driver config, job JSON of no fixed shape,
 * the result of an HCL expression. Values are immutable once built and live in an arena; copying
 * the struct copies a reference. Maps are kept sorted by key (byte order) with unique keys, so
 * equality, iteration and output are deterministic. */
#pragma once
#include "base/arena.h"

enum val_type {
    VAL_NULL,
    VAL_BOOL,
    VAL_INT, /* whole numbers that fit int64 */
    VAL_NUM, /* all other numbers */
    VAL_STR,
    VAL_LIST,
    VAL_MAP,
    VAL_TYPE_MAX
};

struct val_entry;

struct val {
    enum val_type type;
    union {
        bool b;
        int64_t i;
        struct {
            double d;
            const char *exact; /* as written, if d has fewer digits; else NULL */
        };
        struct str s; /* NUL-terminated, UTF-8 */
        struct {
            struct val *items;
            size_t n;
        } list;
        struct {
            struct val_entry *entries;
            size_t n;
        } map;
    };
};

struct val_entry {
    struct str key; /* NUL-terminated */
    struct val value;
};

static inline struct val val_null(void)
{
    return (struct val){.type = VAL_NULL};
}
static inline struct val val_bool(bool b)
{
    return (struct val){.type = VAL_BOOL, .b = b};
}
static inline struct val val_int(int64_t i)
{
    return (struct val){.type = VAL_INT, .i = i};
}
/* VAL_INT when d is whole and exactly representable, else VAL_NUM. */
struct val val_num(double d);
/* Borrows s, which must be NUL-terminated and outlive the value. */
static inline struct val val_str(struct str s)
{
    return (struct val){.type = VAL_STR, .s = s};
}
static inline bool val_is_number(struct val v)
{
    return v.type == VAL_INT || v.type == VAL_NUM;
}
static inline double val_as_double(struct val v)
{
    return v.type == VAL_INT ? (double)v.i : v.d;
}
/* "null", "bool", "number", "string", "list", "map": words for error messages. */
const char *val_type_name(struct val v);
/* NULL when v is not a map or has no such key. */
const struct val *val_get(struct val v, struct str key);
/* Returns the value of the key, or null if there is none or `v` is not a map. */
static inline struct val val_at(struct val v, const char *key)
{
    const struct val *found = val_get(v, str_of(key));
    return found ? *found : val_null();
}
/* Returns the string value of the key, or NULL if it has none. */
static inline const char *val_text_or_null(struct val v, const char *key)
{
    const struct val found = val_at(v, key);
    return found.type == VAL_STR ? found.s.p : NULL;
}
/* Returns the string value of the key, or "" if it has none. */
static inline const char *val_text_at(struct val v, const char *key)
{
    return nonull(val_text_or_null(v, key));
}
/* Compares two string values for qsort(). */
int val_compare_texts(const void *a, const void *b);
/* Sorts entries in place by key and drops earlier duplicates; returns the map. */
struct val val_map_of(struct val_entry *entries, size_t n);
/* Deep structural equality; 1 and 1.0 are equal. */
bool val_eq(struct val a, struct val b);
/* Returns whether a string or a key anywhere in the value contains a NUL byte. */
bool val_has_nul(struct val v);
/* Deep copy into `a`. -ENOMEM. */
int val_copy(struct arena *a, struct val v, struct val *ret);

// SPDX-License-Identifier: Apache-2.0
/* Answers of sources (JSON) as the structs that consul-template gives: a shape a type. */
#pragma once
#include "template/function.h"

struct answer_shape {
    const struct any_type *type;
    /* A field of the type each, in order: a letter, a blank and where it is in the JSON: "s
     * Service.Address". s text   i int   u uint64   b bool   t nanoseconds   D time in RFC 3339
     * T tags, in order   S list of texts   m map of texts   j anything   n Vault's data
     * - nil, for the caller to replace   "a|b": b where there is no a. */
    const char *const *from;
};

/* The type's zero value or a nil pointer where v is no object. -ENOMEM. */
int answer_struct(struct arena *a, const struct answer_shape *s, struct val v, struct any *ret);
/* A list of them, in the order of the texts of the first `n_order` fields named. `list` is its
 * type. */
int answer_list(struct arena *a, const struct answer_shape *s, const struct any_type *list,
                struct val v, struct any *ret);
/* Stable, by the texts of two fields. */
void answer_sort(struct any list, const char *by, const char *then);
int answer_tags(struct arena *a, struct val v, struct any *ret);
int answer_texts(struct arena *a, struct val v, const struct any_type *type, struct any *ret);
/* Reads a string, or bytes that are not UTF-8 and therefore come as {"Base64": "…"}. Anything else
 * is "". Returns -ENOMEM or -EINVAL. */
int answer_text(struct arena *a, struct val v, struct any *ret);
/* Returns the value at a path such as "Service.Weights", or null. */
struct val answer_at(struct val v, const char *path);

struct str answer_trim(struct str s, char c); /* at both ends */
/* "a|b|c" behind the last `mark`, which is cut from *s; empty: there is none. */
struct str answer_cut(struct str *s, char mark);

extern const struct any_type answer_type_tags, answer_type_nano, answer_type_number;

// SPDX-License-Identifier: Apache-2.0
/* Converts the JSON responses of Nomad, Consul and Vault to the Go structs that consul-template
 * exposes to templates. A template function declares a response_shape for each struct type and
 * calls response_struct() or response_list(). Results are allocated in `a` and may borrow strings
 * from the JSON. */
#pragma once
#include "template/function.h"

struct response_shape {
    const struct any_type *type;
    /* One entry for each field of `type`, in order: a conversion letter, a space and a path in the
     * JSON, such as "s Service.Address". The path "a|b" uses b if a is missing or empty.
     *   s string   i int   u uint64   b bool   t time in nanoseconds   D time in RFC 3339
     *   T sorted tags   S list of strings   m map of strings   j any value   n Vault's data
     *   - nil, for the caller to replace */
    const char *const *from;
};

/* Converts an object. If `v` is not one, the result is the type's zero value or a nil pointer.
 * Returns 0 or a negative errno. */
int response_struct(struct arena *a, const struct response_shape *s, struct val v, struct any *ret);
/* Converts a list of objects, keeping their order. `list` is the type of the result. */
int response_list(struct arena *a, const struct response_shape *s, const struct any_type *list,
                  struct val v, struct any *ret);
/* Sorts a list of structs stably by the string field `by`, and then by `then` unless that is
 * NULL. */
void response_sort(struct any list, const char *by, const char *then);
/* Converts a list of strings to sorted service tags. */
int response_tags(struct arena *a, struct val v, struct any *ret);
/* Converts a list of strings to a list of the given type. */
int response_texts(struct arena *a, struct val v, const struct any_type *type, struct any *ret);
/* Reads a string, or bytes that are not UTF-8 and therefore come as {"Base64": "…"}. Anything else
 * is "". Returns -ENOMEM or -EINVAL. */
int response_text(struct arena *a, struct val v, struct any *ret);
/* Returns the value at a path such as "Service.Weights", or null. */
struct val response_at(struct val v, const char *path);

struct str response_trim(struct str s, char c); /* Strips `c` from both ends. */
/* Cuts `*s` at its last `mark` and returns the part after it, or "" if there is no `mark`. */
struct str response_cut(struct str *s, char mark);

extern const struct any_type response_type_tags, response_type_nano, response_type_number;

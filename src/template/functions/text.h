// SPDX-License-Identifier: Apache-2.0
/* String helpers for template functions, modeled on Go's strings package. A returned `struct str`
 * points into the argument. The functions that take a call return 0, -ENOMEM, or -EINVAL if the
 * result would be too large. */
#pragma once
#include "template/functions/rune.h"
#include "template/function.h"

struct str text_trim(struct str s); /* Strips white space from both ends. */
/* Strips the characters in `set` from both ends. */
struct str text_trim_set(struct str s, struct str set);
struct str text_trim_prefix(struct str s, struct str prefix);
struct str text_trim_suffix(struct str s, struct str suffix);
/* Returns the offset of the first occurrence of `what` at or after `from`, or SIZE_MAX. */
size_t text_find(struct str s, struct str what, size_t from);
/* Splits `s` into a []string at each `sep`, or into characters if `sep` is empty. Unless `limit` is
 * negative, there are at most that many pieces, and the last has the rest. */
int text_split(const struct call *c, struct str s, struct str sep, int64_t limit, struct any *ret);
int text_replace(const struct call *c, struct str s, struct str from, struct str to,
                 struct any *ret);
int text_join(const struct call *c, struct any texts, struct str sep, struct any *ret);

/* consul-template and sprig both offer these template functions, partly under other names. */
int text_fn_replace_all(const struct call *c, struct any *ret);
int text_fn_trim_space(const struct call *c, struct any *ret);
int text_fn_trim(const struct call *c, struct any *ret);
int text_fn_trim_prefix(const struct call *c, struct any *ret);
int text_fn_trim_suffix(const struct call *c, struct any *ret);

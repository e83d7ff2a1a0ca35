// SPDX-License-Identifier: Apache-2.0
/* Work with texts that several functions share. Texts that come back are borrowed. */
#pragma once
#include "template/fn_rune.h"
#include "template/function.h"

struct str text_trim(struct str s); /* white space at both ends */
struct str text_trim_set(struct str s, struct str set);
struct str text_trim_prefix(struct str s, struct str prefix);
struct str text_trim_suffix(struct str s, struct str suffix);
/* The first place at or behind `from`, or SIZE_MAX. */
size_t text_find(struct str s, struct str what, size_t from);
/* Pieces between separators, of characters for ""; at most `limit`, the last with the rest; < 0:
 * all. A list of texts. -ENOMEM, -EINVAL. */
int text_split(const struct call *c, struct str s, struct str sep, int64_t limit, struct any *ret);
int text_replace(const struct call *c, struct str s, struct str from, struct str to,
                 struct any *ret);
int text_join(const struct call *c, struct any texts, struct str sep, struct any *ret);
/* Hexadecimal digits. */
void text_hex(struct buf *b, const unsigned char *p, size_t n);

// SPDX-License-Identifier: Apache-2.0
/* Validates and matches user-chosen names, such as those of namespaces, ACL policies and roles. */
#pragma once
#include "base/str.h"
#include "base/strs.h"

enum { NAME_MAX_LENGTH = 128 };

/* Returns whether the name is not empty and consists of letters, digits and `punctuation`. */
bool name_has_only(struct str name, const char *punctuation);
/* Returns whether the name passes name_has_only() and has at most NAME_MAX_LENGTH bytes. */
bool name_is_valid(struct str name, const char *punctuation);
/* Returns whether `text` matches a pattern in which `*` stands for any sequence of characters and
 * `?` for exactly one. */
bool glob_matches(const char *pattern, const char *text);
/* Returns whether glob_matches() is true for one of the patterns. */
bool glob_matches_any(const struct strs *patterns, const char *text);

// SPDX-License-Identifier: Apache-2.0
/* Names that people give to namespaces, policies, roles and the like. */
#pragma once
#include "base/str.h"

enum { NAME_MAX_LENGTH = 128 };

/* It has a character at least, and none but letters, digits and any of `punctuation`. */
bool name_is_valid(struct str name, const char *punctuation);
/* `*` any run, `?` one character. */
bool glob_matches(const char *pattern, const char *text);

// SPDX-License-Identifier: Apache-2.0
/* Names that people give to namespaces, policies, roles and the like. */
#pragma once
#include "base/str.h"

enum { NAME_MAX_LENGTH = 128 };

/* Returns whether the name is not empty and consists of letters, digits and `punctuation`. */
bool name_has_only(struct str name, const char *punctuation);
/* This also limits the name to NAME_MAX_LENGTH bytes. */
bool name_is_valid(struct str name, const char *punctuation);
/* `*` any run, `?` one character. */
bool glob_matches(const char *pattern, const char *text);

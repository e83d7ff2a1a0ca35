// SPDX-License-Identifier: Apache-2.0
/* Regular expressions by pcre2, with limits on a match's work. `$` only fits at the very end. */
#pragma once
#include "base/err.h"
#include "base/str.h"

struct regexp;

/* NULL with a text that says where it does not parse. */
struct regexp *regexp_new(const char *text, struct err *err);
/* Returns NULL; accepts NULL. */
struct regexp *regexp_free(struct regexp *re);
/* Somewhere in the subject. False too for what takes too much work. */
bool regexp_matches(const struct regexp *re, struct str subject);

// SPDX-License-Identifier: Apache-2.0
/* Regular expressions for template functions, with the syntax and semantics of Go's regexp package
 * (RE2). Patterns are translated and run by PCRE2; features that only PCRE2 has, such as
 * backreferences, are rejected. */
#pragma once
#include "base/regex.h"
#include "template/function.h"

/* Compiles a pattern, or returns NULL with the call's error set. The result is in the call's arena,
 * but the caller must also call regex_free(). */
struct regex *regex_new(const struct call *c, struct str pattern);
void regex_free(struct regex **re);
#define cleanup_regex __attribute__((cleanup(regex_free)))

/* Finds the next match, as Go's FindAll would. Returns 1, 0 if there are no more, or -EINVAL with
 * the error set if matching takes too much work. */
int regex_next(const struct call *c, struct regex *re, struct str s, struct regex_walk *walk,
               struct regex_match *ret);
/* Replaces all matches in `s`. Unless `literal` is set, $1, ${name} and $$ in `with` are
 * expanded. */
int regex_replace(const struct call *c, struct regex *re, struct str s, struct str with,
                  bool literal, struct any *ret);

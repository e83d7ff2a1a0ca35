// SPDX-License-Identifier: Apache-2.0
/* Regular expressions with the syntax and the meaning of Go's (RE2's), by pcre2: what only pcre2
 * has, such as references back, is refused. */
#pragma once
#include "template/function.h"

struct regex; /* lives in the call's arena but for what regex_free() gives back */

/* NULL, and the error is set. */
struct regex *regex_new(const struct call *c, struct str pattern);
void regex_free(struct regex **re);
#define cleanup_regex __attribute__((cleanup(regex_free)))

struct regex_match {
    size_t from, to;
};
/* 1: the next match, in the order and with the choice of Go's FindAll; 0: no more; -EINVAL, and the
 * error is set: too much work. `*at` is 0 at first. */
struct regex_walk {
    size_t at, last; /* where to look next; the end of the match before, + 1 */
};
int regex_next(const struct call *c, struct regex *re, struct str s, struct regex_walk *walk,
               struct regex_match *ret);
/* $1, ${name} and $$ in `with` unless `literal`. */
int regex_replace(const struct call *c, struct regex *re, struct str s, struct str with,
                  bool literal, struct any *ret);

/* fn_regex_syntax.c: the pattern as pcre2 wants it. False: it is none of Go's, and `why` says why.
 * Names of groups are put into `names`, a byte string for each group, in order of their numbers. */
bool regex_translate(struct str pattern, struct buf *out, struct buf *names, const char **why);

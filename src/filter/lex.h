// SPDX-License-Identifier: Apache-2.0
/* The lexer for filter expressions, private to src/filter. There is no token stream: the parser
 * calls the function for the token that it expects, which advances `p` if the token is there. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

struct lexer {
    struct arena *arena;
    const char *begin, *p, *end;
    struct err *err;
};

/* Sets an error with the current position, as "line:column (offset): message", and returns
 * -EINVAL. */
int lex_error(struct lexer *l, const char *fmt, ...) printf_like(2, 3);
/* Skips white space and returns the next character without consuming it, or 0 at the end. */
char lex_peek(struct lexer *l);
/* Consumes `z` and returns true if it comes next. */
bool lex_take(struct lexer *l, const char *z);
/* Works like lex_take(), but matches only a whole word. */
bool lex_word(struct lexer *l, const char *word);
/* Consumes a name: a letter followed by letters, digits, "_" and "/". Returns an empty string if
 * there is none. */
struct str lex_name(struct lexer *l);
/* Consumes digits, and also a sign and a fraction unless `whole` is set. */
struct str lex_number(struct lexer *l, bool whole);
/* Consumes a Go string literal, in double quotes or backquotes. */
int lex_text(struct lexer *l, const char **ret);

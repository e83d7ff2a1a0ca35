// SPDX-License-Identifier: Apache-2.0
/* Private to src/filter: words, numbers and texts of an expression. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

struct lexer {
    struct arena *arena;
    const char *begin, *p, *end;
    struct err *err;
};

/* "1:8 (7): <text>", for where the lexer is. -EINVAL. */
int lex_error(struct lexer *l, const char *fmt, ...) printf_like(2, 3);
/* Skips blanks; the next character, 0 at the end. */
char lex_peek(struct lexer *l);
/* Takes `z` if it comes next. */
bool lex_take(struct lexer *l, const char *z);
/* Takes the word if it comes next and ends there. */
bool lex_word(struct lexer *l, const char *word);
/* A name: a letter, then letters, digits, _ and /. Empty when none comes. */
struct str lex_name(struct lexer *l);
/* Digits, with a sign and a fraction if `whole` is false. */
struct str lex_number(struct lexer *l, bool whole);
/* A text in double quotes with Go's escapes, or in backquotes as it stands. */
int lex_text(struct lexer *l, const char **ret);

// SPDX-License-Identifier: Apache-2.0
/* The words of a template's actions. */
#pragma once
#include "base/str.h"

enum token_kind {
    TOKEN_WRONG, /* `why` */
    TOKEN_END,   /* }}, with the blanks that "-}}" takes */
    TOKEN_WORD,  /* a function, or a word of the language: if, end, nil, true … */
    TOKEN_FIELD, /* .Name */
    TOKEN_DOT,
    TOKEN_VARIABLE, /* $name, $ */
    TOKEN_TEXT,     /* "…" or `…` with its quotes */
    TOKEN_RUNE,     /* '…' */
    TOKEN_NUMBER,
    TOKEN_OPEN,
    TOKEN_CLOSE,
    TOKEN_PIPE,
    TOKEN_DECLARE, /* := */
    TOKEN_ASSIGN,
    TOKEN_OTHER, /* "," and what the language has no use for */
};

struct token {
    enum token_kind kind;
    struct str s;
    bool apart;      /* blanks are before it */
    const char *why; /* TOKEN_WRONG */
};

struct lexer {
    const char *begin, *p, *end;
    struct str left, right;
    const char *why;
    const char *close; /* where the last TOKEN_END or TOKEN_CLOSE began */
};

enum lex_text {
    LEX_END,     /* nothing is behind the text */
    LEX_ACTION,  /* token_next() gives its words */
    LEX_COMMENT, /* skipped; more text may come */
    LEX_WRONG,   /* `why` */
};
/* The text up to the next action, without the blanks that "{{- " takes. */
enum lex_text token_text(struct lexer *l, struct str *ret);
struct token token_next(struct lexer *l);
struct token token_peek(const struct lexer *l);

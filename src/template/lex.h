// SPDX-License-Identifier: Apache-2.0
/* The lexer for Go templates, private to src/template. The parser calls token_text() to read the
 * literal text up to the next action ("{{"), and then token_next() until TOKEN_END. Tokens point
 * into the template's text. */
#pragma once
#include "base/str.h"

enum token_kind {
    TOKEN_ERROR, /* A lexical error; see `why`. */
    TOKEN_END,   /* }}, or -}} with the white space that it trims */
    TOKEN_WORD,  /* A function name or a keyword such as if, end, nil or true. */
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
    TOKEN_OTHER, /* "," or a character without a meaning */
};

struct token {
    enum token_kind kind;
    struct str s;
    bool after_space; /* White space precedes the token. */
    const char *why;  /* The message of a TOKEN_ERROR. */
};

struct lexer {
    const char *begin, *p, *end;
    /* The action delimiters. */
    struct str left, right;
    const char *why;
    const char *close; /* The start of the last TOKEN_END or TOKEN_CLOSE. */
};

enum lex_text {
    LEX_END,     /* The template ends after the text. */
    LEX_ACTION,  /* An action follows; read it with token_next(). */
    LEX_COMMENT, /* A comment was skipped; call token_text() again. */
    LEX_ERROR,   /* An error; see the lexer's `why`. */
};
/* Gets the text up to the next action, without the white space that "{{- " trims, and returns what
 * follows it. */
enum lex_text token_text(struct lexer *l, struct str *ret);
struct token token_next(struct lexer *l);
struct token token_peek(const struct lexer *l);

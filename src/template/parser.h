// SPDX-License-Identifier: Apache-2.0
/* What the files parse*.c share. */
#pragma once
#include "template/lex.h"
#include "template/tree.h"

enum { NESTED_MAX = 500 };

struct template_use; /* {{template}}, whose definition may come later */

struct parser {
    struct arena *arena;
    struct template *t;
    const struct template_options *options;
    struct lexer l;
    struct err *err;
    /* Variables in scope, the innermost last; those of the template at hand begin at `base`. */
    struct str *vars;
    size_t n_vars, cap_vars, base;
    struct definition *definition;
    struct template_use *uses;
    int depth, loops;
};

/* "template: 3:14: …"; -EINVAL. */
int parse_fail(struct parser *p, const char *at, const char *fmt, ...) printf_like(3, 4);
int parse_unexpected(struct parser *p, struct token t, const char *where);
int parse_push(struct parser *p, struct str name, size_t *ret_slot);
/* Up to `end`, which is taken. `context`: "if", "range", "command" … */
int parse_pipe(struct parser *p, const char *context, enum token_kind end, struct pipe **ret);

// SPDX-License-Identifier: Apache-2.0
/* What the files parse*.c share. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "template/lex.h"
#include "template/tree.h"

enum { NESTED_MAX = 500 };

struct template_use; /* {{template}}, whose definition may come later */

struct variable_name {
    struct str name;
    size_t hides; /* 1 + the position of the outer variable of that name, or 0 */
};

struct parser {
    struct arena *arena;
    struct template *t;
    const struct template_options *options;
    struct lexer l;
    struct err *err;
    /* Variables in scope, the innermost last; those of the template at hand begin at `base`. */
    struct variable_name *vars;
    size_t n_vars, cap_vars, base;
    struct definition *definition;
    struct template_use *uses;
    struct map innermost;   /* name -> 1 + its last position in `vars` */
    struct map definitions; /* name -> struct definition */
    struct budget budget;
    int loops;
};

/* "template: 3:14: …"; -EINVAL. */
int parse_fail(struct parser *p, const char *at, const char *fmt, ...) printf_like(3, 4);
int parse_unexpected(struct parser *p, struct token t, const char *where);
int parse_push(struct parser *p, struct str name, size_t *ret_slot);
/* Ends the scope of all variables but the first `n`. */
void parse_pop(struct parser *p, size_t n);
/* Enters a block or parentheses; the caller leaves with budget_leave(). */
int parse_enter(struct parser *p, const char *at);
/* Fails when the tree has outgrown the budget. */
int parse_check_memory(struct parser *p);
/* Up to `end`, which is taken. `context`: "if", "range", "command" … */
int parse_pipe(struct parser *p, const char *context, enum token_kind end, struct pipe **ret);

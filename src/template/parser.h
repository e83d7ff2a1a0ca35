// SPDX-License-Identifier: Apache-2.0
/* The state and helpers of the template parser, which turns tokens (lex.h) into a tree (tree.h).
 * This header is private to parse.c, parse_pipe.c and parse_base.c. Functions return 0, -ENOMEM, or
 * -EINVAL with `err` set. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "template/lex.h"
#include "template/tree.h"

enum { NESTED_MAX = 500 };

struct template_use; /* A {{template}} action, whose definition may come later. */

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
    /* The variables in scope, innermost last. Those of the current definition begin at `base`. */
    struct variable_name *vars;
    size_t n_vars, cap_vars, base;
    struct definition *definition;
    struct template_use *uses;
    struct map innermost;   /* name -> 1 + its last position in `vars` */
    struct map definitions; /* name -> struct definition */
    struct budget budget;
    /* The number of enclosing {{range}} actions. */
    int loops;
};

/* Sets an error such as "template: 3:14: …" for the position `at`, and returns -EINVAL. */
int parse_fail(struct parser *p, const char *at, const char *fmt, ...) printf_like(3, 4);
int parse_unexpected(struct parser *p, struct token t, const char *where);
/* Declares a variable and gets its slot in the definition's frame. */
int parse_push(struct parser *p, struct str name, size_t *ret_slot);
/* Ends the scope of all variables but the first `n`. */
void parse_pop(struct parser *p, size_t n);
/* Enters a block or parentheses; the caller leaves with budget_leave(). */
int parse_enter(struct parser *p, const char *at);
/* Fails when the tree has outgrown the budget. */
int parse_check_memory(struct parser *p);
/* Parses a pipeline up to and including the token `end`. `context` names the enclosing construct,
 * such as "if", "range" or "command". */
int parse_pipe(struct parser *p, const char *context, enum token_kind end, struct pipe **ret);

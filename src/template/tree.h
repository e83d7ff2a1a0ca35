// SPDX-License-Identifier: Apache-2.0
/* The syntax tree of a parsed template; private to src/template. A template has definitions, each a
 * list of nodes. An action's node has a pipeline of commands, and a command is a list of operands
 * (struct expr). Names are already resolved: a function to a pointer, and a variable to a slot in
 * its definition's frame, where slot 0 is "$". */
#pragma once
#include "template/function.h"
#include "template/template.h"

/* A range of the template's text, for error messages. */
struct source_span {
    const char *p;
    size_t n;
};

/* A numeric literal in each type that can represent it. The parameter that receives it selects the
 * type. */
struct number {
    bool is_int, is_uint, is_float;
    int64_t i;
    uint64_t u;
    double d;
};

enum expr_kind {
    EXPR_TEXT,
    EXPR_BOOL,
    EXPR_NUMBER,
    EXPR_NIL,
    EXPR_DOT,
    EXPR_VARIABLE, /* $x */
    EXPR_FUNCTION,
    EXPR_PIPE, /* (…) */
};

struct pipe;
struct expr {
    enum expr_kind kind;
    struct source_span at;
    struct expr *next; /* The command's next operand. */
    union {
        struct any value; /* A string, a bool, or a number in its default type. */
        size_t slot;
        const struct function *function;
        struct pipe *pipe;
    };
    const struct number *number;
    struct any *path; /* The field names that follow, as in .A.B. */
    size_t n_path;
};

struct command {
    struct command *next;
    struct expr *first; /* The first operand; the arguments follow it. */
    size_t n_args;
    struct source_span at;
};

struct pipe {
    struct command *first;
    struct source_span at;
    size_t variables[2]; /* The slots that receive the result, or a range's key and item. */
    size_t n_variables;
};

enum node_kind {
    NODE_TEXT,
    NODE_PRINT,
    NODE_SET, /* A pipeline that assigns variables and prints nothing. */
    NODE_IF,
    NODE_WITH,
    NODE_RANGE,
    NODE_TEMPLATE,
    NODE_BREAK,
    NODE_CONTINUE,
};

struct definition;
struct node {
    enum node_kind kind;
    struct node *next;
    struct str text;   /* The literal text, or the name in a NODE_TEMPLATE. */
    struct pipe *pipe; /* May be NULL. */
    struct node *body, *otherwise;
    const struct definition *definition; /* The target of a NODE_TEMPLATE; NULL if undefined. */
    struct source_span at;
};

/* The body of a `define` or `block`, or the unnamed top-level template. */
struct definition {
    struct str name;
    struct node *body;
    size_t n_slots;
    bool blank; /* The body is only white space, so another definition may replace it. */
};

struct template
{
    const char *text; /* A copy of the source text. */
    const struct function *(*function_named)(struct str name);
    size_t line, column;
    struct definition *first;
    /* The definitions other than the top-level `first`, sorted by name. */
    struct definition **named;
    size_t n_named;
};

/* Returns the named definition, the top-level one for "", or NULL. */
const struct definition *definition_named(const struct template *t, struct str name);
/* Gets the line and column of the position `p` in the text. */
void find_line_column(const struct template *t, const char *p, size_t *ret_line,
                      size_t *ret_column);

/* Returns the template function of that name, or NULL. */
const struct function *function_named(struct str name);

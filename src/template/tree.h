// SPDX-License-Identifier: Apache-2.0
/* A parsed template; private to src/template. Names are resolved: functions are pointers, variables
 * places in the frame of the template they belong to (0 is "$"). */
#pragma once
#include "template/function.h"
#include "template/template.h"

/* Where something is in the text; in errors. */
struct place {
    const char *p;
    size_t n;
};

/* A number as written; what it becomes depends on who takes it. */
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
    struct place at;
    struct expr *next; /* the command's next word */
    union {
        struct any value; /* text, bool, number (without context) */
        size_t slot;
        const struct function *function;
        struct pipe *pipe;
    };
    const struct number *number;
    struct any *path; /* .A.B behind it: texts */
    size_t n_path;
};

struct command {
    struct command *next;
    struct expr *first; /* then the arguments */
    size_t n_args;
    struct place at;
};

struct pipe {
    struct command *first;
    struct place at;
    size_t variables[2]; /* set to the value, or what range goes over */
    size_t n_variables;
};

enum node_kind {
    NODE_TEXT,
    NODE_PRINT,
    NODE_SET, /* as NODE_PRINT, of a pipeline with variables */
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
    struct str text;   /* also the name of NODE_TEMPLATE */
    struct pipe *pipe; /* NULL: none */
    struct node *body, *otherwise;
    const struct definition *definition; /* NODE_TEMPLATE; NULL: there is none of the name */
    struct place at;
};

/* What `define` and `block` make; the first is the whole text, and has no name. */
struct definition {
    struct str name;
    struct node *body;
    size_t n_slots;
    bool blank; /* Another definition of the name may take its place. */
};

struct template
{
    const char *text; /* a copy */
    const struct function *(*function_named)(struct str name);
    size_t line, column;
    struct definition *first;
    struct definition **named; /* The others, sorted by name. */
    size_t n_named;
};

const struct definition *definition_named(const struct template *t, struct str name);
/* Line and column of a place. */
void place_find(const struct template *t, const char *p, size_t *ret_line, size_t *ret_column);

/* functions.c. NULL: there is none. */
const struct function *function_named(struct str name);

// SPDX-License-Identifier: Apache-2.0
/* The interpreter that executes a parsed template (tree.h); private to src/template. `struct run`
 * is the state of one rendering. run.c executes the nodes, eval.c evaluates pipelines, and call.c
 * invokes functions. `dot` is the current value of ".". Functions return 0 or a negative errno. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "template/tree.h"

enum {
    OUTPUT_MAX = 64 * 1024 * 1024,
    MEMORY_MAX = 256 * 1024 * 1024,
    STEPS_MAX = 50 * 1000 * 1000,
    RUN_DEPTH_MAX = 5000, /* The nesting limit of templates, blocks and parentheses. */
};

/* Go's missingkey option: the result of reading a key that a map lacks. */
enum missing_key {
    MISSING_IS_NOTHING, /* Go's default */
    MISSING_IS_ZERO,
    MISSING_IS_ERROR,
};

/* A segment of the stack for variables and arguments. Values never move while they are in use. */
struct stack_segment {
    struct stack_segment *prev, *next;
    size_t used, cap;
    struct any items[];
};

struct run {
    struct arena *arena; /* Freed when the rendering ends. */
    struct buf *out;
    struct err *err;
    const struct template *t;
    struct any *frame; /* The variables of the current definition. */
    struct stack_segment *stack;
    struct budget budget;
    enum missing_key missing_key;
    const struct template_inputs *inputs; /* NULL in template_render(). */
    struct arena *keys;                   /* The arena for `missing`. */
    struct strs *missing;
    struct map missing_set;
    bool key_refused;    /* A key exceeds a limit, so further responses cannot help. */
    bool *response_used; /* One flag for each of the responses; NULL without a report. */
    bool read_secret;    /* From now on any computed value may hold a secret. */
    struct any scratch;
};

/* Sets an error such as "template: 3:14: at <index .A 7>: …" and returns -EINVAL. */
int run_fail(struct run *r, struct source_span at, const char *fmt, ...) printf_like(3, 4);
/* Charges one step. Returns -EINVAL if any limit is exceeded. */
int run_step(struct run *r, struct source_span at);
/* Enters one level of nesting. After a success, call run_leave(). */
int run_enter(struct run *r, struct source_span at);
static inline void run_leave(struct run *r)
{
    budget_leave(&r->budget);
}
/* Pushes `n` nil values on the stack and returns them, or NULL if memory runs out. */
struct any *run_push(struct run *r, size_t n);
void run_pop(struct run *r, size_t n);

/* Executes a definition with `data` as "." and "$". */
int run_definition(struct run *r, const struct definition *d, struct any data);

/* Evaluates a pipeline and assigns its variables. */
int eval_pipe(struct run *r, struct any dot, const struct pipe *p, struct any *ret);

/* A call of a function or method. `receiver` is NULL for a function. `command` has the written
 * arguments, and `piped` is the final argument from a pipeline; either may be NULL. */
struct invocation {
    const struct function *function;
    const struct any *receiver, *piped;
    const struct command *command;
    struct source_span at;
};
int call_invoke(struct run *r, struct any dot, const struct invocation *i, struct any *ret);

/* Evaluates an operand that has no arguments. */
int eval_operand(struct run *r, struct any dot, const struct expr *e, struct any *ret);
/* Evaluates an argument for a parameter whose type has the given letter (function.h). */
int eval_argument(struct run *r, struct any dot, const struct expr *e, char type, struct any *ret);
/* Converts `*v` to the type with the given letter, or fails with an error. */
int check_type(struct run *r, struct source_span at, char type, struct any *v);

/* The type of a nil that is stored in an interface {}. Reading a field of it is an error. */
extern const struct any_type any_type_interface;

/* Removes the values of secrets, and the arguments that may hold one, from a function's error
 * message. */
void redact_error(const struct run *r, const struct any *args, size_t n, struct err *err);
/* Returns whether the text may hold a secret: the rendering has read one, and the text is not
 * written out in the template. */
bool may_hold_secret(const struct run *r, struct str text);
/* These two record that the rendering has read a function's response or an environment variable,
 * and set `read_secret` if that may be a secret. */
void record_response_read(struct run *r, const char *function);
void record_variable_read(struct run *r, const char *name);

/* Returns an element of a collection whose element type is `elem`. A nil in an untyped collection
 * becomes a nil interface, which differs from a missing value. */
static inline struct any any_wrap_nil(const struct any_type *elem, struct any v)
{
    return v.type || elem ? v : (struct any){.type = &any_type_interface};
}

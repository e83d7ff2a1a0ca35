// SPDX-License-Identifier: Apache-2.0
/* One rendering; private to src/template. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "template/tree.h"

enum {
    OUTPUT_MAX = 64 * 1024 * 1024,
    MEMORY_MAX = 256 * 1024 * 1024,
    STEPS_MAX = 50 * 1000 * 1000,
    RUN_DEPTH_MAX = 5000, /* of templates, blocks and parentheses in each other */
};

enum missing_key {
    MISSING_IS_NOTHING, /* Go's default */
    MISSING_IS_ZERO,
    MISSING_IS_ERROR,
};

/* Variables and arguments; what is in use never moves. */
struct stack_part {
    struct stack_part *prev, *next;
    size_t used, cap;
    struct any items[];
};

struct run {
    struct arena *arena; /* of this rendering alone */
    struct buf *out;
    struct err *err;
    const struct template *t;
    const struct definition *definition;
    struct any *frame; /* variables of `definition` */
    struct stack_part *stack;
    struct budget budget;
    enum missing_key missing_key;
    const struct template_world *world; /* NULL: data of the command line */
    struct arena *keys;                 /* of `missing` */
    struct strs *missing;
    struct map missing_set;
    bool key_refused;  /* A key exceeds a limit, which no answer will change. */
    bool *answer_used; /* One for each of the world's answers; NULL without a report. */
    bool read_secret;  /* From now on any computed value may hold a secret. */
    struct any scratch;
};

/* "template: 3:14: at <index .A 7>: …"; -EINVAL. */
int run_fail(struct run *r, struct place at, const char *fmt, ...) printf_like(3, 4);
/* One more step; -EINVAL at a limit. */
int run_step(struct run *r, struct place at);
int run_enter(struct run *r, struct place at); /* then run_leave() */
static inline void run_leave(struct run *r)
{
    budget_leave(&r->budget);
}
/* Room for n values, which are nil. NULL: memory is short. */
struct any *run_push(struct run *r, size_t n);
void run_pop(struct run *r, size_t n);

int run_definition(struct run *r, const struct definition *d, struct any data);

/* eval.c. What a pipeline gives; its variables are set. */
int eval_pipe(struct run *r, struct any dot, const struct pipe *p, struct any *ret);

/* call.c. `c` has the arguments (NULL: none), `piped` is the last one (NULL: there is none),
 * `receiver` is whose method it is (NULL: a function). */
struct invocation {
    const struct function *function;
    const struct any *receiver, *piped;
    const struct command *command;
    struct place at;
};
int call_invoke(struct run *r, struct any dot, const struct invocation *i, struct any *ret);

/* eval.c. A word that stands alone, and as an argument of the type of that letter. */
int eval_operand(struct run *r, struct any dot, const struct expr *e, struct any *ret);
int eval_argument(struct run *r, struct any dot, const struct expr *e, char type, struct any *ret);
/* types.c. The value as one of the type, or why not. */
int check_type(struct run *r, struct place at, char type, struct any *v);

/* What a nil inside of an "anything" is: it has no fields. */
extern const struct any_type any_type_interface;

/* redact.c. Takes the values of secrets, and the arguments that may hold one, out of the error of a
 * function. */
void redact_error(const struct run *r, const struct any *args, size_t n, struct err *err);
/* Returns whether the text may hold a secret: the rendering has read one, and the text is not
 * written out in the template. */
bool may_hold_secret(const struct run *r, struct str text);
/* Notes that the rendering has read the answer of a function, or an environment variable. */
void note_answer_read(struct run *r, const char *function);
void note_variable_read(struct run *r, const char *name);

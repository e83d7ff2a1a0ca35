// SPDX-License-Identifier: Apache-2.0
/* How a function of templates is written. A file fn_<what>.c has functions and a table of them,
 * sorted by name, and the table a line in fn_tables.h:
 *
 *     static int fn_repeat(const struct call *c, struct any *ret)
 *     {
 *         cleanup_buf struct buf b = {0};
 *         if (c->args[0].i < 0)
 *             return call_fail(c, "negative count");
 *         if (call_room(c, c->args[1].s.n, (size_t)c->args[0].i) < 0)
 *             return -EINVAL;
 *         for (int64_t i = 0; i < c->args[0].i; i++)
 *             buf_add_str(&b, c->args[1].s);
 *         return call_text(c, &b, ret);
 *     }
 *     const struct function fn_strings[] = {{"repeat", "is", fn_repeat}, …, {0}};
 *
 * A function is pure: no file, no clock, no random numbers but what is below. */
#pragma once
#include "base/err.h"
#include "template/value.h"

struct call;
typedef int function_cb(const struct call *c, struct any *ret);

struct function {
    const char *name;
    /* Go's types of the parameters, a letter each; the engine checks and converts the arguments, so
     * that a function finds what it asks for:
     *   s string   b bool   i int   l int64   u uint64   f float64   t time.Time   d time.Duration
     *   v anything, nil included
     *   L []interface {}   S []string   M map[string]interface {}   (nil comes as an empty one of
     * the type) A last "*" says that any number of the last one may come, none included. */
    const char *takes;
    function_cb *run; /* 0, or what call_fail() gave, -ENOMEM */
};

struct run; /* one rendering */

struct call {
    struct arena *arena; /* for results */
    const char *name;    /* the one in the table, so that one function may do for several */
    const struct any *args;
    size_t n;
    struct run *run;
};

/* ---- results ---- */

/* The error's text as Go's function would return it; the engine adds place and function. -EINVAL.
 */
int call_fail(const struct call *c, const char *fmt, ...) printf_like(2, 3);
/* What buf has as a text. -ENOMEM when the buffer had failed. */
int call_text(const struct call *c, struct buf *b, struct any *ret);
/* A copy of the text. */
int call_str(const struct call *c, struct str s, struct any *ret);
/* A NUL-terminated copy. NULL: memory is short. */
const char *call_strz(const struct call *c, struct str s);
/* May n pieces of `size` bytes be made? Ask before what an argument can make large. 0; -EINVAL,
 * and the error is set. Loops that do more than their arguments' length ask call_steps(). */
int call_room(const struct call *c, size_t size, size_t n);
int call_steps(const struct call *c, size_t n);

/* ---- the world ---- */

nsec_t call_now(const struct call *c);
const char *call_zone(const struct call *c); /* "UTC" or "Local" */
/* Sets `*ret` to the borrowed value of an environment variable, or to NULL if there is none. */
int call_env(const struct call *c, struct str name, const char **ret);
/* n bytes nobody can guess. */
int call_random(const struct call *c, void *ret, size_t n);
/* What a source says of a key ("nomadVar nomad/jobs/api"; words are put together and quoted as
 * needed): 1 and *ret, which is null where the source has none; 0: not known yet, the key is noted
 * as missing, and the function returns its type's zero value, so that the rendering goes on and
 * finds the next ones. -ENOMEM, -EINVAL. */
int call_answer(const struct call *c, const char *function, const struct str *words, size_t n,
                struct val *ret);
/* For those who go on waiting though there is an answer, as `key` does for a key that is not there.
 */
int call_wait(const struct call *c, const char *function, const struct str *words, size_t n);
/* The text that a template of this name (define, block) gives for `data`; "": the whole one.
 * -EINVAL with the error set. */
int call_template(const struct call *c, struct str name, struct any data, struct buf *out);
/* Calls another function by its name, with its checks. */
int call_function(const struct call *c, const char *name, const struct any *args, size_t n,
                  struct any *ret);
/* One thing of this rendering that functions share (consul-template's scratch): nil at first. */
struct any *call_scratch(const struct call *c);

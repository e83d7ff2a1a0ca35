// SPDX-License-Identifier: Apache-2.0
/* The interface for implementing template functions. Each file in functions/ defines some functions
 * and a table of them, sorted by name, which is listed in functions/tables.h. For example:
 *
 *   static int fn_repeat(const struct call *c, struct any *ret)
 *   {
 *       cleanup_buf struct buf b = {0};
 *       if (c->args[0].i < 0)
 *           return call_fail(c, "negative count");
 *       if (call_check_size(c, c->args[1].s.n, (size_t)c->args[0].i) < 0)
 *           return -EINVAL;
 *       for (int64_t i = 0; i < c->args[0].i; i++)
 *           buf_add_str(&b, c->args[1].s);
 *       return call_text(c, &b, ret);
 *   }
 *   const struct function fn_strings[] = {{"repeat", "is", fn_repeat}, …, {0}};
 *
 * A function must be pure: it gets files, the time and random numbers only through the call_*()
 * functions below. */
#pragma once
#include "base/err.h"
#include "template/value.h"

struct call;
typedef int function_cb(const struct call *c, struct any *ret);

struct function {
    const char *name;
    /* The Go types of the parameters, one letter each. The engine checks and converts the arguments
     * before the call.
     *   s string   b bool   i int   l int64   u uint64   f float64
     *   t time.Time   d time.Duration   v any value, including nil
     *   L []interface {}   S []string   M map[string]interface {}
     * For L, S and M, nil is passed as an empty value. A final "*" makes the last parameter
     * variadic: it may occur any number of times, or not at all. */
    const char *params;
    function_cb *run; /* Returns 0, -ENOMEM, or the result of call_fail(). */
};

struct run; /* The state of one rendering; see run.h. */

struct call {
    struct arena *arena; /* Results are allocated here. */
    const char *name;    /* The name in the table, so that one callback can serve several names. */
    const struct any *args;
    size_t n;
    struct run *run;
};

/* ---- results ---- */

/* Sets the error message, worded like that of the Go function, and returns -EINVAL. The engine adds
 * the position and the function's name. */
int call_fail(const struct call *c, const char *fmt, ...) printf_like(2, 3);
/* Sets `*ret` to a copy of the buffer's content. Returns -ENOMEM if the buffer has failed, or
 * -EINVAL if it is too large. */
int call_text(const struct call *c, struct buf *b, struct any *ret);
/* Sets `*ret` to a copy of `s`. */
int call_str(const struct call *c, struct str s, struct any *ret);
/* Returns a NUL-terminated copy, or NULL if memory runs out. */
const char *call_strz(const struct call *c, struct str s);
/* Checks that a result of `n` items of `size` bytes is within the limit. Call this before building
 * a result whose size an argument controls. Returns 0, or -EINVAL with the error set. */
int call_check_size(const struct call *c, size_t size, size_t n);
/* Charges `n` steps, and fails like call_check_size(). Call this in loops that do more work than
 * the length of their arguments. */
int call_steps(const struct call *c, size_t n);

/* ---- external inputs ---- */

nsec_t call_now(const struct call *c);
const char *call_zone(const struct call *c); /* "UTC" or "Local" */
/* Sets `*ret` to the borrowed value of an environment variable, or to NULL if there is none. */
int call_env(const struct call *c, struct str name, const char **ret);
/* Fills `ret` with `n` cryptographically secure random bytes. */
int call_random(const struct call *c, void *ret, size_t n);
/* Looks up the response for the key that consists of `function` and `words` (see template.h).
 * Returns 1 and sets `*ret`, which is null if the object does not exist. Returns 0 if there is no
 * response yet, and records the key as missing; the function should then return its type's zero
 * value, so that rendering continues and discovers further keys. May also return -ENOMEM or
 * -EINVAL. */
int call_lookup(const struct call *c, const char *function, const struct str *words, size_t n,
                struct val *ret);
/* Records the key as missing although it has a response, so that the template keeps waiting. `key`
 * does this until the Consul key exists. */
int call_wait(const struct call *c, const char *function, const struct str *words, size_t n);
/* Renders the named template (from `define` or `block`) with `data` into `out`. The name "" is the
 * top-level template. On failure, returns -EINVAL with the error set. */
int call_template(const struct call *c, struct str name, struct any data, struct buf *out);
/* Calls another template function by name, with the usual argument checks. */
int call_function(const struct call *c, const char *name, const struct any *args, size_t n,
                  struct any *ret);
/* Returns the rendering's storage for consul-template's `scratch`, which is initially nil. */
struct any *call_scratch(const struct call *c);

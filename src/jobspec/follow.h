// SPDX-License-Identifier: Apache-2.0
/* Lets a job take its software version from a Nomad variable. A job "follows" a variable by writing
 * `{{ path }}` in Docker's `image` or in an artifact's `source`; in other fields, {{…}} is plain
 * text. The server calls follow_resolve() when a job is submitted and follow_refresh() when
 * variables change. The stored job has the substituted values, so other code need not know of this
 * feature, and keeps the original texts in `follows`. All functions are pure. */
#pragma once
#include "model/job.h"

/* The limits on the number of variable references in a job, and on a value's size in bytes. */
enum { FOLLOW_PATHS_MAX = 1000, FOLLOW_VALUE_MAX = 4096 };

/* The caller's callbacks for reading variables. */
struct follow_values {
    /* Returns the value at that path, in `a`, or NULL; then *ret_why may give the reason.
     * *ret_index is the index of its last change. Variables whose paths are in `hidden`, which has
     * a space before and after each path, count as missing. */
    const char *(*find)(void *ctx, struct arena *a, const char *path, const char *hidden,
                        uint64_t *ret_index, const char **ret_why);
    /* A path can refer to two variables: the one at that path and its parent. Returns the path of
     * the one that the job's submitter may not read, or NULL. The job must never follow that
     * variable, even if it is created later. */
    const char *(*unreadable)(void *ctx, struct arena *a, const char *path);
    void *ctx;
    uint64_t index; /* The Raft index of the state that the callbacks read. */
};

/* Returns whether follow_resolve() would read a variable for this job. */
bool follow_reads_variables(const struct job *j);
/* Calls `visit` with each path that the job follows and the `hidden` list that applies to it, until
 * `visit` returns nonzero. Skips the fields that `current`, which may be NULL, follows in the same
 * way. Returns the last result or -ENOMEM. */
int follow_each_new_path(struct arena *a, const struct job *j, const struct job *current,
                         int (*visit)(void *ctx, const char *path, const char *hidden), void *ctx);
/* Substitutes the values in a job that a user submitted or that was derived from a stored one. A
 * field that already follows a variable keeps doing so if its text still matches the original
 * pattern. References that cannot be resolved are reported in `errors`. Returns 0 or -ENOMEM. */
int follow_resolve(struct arena *a, struct job *j, const struct follow_values *v,
                   struct strs *errors);
/* Sets `*ret` to a copy of a stored job with the values that have changed since, or to NULL if none
 * has. A field whose variable was deleted keeps its value. Returns 0 or -ENOMEM. */
int follow_refresh(struct arena *a, const struct job *j, const struct follow_values *v,
                   struct job **ret);

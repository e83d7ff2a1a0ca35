// SPDX-License-Identifier: Apache-2.0
/* Versions that come from a variable: `{{ path }}` in docker's `image` and in the `source` of an
 * artifact. The job has the texts with their values, so nobody else needs to know of this, and
 * remembers in `follows` how they were written. Elsewhere {{…}} is the text that it is. Pure. */
#pragma once
#include "model/job.h"

/* The most places in one job that name a variable, and the most bytes of one value. */
enum { FOLLOW_PATHS_MAX = 1000, FOLLOW_VALUE_MAX = 4096 };

struct follow_values {
    /* Returns the value at that path, in `a`, or NULL; then *ret_why may give the reason.
     * *ret_index is the index of its last change. Variables whose paths are in `hidden`, which has
     * a space before and after each path, count as missing. */
    const char *(*find)(void *ctx, struct arena *a, const char *path, const char *hidden,
                        uint64_t *ret_index, const char **ret_why);
    /* A path names two variables: itself and its parent. Returns the one that the job's submitter
     * may not read, or NULL. It may not exist yet, and the job must never follow it. */
    const char *(*unreadable)(void *ctx, struct arena *a, const char *path);
    void *ctx;
    uint64_t index; /* of the state that they are from */
};

/* Returns whether follow_settle() would read a variable for this job. */
bool follow_reads_variables(const struct job *j);
/* Calls `visit` with each path that the job follows and the `hidden` that applies to it, until that
 * returns other than 0. Places that `current` follows in the same way are left out; it may be NULL.
 * Returns the last result or -ENOMEM. */
int follow_each_new_path(struct arena *a, const struct job *j, const struct job *current,
                         int (*visit)(void *ctx, const char *path, const char *hidden), void *ctx);
/* Of a job that comes from a user, or is made from a stored one: puts values in, and keeps what it
 * follows already as long as the text is one that could have come of it. What there is no value
 * for goes to `errors`. -ENOMEM. */
int follow_settle(struct arena *a, struct job *j, const struct follow_values *v,
                  struct strs *errors);
/* A copy of a stored job with what has changed since; NULL in *ret: nothing has. A value that has
 * gone stays as it was. -ENOMEM. */
int follow_look(struct arena *a, const struct job *j, const struct follow_values *v,
                struct job **ret);

// SPDX-License-Identifier: Apache-2.0
/* Lets a job take its software version from a Nomad variable. A job "follows" a variable by naming
 * it in a container's `image` or in an artifact's `source`, `options` or `headers`; in other
 * fields, {{…}} is plain text:
 *
 *   image = "web:{{ deployments/web }}"
 *
 * This path refers to the variable deployments/web or, if that does not exist, to the item "web" of
 * the variable deployments. The stored job has the substituted text, such as "web:1.4", so other
 * code need not know of this feature. The original text is kept in job.follows.
 *
 * The server (server/follow.h) calls follow_resolve() when a job is submitted, and follow_refresh()
 * when variables change. All functions are pure. */
#pragma once
#include "base/err.h"
#include "model/job.h"

/* The limits on the number of variable references in a job, and on a value's size in bytes. */
enum { FOLLOW_PATHS_MAX = 1000, FOLLOW_VALUE_MAX = 4096 };

/* The caller's callbacks for reading variables. */
struct follow_values {
    /* Returns the value that `path` refers to, allocated in `a`, and sets *ret_index to the
     * variable's modify index. Returns NULL if there is no value, and may then set *ret_why.
     * `hidden` lists variables that must be treated as missing, in the form " a/b c/d ". */
    const char *(*find)(void *ctx, struct arena *a, const char *path, const char *hidden,
                        uint64_t *ret_index, const char **ret_why);
    /* The path "a/b" can refer to the variable a/b or to the variable a. Returns whichever of the
     * two the job's submitter may not read, or NULL. The result is stored with the job and passed
     * to `find` in `hidden`, so the job never follows that variable, even if it is created
     * later. */
    const char *(*unreadable)(void *ctx, struct arena *a, const char *path);
    void *ctx;
    uint64_t index; /* The Raft index of the state that the callbacks read. */
};

/* Returns whether follow_resolve() would read a variable for this job. */
bool follow_reads_variables(const struct job *j);
/* Calls `visit` for each path that `j` follows, so that the caller can check permissions. `hidden`
 * is as for follow_values.find. Fields with the same references as in `current`, the stored version
 * of the job or NULL, are skipped. Stops at the first nonzero result of `visit` and returns it;
 * otherwise returns 0 or -ENOMEM. */
int follow_each_new_path(struct arena *a, const struct job *j, const struct job *current,
                         int (*visit)(void *ctx, const char *path, const char *hidden), void *ctx);
/* Replaces the references in `j` by their values, and updates j->follows. A job that was derived
 * from a stored one has no references left. Its field keeps following as long as the text fits the
 * original: "web:1.4" fits "web:{{ deployments/web }}", but "api:1.4" does not. References that
 * cannot be resolved are reported in `errors`. Returns 0 or -ENOMEM. */
int follow_resolve(struct arena *a, struct job *j, const struct follow_values *v,
                   struct strs *errors);
/* Checks whether the variables that the stored job `j` follows have changed. If so, sets `*ret` to
 * a copy of the job with the new values, and otherwise to NULL. A field whose variable was deleted
 * keeps its value. Returns 0 or -ENOMEM. */
int follow_refresh(struct arena *a, const struct job *j, const struct follow_values *v,
                   struct job **ret);
/* Calls job_note_reverted_releases() of model/release.h with what the variables name now. */
int follow_note_revert(struct arena *a, struct job *j, const struct job *undone,
                       const struct follow_values *v);
/* Returns -EINVAL if a new value has made an artifact's `checksum` option invalid. Call this for
 * the result of follow_refresh(), which does not pass through job validation. */
int follow_check_checksums(const struct job *j, struct err *err);

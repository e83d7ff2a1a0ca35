// SPDX-License-Identifier: Apache-2.0
/* Remembers which releases of a job that follows variables (jobspec/follow.h) were reverted, so
 * that they are not deployed again. A task's software has parts: number 0 is its image, and its
 * artifacts follow. A release consists of all texts of one part. The digest of a reverted one is an
 * entry of job.follows. All functions are pure, and those that return text return NULL if memory is
 * short. */
#pragma once
#include "model/job.h"

enum { REVERTED_FOLLOWS_FORMAT = 12 }; /* From this format on, a revert remembers the release. */

/* Returns the task's image if that can follow a variable, and otherwise NULL. */
const struct val *task_followed_image(const struct task *t);
const char *release_digest(struct arena *a, const struct task *t, size_t part);
/* Returns the key in job.follows. `task_name` has the form "group/task". */
const char *release_key(struct arena *a, const char *task_name, size_t part);

/* Gives a submitted job the stored job's follows if they differ only in their reverted releases.
 * Returns 0 or -ENOMEM. */
int job_adopt_reverted_releases(struct arena *a, struct job *j, const struct job *stored);

struct release_offers {
    /* Returns the digest of the release that the variables name now. */
    const char *(*find)(void *ctx, const char *task_name, const struct task *t, size_t part);
    void *ctx;
};
/* Records in `j`, an older version that replaces `undone`, the releases that the revert removes. If
 * `offers` is not NULL, only those that the variables name are recorded. Returns 0 or -ENOMEM. */
int job_note_reverted_releases(struct arena *a, struct job *j, const struct job *undone,
                               const struct release_offers *offers);

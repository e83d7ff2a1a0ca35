// SPDX-License-Identifier: Apache-2.0
/* Measures parts of a job, for the size limits in limits.c and the cost estimates in cost.c. Start
 * with a zeroed job_size and add objects to it. Counting stops once a limit for a whole job is
 * exceeded, which bounds the work. Pure. */
#pragma once
#include "model/job.h"

struct job_size {
    /* The numbers of nested blocks, of list and map values, and of string bytes. */
    size_t blocks, values, text_bytes;
    /* Receives the message if a limit is exceeded. It may be NULL. */
    struct err *err;
};

/* Adds the size of `obj`, which has the field table `s`, including everything nested in it. */
void job_size_add(struct job_size *z, const struct schema *s, const void *obj);
/* Adds the size of the task's driver `config`. */
void job_size_add_config(struct job_size *z, const struct task *t);

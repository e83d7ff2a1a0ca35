// SPDX-License-Identifier: Apache-2.0
/* Measures the parts of a job. The counting ends at the limits of a whole job (limits.c). */
#pragma once
#include "model/job.h"

struct job_size {
    size_t blocks, values, text_bytes;
    struct err *err;
};

void job_size_add(struct job_size *z, const struct schema *s, const void *obj);
void job_size_add_config(struct job_size *z, const struct task *t);

// SPDX-License-Identifier: Apache-2.0
/* Fetches and formats the servers' diagnoses (model/diagnosis.h), for `job why` and `node why` and
 * for the commands that show or monitor a job. Results live in the command's arena. */
#pragma once
#include "cli/internal.h"
#include "model/diagnosis.h"

const char *job_diagnosis_path(struct cli *c, const char *ns, const char *job_id);
/* Returns NULL, and prints nothing, if the servers are too old or refuse the request. */
const struct diagnosis *try_job_diagnosis(struct cli *c, const char *ns, const char *job_id);

/* Returns the line that names the health and the root cause. */
const char *diagnosis_headline(struct cli *c, const struct diagnosis *d);
/* Returns the lines that follow a cause's summary, each with a line feed before it. */
const char *cause_details(struct cli *c, const struct cause *cause, bool with_logs);
/* Returns the present cause that the headline names, or NULL. */
const struct cause *diagnosis_headline_cause(const struct diagnosis *d);
/* Returns the headline and the details of that cause. */
const char *diagnosis_text(struct cli *c, const struct diagnosis *d, bool with_logs);
/* Prints that text under a title, if `d` is not NULL and has a present cause. */
void say_diagnosis_section(struct cli *c, const struct diagnosis *d);

/* Returns the diagnosis if that version of the job needs attention, or else NULL. UINT64_MAX stands
 * for any version. */
const struct diagnosis *find_job_problem(struct cli *c, const char *ns, const char *job_id,
                                         uint64_t version);
/* Prints such a diagnosis, unless it is NULL or its summary is `*last`, which is then updated. */
void say_new_problem(struct cli *c, const struct diagnosis *d, const char **last);

/* Appends the last lines of the task's stderr, or of its stdout if stderr is empty. Each has a line
 * feed before it. Nothing is appended if the log cannot be read. */
void append_last_log_lines(struct cli *c, struct buf *to, const struct uuid *alloc,
                           const char *task);

// SPDX-License-Identifier: Apache-2.0
/* Job files: HCL2 text to a Job, defaults as Nomad's servers and clients set them, and validation.
 * Everything lives in the arena given. */
#pragma once
#include "base/err.h"
#include "hcl/hcl.h"
#include "model/job.h"

/* The file's one `job` block, decoded by the field tables; not canonical yet. Errors name file,
 * line and column, show the line and suggest the nearest known name. What is not supported
 * (Connect, Enterprise) is refused by name. */
int jobspec_parse_hcl(struct arena *a, const char *filename, struct str text,
                      const struct hcl_options *opts, struct job **ret, struct err *err);

/* Also adds the address of each field that the file sets to `given`, for job_json_as_given(). */
int jobspec_parse_hcl_noting(struct arena *a, const char *filename, struct str text,
                             const struct hcl_options *opts, struct objs *given, struct job **ret,
                             struct err *err);
/* Writes the job as Nomad's parser returns it, without the defaults of the fields that the file
 * does not set. It sorts `given`. */
void job_json_as_given(const struct job *j, struct objs *given, struct buf *out);

/* The same of JSON: `{"Job": {…}}` or the job itself as the API has it, or the JSON form of a job
 * file, `{"job": {"name": {…}}}`. Fields that nobody knows are left out and noted. */
int jobspec_parse_json(struct arena *a, const char *filename, struct str text,
                       const struct hcl_options *opts, struct strs *unknown, struct job **ret,
                       struct err *err);

/* A node pool or namespace in JSON. With the names of a specification file it is written as one, in
 * HCL, to *out: `{"node_pool": {"name": {…}}}`, or a namespace's settings. *out stays empty where
 * it is the API's JSON. `block` as the file has it around the settings; may be NULL. */
int jobspec_spec_of_json(const char *filename, struct str text, const struct schema *s,
                         const char *block, struct buf *out, struct err *err);
/* A namespace whose list of allowed node pools is there and empty allows its default pool alone;
 * the struct does not tell that from no list, which allows all. So the list gets that pool's name.
 * -ENOMEM. */
struct namespace;
int jobspec_no_pools(struct arena *a, struct str json, struct namespace *n);
/* -EOPNOTSUPP with a text if one of the fields that the schema does not know is refused by name. */
int jobspec_refuse_fields(const struct schema *s, const struct strs *unknown, struct err *err);

/* The job as a job file; reading it gives the same job. Defaults are left out. -ENOMEM. */
int job_print_hcl(const struct job *j, struct buf *out);

/* Checks the size of a job that is being submitted, before any other work is done on it; a job file
 * is checked when it is read. A stored job is exempt, so that it can still be scaled and stopped.
 * Accepts NULL. -EINVAL with a text that names the limit. */
int job_check_limits(const struct job *j, struct err *err);
/* Checks what the allocations of a canonical job will cost the servers and the nodes. -EINVAL with
 * a text that names the limit. */
int job_check_cost(const struct job *j, struct err *err);
/* The same for a child of the job that has this count in each group, unless that is 0, and this
 * further `meta`. */
int job_check_child_cost(const struct job *j, int64_t count, const struct smap *meta,
                         struct err *err);

/* Gives the namespace to the vault blocks without one. Returns whether it has changed the job. */
bool job_fill_vault_namespaces(struct job *j, const char *ns);

/* Turns the Update of a job that was read from the API back into an update block, or into none. */
int job_expand_update(struct arena *a, struct job *j);

/* Fills in every default that depends on other fields: names, restart and reschedule policies by
 * job type, inherited update/migrate/restart blocks, artifact destinations. Idempotent. -ENOMEM. */
int job_canonicalize(struct arena *a, struct job *j);

/* Fills in the rest of a canonical job's own Update, for callers that expect every field. */
void job_complete_update(struct job *j);

/* Gives their defaults to the fields that Nomad's Go library sends empty, so that the job equals
 * the one from its file. Earlier releases stored such fields empty. If `stored`, which may be NULL,
 * is such a job, nothing is filled in: submitting it again must not replace its allocations. */
void job_fill_blanks(struct job *j, const struct job *stored);

/* Everything that is wrong with a canonical job, one text each, outermost first; after 100 texts,
 * one says that there are more. A job that exceeds the budget for validation gets a text that names
 * the limit. -ENOMEM. */
int job_validate(struct arena *a, const struct job *j, struct strs *ret_errors);
/* The same of its priority, which servers limit. */
enum { JOB_PRIORITY = 50, JOB_PRIORITY_MAX = 100 }; /* unless they are told otherwise */
int job_check_priority(struct arena *a, const struct job *j, int64_t max, struct strs *ret_errors);
/* What is accepted but not acted upon yet, or probably not meant. */
int job_warnings(struct arena *a, const struct job *j, struct strs *ret_warnings);
/* "N error(s) occurred:\n\n\t* ...": how Nomad prints a list of errors. NULL for none. */
const char *job_errors_text(struct arena *a, const struct strs *errors);
/* Returns as many whole errors as fit into a struct err, and the number of the others. */
const char *job_errors_summary(struct arena *a, const struct strs *errors);
const char *job_warnings_text(struct arena *a, const struct strs *warnings);
/* One more in such a text, which may be empty. */
const char *job_warnings_add(struct arena *a, const char *text, const char *warning);

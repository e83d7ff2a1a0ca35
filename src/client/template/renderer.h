// SPDX-License-Identifier: Apache-2.0
/* Renders a task's templates in a nomad-render process (client/render/render.h) and writes the
 * results to their destinations. Fill in a render_job and call render_step() until it has finished.
 * The code reads and writes files, so it runs on the thread pool, but it never waits for that
 * process. */
#pragma once
#include "base/budget.h"
#include "base/child.h"
#include "client/env/alloc_file.h"
#include "client/render/render.h"
#include "client/task/task_path.h"

/* The limit on the total size of a task's env templates. Linux gives a program 2 MiB for its
 * arguments and environment, unless its stack is enlarged. */
enum { RENDER_ENV_MAX = 2 << 20 };

/* Hashes of a rendering's inputs and of its output. 0 means unknown. */
struct render_marks {
    uint64_t inputs, output;
};
extern const struct schema render_marks_schema;

/* One template to render, with its paths interpolated. */
struct render_file {
    struct render_template t;
    /* The path of the template's text, as input for task_path(), or NULL if `t` has the text. */
    const char *source;
    const char *dest; /* The destination, resolved by task_path(). */
    struct alloc_file_owner own;
    const char *env_name; /* With `env = true`, the destination as the job has it; else NULL. */
    /* Except for credentials, the values are those of an earlier rendering. */
    bool has_last_inputs;
    /* The marks of the existing file, which is not rewritten if it is unchanged. */
    struct render_marks known;
    /* Unless this is NULL, the new marks go to the memory file of this name before the destination
     * is replaced. */
    const char *intent_name;
    bool has_intent; /* That memory file has been written. */
    /* The result is one of `missing`, `error`, or `marks` together with `output`. */
    struct strs missing;     /* The keys that have no value yet. */
    struct strs secret_keys; /* Those of `missing` that must not be shown, in the same order. */
    struct strs used;        /* The keys whose values the last run has read. */
    const char *error;
    struct render_marks marks;
    struct str output;
};

struct render_job {
    const char *program; /* The path of nomad-render. */
    struct alloc_dir dir;
    struct task_root root;
    bool any_file;                 /* `file` and `source` may read any file on the host. */
    int64_t secrets_mb;            /* The size limit of the task's secrets/, or 0 for none. */
    struct render_request request; /* render_step() fills in its templates. */
    struct render_file *files;
    size_t n;
    struct budget *inputs; /* From render_input_budget(), with the values already charged. */
    /* No run of nomad-render begins after this monotonic time. 0 means RENDER_SECONDS from the
     * start. */
    nsec_t deadline;
    /* render_step() sets this if RENDER_MINIMAL_FLAG does not suffice for the templates. A caller
     * that passes it to their next job saves a run. */
    bool needs_libraries;
    /* These are zero at first, and belong to render_step(). */
    struct child child;
    nsec_t child_deadline;
    struct budget outputs;
    unsigned rounds;
};

/* Returns the budget for all that one job reads: sources, files and values. */
struct budget render_input_budget(void);

enum { RENDER_WAITS = 1 };
/* Advances the job. Returns 0 when each file has its result, or a negative errno if the whole job
 * has failed. After RENDER_WAITS, call it again when child.pidfd is readable or at child_deadline.
 *
 * Keys for files ("file /local/x") are read here, from the task's directory. A template that lacks
 * no value is written, without the set-user-ID, set-group-ID and sticky bits. If its inputs match
 * `known`, it counts as unchanged even if it uses the time or random numbers. */
int render_step(struct arena *a, struct render_job *j, struct err *err);
/* Kills nomad-render, for a job that is abandoned after RENDER_WAITS. */
void render_abort(struct render_job *j);

// SPDX-License-Identifier: Apache-2.0
/* A task's templates, rendered by a process of their own and written to where they belong.
 * It reads and writes files, so it is for the thread pool, but it never waits for that process. */
#pragma once
#include "base/budget.h"
#include "base/child.h"
#include "client/env/alloc_file.h"
#include "client/render/render.h"
#include "client/task/task_path.h"

/* The bytes of all env templates of a task. Linux gives a program 2 MiB for its arguments and
 * environment, unless its stack is enlarged. */
enum { RENDER_ENV_MAX = 2 << 20 };

/* What a template was made of and what came of it, as hashes; 0: not known. */
struct render_marks {
    uint64_t inputs, output;
};

/* One template, as the job has it with its paths replaced. */
struct render_file {
    struct render_template t;
    const char *source; /* task_path(); NULL: the text is there */
    const char *dest;   /* likewise */
    struct alloc_file_owner own;
    const char *env_name; /* With `env = true`, the destination as the job has it; else NULL. */
    bool has_last_inputs; /* The answers are those of an earlier rendering, but for credentials. */
    struct render_marks known; /* of what is in place: the same is not written again */
    /* What came of it: one of missing, error, and marks with the output. */
    struct strs missing;     /* keys without an answer */
    struct strs secret_keys; /* Those of `missing` that must not be shown, in the same order. */
    struct strs used;        /* The keys whose answers the last round has read. */
    const char *error;
    struct render_marks marks;
    struct str output;
};

struct render_job {
    const char *program; /* nomad-render */
    struct alloc_dir dir;
    struct task_root root;
    bool any_file;             /* `file` and `source` may read all of the host */
    int64_t secrets_mb;        /* What the task's secrets may hold; 0 is no limit. */
    struct render_order order; /* without templates */
    struct render_file *files;
    size_t n;
    struct budget *inputs; /* From render_input_budget(); the answers are charged already. */
    nsec_t
        deadline; /* Monotonic. No round begins after it; 0 means RENDER_SECONDS from the start. */
    /* These are zero at first, and belong to render_step(). */
    struct child child;
    nsec_t child_deadline;
    struct budget outputs;
    unsigned rounds;
};

/* Returns the budget for all that one job reads: sources, files and answers. */
struct budget render_input_budget(void);

/* Keys of files ("file /local/x") are answered here, below the task's directory. A template that
 * misses nothing is written; one whose inputs are known counts as unchanged, whatever time and
 * chance make of it. A negative errno with text: nothing came of any. The set-user-ID, set-group-ID
 * and sticky bits of a mode are dropped.
 *
 * After RENDER_WAITS, call it again when child.pidfd is readable or at child_deadline. */
enum { RENDER_WAITS = 1 };
int render_step(struct arena *a, struct render_job *j, struct err *err);
/* Kills the renderer of a job that is given up while it waits. */
void render_abort(struct render_job *j);

// SPDX-License-Identifier: Apache-2.0
/* The values that templates and secret blocks give to a task's interpolation. */
#include <stdio.h>

#include "base/hash.h"
#include "client/env/memory_file.h"
#include "client/task/task_runner.h"

enum { NAME_SIZE = 64 };

void task_values_set(struct task_runner *tr, struct task_values *to, struct task_values from)
{
    arena_free(to->arena);
    *to = from;
    tr->values_version++;
    task_poll_soon(tr);
}

bool task_values_are_known(const struct task_runner *tr)
{
    OBJS_FOR (const struct template, t, tr->task->templates)
        if (t->envvars && !tr->template_env.arena)
            return false;
    return !tr->task->secrets.n || tr->secrets.arena;
}

/* The file lies beside the task's directory, where it does not count for the task's limit. */
static const char *file_name(const struct task_runner *tr, const char *kind, char ret[NAME_SIZE])
{
    snprintf(ret, NAME_SIZE, ".%s-%016llx", kind,
             (unsigned long long)hash_bytes(tr->task->name, strlen(tr->task->name), 1));
    return ret;
}

void task_values_store(const struct task_runner *tr, const char *kind, const struct schema *s,
                       const void *obj)
{
    char name[NAME_SIZE];
    memory_file_write(&tr->ctx->dir, file_name(tr, kind, name), s, obj);
}

void *task_values_load(const struct task_runner *tr, const char *kind, const struct schema *s,
                       struct arena *a)
{
    char name[NAME_SIZE];
    return a ? memory_file_read(&tr->ctx->dir, file_name(tr, kind, name), s, a) : NULL;
}

void task_values_remove(const struct task_runner *tr, const char *kind)
{
    char name[NAME_SIZE];
    memory_file_remove(&tr->ctx->dir, file_name(tr, kind, name));
}

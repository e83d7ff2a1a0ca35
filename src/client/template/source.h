// SPDX-License-Identifier: Apache-2.0
/* Where values of templates come from. A key is what the engine asks for, written as people see it,
 * too: "nomadVar nomad/jobs/api". All templates of this node that ask for the same in the same
 * scope share one watch; what is known of it, who waits, and whether an answer is news is kept in
 * keys.c. A source is a file and a row of template_sources (sources.c). Loop thread only. */
#pragma once
#include "base/err.h"
#include "client/env/env.h"
#include "model/alloc.h"

struct task_runner;
struct watches;

/* What sources have of their node. */
struct template_place {
    struct client_env *env;
    struct watches *watches; /* client/watch/watch.h */
};

/* A task that asks. */
struct template_asker {
    const struct allocation *alloc; /* ns, job_id, task_group; its job */
    const struct task *task;
    const char *region;
    const struct objs *tokens; /* token_record: its identities as they are now, for token_find() */
    struct task_runner *tr;    /* for what a source keeps by task; NULL in unit tests */
};

struct template_asker template_asker_of(struct task_runner *tr);

struct template_source;
struct template_watch {
    const struct template_source *source;
    const struct template_place *place;
    const char *key; /* with its arguments: template_key_args() */
    void *own;       /* the source's, from begin() to end() */
    /* A source of credentials sets these two, as times of the wall clock. No task starts with an
     * answer after `valid_until`. When the answer changes, `old_until` is the time by which tasks
     * must have the new one. 0 means that there is no such time. */
    nsec_t valid_until, old_until;
    bool ends_with_old_token; /* The answer may be valid, but its successor is being requested. */
    /* A source that distrusts shorter lists keeps the length of its answer here. Until the first
     * answer, it is the length that an earlier agent has rendered. */
    uint32_t length;
};

struct template_source {
    const char *const *functions; /* whose keys it answers: {"nomadVar", "nomadVarList", NULL} */
    /* Writes what the answer depends on besides the key: the namespace, the job whose rights count,
     * the cluster. Where two tasks write the same, one watch serves both. */
    void (*scope)(const struct template_asker *who, const char *key, struct buf *b);
    /* Answers come later, never from inside. The source tries again by itself, forever. A negative
     * errno with text fails the task: only for what no other try would make right. */
    int (*begin)(struct template_watch *w, struct err *err);
    void (*end)(struct template_watch *w); /* nobody asks any more. Frees `own` */
    /* One of the tokens of the task that asks has been replaced. It may be NULL. */
    void (*tokens_changed)(struct template_watch *w);
    /* The task's process has ended, perhaps because its credential was revoked. It may be NULL. */
    void (*doubt)(struct template_watch *w);
};
/* All of them, up to NULL. */
extern const struct template_source *const template_sources[];
extern const struct template_source template_source_nomad, template_source_consul,
    template_source_vault, template_source_plugin, template_source_sockaddr, template_source_env;

/* This is the `scope` of a source whose answers no two tasks share. */
static inline void template_scope_of_task(const struct template_asker *who,
                                          const char *key unused_arg, struct buf *b)
{
    buf_printf(b, "%s %s", UUID_Z(&who->alloc->id), who->task->name);
}

/* One of those who ask, for its rights: another one once that task has gone, so to be called for
 * each request. Valid until the loop goes on. */
const struct template_asker *template_watch_asker(const struct template_watch *w);
/* The answer as JSON (src/template/template.h says what of), "null" where there is nothing of that
 * name; copied. The same text as before is no news. Not from inside begin() or end(). Whoever asked
 * may be gone after it, and with the last one the watch: return at once. */
void template_watch_answer(struct template_watch *w, struct str json);
/* A source that keeps its own copy of the value calls this before it answers. If it returns false,
 * there was no room and end() has been called: return at once. */
bool template_watch_hold(struct template_watch *w, size_t bytes);
/* Reports a value that is too large and calls end(). The next new user begins the watch again. */
void template_watch_refuse(struct template_watch *w);
/* Why there is no answer, or none newer: shown to who waits. "": all is well again. */
void template_watch_trouble(struct template_watch *w, const char *text);

/* The words of a key, its function first; quoted ones as they are meant. -EINVAL, -ENOMEM. */
int template_key_args(struct arena *a, const char *key, struct strs *ret);

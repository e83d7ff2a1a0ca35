// SPDX-License-Identifier: Apache-2.0
/* The interface of the sources from which templates get their values: Nomad, Consul, Vault and
 * others. A key names one value, as a template function with its arguments, such as "nomadVar
 * nomad/jobs/api".
 *
 * All templates on this node that read the same key in the same scope share one template_watch. The
 * source fetches the value and publishes each version; keys.c caches it and notifies the templates.
 * To add a source, list it in sources.c. Use it only on the event loop. */
#pragma once
#include "base/err.h"
#include "client/env/env.h"
#include "model/alloc.h"

struct task_runner;
struct watches;

/* The node's services that sources use. */
struct source_context {
    struct client_env *env;
    struct watches *watches; /* See client/watch/watch.h. */
};

/* A task that reads a key. */
struct template_reader {
    const struct allocation *alloc; /* Includes its job. */
    const struct task *task;
    const char *region;
    const struct objs *tokens; /* The task's current token_record objects, for token_find(). */
    struct task_runner *tr;    /* For sources with per-task state. NULL in unit tests. */
};

struct template_reader template_reader_of(struct task_runner *tr);

struct template_source;
struct template_watch {
    const struct template_source *source;
    const struct source_context *context;
    const char *key; /* Split it into words with template_key_args(). */
    void *state;     /* The source's private state, from begin() to end(). */
    /* A source of credentials sets these two wall-clock times. No task starts with the value after
     * `valid_until`. When the value changes, `old_until` is the time by which tasks must have the
     * new one. 0 means that there is no such time. */
    nsec_t valid_until, old_until;
    /* The value was leased under a replaced token. It may be valid, but its successor is being
     * requested. */
    bool ends_with_old_token;
    /* A source that holds back shorter service lists keeps the current length here. Until the first
     * value, it is the length that an earlier agent has rendered. */
    uint32_t length;
};

struct template_source {
    /* The functions that it serves, such as {"nomadVar", "nomadVarList", NULL}. */
    const char *const *functions;
    /* Appends to `b` whatever the value depends on besides the key, such as the namespace, the job
     * whose permissions apply, or the cluster. Tasks with equal scopes share a watch. */
    void (*scope)(const struct template_reader *reader, const char *key, struct buf *b);
    /* Starts watching. The source publishes values later, never from inside this call, and retries
     * failures indefinitely. A negative errno fails the task, so return one only if no retry could
     * help. */
    int (*begin)(struct template_watch *w, struct err *err);
    /* Stops watching and frees `state`, once no task reads the key. */
    void (*end)(struct template_watch *w);
    /* Optional. Called when a token of the reading task has been replaced. */
    void (*tokens_changed)(struct template_watch *w);
    /* Optional. Checks whether the credential has been revoked. Called when the task's process has
     * exited. */
    void (*verify)(struct template_watch *w);
};
/* All sources, NULL-terminated. */
extern const struct template_source *const template_sources[];
extern const struct template_source template_source_nomad, template_source_consul,
    template_source_vault, template_source_plugin, template_source_sockaddr, template_source_env,
    template_source_timezone;

/* The `scope` function for a source whose values are the same for all tasks of the node. */
static inline void template_scope_of_node(const struct template_reader *reader unused_arg,
                                          const char *key unused_arg, struct buf *b unused_arg)
{
}

/* The `scope` function for a source whose values are never shared between tasks. */
static inline void template_scope_of_task(const struct template_reader *reader,
                                          const char *key unused_arg, struct buf *b)
{
    buf_printf(b, "%s %s", UUID_Z(&reader->alloc->id), reader->task->name);
}

/* Returns one of the tasks that read the key, whose permissions to use. That task may go away, so
 * call this for each request. The result is valid until control returns to the event loop. */
const struct template_reader *template_watch_reader(const struct template_watch *w);
/* Publishes a copy of the value as JSON, in the form that src/template/template.h describes, or
 * "null" if the object does not exist. An unchanged value notifies nobody. Do not call this from
 * begin() or end(). It may end the watch, so return immediately afterwards. */
void template_watch_publish(struct template_watch *w, struct str json);
/* Accounts for the memory of a source's own copy of the value. Call it before publishing. If it
 * returns false, the limit is exceeded and end() has been called, so return immediately. */
bool template_watch_charge(struct template_watch *w, size_t bytes);
/* Reports a value that is too large and calls end(). The next new user begins the watch again. */
void template_watch_refuse(struct template_watch *w);
/* Sets the reason why the value is missing or out of date, which task events show. "" clears it. */
void template_watch_set_error(struct template_watch *w, const char *text);

/* Splits a key into its function and its unquoted arguments. Returns 0, -EINVAL or -ENOMEM. */
int template_key_args(struct arena *a, const char *key, struct strs *ret);

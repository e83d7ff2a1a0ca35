// SPDX-License-Identifier: Apache-2.0
/* Implements `job logs`. This file selects the logs, and log_merge.h reads them. */
#include <curl/curl.h>

#include "base/hash.h"
#include "cli/log_merge.h"
#include "cli/verbs.h"
#include "rpc/messages_stub.h"

#define LIST_TIMEOUT_MS 10000

/* A task that a list of allocations has shown. */
struct known_task {
    struct merged_log *logs[2]; /* Its stdout and stderr, as far as they are read. */
    bool is_live;
};

struct job_logs {
    struct log_merge merge;
    const struct job *job;
    const char *group, *task; /* NULL selects all. */
    bool wants[2], wants_old;
    int64_t tail;
    struct map known; /* known_task by "<allocation> <task>" */
};

/* ---- selection ---- */

static int compare_age(const void *a, const void *b)
{
    const struct alloc_stub *x = *(void *const *)a, *y = *(void *const *)b;
    if (x->create_index != y->create_index)
        return x->create_index < y->create_index ? -1 : 1;
    return strverscmp(nonull(x->name), nonull(y->name));
}

static bool is_of_job(const struct job *j, const struct alloc_stub *a)
{
    const char *rest = has_prefix(a->job_id, j->id) ? a->job_id + strlen(j->id) : NULL;
    return rest && (!*rest || has_prefix(rest, "/periodic-") || has_prefix(rest, "/dispatch-"));
}

static int list_allocations(struct cli *c, const struct job_logs *x, struct objs *ret)
{
    const char *filter = arena_printf(c->arena, "JobID contains %s", json_text(c, x->job->id));
    const char *path =
        job_is_template(x->job)
            ? arena_printf(c->arena, "/v1/allocations?filter=%s", url_escape(c, filter))
            : arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, x->job->id));
    struct objs all;
    const int r = api_get_list(c, &alloc_stub_schema, path, &all);
    *ret = (struct objs){all.items};
    OBJS_FOR (struct alloc_stub, a, all)
        if (is_of_job(x->job, a) && (!x->group || streq(a->task_group, x->group)))
            ret->items[ret->n++] = a;
    if (ret->n > 1)
        qsort(ret->items, ret->n, sizeof(*ret->items), compare_age);
    return r;
}

static bool has_ended(const struct alloc_stub *a)
{
    return a->client_status == ALLOC_COMPLETE || a->client_status == ALLOC_FAILED ||
           a->client_status == ALLOC_LOST;
}

/* The last allocations of a stopped job count as current. */
static bool is_current(const struct job_logs *x, const struct alloc_stub *a)
{
    return !has_ended(a) ||
           (uuid_is_zero(&a->next) && (a->desired_status == ALLOC_RUN || x->job->stop));
}

/* ---- logs ---- */

static void add_logs(struct cli *c, struct job_logs *x, const struct alloc_stub *a,
                     const char *task, struct known_task *to)
{
    static const char *const types[] = {"stdout", "stderr"}, marks[] = "|!";
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        const char *path = arena_printf(c->arena, "/v1/client/fs/logs/%s?task=%s&type=%s",
                                        UUID_Z(&a->id), url_escape(c, task), types[i]);
        const char *label =
            arena_printf(c->arena, "%s %s%s %s %c ", id_short(c, &a->id), nonull(a->task_group),
                         nonull(strrchr(nonull(a->name), '[')), task, marks[i]);
        if (x->wants[i])
            to->logs[i] = log_merge_add(&x->merge, path, one_line(c->arena, label), x->tail);
    }
}

static void update_allocation(struct cli *c, struct job_logs *x, const struct alloc_stub *a)
{
    for (size_t i = 0; i < a->task_states.n; i++) {
        const char *name = a->task_states.items[i].key;
        const struct task_state *s = a->task_states.items[i].value;
        if (!s || (!s->started_at && !s->restarts) || (x->task && !streq(name, x->task)))
            continue;
        const char *key = arena_printf(c->arena, "%s %s", UUID_Z(&a->id), name);
        const bool is_new = !map_get(&x->known, str_of(key));
        struct known_task *t = map_get_or_create(&x->known, key, sizeof(*t));
        if (!t)
            return;
        if (is_new && (x->wants_old || is_current(x, a)))
            add_logs(c, x, a, name, t);
        t->is_live = s->state != TASK_DEAD && !has_ended(a);
    }
}

/* A task that the list lacks has ended too. */
static void update_logs(struct cli *c, struct job_logs *x, const struct objs *allocs)
{
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        update_allocation(c, x, a);
    const struct map_slot *slot;
    for (size_t it = 0; (slot = map_next(&x->known, &it));) {
        struct known_task *t = slot->value;
        for (size_t i = 0; i < ARRAY_LEN(t->logs); i++)
            if (t->logs[i])
                log_merge_set_live(&x->merge, t->logs[i], t->is_live);
        t->is_live = false;
    }
}

/* Tasks that start from now on are shown in full. A longer list is fetched less often. */
static void follow_job(struct cli *c, struct job_logs *x)
{
    x->tail = -1;
    x->wants_old = true;
    size_t listed = 0;
    for (bool is_offline = false; !x->merge.must_stop;) {
        const nsec_t next = now_mono() + NSEC_SEC + (nsec_t)listed * 5 * NSEC_MSEC;
        while (now_mono() < next && !x->merge.must_stop)
            log_merge_step(&x->merge);
        cleanup_arena struct arena *a = arena_new(0);
        struct cli round = *c;
        struct objs allocs;
        round.arena = a ?: c->arena;
        round.connect_to = NULL;
        round.timeout_ms = LIST_TIMEOUT_MS;
        const int r = list_allocations(&round, x, &allocs);
        curl_slist_free_all(round.connect_to);
        if (r == 0)
            update_logs(&round, x, &allocs);
        else if (r == 403)
            x->merge.must_stop = x->merge.has_failed = fail_api(&round, "fetching allocations");
        else if (!is_offline)
            (void)fail(c, "Connection lost, retrying: %s", round.err.text);
        is_offline = r;
        listed = allocs.n;
    }
}

/* ---- the command ---- */

static int check_selection(struct cli *c, const struct job_logs *x)
{
    if (x->group && !job_find_group(x->job, x->group))
        return fail(c, "Job \"%s\" has no group \"%s\"", x->job->id, x->group);
    OBJS_FOR (const struct task_group, g, x->job->task_groups)
        if (!x->task || ((!x->group || streq(g->name, x->group)) && group_find_task(g, x->task)))
            return 0;
    return fail(c, "Job \"%s\" has no task \"%s\"%s", x->job->id, nonull(x->task),
                x->group ? " in that group" : "");
}

static int read_options(struct cli *c, struct job_logs *x)
{
    const char *lines = flag_text(c, "n");
    const bool output = flag_on(c, "stdout"), errors = flag_on(c, "stderr");
    *x = (struct job_logs){.group = flag_text(c, "group"),
                           .task = flag_text(c, "task"),
                           .wants = {output || !errors, errors || !output},
                           .wants_old = flag_on(c, "all"),
                           .tail = flag_on(c, "tail") ? 10 : -1};
    if (lines && (parse_i64(str_of(lines), &x->tail) < 0 || x->tail < 0 || x->tail > INT32_MAX))
        return fail(c, "-n must be a number of lines, not \"%s\"", lines);
    struct job *job;
    const int r = find_job(c, c->args[0], &job);
    if (r)
        return r;
    x->job = job;
    c->ns = job->ns;
    return check_selection(c, x);
}

static int run_job_logs(struct cli *c)
{
    struct job_logs x;
    struct objs allocs;
    int r = read_options(c, &x);
    if (r)
        return r;
    if (list_allocations(c, &x, &allocs))
        return fail_api(c, "fetching allocations");
    log_merge_init(&x.merge, c, flag_on(c, "f"));
    update_logs(c, &x, &allocs);
    if (x.merge.follows)
        follow_job(c, &x);
    else if (list_empty(&x.merge.logs))
        r = fail(c, "No current task of job \"%s\" has started%s", x.job->id,
                 x.known.n ? "; -all includes earlier allocations" : "");
    while (!list_empty(&x.merge.logs) && !x.merge.must_stop)
        log_merge_step(&x.merge);
    log_merge_clear(&x.merge);
    map_free_with_values(&x.known);
    return r || x.merge.has_failed;
}

static const struct flag_def logs_flags[] = {
    {"f", FLAG_BOOL, NULL, "Follow the logs, including those of new allocations, until Ctrl-C"},
    {"tail", FLAG_BOOL, NULL, "Start near the end of each log instead of at its beginning"},
    {"n", FLAG_TEXT, "<lines>", "Number of lines of each log for -tail (default 10)"},
    {"stdout", FLAG_BOOL, NULL, "Print only standard output"},
    {"stderr", FLAG_BOOL, NULL, "Print only standard error"},
    {"group", FLAG_TEXT, "<group>", "Print only the logs of this group"},
    {"task", FLAG_TEXT, "<task>", "Print only the logs of this task"},
    {"all", FLAG_BOOL, NULL, "Include allocations that have been replaced or stopped"},
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command job_logs_commands[] = {
    {"job logs", "<job>", 1, 1, logs_flags, run_job_logs,
     .synopsis = "Print the logs of all tasks of a job",
     .help = "Prints the logs of a job's current allocations, or of the runs of a periodic or "
             "parameterized job. Each line begins with its allocation, group and task, followed by "
             "\"|\" for standard output or \"!\" for standard error.",
     .example = "nomad job logs -f -tail shop"},
    {NULL},
};

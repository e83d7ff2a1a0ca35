// SPDX-License-Identifier: Apache-2.0
/* job scale, eval, allocs. */
#include <errno.h>

#include "cli/verbs.h"
#include "rpc/messages_job.h"
#include "rpc/messages_stub.h"

/* --- scale --- */

/* `read-job-scaling` may read this, but not the job. */
static int find_scale_status(struct cli *c, const char *doing, struct job_scale_status **ret)
{
    const struct job_stub *j;
    int r = find_job_stub(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const char *path = arena_printf(c->arena, "/v1/job/%s/scale", url_escape(c, j->id));
    return api_get(c, &job_scale_status_schema, path, (void **)ret) || !*ret ? fail_api(c, doing)
                                                                             : 0;
}

static int pick_group(struct cli *c, const struct omap *groups, const char **group)
{
    if (!*group && groups->n > 1)
        return fail(c, "Group name required");
    if (!*group && groups->n)
        *group = groups->items[0].key;
    return omap_get(groups, nonull(*group))
               ? 0
               : fail(c, "Group %s not found within job", nonull(*group));
}

static const char *scale_body(struct cli *c, const char *group, int64_t count, uint64_t index)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    jw_obj_begin(&w);
    jw_key(&w, "Count");
    jw_int(&w, count);
    jw_key(&w, "Target");
    jw_obj_begin(&w);
    jw_key(&w, "Group");
    jw_str(&w, group);
    jw_obj_end(&w);
    jw_key(&w, "Message");
    jw_str(&w, "submitted using the Nomad CLI");
    if (index) {
        jw_key(&w, "JobModifyIndex");
        jw_uint(&w, index);
    }
    jw_obj_end(&w);
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}

static int run_scale(struct cli *c)
{
    const char *group = c->n_args == 3 ? c->args[1] : NULL, *text = c->args[c->n_args - 1];
    struct job_register_reply *reply;
    struct job_scale_status *s;
    const char *check = flag_text(c, "check-index");
    uint64_t index = 0;
    int64_t count;
    if (check && parse_u64(str_of(check), &index) < 0)
        return fail(c, "Error parsing check-index value \"%s\": not a number", check);
    if (parse_i64(str_of(text), &count) < 0)
        return fail(c, "Failed to convert count string to int: \"%s\"", text);
    int r = find_scale_status(c, "querying job", &s);
    if (r || (r = pick_group(c, &s->task_groups, &group)))
        return r;
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/job/%s/scale", url_escape(c, s->job_id)),
                 scale_body(c, group, count, index), &job_register_reply_schema, (void **)&reply) ||
        !reply)
        return fail_api(c, "submitting scaling request");
    say_warnings(c, reply->warnings);
    if (flag_on(c, "detach")) {
        say("Evaluation ID: %s", UUID_Z(&reply->eval_id));
        return 0;
    }
    return monitor_change(c, &reply->eval_id);
}

static const struct flag_def follow_flags[] = {
    {"check-index", FLAG_TEXT, "<n>", "Scale only if the job's modify index matches"},
    DETACH_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

/* --- scaling-events --- */

struct shown_event {
    struct uuid id; /* of none; newest_first() wants one */
    uint64_t create_index;
    const char *group;
    const struct scaling_event *e;
};

static int run_scaling_events(struct cli *c)
{
    struct job_scale_status *s;
    struct objs all = {0};
    struct table t = {{0}};
    bool verbose = flag_on(c, "verbose");
    int r = find_scale_status(c, "listing scaling events", &s);
    if (r)
        return r;
    for (size_t i = 0; i < s->task_groups.n; i++) {
        const struct group_scale_status *g = s->task_groups.items[i].value;
        OBJS_FOR (const struct scaling_event, e, g->events) {
            struct shown_event *x = arena_new_of(c->arena, struct shown_event);
            *x = (struct shown_event){
                .create_index = e->create_index, .group = s->task_groups.items[i].key, .e = e};
            objs_add(c->arena, &all, x);
        }
    }
    if (!all.n) {
        say("No events found");
        return 0;
    }
    newest_first(&all, struct shown_event);
    table_head(&t, verbose ? "Task Group|Count|PrevCount|Error|Message|Eval ID|Date"
                           : "Task Group|Count|PrevCount|Date");
    OBJS_FOR (const struct shown_event, x, all) {
        table_cells(&t, x->group, x->e->count == INT_UNSET ? "" : number(c, x->e->count),
                    number(c, x->e->previous_count));
        if (verbose)
            table_cells(&t, x->e->error ? "true" : "false", x->e->message, UUID_Z(&x->e->eval_id));
        table_row(&t, time_text(c, x->e->time));
    }
    say("%s", table_format(c->arena, &t));
    return 0;
}

static const struct flag_def scaling_flags[] = {
    {"verbose", FLAG_BOOL, NULL, "Also show messages, errors and evaluations"},
    {NULL},
};

/* --- eval --- */

static int run_eval(struct cli *c)
{
    struct job_register_reply *reply;
    struct job *j;
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const char *body = arena_printf(c->arena, "{\"EvalOptions\":{\"ForceReschedule\":%s}}",
                                    flag_on(c, "force-reschedule") ? "true" : "false");
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/job/%s/evaluate", url_escape(c, j->id)),
                 body, &job_register_reply_schema, (void **)&reply) ||
        !reply)
        return fail_api(c, "evaluating job");
    if (flag_on(c, "detach")) {
        say("Created eval ID: \"%s\" ", id_short(c, &reply->eval_id));
        return 0;
    }
    return monitor_change(c, &reply->eval_id);
}

static const struct flag_def eval_flags[] = {
    {"force-reschedule", FLAG_BOOL, NULL,
     "Replace failed allocations now, regardless of their reschedule policy"},
    DETACH_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

/* --- allocs --- */

static int run_allocs(struct cli *c)
{
    struct objs allocs;
    struct job *j;
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const char *path = arena_printf(c->arena, "/v1/job/%s/allocations%s", url_escape(c, j->id),
                                    flag_on(c, "all") ? "?all=true" : "");
    if (api_get_list(c, &alloc_stub_schema, path, &allocs))
        return fail_api(c, "retrieving allocations");
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &alloc_stub_schema, &allocs));
        return 0;
    }
    say("%s", alloc_table(c, &allocs, false));
    return 0;
}

static const struct flag_def allocs_flags[] = {
    {"all", FLAG_BOOL, NULL, "Include allocations of a purged job with the same ID"},
    JSON_FLAGS,
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command job_change_commands[] = {
    {"job scale", "<job> [<group>] <count>", 2, 3, follow_flags, run_scale,
     .synopsis = "Set the count of a task group",
     .help = "Sets the number of allocations of a task group and monitors the change. The group "
             "is optional if the job has only one.",
     .example = "nomad job scale web app 5"},
    {"job scaling-events", "<job>", 1, 1, scaling_flags, run_scaling_events,
     .synopsis = "List the scaling events of a job",
     .help = "Lists the recent scaling events of a job's task groups.",
     .example = "nomad job scaling-events web"},
    {"job eval", "<job>", 1, 1, eval_flags, run_eval, .synopsis = "Run the scheduler for a job",
     .help = "Creates and monitors an evaluation for a job, without changing the job.",
     .example = "nomad job eval -force-reschedule web"},
    {"job allocs", "<job>", 1, 1, allocs_flags, run_allocs,
     .synopsis = "List the allocations of a job",
     .help = "Lists a job's allocations with their nodes, versions and status, newest first.",
     .example = "nomad job allocs web"},
    {NULL},
};

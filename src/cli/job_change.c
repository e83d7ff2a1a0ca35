// SPDX-License-Identifier: Apache-2.0
/* job scale, eval, allocs. */
#include <errno.h>

#include "cli/verbs.h"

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
    {"check-index", FLAG_TEXT, "<n>", "Scale only if the job's modify index is this one"},
    {"detach", FLAG_BOOL, NULL, "Return at once instead of following the evaluation"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    {NULL},
};
const struct cli_command cmd_job_scale = {"job scale",
                                          "<job> [<group>] <count>",
                                          "Change the count of a Nomad job group",
                                          NULL,
                                          follow_flags,
                                          2,
                                          3,
                                          run_scale};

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
    {"verbose", FLAG_BOOL, NULL, "With messages, errors and evaluations"},
    {NULL},
};
const struct cli_command cmd_job_scaling_events = {
    "job scaling-events",
    "<job>",
    "Display the most recent scaling events for a job",
    NULL,
    scaling_flags,
    1,
    1,
    run_scaling_events};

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
     "Replace failed allocations now, whatever their policy says"},
    {"detach", FLAG_BOOL, NULL, "Return at once instead of following the evaluation"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    {NULL},
};
const struct cli_command cmd_job_eval = {
    "job eval", "<job>", "Force an evaluation for the job", NULL, eval_flags, 1, 1, run_eval};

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
    say("%s", alloc_table(c, &allocs));
    return 0;
}

static const struct flag_def allocs_flags[] = {
    {"all", FLAG_BOOL, NULL, "Also those of a purged job of the same name"},
    {"json", FLAG_BOOL, NULL, "As JSON"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_job_allocs = {
    "job allocs", "<job>", "List allocations for a job", NULL, allocs_flags, 1, 1, run_allocs};

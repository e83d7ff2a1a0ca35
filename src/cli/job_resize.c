// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad job resize`. */
#include "cli/verbs.h"
#include "rpc/messages_job.h"
#include "rpc/messages_resize.h"
#include "rpc/messages_stub.h"

/* Leaves `*value` unchanged if the flag is absent. Returns 0 or the exit code. */
static int read_number(struct cli *c, const char *flag, int64_t least, int64_t *value)
{
    const char *text = flag_text(c, flag);
    if (text && (parse_i64(str_of(text), value) < 0 || *value < least))
        return fail(c, "Error parsing -%s value \"%s\": not a whole number of at least %lld", flag,
                    text, (long long)least);
    return 0;
}

static int read_request(struct cli *c, struct job_resize_args *args)
{
    int64_t index = 0;
    if (read_number(c, "cpu", 1, &args->cpu) || read_number(c, "memory", 1, &args->memory_mb) ||
        read_number(c, "memory-max", -1, &args->memory_max_mb) ||
        read_number(c, "check-index", 1, &index))
        return 1;
    if (args->cpu == INT_UNSET && args->memory_mb == INT_UNSET && args->memory_max_mb == INT_UNSET)
        return fail(c, "One of -cpu, -memory and -memory-max is required");
    args->group = flag_text(c, "group");
    args->task = flag_text(c, "task");
    args->job_modify_index = (uint64_t)index;
    return 0;
}

static int run_resize(struct cli *c)
{
    struct job_resize_args *args = model_new(&job_resize_args_schema, c->arena);
    struct job_register_reply *reply;
    const struct job_stub *j;
    const bool detach = flag_on(c, "detach");
    int r = read_request(c, args);
    if (r || (r = find_job_stub(c, c->args[0], &j)))
        return r;
    args->c.ns = c->ns = j->ns;
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/job/%s/resize", url_escape(c, j->id)),
                 format_json(c, &job_resize_args_schema, args), &job_register_reply_schema,
                 (void **)&reply) ||
        !reply)
        return fail_api(c, "resizing job");
    say_warnings(c, reply->warnings);
    if (uuid_is_zero(&reply->eval_id))
        say("Job \"%s\" has the new size for its future launches", j->id);
    else if (detach)
        say("Evaluation ID: %s", UUID_Z(&reply->eval_id));
    return detach ? 0 : monitor_change(c, &reply->eval_id);
}

static const struct flag_def resize_flags[] = {
    {"cpu", FLAG_TEXT, "<MHz>", "New value of cpu"},
    {"memory", FLAG_TEXT, "<MiB>", "New value of memory"},
    {"memory-max", FLAG_TEXT, "<MiB>", "New value of memory_max; 0 removes it, -1 is unlimited"},
    {"group", FLAG_TEXT, "<group>", "Group of the task, if several tasks match"},
    {"task", FLAG_TEXT, "<task>", "Task to resize, if several tasks match"},
    {"check-index", FLAG_TEXT, "<n>", "Resize only if the job's modify index matches"},
    DETACH_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command job_resize_commands[] = {
    {"job resize", "<job>", 1, 1, resize_flags, run_resize,
     .synopsis = "Change a task's CPU or memory without a restart",
     .help = "Creates a job version with other resources for one task, and applies them to its "
             "running instances. An allocation is replaced instead if its node lacks the capacity "
             "or cannot resize it. The command fails if a task uses more memory than its new limit "
             "allows; that task keeps its limit.",
     .example = "nomad job resize -task app -cpu 500 -memory 1024 web"},
    {NULL},
};

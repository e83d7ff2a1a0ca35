// SPDX-License-Identifier: Apache-2.0
/* job run, validate, inspect, stop, init. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/write.h"
#include "cli/job_children.h"
#include "cli/verbs.h"
#include "job-check/job_check.h"
#include "jobspec/jobspec.h"
#include "rpc/messages_job.h"
#include "rpc/messages_stub.h"

void report_warnings(const char *warnings)
{
    if (!isempty(warnings))
        fprintf(stderr, "Job Warnings:\n%s\n", warnings);
}

void say_warnings(struct cli *c, const char *warnings)
{
    if (!isempty(warnings))
        say("%s", colorize(c, arena_printf(c->arena, "[bold][yellow]Job Warnings:\n%s[reset]\n",
                                           warnings)));
}

void print_job(const struct job *j)
{
    struct buf b = {0};
    struct json_writer w = json_writer(&b, JSONF_PRETTY);
    jw_obj_begin(&w);
    jw_key(&w, "Job");
    jw_obj(&w, &job_schema, j);
    jw_obj_end(&w);
    say_data_follows();
    say("%s", b.p);
    buf_free(&b);
}

/* Registering a job again changes nothing for what its policy gave up. */
static void hint_given_up(struct cli *c, const struct job *j)
{
    struct objs allocs;
    size_t n = 0;
    if (j->type == JOB_SYSTEM ||
        api_get_list(c, &alloc_stub_schema,
                     arena_printf(c->arena, "/v1/job/%s/allocations", url_escape(c, j->id)),
                     &allocs))
        return;
    OBJS_FOR (struct alloc_stub, a, allocs)
        n += a->client_status == ALLOC_FAILED && a->desired_status == ALLOC_RUN &&
             uuid_is_zero(&a->followup_eval_id) && uuid_is_zero(&a->next);
    if (n)
        say("\n%zu allocation%s failed and will not be replaced: the reschedule policy allows no "
            "more attempts.\nTo replace %s now:\n\nnomad job eval -force-reschedule %s",
            n, n > 1 ? "s" : "", n > 1 ? "them" : "it", j->id);
}

/* Of -eval-priority; 0: the job's. */
static int eval_priority(struct cli *c, int64_t *ret)
{
    const char *text = flag_text(c, "eval-priority");
    *ret = 0;
    return text && parse_i64(str_of(text), ret) < 0
               ? fail(c, "Error parsing eval-priority value \"%s\": not a number", text)
               : 0;
}

static int run_run(struct cli *c)
{
    struct job *j;
    struct job_register_reply *reply;
    const char *check = flag_text(c, "check-index");
    uint64_t index = 0;
    int64_t priority;
    if (eval_priority(c, &priority))
        return 1;
    if (check && parse_u64(str_of(check), &index) < 0)
        return fail(c, "Error parsing check-index value \"%s\": not a number", check);
    if (read_job(c, c->args[0], &j) < 0)
        return fail(c, "Error getting job struct: %s", c->err.text);
    flag_warn_ignored(c, "consul-namespace", "here or in Nomad; set it in a consul block");
    flag_warn_ignored(c, "policy-override", "because Sentinel policies are not supported");
    if (flag_on(c, "output")) {
        flag_warn_ignored(c, "check-index", "with -output");
        flag_warn_ignored(c, "eval-priority", "with -output");
        print_job(j);
        return 0;
    }
    const char *more =
        check ? arena_printf(c->arena, ",\"EnforceIndex\":true,\"JobModifyIndex\":%llu",
                             (unsigned long long)index)
              : "";
    if (priority)
        more = arena_printf(c->arena, "%s,\"EvalPriority\":%lld", more, (long long)priority);
    if (flag_on(c, "preserve-counts"))
        more = arena_printf(c->arena, "%s,\"PreserveCounts\":true", more);
    if (flag_on(c, "preserve-resources"))
        more = arena_printf(c->arena, "%s,\"PreserveResources\":true", more);
    int r = api_send(c, "PUT", "/v1/jobs",
                     job_body(c, j, arena_printf(c->arena, "%s%s", more, job_source(c))),
                     &job_register_reply_schema, (void **)&reply);
    if (r && strstr(c->err.text, "Enforcing job modify index"))
        return fail(c, "%s", c->err.text);
    if (r || !reply)
        return fail_api(c, "submitting job");
    say_warnings(c, reply->warnings);
    web_page(c, "View this job", "/jobs/", j->id, isempty(c->ns) ? "default" : c->ns);
    if (uuid_is_zero(&reply->eval_id)) {
        say("Job registration successful");
        if (j->periodic && !job_awaits_dispatch(j))
            say("Approximate next launch time: %s", next_launch_text(c, j));
        return 0;
    }
    if (flag_on(c, "detach")) {
        say("Job registration successful\nEvaluation ID: %s", UUID_Z(&reply->eval_id));
        return 0;
    }
    web_show(c);
    int code = monitor_change(c, &reply->eval_id);
    if (code != 2)
        hint_given_up(c, j);
    return code;
}

static const struct flag_def run_flags[] = {
    {"check-index", FLAG_TEXT, "<n>", "Submit only if the job's modify index matches"},
    DETACH_FLAG,
    {"output", FLAG_BOOL, NULL, "Print the job as JSON instead of submitting it"},
    VERBOSE_FLAG,
    {"preserve-counts", FLAG_BOOL, NULL, "Keep the current counts of the task groups"},
    {"preserve-resources", FLAG_BOOL, NULL, "Keep the current resources of the tasks"},
    {"eval-priority", FLAG_TEXT, "<n>", "Priority of the evaluation"},
    {"consul-namespace", FLAG_TEXT, "<namespace>", "Ignored; accepted for compatibility"},
    {"policy-override", FLAG_BOOL, NULL, "Ignored; accepted for compatibility"},
    JOB_FILE_FLAGS,
    WEB_FLAG,
    {NULL},
};

/* ---- validate ---- */

static int validate_offline(struct cli *c, struct job *j)
{
    struct strs errors = {0}, warnings = {0};
    if (job_canonicalize(c->arena, j) < 0 || job_validate(c->arena, j, &errors) < 0 ||
        job_check_priority(c->arena, j, JOB_PRIORITY_MAX, &errors) < 0 ||
        job_warnings(c->arena, j, &warnings) < 0 ||
        job_check_tasks(c->arena, j, &errors, &warnings) < 0)
        return fail(c, "out of memory");
    fprintf(stderr, "(no agent answers at %s: checked without it)\n", c->address);
    say_warnings(c, job_warnings_text(c->arena, &warnings));
    if (errors.n)
        return fail(
            c, "%s",
            colorize(c, arena_printf(c->arena, "[bold][red]Job validation errors:[reset]\n%s",
                                     job_errors_text(c->arena, &errors))));
    say("%s", colorize(c, "[bold][green]Job validation successful[reset]"));
    return 0;
}

static int run_validate(struct cli *c)
{
    struct job *j;
    struct job_validate_reply *reply;
    if (read_job(c, c->args[0], &j) < 0)
        return fail(c, "Error getting job struct: %s", c->err.text);
    int r = api_send(c, "PUT", "/v1/validate/job", job_body(c, j, ""), &job_validate_reply_schema,
                     (void **)&reply);
    if (r == -EIO)
        return validate_offline(c, j);
    if (r || !reply)
        return fail_api(c, "validating job");
    say_warnings(c, reply->warnings);
    if (!isempty(reply->error))
        return fail(
            c, "%s",
            colorize(c, arena_printf(c->arena, "[bold][red]Job validation errors:[reset]\n%s",
                                     reply->error)));
    say("%s", colorize(c, "[bold][green]Job validation successful[reset]"));
    return 0;
}

static const struct flag_def validate_flags[] = {JOB_FILE_FLAGS, {NULL}};

/* ---- stop ---- */

static int stop_job(struct cli *c, const char *name, int64_t priority)
{
    struct job *j;
    struct job_register_reply *reply;
    int r = find_job(c, name, &j);
    if (r)
        return r;
    const char *question =
        arena_printf(c->arena, "Are you sure you want to stop job \"%s\"? [y/N]", j->id);
    if (!streq(j->id, name) && !flag_on(c, "yes") &&
        !confirmed(c, question, "Cancelling job stop", &r))
        return r;
    c->ns = j->ns;
    const char *path =
        arena_printf(c->arena, "/v1/job/%s?purge=%s%s", url_escape(c, j->id),
                     flag_on(c, "purge") ? "true" : "false",
                     flag_on(c, "no-shutdown-delay") ? "&no_shutdown_delay=true" : "");
    if (flag_on(c, "global"))
        path = arena_printf(c->arena, "%s&global=true", path);
    else if (j->multiregion)
        fprintf(stderr, "Job \"%s\" is stopped in region \"%s\" only; -global stops it in all.\n",
                j->id, j->region);
    if (priority)
        path = arena_printf(c->arena, "%s&eval_priority=%lld", path, (long long)priority);
    if (api_send(c, "DELETE", path, NULL, &job_register_reply_schema, (void **)&reply) || !reply)
        return fail_api(c, "deregistering job");
    report_warnings(reply->warnings);
    if (uuid_is_zero(&reply->eval_id))
        return 0;
    if (flag_on(c, "detach")) {
        say("%s", UUID_Z(&reply->eval_id));
        return 0;
    }
    return monitor(c, &reply->eval_id);
}

/* One that cannot be stopped does not keep the others running. */
static int run_stop(struct cli *c)
{
    const char *ns = c->ns;
    int64_t priority;
    int code = 0;
    if (eval_priority(c, &priority))
        return 1;
    for (int i = 0; i < c->n_args; i++) {
        c->ns = ns;
        int r = stop_job(c, c->args[i], priority);
        code = code ? code : r;
    }
    return code;
}

static const struct flag_def stop_flags[] = {
    DETACH_FLAG,
    {"purge", FLAG_BOOL, NULL, "Also delete the job and its history"},
    {"no-shutdown-delay", FLAG_BOOL, NULL, "Ignore shutdown_delay of groups and tasks"},
    {"eval-priority", FLAG_TEXT, "<n>", "Priority of the evaluation"},
    {"yes", FLAG_BOOL, NULL, "Do not ask for confirmation"},
    {"global", FLAG_BOOL, NULL, "Stop a multiregion job in all of its regions"},
    VERBOSE_FLAG,
    {NULL},
};

/* ---- init ---- */

static const char example[] =
    "# A job: what to run, how many of it, and what it needs.\n"
    "#   nomad job validate example.nomad    is it well-formed?\n"
    "#   nomad job plan example.nomad        what would happen?\n"
    "#   nomad job run example.nomad         make it so\n"
    "job \"example\" {\n"
    "  # \"service\" runs until it is stopped, \"batch\" until it is done.\n"
    "  type = \"service\"\n"
    "\n"
    "  # Where it may run; \"*\" is everywhere.\n"
    "  datacenters = [\"*\"]\n"
    "\n"
    "  # A group's tasks run together on one node; count is the number of copies.\n"
    "  group \"greeter\" {\n"
    "    count = 1\n"
    "\n"
    "    # A task that ends is started again on its node: 2 times in 30 minutes,\n"
    "    # 15 seconds apart. After that the scheduler replaces the allocation.\n"
    "    restart {\n"
    "      attempts = 2\n"
    "      interval = \"30m\"\n"
    "      delay    = \"15s\"\n"
    "      mode     = \"fail\"\n"
    "    }\n"
    "\n"
    "    task \"hello\" {\n"
    "      # exec runs a program isolated, as a systemd unit of its own. raw_exec does it\n"
    "      # without isolation, where a client allows that.\n"
    "      driver = \"exec\"\n"
    "\n"
    "      config {\n"
    "        command = \"/bin/sh\"\n"
    "        args    = [\"-c\", \"while :; do echo \\\"hello from $NOMAD_ALLOC_NAME\\\"; sleep 5; "
    "done\"]\n"
    "      }\n"
    "\n"
    "      # A program may come from an artifact server instead; the checksum is\n"
    "      # verified before anything is unpacked:\n"
    "      #\n"
    "      # artifact {\n"
    "      #   source = \"https://artifacts.example.com/hello\"\n"
    "      #   options {\n"
    "      #     checksum = \"sha256:<64 hex digits>\"\n"
    "      #   }\n"
    "      # }\n"
    "\n"
    "      resources {\n"
    "        cpu    = 100 # MHz\n"
    "        memory = 64  # MB\n"
    "      }\n"
    "    }\n"
    "  }\n"
    "}\n";

static int run_init(struct cli *c)
{
    const char *path = c->n_args ? c->args[0] : "example.nomad";
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0 && errno == EEXIST)
        return fail(c, "Job '%s' already exists", path);
    if (fd < 0)
        return fail(c, "Failed to write '%s': %s", path, strerror(errno));
    bool short_form = flag_on(c, "short");
    bool ok = true;
    for (const char *p = example; ok && *p;) {
        size_t n = strcspn(p, "\n") + 1, blank = strspn(p, " ");
        bool skip = short_form && (p[blank] == '#' || p[blank] == '\n');
        ok = skip || write_all(fd, str_n(p, n)) == 0;
        p += n;
    }
    if (close(fd) < 0 || !ok)
        return fail(c, "Failed to write '%s': %s", path, strerror(errno));
    say("Example job file written to %s", path);
    return 0;
}

static const struct flag_def init_flags[] = {
    {"short", FLAG_BOOL, NULL, "Omit the comments"},
    {NULL},
};

const struct cli_command job_run_commands[] = {
    {"job run", "<path>", 1, 1, run_flags, run_run, .synopsis = "Submit a job file",
     .help = "Creates or updates a job from an HCL or JSON file, or from standard input for "
             "\"-\". For service and system jobs, it waits until the allocations are healthy. "
             "Exits with 2 if allocations could not be placed, and with 1 on other failures.",
     .example = "nomad job run -var=version=1.4.2 web.nomad.hcl"},
    {"job validate", "<path>", 1, 1, validate_flags, run_validate,
     .synopsis = "Check a job file for errors",
     .help = "Checks a job file without submitting it. If no agent is reachable, only local "
             "checks are run.",
     .example = "nomad job validate web.nomad.hcl"},
    {"job stop", "<job>...", 1, -1, stop_flags, run_stop, .synopsis = "Stop jobs",
     .help = "Stops all allocations of the given jobs. Unless -purge is given, `nomad job start` "
             "can start a job again until it is garbage collected.",
     .example = "nomad job stop web"},
    {"job init", "[<file>]", 0, 1, init_flags, run_init, .synopsis = "Write an example job file",
     .help = "Writes a commented example job to <file>, which defaults to example.nomad.",
     .example = "nomad job init web.nomad.hcl"},
    {NULL},
};

// SPDX-License-Identifier: Apache-2.0
/* job history, revert, inspect: the versions of a job. */
#include <errno.h>

#include "cli/verbs.h"
#include "model/diff.h"
#include "rpc/messages_job.h"

static int read_versions(struct cli *c, const struct job *j, bool diffs,
                         struct job_versions_reply **ret)
{
    const char *path =
        arena_printf(c->arena, "/v1/job/%s/versions?namespace=%s%s", url_escape(c, j->id),
                     url_escape(c, j->ns), diffs ? "&diffs=true" : "");
    if (diffs && flag_text(c, "diff-tag"))
        path =
            arena_printf(c->arena, "%s&diff_tag=%s", path, url_escape(c, flag_text(c, "diff-tag")));
    if (diffs && flag_text(c, "diff-version"))
        path = arena_printf(c->arena, "%s&diff_version=%s", path,
                            url_escape(c, flag_text(c, "diff-version")));
    return api_get(c, &job_versions_reply_schema, path, (void **)ret) || !*ret;
}

/* The place of a version in the list, by its number or its tag; -1 after saying why. */
static int find_version(struct cli *c, const struct job_versions_reply *all, const char *text)
{
    uint64_t wanted;
    bool number = parse_u64(str_of(text), &wanted) == 0;
    for (size_t i = 0; i < all->versions.n; i++) {
        const struct job *j = all->versions.items[i];
        if (number ? j->version == wanted : j->tag && streq(j->tag->name, text))
            return (int)i;
    }
    if (number)
        fail(c, "job version %s couldn't be found: the six newest are kept", text);
    else
        fail(c, "No version has the tag \"%s\", and it is not a number", text);
    return -1;
}

/* --- history --- */

static void print_version(struct cli *c, const struct job_versions_reply *all, size_t i, bool full)
{
    const struct job *j = all->versions.items[i];
    say("Version     = %llu", (unsigned long long)j->version);
    say("Stable      = %s", j->stable ? "true" : "false");
    say("Submit Date = %s", time_text(c, j->submit_time));
    if (!isempty(j->status_description))
        say("Origin      = %s", j->status_description);
    if (j->tag) {
        say("Tag Name    = %s", nonull(j->tag->name));
        if (!isempty(j->tag->description))
            say("Description = %s", j->tag->description);
    }
    if (i < all->diffs.n && ((const struct job_diff *)all->diffs.items[i])->type != DIFF_NONE)
        say("Diff        = \n%s",
            colorize(c, plan_diff_text(c->arena, all->diffs.items[i], false)));
    if (full)
        say("Full        = JSON Job:\n%s", format_json(c, &job_schema, j));
}

static int print_versions_json(struct cli *c, const struct job_versions_reply *all, int only)
{
    say("%s", only >= 0 ? print_json(c, &job_schema, all->versions.items[only])
                        : print_json_list(c, &job_schema, &all->versions));
    return 0;
}

static int run_history(struct cli *c)
{
    struct job *j;
    struct job_versions_reply *all;
    const char *version = flag_text(c, "version");
    bool json = flag_on(c, "json"), diff = flag_on(c, "p"), full = flag_on(c, "full");
    int only = -1, r;
    if (json && (diff || full))
        return fail(c, "-json and -t are exclusive with -p and -full");
    if (flag_text(c, "diff-tag") && flag_text(c, "diff-version"))
        return fail(c, "-diff-tag and -diff-version are mutually exclusive");
    if (!diff && (flag_text(c, "diff-tag") || flag_text(c, "diff-version")))
        return fail(c, "-diff-tag and -diff-version can only be used with -p");
    if ((r = find_job(c, c->args[0], &j)))
        return r;
    if (read_versions(c, j, diff, &all))
        return fail_api(c, "retrieving job versions");
    if (version && (only = find_version(c, all, version)) < 0)
        return 1;
    if (json)
        return print_versions_json(c, all, only);
    for (size_t i = 0; i < all->versions.n; i++) {
        if (only >= 0 && i != (size_t)only)
            continue;
        print_version(c, all, i, full);
        if (only < 0 && i + 1 < all->versions.n)
            say("%s", "");
    }
    return 0;
}

static const struct flag_def history_flags[] = {
    {"p", FLAG_BOOL, NULL, "Show how each version differs from the previous one"},
    {"diff-tag", FLAG_TEXT, "<tag>", "With -p: compare with the version that has this tag"},
    {"diff-version", FLAG_TEXT, "<n>", "With -p: compare with this version"},
    {"full", FLAG_BOOL, NULL, "Print the full definition of each version as JSON"},
    {"version", FLAG_TEXT, "<n>", "Show only this version"},
    JSON_FLAGS,
    {NULL},
};

/* --- revert --- */

static int run_revert(struct cli *c)
{
    struct job *j;
    struct job_register_reply *reply;
    struct job_versions_reply *all;
    uint64_t version;
    int r = find_job(c, c->args[0], &j), at;
    if (r)
        return r;
    c->ns = j->ns;
    if (parse_u64(str_of(c->args[1]), &version) < 0) {
        if (read_versions(c, j, false, &all))
            return fail_api(c, "retrieving job versions");
        if ((at = find_version(c, all, c->args[1])) < 0)
            return 1;
        version = ((const struct job *)all->versions.items[at])->version;
    }
    const char *body = arena_printf(c->arena, "{\"JobVersion\":%llu}", (unsigned long long)version);
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/job/%s/revert", url_escape(c, j->id)), body,
                 &job_register_reply_schema, (void **)&reply) ||
        !reply)
        return fail_api(c, "reverting job");
    report_warnings(reply->warnings);
    if (uuid_is_zero(&reply->eval_id))
        return 0;
    if (flag_on(c, "detach")) {
        say("Evaluation ID: %s", UUID_Z(&reply->eval_id));
        return 0;
    }
    return monitor_change(c, &reply->eval_id);
}

/* --- tag --- */

static int change_tag(struct cli *c, const char *method, const char *body)
{
    struct job *j;
    const char *name = flag_text(c, "name");
    if (isempty(name))
        return fail(c, "A version tag name is required: -name");
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const char *path = arena_printf(c->arena, "/v1/job/%s/versions/%s/tag", url_escape(c, j->id),
                                    url_escape(c, name));
    if (api_send(c, method, path, body, NULL, NULL))
        return fail(c, "Error changing the tag: %s", c->err.text);
    say("Job version tag \"%s\" %s job \"%s\"", name, body ? "applied to" : "removed from", j->id);
    return 0;
}

static int run_tag_apply(struct cli *c)
{
    cleanup_buf struct buf b = {0};
    const char *version = flag_text(c, "version");
    uint64_t n = 0;
    if (version && parse_u64(str_of(version), &n) < 0)
        return fail(c, "Error parsing version: \"%s\" is not a number", version);
    buf_printf(&b, "{\"Version\":%llu,\"Latest\":%s,\"Description\":", (unsigned long long)n,
               version ? "false" : "true");
    val_to_json(val_str(str_of(nonull(flag_text(c, "description")))), &b, 0);
    buf_addc(&b, '}');
    return change_tag(c, "PUT", arena_strdup(c->arena, b.p));
}

static const struct flag_def tag_apply_flags[] = {
    {"name", FLAG_TEXT, "<name>", "Name of the tag"},
    {"description", FLAG_TEXT, "<text>", "Description of the tag"},
    {"version", FLAG_TEXT, "<n>", "Job version to use (default the current one)"},
    {NULL},
};

static int run_tag_unset(struct cli *c)
{
    return change_tag(c, "DELETE", NULL);
}

static const struct flag_def tag_unset_flags[] = {
    {"name", FLAG_TEXT, "<name>", "Name of the tag"},
    {NULL},
};

/* --- inspect --- */

/* As it was written, where that says all; else made from the job. */
static const char *source_of(struct cli *c, const struct job *j)
{
    struct job_submission *s = NULL;
    const char *path =
        arena_printf(c->arena, "/v1/job/%s/submission?version=%llu&namespace=%s",
                     url_escape(c, j->id), (unsigned long long)j->version, url_escape(c, j->ns));
    bool known = !api_get(c, &job_submission_schema, path, (void **)&s) && s;
    say_data_follows();
    bool with_vars = flag_on(c, "with-vars");
    bool has_vars = known && (s->variable_flags.n || !isempty(s->variables));
    if (!known || !streq(s->format, "hcl2") || (has_vars && !with_vars))
        return job_hcl(c, j);
    for (size_t i = 0; i < s->variable_flags.n; i++) {
        const struct skv *v = &s->variable_flags.items[i];
        fail(c, "-var %s",
             shell_quote_always(c, arena_printf(c->arena, "%s=%s", v->key, nonull(v->value))));
    }
    if (!isempty(s->variables))
        fail(c, "%.*s", (int)strlen(s->variables) - has_suffix(s->variables, "\n"), s->variables);
    return s->source;
}

static int run_inspect(struct cli *c)
{
    struct job *j;
    struct job_versions_reply *all;
    if (!c->n_args)
        return flag_on(c, "json") ? job_list_of(c, "/v1/jobs", "") : wrong_arguments(c->cmd);
    const char *version = flag_text(c, "version");
    int r = find_job(c, c->args[0], &j), at;
    if (r)
        return r;
    if (version) {
        if (read_versions(c, j, false, &all))
            return fail_api(c, "inspecting job");
        if ((at = find_version(c, all, version)) < 0)
            return 1;
        j = all->versions.items[at];
    }
    if (flag_on(c, "hcl"))
        say("%s", source_of(c, j));
    else if (flag_on(c, "json"))
        say("%s", print_json(c, &job_schema, j));
    else
        print_job(j);
    return 0;
}

static const struct flag_def inspect_flags[] = {
    {"version", FLAG_TEXT, "<n>", "Job version to use (default the current one)"},
    {"json", FLAG_BOOL, NULL, "Output the job without the enclosing \"Job\" object"},
    {"hcl", FLAG_BOOL, NULL,
     "Print the submitted job file, or generate one if it is unavailable or needs variables"},
    {"with-vars", FLAG_BOOL, NULL,
     "With -hcl: print the submitted file even if it needs variables, and print them to stderr"},
    TEMPLATE_FLAG,
    {NULL},
};

const struct cli_command job_versions_commands[] = {
    {"job history", "<job>", 1, 1, history_flags, run_history,
     .synopsis = "List the versions of a job",
     .help = "Lists the stored versions of a job with their submit times and stability.",
     .example = "nomad job history -p web"},
    {"job revert", "<job> <version|tag>", 2, 2, detach_flags, run_revert,
     .synopsis = "Roll a job back to an earlier version",
     .help = "Submits an earlier version of a job as a new version. `nomad job history -p` lists "
             "the versions and their differences.",
     .example = "nomad job revert web 3"},
    {"job tag apply", "<job>", 1, 1, tag_apply_flags, run_tag_apply,
     .synopsis = "Tag a job version",
     .help = "Names a job version and protects it from garbage collection. `nomad job revert` "
             "accepts the tag in place of a version number.",
     .example = "nomad job tag apply -name=known-good web"},
    {"job tag unset", "<job>", 1, 1, tag_unset_flags, run_tag_unset,
     .synopsis = "Remove a tag from a job version",
     .help = "Removes the tag given by -name, so that its version can be garbage collected.",
     .example = "nomad job tag unset -name=known-good web"},
    {"job inspect", "<job>", 0, 1, inspect_flags, run_inspect,
     .synopsis = "Print the definition of a job",
     .help = "Prints a registered job as JSON or HCL. With -json or -t and no argument, lists all "
             "jobs.",
     .example = "nomad job inspect -hcl web"},
    {NULL},
};

// SPDX-License-Identifier: Apache-2.0
/* Implements the `deployment` commands, `job deployments` and `job promote`. */
#include "cli/deployment.h"
#include "cli/verbs.h"
#include "rpc/messages_deployment.h"

static int find_deployment(struct cli *c, const char *prefix, struct deployment **ret)
{
    struct objs list;
    if (strlen(prefix) <= 1)
        return fail(c, "Identifier must contain at least two characters.");
    const char *path = arena_printf(c->arena, "/v1/deployments?prefix=%s", url_escape(c, prefix));
    if (api_get_list(c, &deployment_schema, path, &list))
        return fail_api(c, "retrieving deployment");
    if (list.n == 0)
        return fail(c, "Deployment ID \"%s\" matched no deployments", prefix);
    if (list.n > 1)
        return fail(c, "Prefix matched multiple deployments\n\n%s", deployment_table(c, &list));
    *ret = list.items[0];
    c->ns = (*ret)->ns;
    return 0;
}

/* --- list, status --- */

static int list_deployments(struct cli *c, const char *path, bool sorts_table)
{
    struct objs list;
    if (api_get_list(c, &deployment_schema, list_path(c, path), &list))
        return fail_api(c, "retrieving deployments");
    if (sorts_table && !flag_on(c, "json") && !c->template)
        newest_first(&list, struct deployment);
    say("%s", flag_on(c, "json") || c->template ? print_json_list(c, &deployment_schema, &list)
                                                : deployment_table(c, &list));
    if (!flag_on(c, "json") && !c->template)
        say_next_page(c);
    return 0;
}

static int run_list(struct cli *c)
{
    return list_deployments(c, "/v1/deployments", false);
}

static const struct flag_def list_flags[] = {JSON_FLAGS, VERBOSE_FLAG, LIST_FLAGS, {NULL}};

static int print_deployment(struct cli *c, const struct deployment *d)
{
    say("%s", flag_on(c, "json") || c->template ? print_json(c, &deployment_schema, d)
                                                : deployment_text(c, d));
    return 0;
}

int deployment_status_run(struct cli *c)
{
    struct deployment *d;
    bool monitors = flag_on(c, "monitor");
    if (monitors && (flag_on(c, "json") || c->template))
        return fail(c, "The monitor flag cannot be used with the '-json' or '-t' flags");
    flag_warn_ignored(c, "wait", "because changes are shown as they happen");
    if (!c->n_args) {
        flag_warn_ignored(c, "monitor", "without a deployment ID");
        return list_deployments(c, "/v1/deployments", false);
    }
    int r = find_deployment(c, c->args[0], &d);
    if (r)
        return r;
    web_page(c, "View the job and its deployment", "/jobs/", d->job_id, d->ns);
    return monitors ? deployment_follow(c, &d->id) : print_deployment(c, d);
}

static const struct flag_def status_flags[] = {
    JSON_FLAGS,
    {"monitor", FLAG_BOOL, NULL, "Monitor the deployment until it ends; exit with 1 if it fails"},
    VERBOSE_FLAG,
    {"wait", FLAG_TEXT, "<time>", "Ignored; accepted for compatibility"},
    WEB_FLAG,
    {NULL},
};

/* --- changes --- */

static int send_change(struct cli *c, const struct deployment *d, const char *verb,
                       const char *body, struct deployment_change_reply **ret)
{
    const char *path = arena_printf(c->arena, "/v1/deployment/%s/%s", verb, UUID_Z(&d->id));
    if (api_send(c, "PUT", path, body, &deployment_change_reply_schema, (void **)ret) || !*ret)
        return fail(c, "Error changing the deployment: %s", c->err.text);
    return 0;
}

static int find_and_change(struct cli *c, const char *verb, const char *body,
                           struct deployment **ret, struct deployment_change_reply **ret_reply)
{
    int r = find_deployment(c, c->args[0], ret);
    return r ? r : send_change(c, *ret, verb, body, ret_reply);
}

/* Monitors the resulting evaluation, and then the deployment unless `d` is NULL. */
static int follow_change(struct cli *c, const struct deployment *d,
                         const struct deployment_change_reply *reply)
{
    if (uuid_is_zero(&reply->eval_id))
        return 0;
    if (flag_on(c, "detach")) {
        say("Evaluation ID: %s", UUID_Z(&reply->eval_id));
        return 0;
    }
    int code = monitor(c, &reply->eval_id);
    return code || !d ? code : deployment_follow(c, &d->id);
}

static const char *groups_json(struct cli *c)
{
    cleanup_buf struct buf b = {0};
    const char **groups = flag_list(c, "group");
    buf_addz(&b, *groups ? "{\"Groups\":[" : "{\"All\":true}");
    for (const char **g = groups; *g; g++) {
        buf_addz(&b, g == groups ? "" : ",");
        val_to_json(val_str(str_of(*g)), &b, 0);
    }
    buf_addz(&b, *groups ? "]}" : "");
    return arena_strdup(c->arena, b.p);
}

static int promote_canaries(struct cli *c, const struct deployment *d)
{
    struct deployment_change_reply *reply;
    int r = send_change(c, d, "promote", groups_json(c), &reply);
    return r ? r : follow_change(c, d, reply);
}

static int run_promote(struct cli *c)
{
    struct deployment *d;
    int r = find_deployment(c, c->args[0], &d);
    return r ? r : promote_canaries(c, d);
}

static const struct flag_def promote_flags[] = {
    {"group", FLAG_LIST, "<group>", "Promote only this task group; may be repeated"},
    DETACH_FLAG,
    VERBOSE_FLAG,
    {NULL},
};

static int run_fail(struct cli *c)
{
    struct deployment *d;
    struct deployment_change_reply *reply;
    int r = find_and_change(c, "fail", "{}", &d, &reply);
    if (r)
        return r;
    if (reply->reverted_version == INT_UNSET)
        say("Deployment \"%s\" failed", UUID_Z(&d->id));
    else
        say("Deployment \"%s\" failed. Auto-reverted to job version %lld.", UUID_Z(&d->id),
            (long long)reply->reverted_version);
    return follow_change(c, NULL, reply);
}

static int run_pause(struct cli *c)
{
    struct deployment *d;
    struct deployment_change_reply *reply;
    int r = find_and_change(c, "pause", "{\"Pause\":true}", &d, &reply);
    if (r == 0)
        say("Deployment \"%s\" paused", UUID_Z(&d->id));
    return r;
}

static int run_resume(struct cli *c)
{
    struct deployment *d;
    struct deployment_change_reply *reply;
    int r = find_and_change(c, "pause", "{\"Pause\":false}", &d, &reply);
    if (r)
        return r;
    say("Deployment \"%s\" resumed", UUID_Z(&d->id));
    return follow_change(c, d, reply);
}

static int run_unblock(struct cli *c)
{
    struct deployment *d;
    struct deployment_change_reply *reply;
    int r = find_and_change(c, "unblock", "{}", &d, &reply);
    if (r)
        return r;
    say("Deployment \"%s\" unblocked", UUID_Z(&d->id));
    return follow_change(c, NULL, reply);
}

/* --- job promote, job deployments --- */

static int find_latest(struct cli *c, const char *prefix, struct deployment **ret)
{
    struct job *j;
    int r = find_job(c, prefix, &j);
    if (r)
        return r;
    c->ns = j->ns;
    if (api_get(c, &deployment_schema,
                arena_printf(c->arena, "/v1/job/%s/deployment", url_escape(c, j->id)),
                (void **)ret))
        return fail_api(c, "retrieving deployment");
    return *ret ? 0 : fail(c, "Job \"%s\" has no deployment to promote", j->id);
}

static int run_job_promote(struct cli *c)
{
    struct deployment *d;
    int r = find_latest(c, c->args[0], &d);
    return r ? r : promote_canaries(c, d);
}

static int run_job_deployments(struct cli *c)
{
    struct job *j;
    struct deployment *d = NULL;
    int r = find_job(c, c->args[0], &j);
    if (r)
        return r;
    c->ns = j->ns;
    const char *path = arena_printf(c->arena, "/v1/job/%s/deployment", url_escape(c, j->id));
    if (!flag_on(c, "latest"))
        return list_deployments(
            c, arena_printf(c->arena, "%ss%s", path, flag_on(c, "all") ? "?all=true" : ""), true);
    if (api_get(c, &deployment_schema, path, (void **)&d))
        return fail_api(c, "retrieving deployment");
    if (d)
        return print_deployment(c, d);
    say("%s", flag_on(c, "json") && !c->template ? "null" : "No deployment found");
    return 0;
}

static const struct flag_def job_deployments_flags[] = {
    {"latest", FLAG_BOOL, NULL, "Show only the latest deployment, in detail"},
    {"all", FLAG_BOOL, NULL, "Include deployments of a purged job with the same ID"},
    JSON_FLAGS,
    VERBOSE_FLAG,
    {NULL},
};

const struct cli_command deployment_commands[] = {
    {"deployment list", "", 0, 0, list_flags, run_list, .synopsis = "List deployments",
     .help = "Lists the deployments in the namespace with their job versions and status.",
     .example = "nomad deployment list"},
    {"deployment status", "[<deployment>]", 0, 1, status_flags, deployment_status_run,
     .synopsis = "Show the status of a deployment",
     .help = "Shows the progress of each task group, and the last log lines of unhealthy "
             "allocations. Without an argument, lists deployments.",
     .example = "nomad deployment status -monitor 5f3a9c1e"},
    {"deployment promote", "<deployment>", 1, 1, promote_flags, run_promote,
     .synopsis = "Promote the canaries of a deployment",
     .help = "Accepts healthy canaries, so that the new version replaces the remaining "
             "allocations according to the update block. The command then monitors the deployment.",
     .example = "nomad deployment promote 5f3a9c1e"},
    {"deployment fail", "<deployment>", 1, 1, detach_flags, run_fail,
     .synopsis = "Mark a deployment as failed",
     .help = "Ends a deployment as failed. If a group sets auto_revert, the job reverts to its "
             "last stable version.",
     .example = "nomad deployment fail 5f3a9c1e"},
    {"deployment pause", "<deployment>", 1, 1, verbose_flags, run_pause,
     .synopsis = "Suspend a deployment",
     .help = "Suspends a deployment's placements and deadlines until `nomad deployment resume`.",
     .example = "nomad deployment pause 5f3a9c1e"},
    {"deployment resume", "<deployment>", 1, 1, detach_flags, run_resume,
     .synopsis = "Continue a paused deployment",
     .help = "Continues a paused deployment and monitors it until it ends.",
     .example = "nomad deployment resume 5f3a9c1e"},
    {"deployment unblock", "<deployment>", 1, 1, detach_flags, run_unblock,
     .synopsis = "Complete a deployment that waits for other regions",
     .help = "Marks a blocked multiregion deployment as successful in this region, regardless of "
             "the outcome in the others.",
     .example = "nomad deployment unblock 5f3a9c1e"},
    {"job promote", "<job>", 1, 1, promote_flags, run_job_promote,
     .synopsis = "Promote the canaries of a job",
     .help = "Runs `nomad deployment promote` for the job's latest deployment.",
     .example = "nomad job promote web"},
    {"job deployments", "<job>", 1, 1, job_deployments_flags, run_job_deployments,
     .synopsis = "List the deployments of a job",
     .help = "Lists a job's deployments with their job versions and status.",
     .example = "nomad job deployments -latest web"},
    {NULL},
};

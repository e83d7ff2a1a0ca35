// SPDX-License-Identifier: Apache-2.0
/* Implements the `deployment` commands, `job deployments` and `job promote`. */
#include "cli/deployment.h"
#include "cli/verbs.h"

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

static int list_deployments(struct cli *c, const char *path)
{
    struct objs list;
    if (api_get_list(c, &deployment_schema, list_path(c, path), &list))
        return fail_api(c, "retrieving deployments");
    say("%s", flag_on(c, "json") || c->template ? print_json_list(c, &deployment_schema, &list)
                                                : deployment_table(c, &list));
    if (!flag_on(c, "json") && !c->template)
        say_next_page(c);
    return 0;
}

static int run_list(struct cli *c)
{
    return list_deployments(c, "/v1/deployments");
}

static const struct flag_def list_flags[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    LIST_FLAGS,
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_deployment_list = {
    "deployment list", "", "List all deployments", NULL, list_flags, 0, 0, run_list};

static int print_deployment(struct cli *c, const struct deployment *d)
{
    say("%s", flag_on(c, "json") || c->template ? print_json(c, &deployment_schema, d)
                                                : deployment_text(c, d));
    return 0;
}

static int run_status(struct cli *c)
{
    struct deployment *d;
    bool monitors = flag_on(c, "monitor");
    if (monitors && (flag_on(c, "json") || c->template))
        return fail(c, "The monitor flag cannot be used with the '-json' or '-t' flags");
    flag_warn_ignored(c, "wait", "because changes are shown as they happen");
    if (!c->n_args) {
        flag_warn_ignored(c, "monitor", "without a deployment ID");
        return list_deployments(c, "/v1/deployments");
    }
    int r = find_deployment(c, c->args[0], &d);
    if (r)
        return r;
    web_page(c, "View the job and its deployment", "/jobs/", d->job_id, d->ns);
    return monitors ? deployment_follow(c, &d->id) : print_deployment(c, d);
}

static const struct flag_def status_flags[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    {"monitor", FLAG_BOOL, NULL, "Follow it to its end; exits with 0 if that is a good one"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    {"wait", FLAG_TEXT, "<time>", "Accepted for compatibility: changes are shown as they come"},
    TEMPLATE_FLAG,
    WEB_FLAG,
    {NULL},
};
const struct cli_command cmd_deployment_status = {"deployment status",
                                                  "[<deployment>]",
                                                  "Display the status of a deployment",
                                                  NULL,
                                                  status_flags,
                                                  0,
                                                  1,
                                                  run_status};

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

#define DETACH_FLAGS                                                                               \
    {"detach", FLAG_BOOL, NULL, "Return at once instead of following what comes of it"},           \
    {                                                                                              \
        "verbose", FLAG_BOOL, NULL, "Full IDs"                                                     \
    }

static const struct flag_def promote_flags[] = {
    {"group", FLAG_LIST, "<group>", "Only the canaries of this group; may be repeated"},
    DETACH_FLAGS,
    {NULL},
};
const struct cli_command cmd_deployment_promote = {
    "deployment promote",
    "<deployment>",
    "Promote the canaries of a deployment",
    "The new version takes the place of the old one, as the `update` block says.",
    promote_flags,
    1,
    1,
    run_promote};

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

static const struct flag_def detach_flags[] = {DETACH_FLAGS, {NULL}};
const struct cli_command cmd_deployment_fail = {
    "deployment fail",
    "<deployment>",
    "Manually fail a deployment",
    "Where a group has auto_revert, the job goes back to its last stable version.",
    detach_flags,
    1,
    1,
    run_fail};

static int run_pause(struct cli *c)
{
    struct deployment *d;
    struct deployment_change_reply *reply;
    int r = find_and_change(c, "pause", "{\"Pause\":true}", &d, &reply);
    if (r == 0)
        say("Deployment \"%s\" paused", UUID_Z(&d->id));
    return r;
}

static const struct flag_def verbose_flags[] = {{"verbose", FLAG_BOOL, NULL, "Full IDs"}, {NULL}};
const struct cli_command cmd_deployment_pause = {
    "deployment pause",
    "<deployment>",
    "Pause a deployment",
    "Nothing is placed for it and its deadlines stand still until `deployment resume`.",
    verbose_flags,
    1,
    1,
    run_pause};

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

const struct cli_command cmd_deployment_resume = {
    "deployment resume", "<deployment>", "Resume a paused deployment", NULL, detach_flags, 1, 1,
    run_resume};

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

const struct cli_command cmd_deployment_unblock = {
    "deployment unblock",
    "<deployment>",
    "End a deployment that only waits for other regions",
    "It is successful in this region, whatever becomes of the others.",
    detach_flags,
    1,
    1,
    run_unblock};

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

const struct cli_command cmd_job_promote = {
    "job promote",
    "<job>",
    "Promote a job's canaries",
    "The same as `nomad deployment promote` for the job's latest deployment.",
    promote_flags,
    1,
    1,
    run_job_promote};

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
            c, arena_printf(c->arena, "%ss%s", path, flag_on(c, "all") ? "?all=true" : ""));
    if (api_get(c, &deployment_schema, path, (void **)&d))
        return fail_api(c, "retrieving deployment");
    if (d)
        return print_deployment(c, d);
    say("%s", flag_on(c, "json") && !c->template ? "null" : "No deployment found");
    return 0;
}

static const struct flag_def job_deployments_flags[] = {
    {"latest", FLAG_BOOL, NULL, "Only the last one, in detail"},
    {"all", FLAG_BOOL, NULL, "Also those of a purged job of the same name"},
    {"json", FLAG_BOOL, NULL, "As JSON"},
    {"verbose", FLAG_BOOL, NULL, "Full IDs"},
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_job_deployments = {
    "job deployments",  "<job>", "List deployments for a job", NULL, job_deployments_flags, 1, 1,
    run_job_deployments};

// SPDX-License-Identifier: Apache-2.0
/* Implements the `acl policy` commands. */
#include "cli/objects.h"
#include "cli/spec.h"
#include "rpc/messages_access.h"

/* Reads the flags that attach the policy to workloads. Returns the exit code. */
static int read_job_acl(struct cli *c, struct job_acl *ret)
{
    *ret = (struct job_acl){flag_text(c, "namespace"), flag_text(c, "job"), flag_text(c, "group"),
                            flag_text(c, "task")};
    if (!isempty(ret->job_id) && isempty(ret->ns))
        return fail(c, "-namespace is required if -job is set");
    if (!isempty(ret->group) && isempty(ret->job_id))
        return fail(c, "-job is required if -group is set");
    if (!isempty(ret->task) && isempty(ret->group))
        return fail(c, "-group is required if -task is set");
    return 0;
}

/* The file holds the rules, or a whole policy as `acl policy info -json` prints it. */
static int read_policy(struct cli *c, const char *path, struct acl_policy *ret)
{
    struct acl_policy *p;
    struct str text;
    int r = read_text(c, path, &text);
    if (r < 0)
        return r;
    if (!spec_json_member(c, text, "Rules")) {
        *ret = (struct acl_policy){.rules = arena_str(c->arena, text)};
        return 0;
    }
    r = spec_from_json_strict(c, &acl_policy_schema, text, (void **)&p);
    if (r == 0)
        *ret = (struct acl_policy){
            .description = p->description, .rules = p->rules, .job_acl = p->job_acl};
    return r;
}

static int run_apply(struct cli *c)
{
    struct acl_policy p = {0};
    struct job_acl of;
    cleanup_buf struct buf b = {0};
    if (read_policy(c, c->args[1], &p) < 0)
        return fail(c, "Failed to read %s: %s", streq(c->args[1], "-") ? "stdin" : "file",
                    c->err.text);
    int r = read_job_acl(c, &of);
    if (r)
        return r;
    p.name = c->args[0];
    if (flag_text(c, "description"))
        p.description = flag_text(c, "description");
    if (!isempty(of.ns))
        p.job_acl = &of;
    model_json(&acl_policy_schema, &p, &b, 0);
    if (api_send(c, "PUT", object_path(c, &acl_policy_kind, p.name), b.p, NULL, NULL))
        return fail_api(c, "writing ACL policy");
    say("Successfully wrote \"%s\" ACL policy!", p.name);
    return 0;
}

static void print_rules(struct cli *c, const void *object)
{
    const struct acl_policy *p = object;
    struct table of = {{0}};
    if (p->job_acl) {
        table_row(&of, "Namespace", p->job_acl->ns);
        table_row(&of, "JobID", p->job_acl->job_id);
        table_row(&of, "Group", p->job_acl->group);
        table_row(&of, "Task", p->job_acl->task);
        say("%s", colorize(c, "\n[bold]Associated Workload[reset]"));
        say("%s", kv_format(c->arena, &of));
    }
    say("%s\n\n%s", colorize(c, "\n[bold]Rules[reset]"), nonull(p->rules));
}

static const struct object_view policy_view = {
    .kind = &acl_policy_kind,
    .columns = "Name|Description",
    .details = "Name|Description|CreateIndex|ModifyIndex",
    .print_more = print_rules,
    .listing = "listing ACL policies",
    .reading = "fetching info on ACL policy",
    .deleted = "Successfully deleted %s policy!",
    .empty = "No policies found",
};

static const char *or_unspecified(const char *text)
{
    return isempty(text) ? "<not specified>" : text;
}

static int run_self(struct cli *c)
{
    struct table t = {{0}};
    struct acl_token *own;
    struct uuid secret;
    struct objs l;
    if (uuid_parse(str_of(nonull(c->token)), &secret) == 0) {
        if (api_get(c, &acl_token_schema, "/v1/acl/token/self", (void **)&own) || !own)
            return fail_api(c, "fetching token");
        if (streq(own->type, "management")) {
            say("This is a management token. No individual policies are assigned.");
            return 0;
        }
    }
    if (api_get_list(c, &acl_policy_schema, "/v1/acl/policy/self", &l))
        return fail_api(c, "fetching WI policies");
    if (flag_on(c, "json")) {
        say("%s", print_json_list(c, &acl_policy_schema, &l));
        return 0;
    }
    table_head(&t, "Name|Job ID|Group Name|Task Name");
    OBJS_FOR (const struct acl_policy, p, l) {
        const struct job_acl *of = p->job_acl;
        table_row(&t, p->name, of ? or_unspecified(of->job_id) : "<unavailable>",
                  of ? or_unspecified(of->group) : "<unavailable>",
                  of ? or_unspecified(of->task) : "<unavailable>");
    }
    const char *text = table_format(c->arena, &t);
    say("%s", l.n ? text : "No policies found.");
    return 0;
}

static const struct flag_def apply_flags[] = {
    {"description", FLAG_TEXT, "<text>", "What the policy is for"},
    {"job", FLAG_TEXT, "<job>", "With -namespace: tasks of this job have the policy"},
    {"group", FLAG_TEXT, "<group>", "With -job: only those of this group"},
    {"task", FLAG_TEXT, "<task>", "With -group: only this task"},
    {NULL},
};
static const struct flag_def list_flags[] = {
    LIST_FLAGS,
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def json_flag[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
static const struct flag_def no_flags[] = {{NULL}};

const struct cli_command cmd_acl_policy_apply = {
    "acl policy apply",
    "<name> <path>",
    "Create or update an ACL policy",
    "Create or update an ACL policy from the rules in "
    "the file <path> (\"-\": standard input). With "
    "-namespace, all tasks there have the policy. The file may also be the output of `acl policy "
    "info -json`.",
    apply_flags,
    2,
    2,
    run_apply};
const struct cli_command cmd_acl_policy_delete = {"acl policy delete",
                                                  "<name>",
                                                  "Delete an existing ACL policy",
                                                  NULL,
                                                  no_flags,
                                                  1,
                                                  1,
                                                  object_delete,
                                                  .view = &policy_view};
const struct cli_command cmd_acl_policy_info = {"acl policy info",
                                                "<name>",
                                                "Fetch info on an existing ACL policy",
                                                NULL,
                                                json_flag,
                                                1,
                                                1,
                                                object_info,
                                                .view = &policy_view};
const struct cli_command cmd_acl_policy_list = {
    "acl policy list",   "", "List ACL policies", NULL, list_flags, 0, 0, object_list,
    .view = &policy_view};
const struct cli_command cmd_acl_policy_self = {
    "acl policy self",
    "",
    "Lookup self ACL policy assigned to the workload identity or ACL token",
    NULL,
    json_flag,
    0,
    0,
    run_self};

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
    {"description", FLAG_TEXT, "<text>", "Description of the policy"},
    {"job", FLAG_TEXT, "<job>", "Attach the policy to this job; requires -namespace"},
    {"group", FLAG_TEXT, "<group>", "Attach the policy to this group; requires -job"},
    {"task", FLAG_TEXT, "<task>", "Attach the policy to this task; requires -group"},
    {NULL},
};

const struct cli_command acl_policy_commands[] = {
    {"acl policy apply", "<name> <path>", 2, 2, apply_flags, run_apply,
     .synopsis = "Create or replace an ACL policy",
     .help = "Creates or replaces a policy from the file <path>, or from standard input for "
             "\"-\". The file contains rules, or the output of `nomad acl policy info -json`. "
             "With -namespace, the policy is attached to the tasks in that namespace; -job, "
             "-group and -task narrow this down.",
     .example = "nomad acl policy apply readonly readonly.hcl"},
    {"acl policy delete", "<name>", 1, 1, NULL, object_delete, .view = &policy_view,
     .synopsis = "Delete an ACL policy",
     .help = "Deletes a policy. Tokens and roles that refer to it lose its permissions.",
     .example = "nomad acl policy delete readonly"},
    {"acl policy info", "<name>", 1, 1, json_flags, object_info, .view = &policy_view,
     .synopsis = "Show an ACL policy",
     .help = "Shows the rules of a policy and the workloads that it is attached to.",
     .example = "nomad acl policy info readonly"},
    {"acl policy list", "", 0, 0, paged_json_flags, object_list, .view = &policy_view,
     .synopsis = "List ACL policies",
     .help = "Lists the names and descriptions of the policies that your token may read.",
     .example = "nomad acl policy list"},
    {"acl policy self", "", 0, 0, json_flags, run_self,
     .synopsis = "List the policies of the current token",
     .help = "Lists the policies of the ACL token or workload identity in -token or NOMAD_TOKEN.",
     .example = "nomad acl policy self"},
    {NULL},
};

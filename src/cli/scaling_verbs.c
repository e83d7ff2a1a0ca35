// SPDX-License-Identifier: Apache-2.0
/* Implements the `scaling policy` commands. */
#include "cli/verbs.h"
#include "rpc/messages_scaling.h"

static const char *target_text(struct cli *c, const struct smap *target)
{
    static const char *const keys[] = {"Namespace", "Job", "Group", "Task"};
    struct strs parts = {0};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (smap_get(target, keys[i]))
            strs_add(c->arena, &parts,
                     arena_printf(c->arena, "%s:%s", keys[i], smap_get(target, keys[i])));
    return strs_text(c, &parts, ",");
}

static const char *policy_table(struct cli *c, const struct objs *policies)
{
    struct table t = {{0}};
    if (!policies->n)
        return "No policies found";
    table_head(&t, "ID|Enabled|Type|Target");
    OBJS_FOR (const struct scaling_view, p, *policies)
        table_row(&t, id_short(c, &p->id), p->enabled ? "true" : "false", p->type,
                  target_text(c, &p->target));
    return table_format(c->arena, &t);
}

static int run_list(struct cli *c)
{
    struct objs all;
    const char *path = arena_printf(c->arena, "/v1/scaling/policies?job=%s&type=%s",
                                    url_escape(c, nonull(flag_text(c, "job"))),
                                    url_escape(c, nonull(flag_text(c, "type"))));
    if (api_get_list(c, &scaling_stub_schema, path, &all))
        return fail_api(c, "listing scaling policies");
    say("%s", flag_on(c, "json") ? print_json_list(c, &scaling_stub_schema, &all)
                                 : policy_table(c, &all));
    return 0;
}

static const struct flag_def list_flags[] = {
    {"job", FLAG_TEXT, "<job>", "Filter by job"},
    {"type", FLAG_TEXT, "<type>", "Filter by policy type"},
    JSON_FLAGS,
    VERBOSE_FLAG,
    {NULL},
};

static void print_policy(struct cli *c, const struct scaling_view *p)
{
    struct table t = {{0}};
    table_row(&t, "ID", id_short(c, &p->id));
    table_row(&t, "Enabled", p->enabled ? "true" : "false");
    table_row(&t, "Target", target_text(c, &p->target));
    table_row(&t, "Min", number(c, p->min));
    table_row(&t, "Max", number(c, p->max));
    say("%s\n\nPolicy:\n%s", kv_format(c->arena, &t),
        p->policy.type == VAL_NULL ? "<empty>" : format_val(c, p->policy));
}

static int run_info(struct cli *c)
{
    struct objs all;
    if (!c->n_args)
        return run_list(c);
    if (api_get_list(
            c, &scaling_stub_schema,
            arena_printf(c->arena, "/v1/scaling/policies?prefix=%s", url_escape(c, c->args[0])),
            &all))
        return fail_api(c, "querying scaling policy");
    if (!all.n)
        return fail(c, "No scaling policies with prefix or id \"%s\" found", c->args[0]);
    if (all.n > 1)
        return fail(c, "Prefix matched multiple scaling policies\n\n%s", policy_table(c, &all));
    struct scaling_view *p = all.items[0];
    if (api_get(c, &scaling_view_schema,
                arena_printf(c->arena, "/v1/scaling/policy/%s", UUID_Z(&p->id)), (void **)&p) ||
        !p)
        return fail_api(c, "querying scaling policy");
    if (flag_on(c, "json"))
        say("%s", print_json(c, &scaling_view_schema, p));
    else
        print_policy(c, p);
    return 0;
}

const struct cli_command scaling_commands[] = {
    {"scaling policy list", "", 0, 0, list_flags, run_list, .synopsis = "List scaling policies",
     .help = "Lists the policies that the scaling blocks of jobs define, with their targets.",
     .example = "nomad scaling policy list -job=web"},
    {"scaling policy info", "[<policy>]", 0, 1, verbose_json_flags, run_info,
     .synopsis = "Show a scaling policy",
     .help = "Shows a scaling policy's target, limits and settings. Without an ID, lists policies.",
     .example = "nomad scaling policy info 5f3a9c1e"},
    {NULL},
};

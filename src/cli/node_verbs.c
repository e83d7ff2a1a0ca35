// SPDX-License-Identifier: Apache-2.0
/* node eligibility, node config. */
#include <errno.h>

#include "cli/verbs.h"

int node_self(struct cli *c, const char **ret)
{
    struct val v;
    if (api_value(c, "/v1/agent/self", &v))
        return fail_api(c, "determining local node");
    const struct val *s = val_get(v, str_of("stats"));
    s = s ? val_get(*s, str_of("client")) : NULL;
    s = s ? val_get(*s, str_of("node_id")) : NULL;
    if (!s || s->type != VAL_STR)
        return fail(c, "the agent at %s is no client", c->address);
    *ret = s->s.p;
    return 0;
}

static int run_eligibility(struct cli *c)
{
    const char *prefix = c->n_args ? c->args[0] : NULL;
    bool on = flag_on(c, "enable");
    struct node *n;
    if (on == flag_on(c, "disable"))
        return fail(c, "Either the '-enable' or '-disable' flag must be set");
    int r = flag_on(c, "self") ? node_self(c, &prefix) : 0;
    if (r)
        return r;
    if (!prefix)
        return fail(c, "Node ID must be specified if -self isn't being used");
    if (c->n_args && !has_prefix(prefix, c->args[0]))
        return fail(c, "-self selects node \"%s\", but the argument is \"%s\"", prefix, c->args[0]);
    if ((r = find_node(c, prefix, &n)))
        return r;
    const char *body = arena_printf(c->arena, "{\"NodeID\":\"%s\",\"Eligibility\":\"%s\"}",
                                    UUID_Z(&n->id), on ? "eligible" : "ineligible");
    if (api_send(c, "PUT", arena_printf(c->arena, "/v1/node/%s/eligibility", UUID_Z(&n->id)), body,
                 NULL, NULL))
        return fail_api(c, "updating scheduling eligibility");
    say("Node \"%s\" scheduling eligibility set: %s", UUID_Z(&n->id),
        on ? "eligible for scheduling" : "ineligible for scheduling");
    return 0;
}

static const struct flag_def eligibility_flags[] = {
    {"enable", FLAG_BOOL, NULL, "Allocations may be placed here"},
    {"disable", FLAG_BOOL, NULL, "No new allocations here"},
    {"self", FLAG_BOOL, NULL, "The node of the agent that this command asks"},
    {NULL},
};
const struct cli_command cmd_node_eligibility = {"node eligibility",
                                                 "[<node>]",
                                                 "Toggle scheduling eligibility for a given node",
                                                 NULL,
                                                 eligibility_flags,
                                                 0,
                                                 1,
                                                 run_eligibility};

static int update_servers(struct cli *c)
{
    const char *path = "/v1/agent/servers";
    if (!c->n_args)
        return fail(c, "If the '-update-servers' flag is set, at least one server argument must be "
                       "provided");
    for (int i = 0; i < c->n_args; i++)
        path = arena_printf(c->arena, "%s%saddress=%s", path, i ? "&" : "?",
                            url_escape(c, c->args[i]));
    if (api_send(c, "PUT", path, NULL, NULL, NULL))
        return fail_api(c, "updating server list");
    say("Updated server list");
    return 0;
}

static int run_config(struct cli *c)
{
    if (flag_on(c, "update-servers"))
        return update_servers(c);
    if (!flag_on(c, "servers"))
        return fail(c, "The '-servers' or '-update-servers' flag(s) must be set");
    for (int i = 0; i < c->n_args; i++)
        argument_warn_ignored(c->args[i], "without -update-servers");
    struct val v;
    if (api_value(c, "/v1/agent/servers", &v))
        return fail_api(c, "querying server list");
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        if (v.list.items[i].type == VAL_STR)
            say("%s", v.list.items[i].s.p);
    return 0;
}

static const struct flag_def config_flags[] = {
    {"servers", FLAG_BOOL, NULL, "The servers this client knows"},
    {"update-servers", FLAG_BOOL, NULL, "Ask these servers from now on, as host:port"},
    {NULL},
};
const struct cli_command cmd_node_config = {"node config",
                                            "[<server>...]",
                                            "View or modify client configuration details",
                                            NULL,
                                            config_flags,
                                            0,
                                            -1,
                                            run_config};

// SPDX-License-Identifier: Apache-2.0
/* node eligibility, node config. */
#include <errno.h>

#include "cli/node_names.h"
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
    if (c->n_args && !has_prefix(prefix, c->args[0]) && !node_has_name(c, prefix, c->args[0]))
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
    {"enable", FLAG_BOOL, NULL, "Allow new allocations on the node"},
    {"disable", FLAG_BOOL, NULL, "Prevent new allocations on the node"},
    {"self", FLAG_BOOL, NULL, "Use the node of the agent at -address"},
    {NULL},
};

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
    {"servers", FLAG_BOOL, NULL, "List the servers that the client knows"},
    {"update-servers", FLAG_BOOL, NULL, "Replace the server list with the host:port arguments"},
    {NULL},
};

const struct cli_command node_commands[] = {
    {"node eligibility", "[<node>]", 0, 1, eligibility_flags, run_eligibility,
     .synopsis = "Allow or prevent placements on a node",
     .help = "Controls whether new allocations may be placed on a node. Running allocations stay; "
             "use `nomad node drain` to move them.",
     .example = "nomad node eligibility -disable worker7"},
    {"node config", "[<server>...]", 0, -1, config_flags, run_config,
     .synopsis = "Show or set the server list of a client",
     .help = "Shows or replaces the server addresses that a client agent uses. Either -servers or "
             "-update-servers is required.",
     .example = "nomad node config -update-servers 192.0.2.1:4647 192.0.2.2:4647"},
    {NULL},
};

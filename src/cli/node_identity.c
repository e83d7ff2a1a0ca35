// SPDX-License-Identifier: Apache-2.0
/* Implements the `node identity` commands and `node intro create`. */
#include <jansson.h>

#include "cli/verbs.h"
#include "rpc/messages_access.h"

static const char *with_node_id(struct cli *c, const char *path, const struct node *n)
{
    return arena_printf(c->arena, "%s?node_id=%s", path, UUID_Z(&n->id));
}

/* ---- identity ---- */

/* Lists the standard JWT claims before Nomad's. Numeric claims are timestamps. */
static const char *claims_table(struct cli *c, const struct val *claims)
{
    struct table t = {{0}};
    table_head(&t, "Claim Key|Claim Value");
    for (int nomads = 0; nomads < 2; nomads++)
        for (size_t i = 0; i < claims->map.n; i++) {
            const struct val_entry *e = &claims->map.entries[i];
            if (has_prefix(e->key.p, "nomad") == nomads)
                table_row(&t, e->key.p,
                          e->value.type == VAL_STR   ? e->value.s.p
                          : e->value.type == VAL_INT ? time_text(c, e->value.i * NSEC_SEC)
                                                     : "");
        }
    return table_format(c->arena, &t);
}

static int run_get(struct cli *c)
{
    struct node *n;
    struct val reply;
    int r = find_node(c, c->args[0], &n);
    if (r)
        return r;
    if (api_value(c, with_node_id(c, "/v1/client/identity", n), &reply))
        return fail_api(c, "requesting node identity");
    const struct val *claims = val_get(reply, str_of("Claims"));
    if (!claims || claims->type != VAL_MAP)
        return fail(c, "Error requesting node identity: the response has no claims");
    say("%s", flag_on(c, "json") ? print_val(c, *claims) : claims_table(c, claims));
    return 0;
}

static int run_renew(struct cli *c)
{
    struct node *n;
    int r = find_node(c, c->args[0], &n);
    if (r)
        return r;
    return api_send(c, "POST", with_node_id(c, "/v1/client/identity/renew", n), NULL, NULL, NULL)
               ? fail_api(c, "requesting node identity renewal")
               : 0;
}

/* ---- introduction ---- */

static int run_intro(struct cli *c)
{
    struct introduction_reply *reply;
    const char *ttl = nonull(flag_text(c, "ttl"));
    nsec_t parsed;
    if (*ttl && duration_parse(str_of(ttl), &parsed) < 0)
        return fail(c, "Error parsing TTL: \"%s\" is not a duration such as 10m", ttl);
    json_t *args =
        json_pack("{s:s, s:s, s:s}", "TTL", ttl, "NodeName", nonull(flag_text(c, "node-name")),
                  "NodePool", nonull(flag_text(c, "node-pool")));
    char *body = args ? json_dumps(args, 0) : NULL;
    json_decref(args);
    if (!body)
        return fail(c, "Error generating introduction token: a name is not UTF-8");
    int r = api_send(c, "PUT", "/v1/acl/identity/client-introduction-token", body,
                     &introduction_reply_schema, (void **)&reply);
    free(body);
    if (r || !reply)
        return fail_api(c, "generating introduction token");
    if (flag_on(c, "json")) {
        struct val_entry jwt = {str_of("JWT"), val_str(str_of(nonull(reply->jwt)))};
        say("%s", print_val(c, val_map_of(&jwt, 1)));
    } else {
        say("Successfully generated client introduction token:\n\n%s", nonull(reply->jwt));
    }
    return 0;
}

static const struct flag_def intro_flags[] = {
    {"node-name", FLAG_TEXT, "<name>", "Restrict the token to the node with this name"},
    {"node-pool", FLAG_TEXT, "<pool>",
     "Node pool that the token is valid for (default \"default\")"},
    {"ttl", FLAG_TEXT, "<duration>", "Lifetime of the token (default set by the servers)"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command node_identity_commands[] = {
    {"node identity get", "<node>", 1, 1, json_flags, run_get,
     .synopsis = "Show the identity claims of a node",
     .help = "Shows the claims of the JWT with which a node authenticates to the servers.",
     .example = "nomad node identity get worker7"},
    {"node identity renew", "<node>", 1, 1, NULL, run_renew,
     .synopsis = "Renew the identity of a node",
     .help = "Makes a node request a new identity with its next heartbeat.",
     .example = "nomad node identity renew worker7"},
    {"node intro create", "", 0, 0, intro_flags, run_intro,
     .synopsis = "Create a token that lets a new node join",
     .help = "Creates an introduction token, which authorizes the first registration of a node. "
             "Pass it to the agent with -client-intro-token, NOMAD_CLIENT_INTRO_TOKEN or the file "
             "client/intro_token.jwt in its data directory.",
     .example = "nomad node intro create -node-name=worker7 -ttl=10m"},
    {NULL},
};

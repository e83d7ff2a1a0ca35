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
        return fail(c, "Error requesting node identity: the answer has no claims");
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

static const struct flag_def no_flags[] = {{NULL}};
static const struct flag_def get_flags[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_node_identity_get = {"node identity get",
                                                  "<node>",
                                                  "Detail a node's identity claims",
                                                  NULL,
                                                  get_flags,
                                                  1,
                                                  1,
                                                  run_get};
const struct cli_command cmd_node_identity_renew = {
    "node identity renew",
    "<node>",
    "Force a node to renew its identity",
    "Force a node to renew its identity, with its next heartbeat.",
    no_flags,
    1,
    1,
    run_renew};

/* ---- introduction ---- */

static int run_intro(struct cli *c)
{
    struct introduction_reply *reply;
    const char *ttl = nonull(flag_text(c, "ttl"));
    nsec_t parsed;
    if (*ttl && duration_parse(str_of(ttl), &parsed) < 0)
        return fail(c, "Error parsing TTL: \"%s\" is no duration, such as 10m", ttl);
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
    {"node-name", FLAG_TEXT, "<name>", "Only for the node of this name"},
    {"node-pool", FLAG_TEXT, "<pool>", "For nodes of this pool; default \"default\""},
    {"ttl", FLAG_TEXT, "<duration>", "How long it is good; default as the servers are set up"},
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_node_intro_create = {
    "node intro create",
    "",
    "Generate a new node introduction token",
    "Generate a new node introduction token: an agent that is started with it, by\n"
    "  -client-intro-token, NOMAD_CLIENT_INTRO_TOKEN or the file client/intro_token.jwt in its "
    "data\n"
    "  directory, is let in by servers that do not know its node yet.",
    intro_flags,
    0,
    0,
    run_intro};

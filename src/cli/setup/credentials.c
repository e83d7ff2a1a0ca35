// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad setup token`, `status` and `revoke`, which manage join tokens and the clients'
 * certificates. They use the API, so they also work on another machine. */
#include "base/address.h"
#include "cli/setup/setup.h"
#include "cli/setup/token_text.h"
#include "cli/verbs.h"

enum { ID_PREFIX_MIN = 8 };

static int run_setup_token(struct cli *c)
{
    struct setup_token_args args = {.server = flag_on(c, "server"),
                                    .node_pool = flag_text(c, "node-pool")};
    struct setup_info_reply *info;
    struct setup_token_reply *reply;
    if (setup_duration_flag(c, "ttl", &args.ttl) || setup_uses_flag(c, "uses", 1, &args.max_uses) ||
        setup_fetch_info(c, NULL, &info) || setup_create_token(c, info, &args, &reply))
        return fail_api(c, "creating a join token");
    const char *command = setup_join_command(c, info, reply);
    if (flag_on(c, "json")) {
        struct buf json = {0};
        buf_printf(&json, "{\"ID\":\"%s\",\"Address\":%s,\"Token\":%s,\"Command\":%s}",
                   UUID_Z(&reply->token->id), json_text(c, info->http_addr),
                   json_text(c, reply->secret), json_text(c, command));
        say("%s", print_text(c, &json));
        return 0;
    }
    fail(c, "Run this on the new machine. The token %s.", setup_token_limits(c, reply->token));
    say("%s", command);
    return 0;
}

static int list_credentials(struct cli *c, struct setup_list_reply **ret)
{
    if (api_get(c, &setup_list_reply_schema, "/v1/setup/credentials", (void **)ret) || !*ret)
        return fail_api(c, "listing join tokens and certificates");
    return 0;
}

static void print_tokens(struct cli *c, const struct objs *tokens, nsec_t now)
{
    struct table t = {{0}};
    OBJS_FOR (const struct join_token, token, *tokens) {
        const int64_t left = token->max_uses - (int64_t)token->used_by.n;
        if (token->expires_at <= now || left <= 0)
            continue;
        if (!t.text.n)
            table_head(&t, "ID|Role|Node Pool|Uses Left|Expires");
        table_row(&t, id_short(c, &token->id), join_role_text(token->server), token->node_pool,
                  number(c, left), time_text(c, token->expires_at));
    }
    say("\n%s\n%s", colorize(c, "[bold]Join Tokens[reset]"),
        t.text.n ? table_format(c->arena, &t) : "No token can be used");
}

static void print_clients(struct cli *c, const struct objs *clients, nsec_t now)
{
    struct table t = {{0}};
    if (clients->n)
        table_head(&t, "ID|Name|Address|Status|Expires");
    OBJS_FOR (const struct client_certificate, client, *clients)
        table_row(&t, id_short(c, &client->key_id), client->name, client->address,
                  client->revoked             ? "revoked"
                  : client->expires_at <= now ? "expired"
                                              : "valid",
                  time_text(c, client->expires_at));
    say("\n%s\n%s", colorize(c, "[bold]Client Certificates[reset]"),
        clients->n ? table_format(c->arena, &t) : "No client has joined");
}

static int run_setup_status(struct cli *c)
{
    struct setup_info_reply *info;
    struct setup_list_reply *list;
    struct table t = {{0}};
    cleanup_buf struct buf ttl = {0};
    if (setup_fetch_info(c, NULL, &info))
        return fail_api(c, "reading the cluster's CA");
    if (list_credentials(c, &list))
        return 1;
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &setup_list_reply_schema, list));
        return 0;
    }
    duration_format(&ttl, info->certificate_ttl);
    table_row(&t, "CA Hash", token_text_ca_hash(c->arena, info->ca));
    table_row(&t, "Certificate TTL", ttl.p);
    table_row(&t, "Servers", strs_text(c, &info->servers, ", "));
    say("%s", kv_format(c->arena, &t));
    print_tokens(c, &list->tokens, info->time);
    print_clients(c, &list->clients, info->time);
    return 0;
}

static bool matches_id(const struct uuid *id, const char *prefix)
{
    return strlen(prefix) >= ID_PREFIX_MIN && has_prefix(UUID_Z(id), prefix);
}

/* A client that has become a server leaves its old record behind. */
static bool is_now_server(struct cli *c, const struct objs *clients, const char *name)
{
    struct setup_info_reply *info;
    if (setup_fetch_info(c, NULL, &info))
        return false;
    OBJS_FOR (const struct client_certificate, client, *clients)
        for (size_t i = 0; streq(client->name, name) && i < info->servers.n; i++)
            if (str_eqz(address_split(info->servers.items[i]).host, nonull(client->address)))
                return true;
    return false;
}

static bool is_usable(const struct client_certificate *client)
{
    return !client->revoked && client->expires_at > now_wall();
}

/* A name can belong to several machines, or to the keys of one that has joined several times. A
 * record that was recovered after a restore has no address. */
static bool names_one_machine(const struct objs *clients, const char *name)
{
    const char *address = NULL;
    OBJS_FOR (const struct client_certificate, client, *clients) {
        if (!streq(client->name, name) || !is_usable(client) || isempty(client->address))
            continue;
        if (address && !streq(address, client->address))
            return false;
        address = client->address;
    }
    return address != NULL;
}

static int run_setup_revoke(struct cli *c)
{
    const char *wanted = c->args[0];
    struct setup_list_reply *list;
    struct strs usable = {0}, others = {0};
    bool is_token = false;
    if (list_credentials(c, &list))
        return 1;
    if (is_now_server(c, &list->clients, wanted))
        return fail(c,
                    "A server has the address of \"%s\", and a server cannot be revoked. To revoke "
                    "only the client certificate, give its ID from `nomad setup status`.",
                    wanted);
    OBJS_FOR (const struct join_token, token, list->tokens)
        if (matches_id(&token->id, wanted)) {
            strs_add(c->arena, &usable, arena_strdup(c->arena, UUID_Z(&token->id)));
            is_token = true;
        }
    OBJS_FOR (const struct client_certificate, client, list->clients)
        if (streq(client->name, wanted) || matches_id(&client->key_id, wanted))
            strs_add(c->arena, is_usable(client) ? &usable : &others,
                     arena_strdup(c->arena, UUID_Z(&client->key_id)));
    if (usable.n > 1 && (is_token || !names_one_machine(&list->clients, wanted)))
        return fail(c,
                    "\"%s\" is ambiguous. Give one of these IDs, whose addresses `nomad setup "
                    "status` shows:\n%s",
                    wanted, strs_text(c, &usable, "\n"));
    for (size_t i = 0; i < usable.n; i++)
        strs_add(c->arena, &others, usable.items[i]);
    if (!others.n)
        return fail(c,
                    "No client or join token matches \"%s\". `nomad setup status` lists the "
                    "clients under the names that they joined with. A server cannot be revoked, "
                    "because it holds the CA's key.",
                    wanted);
    if (!usable.n)
        fail(c,
             "Warning: \"%s\" has no valid certificate on record. After `setup server -restore`, a "
             "newer one is listed only once its client has reconnected.",
             wanted);
    for (size_t i = 0; i < others.n; i++) {
        if (api_send(c, "DELETE",
                     arena_printf(c->arena, "/v1/setup/credential/%s", others.items[i]), NULL, NULL,
                     NULL))
            return fail_api(c, "revoking");
        say("Revoked %s %s", is_token ? "join token" : "client certificate", others.items[i]);
    }
    return 0;
}

static const struct flag_def token_flags[] = {
    {"server", FLAG_BOOL, NULL, "Admit servers instead of clients"},
    {"uses", FLAG_TEXT, "<n>", "Number of machines that the token admits (default 1)"},
    {"ttl", FLAG_TEXT, "<duration>", "Lifetime of the token (default 1h, at most 168h)"},
    {"node-pool", FLAG_TEXT, "<pool>", "Node pool of the new machines"},
    JSON_FLAGS,
    {NULL},
};

const struct cli_command setup_credential_commands[] = {
    {"setup token", "", 0, 0, token_flags, run_setup_token, .synopsis = "Create a join token",
     .help = "Prints the `nomad setup join` command for a new machine. This needs a management "
             "token. A join token for a server "
             "gives full control of the cluster.",
     .example = "nomad setup token -uses=5 -ttl=30m"},
    {"setup status", "", 0, 0, verbose_json_flags, run_setup_status,
     .synopsis = "List join tokens and client certificates",
     .help = "Shows the hash of the cluster's CA, the join tokens that can still be used, and when "
             "each client's certificate expires.",
     .example = "nomad setup status"},
    {"setup revoke", "<name or ID>", 1, 1, NULL, run_setup_revoke,
     .synopsis = "Revoke a client's certificate or a join token",
     .help = "The servers close the connections of a revoked client, and neither accept nor renew "
             "its certificate. It can come back "
             "only with a new join token. `nomad setup status` lists the names and IDs.",
     .example = "nomad setup revoke web-7"},
    {NULL},
};

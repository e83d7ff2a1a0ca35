// SPDX-License-Identifier: Apache-2.0
/* server members, server force-leave, operator gossip keyring: servers as gossip knows them. */
#include <errno.h>
#include <sys/random.h>

#include "base/base64.h"
#include "cli/verbs.h"
#include "rpc/messages_cluster.h"

/* ---- server members ---- */

static const char *tag(const struct member *m, const char *key)
{
    return nonull(smap_get(&m->tags, key));
}

/* Its own version, or that of a server which has only Nomad's. */
static const char *release(const struct member *m)
{
    const char *own = tag(m, "release");
    return *own ? own : tag(m, "build");
}

static int by_name(const void *a, const void *b)
{
    const struct member *x = *(void *const *)a, *y = *(void *const *)b;
    return strcmp(nonull(x->name), nonull(y->name));
}

/* Who leads each region; what one did not say goes to *ret_missing. */
static struct smap ask_leaders(struct cli *c, const struct objs *members, const char **ret_missing)
{
    struct smap leaders = {0};
    OBJS_FOR (const struct member, m, *members) {
        const char *region = tag(m, "region");
        if (streq(m->status, "left") || smap_get(&leaders, region))
            continue;
        const char *path =
            arena_printf(c->arena, "/v1/status/leader?region=%s", url_escape(c, region));
        struct val v = val_null();
        if (api_value(c, path, &v))
            *ret_missing = arena_printf(c->arena, "%s%sRegion \"%s\": %s", nonull(*ret_missing),
                                        *ret_missing ? "; " : "", region, c->err.text);
        smap_set(c->arena, &leaders, region, v.type == VAL_STR ? v.s.p : "");
    }
    return leaders;
}

/* Leaders are told by their address for RPC, which need not be the one for gossip. */
static bool leads(struct cli *c, const struct member *m, const struct smap *leaders)
{
    const char *ip = *tag(m, "rpc_addr") ? tag(m, "rpc_addr") : nonull(m->addr);
    const char *address =
        arena_printf(c->arena, strchr(ip, ':') ? "[%s]:%s" : "%s:%s", ip, tag(m, "port"));
    return streq(smap_get(leaders, tag(m, "region")), address);
}

static const char *tags_text(struct cli *c, const struct member *m)
{
    const char *all = "";
    for (size_t i = 0; i < m->tags.n; i++)
        all = arena_printf(c->arena, "%s%s%s=%s", all, i ? "," : "", m->tags.items[i].key,
                           nonull(m->tags.items[i].value));
    return all;
}

static void print_members(struct cli *c, const struct objs *members, const struct smap *leaders)
{
    struct table t = {{0}};
    bool detailed = flag_on(c, "detailed"), verbose = flag_on(c, "verbose");
    table_head(&t, detailed  ? "Name|Address|Port|Tags"
                   : verbose ? "Name|Address|Port|Status|Leader|Protocol|Raft Version|Build|"
                               "Datacenter|Region|Tags"
                             : "Name|Address|Port|Status|Leader|Protocol|Build|Datacenter|Region");
    OBJS_FOR (const struct member, m, *members) {
        table_cells(&t, m->name, m->addr, number(c, m->port));
        if (!detailed)
            table_cells(&t, m->status, leads(c, m, leaders) ? "true" : "false",
                        number(c, m->protocol_cur));
        if (!detailed && verbose)
            table_cells(&t, tag(m, "raft_vsn"));
        if (!detailed)
            table_cells(&t, release(m), tag(m, "dc"), tag(m, "region"));
        if (detailed || verbose)
            table_cells(&t, tags_text(c, m));
        table_end(&t);
    }
    say("%s", table_format(c->arena, &t));
}

static int run_members(struct cli *c)
{
    struct members_reply *reply;
    const char *missing = NULL;
    if (api_get(c, &members_reply_schema, "/v1/agent/members", (void **)&reply) || !reply)
        return fail_api(c, "querying servers");
    if (reply->members.n)
        qsort(reply->members.items, reply->members.n, sizeof(void *), by_name);
    struct smap leaders = {0};
    if (!flag_on(c, "detailed") || flag_on(c, "json"))
        leaders = ask_leaders(c, &reply->members, &missing);
    if (flag_on(c, "json")) {
        OBJS_FOR (struct member, m, reply->members)
            smap_set(c->arena, &m->tags, "Leader", leads(c, m, &leaders) ? "true" : "false");
        say("%s", print_json_list(c, &member_schema, &reply->members));
        return 0;
    }
    web_page(c, "View and manage Nomad servers", "/servers", NULL, NULL);
    print_members(c, &reply->members, &leaders);
    return missing ? fail(c, "\nError determining leaders: %s", missing) : 0;
}

static const struct flag_def members_flags[] = {
    {"detailed", FLAG_BOOL, NULL, "Show all gossip tags"},
    {"verbose", FLAG_BOOL, NULL, "Show all columns and gossip tags"},
    JSON_FLAGS,
    WEB_FLAG,
    {NULL},
};

/* ---- server force-leave ---- */

/* The API accepts any name. A token that may not list the members gets no such check. */
static bool is_unknown_member(struct cli *c, const char *name)
{
    struct members_reply *reply;
    if (api_get(c, &members_reply_schema, "/v1/agent/members", (void **)&reply) || !reply)
        return false;
    OBJS_FOR (const struct member, m, reply->members)
        if (streq(m->name, name))
            return false;
    return true;
}

static int run_force_leave(struct cli *c)
{
    if (is_unknown_member(c, c->args[0]))
        return fail(c,
                    "Error force-leaving server %s: no server is called \"%s\"; `nomad server "
                    "members` lists them",
                    c->args[0], c->args[0]);
    const char *path =
        arena_printf(c->arena, "/v1/agent/force-leave?node=%s%s", url_escape(c, c->args[0]),
                     flag_on(c, "prune") ? "&prune=true" : "");
    if (api_send(c, "PUT", path, NULL, NULL, NULL))
        return fail(c, "Error force-leaving server %s: %s", c->args[0], c->err.text);
    return 0;
}

static const struct flag_def force_leave_flags[] = {
    {"prune", FLAG_BOOL, NULL, "Remove the server from the list now instead of after a day"},
    {NULL},
};

/* ---- keys ---- */

static int run_generate(struct cli *c)
{
    char key[32];
    struct buf b = {0};
    if (getrandom(key, sizeof(key), 0) != sizeof(key))
        return fail(c, "Error reading random data: %s", strerror(errno));
    base64_encode(&b, str_n(key, sizeof(key)));
    say("%s", b.p);
    buf_free(&b);
    return 0;
}

static int send_key(struct cli *c, const char *operation, const char *doing)
{
    const char *path = arena_printf(c->arena, "/v1/agent/keyring/%s", operation);
    struct buf body = {0};
    struct json_writer w = json_writer(&body, 0);
    jw_obj_begin(&w);
    jw_key(&w, "Key");
    jw_str(&w, c->args[0]);
    jw_obj_end(&w);
    say("%s", doing);
    int r = api_send(c, "PUT", path, body.p, NULL, NULL);
    buf_free(&body);
    return r ? fail(c, "error: %s", c->err.text) : 0;
}

static int run_install(struct cli *c)
{
    return send_key(c, "install", "Installing new gossip encryption key...");
}

static int run_use(struct cli *c)
{
    return send_key(c, "use", "Changing primary gossip encryption key...");
}

static int run_remove(struct cli *c)
{
    return send_key(c, "remove", "Removing gossip encryption key...");
}

static int run_list(struct cli *c)
{
    struct keyring_reply *reply;
    struct table t = {{0}};
    say("Gathering installed encryption keys...");
    if (api_get(c, &keyring_reply_schema, "/v1/agent/keyring/list", (void **)&reply) || !reply)
        return fail(c, "error: %s", c->err.text);
    table_head(&t, "Key");
    for (size_t i = 0; i < reply->keys.n; i++)
        table_row(&t, reply->keys.items[i].key);
    say("%s", table_format(c->arena, &t));
    return 0;
}

const struct cli_command gossip_commands[] = {
    {"server members", "", 0, 0, members_flags, run_members, .synopsis = "List the servers",
     .help = "Lists the servers in the gossip pool with their status, and marks the leaders.",
     .example = "nomad server members"},
    {"server force-leave", "<server>", 1, 1, force_leave_flags, run_force_leave,
     .synopsis = "Remove a failed server from the gossip pool",
     .help = "Removes a failed server that will not return. Use the name that `nomad server "
             "members` shows. A server that is still running rejoins automatically.",
     .example = "nomad server force-leave server3.global"},
    {"operator gossip keyring generate", "", 0, 0, NULL, run_generate,
     .synopsis = "Generate a gossip encryption key",
     .help = "Prints a random key for the server.encrypt setting. No agent is needed.",
     .example = "nomad operator gossip keyring generate"},
    {"operator keygen", "", 0, 0, NULL, run_generate,
     .synopsis = "Generate a gossip encryption key",
     .help = "Prints a random gossip key, as `nomad operator gossip keyring generate` does.",
     .example = "nomad operator keygen"},
    {"operator gossip keyring install", "<key>", 1, 1, NULL, run_install,
     .synopsis = "Add a gossip key to all servers",
     .help = "Installs a key on all servers, which then accept messages encrypted with it. "
             "Activate it with `nomad operator gossip keyring use`.",
     .example = "nomad operator gossip keyring install \"$NEW_KEY\""},
    {"operator gossip keyring use", "<key>", 1, 1, NULL, run_use,
     .synopsis = "Activate a gossip key",
     .help = "Makes all servers encrypt gossip with this key, which must already be installed.",
     .example = "nomad operator gossip keyring use \"$NEW_KEY\""},
    {"operator gossip keyring remove", "<key>", 1, 1, NULL, run_remove,
     .synopsis = "Remove a gossip key from all servers",
     .help = "Removes a key from all servers. The active key cannot be removed.",
     .example = "nomad operator gossip keyring remove \"$OLD_KEY\""},
    {"operator gossip keyring list", "", 0, 0, NULL, run_list,
     .synopsis = "List the installed gossip keys",
     .help = "Prints the gossip encryption keys that are installed on the servers.",
     .example = "nomad operator gossip keyring list"},
    {NULL},
};

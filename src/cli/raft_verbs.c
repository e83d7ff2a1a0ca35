// SPDX-License-Identifier: Apache-2.0
/* operator raft, operator autopilot, server join: the servers among themselves. */
#include <errno.h>

#include "cli/verbs.h"

static const struct flag_def no_flags[] = {{NULL}};

static const char *yes_no(bool b)
{
    return b ? "true" : "false";
}

/* --- raft --- */

static int run_list_peers(struct cli *c)
{
    struct raft_members_reply *reply;
    struct table t = {{0}};
    const char *path = arena_printf(c->arena, "/v1/operator/raft/configuration%s",
                                    flag_on(c, "stale") ? "?stale" : "");
    if (api_get(c, &raft_members_reply_schema, path, (void **)&reply) || !reply)
        return fail(c, "Failed to retrieve raft configuration: %s", c->err.text);
    table_head(&t, "Node|ID|Address|State|Voter|RaftProtocol");
    OBJS_FOR (struct raft_member, m, reply->servers)
        table_row(&t, m->node, m->id, m->address, m->leader ? "leader" : "follower",
                  yes_no(m->voter), m->protocol);
    say("%s", table_format(c->arena, &t));
    return 0;
}

static const struct flag_def peers_flags[] = {
    {"stale", FLAG_BOOL, NULL, "Accepted for compatibility"},
    {NULL},
};
const struct cli_command cmd_operator_raft_list_peers = {
    "operator raft list-peers",
    "",
    "Display the current Raft peer configuration",
    NULL,
    peers_flags,
    0,
    0,
    run_list_peers};

static int run_remove_peer(struct cli *c)
{
    const char *id = flag_text(c, "peer-id");
    if (isempty(id))
        return fail(c, "Missing peer id required");
    const char *path = arena_printf(c->arena, "/v1/operator/raft/peer?id=%s", url_escape(c, id));
    if (api_send(c, "DELETE", path, NULL, NULL, NULL))
        return fail(c, "Error removing peer: %s", c->err.text);
    say("Removed peer with id \"%s\"", id);
    return 0;
}

static const struct flag_def remove_flags[] = {
    {"peer-id", FLAG_TEXT, "<id>", "The server's ID, as list-peers shows it"},
    {NULL},
};
const struct cli_command cmd_operator_raft_remove_peer = {
    "operator raft remove-peer",
    "",
    "Remove a Nomad server from the Raft configuration",
    "Removes a server that never comes back. A server that still runs joins again by itself.",
    remove_flags,
    0,
    0,
    run_remove_peer};

static int run_transfer(struct cli *c)
{
    const char *id = flag_text(c, "peer-id"), *address = flag_text(c, "peer-address");
    if (isempty(id) == isempty(address))
        return fail(c, "Error transferring leadership to peer: %s",
                    isempty(id) ? "an address or id is required for the destination peer"
                                : "cannot give both an address and id");
    const char *key = isempty(id) ? "address" : "id", *value = isempty(id) ? address : id;
    const char *path = arena_printf(c->arena, "/v1/operator/raft/transfer-leadership?%s=%s", key,
                                    url_escape(c, value));
    if (api_send(c, "PUT", path, NULL, NULL, NULL))
        return fail(c, "Error transferring leadership to peer: %s", c->err.text);
    say("Transferred leadership to peer with %s \"%s\"", key, value);
    return 0;
}

static const struct flag_def transfer_flags[] = {
    {"peer-address", FLAG_TEXT, "<ip:port>", "The server's address"},
    {"peer-id", FLAG_TEXT, "<id>", "... or its ID"},
    {NULL},
};
const struct cli_command cmd_operator_raft_transfer = {
    "operator raft transfer-leadership",
    "",
    "Transfer leadership to a specified Nomad server",
    NULL,
    transfer_flags,
    0,
    0,
    run_transfer};

/* --- autopilot --- */

static const char path_autopilot[] = "/v1/operator/autopilot/configuration";

static const char *duration(struct cli *c, nsec_t d)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, d);
    return arena_strndup(c->arena, nonull(b.p), b.n);
}

static int run_get_autopilot(struct cli *c)
{
    struct autopilot_config *a;
    if (api_get(c, &autopilot_config_schema, path_autopilot, (void **)&a) || !a)
        return fail(c, "Error querying Autopilot configuration: %s", c->err.text);
    if (flag_on(c, "json")) {
        say("%s", print_json(c, &autopilot_config_schema, a));
        return 0;
    }
    say("CleanupDeadServers = %s", yes_no(a->cleanup_dead_servers));
    say("LastContactThreshold = %s", duration(c, a->last_contact_threshold));
    say("MaxTrailingLogs = %llu", (unsigned long long)a->max_trailing_logs);
    say("MinQuorum = %llu", (unsigned long long)a->min_quorum);
    say("ServerStabilizationTime = %s", duration(c, a->server_stabilization_time));
    return 0;
}

static const struct flag_def get_flags[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    TEMPLATE_FLAG,
    {NULL},
};
const struct cli_command cmd_operator_autopilot_get = {
    "operator autopilot get-config",
    "",
    "Display the current Autopilot configuration",
    NULL,
    get_flags,
    0,
    0,
    run_get_autopilot};

static int merge_autopilot(struct cli *c, struct autopilot_config *a)
{
    const struct {
        const char *flag;
        uint64_t *number;
        nsec_t *time;
    } values[] = {
        {"max-trailing-logs", &a->max_trailing_logs, NULL},
        {"min-quorum", &a->min_quorum, NULL},
        {"last-contact-threshold", NULL, &a->last_contact_threshold},
        {"server-stabilization-time", NULL, &a->server_stabilization_time},
    };
    if (flag_text(c, "cleanup-dead-servers"))
        a->cleanup_dead_servers = flag_on(c, "cleanup-dead-servers");
    for (size_t i = 0; i < ARRAY_LEN(values); i++) {
        const char *text = flag_text(c, values[i].flag);
        if (text && (values[i].number ? parse_u64(str_of(text), values[i].number)
                                      : duration_parse(str_of(text), values[i].time)) < 0)
            return fail(c, "-%s wants %s, found \"%s\"", values[i].flag,
                        values[i].number ? "a number" : "a time such as \"10s\"", text);
    }
    return 0;
}

static int run_set_autopilot(struct cli *c)
{
    struct autopilot_config *a;
    if (api_get(c, &autopilot_config_schema, path_autopilot, (void **)&a) || !a)
        return fail(c, "Error querying for Autopilot configuration: %s", c->err.text);
    int r = merge_autopilot(c, a);
    if (r)
        return r;
    const char *path =
        arena_printf(c->arena, "%s?cas=%llu", path_autopilot, (unsigned long long)a->modify_index);
    struct answer put = api_call(c, "PUT", path, format_json(c, &autopilot_config_schema, a));
    bool updated = put.status == 200 && str_has_prefix(buf_str(&put.body), "true");
    buf_free(&put.body);
    if (put.status != 200)
        return fail(c, "Error setting Autopilot configuration: %s", c->err.text);
    say("%s", updated ? "Configuration updated!"
                      : "Configuration could not be atomically updated, please try again");
    return !updated;
}

static const struct flag_def autopilot_flags[] = {
    {"cleanup-dead-servers", FLAG_BOOL, NULL, "Remove dead servers once others have replaced them"},
    {"last-contact-threshold", FLAG_TEXT, "<time>",
     "Longest time without contact to the leader for a healthy server (200ms)"},
    {"max-trailing-logs", FLAG_TEXT, "<n>",
     "Number of log entries that a healthy server may lag behind (250)"},
    {"min-quorum", FLAG_TEXT, "<n>",
     "Never remove dead servers when fewer voters than this would be left"},
    {"server-stabilization-time", FLAG_TEXT, "<time>",
     "How long a new server must be healthy before it gets a vote (10s)"},
    {NULL},
};
const struct cli_command cmd_operator_autopilot_set = {
    "operator autopilot set-config",
    "",
    "Modify the current Autopilot configuration",
    "Settings that are not named keep their value.",
    autopilot_flags,
    0,
    0,
    run_set_autopilot};

static int run_health(struct cli *c)
{
    struct servers_health_reply *h = NULL;
    struct table t = {{0}};
    struct answer a = api_call(c, "GET", "/v1/operator/autopilot/health", NULL);
    bool answered = a.status == 200 || a.status == 429; /* 429: somebody is not healthy */
    int r = answered ? model_from_json(&servers_health_reply_schema, c->arena, buf_str(&a.body), "",
                                       0, (void **)&h, &c->err)
                     : -EIO;
    if (r == 0 && flag_on(c, "json"))
        say("%.*s", (int)a.body.n, a.body.p);
    buf_free(&a.body);
    if (r < 0)
        return fail(c, "Error querying Autopilot configuration: %s", c->err.text);
    if (flag_on(c, "json"))
        return 0;
    say("Healthy: %s\nFailureTolerance: %lld\nLeader: %s\n", yes_no(h->healthy),
        (long long)h->failure_tolerance, nonull(h->leader));
    table_head(&t, "ID|Name|Address|SerfStatus|Version|Leader|Voter|Healthy|LastContact|LastTerm|"
                   "LastIndex|StableSince");
    OBJS_FOR (const struct server_health, s, h->servers)
        table_row(&t, s->id, s->name, s->address, enum_text(&serf_status_texts, s->serf_status),
                  isempty(s->release) ? s->version : s->release, yes_no(s->leader),
                  yes_no(s->voter), yes_no(s->healthy), duration(c, s->last_contact),
                  number(c, (int64_t)s->last_term), number(c, (int64_t)s->last_index),
                  time_text(c, s->stable_since));
    say("%s", table_format(c->arena, &t));
    return 0;
}

static const struct flag_def health_flags[] = {
    {"json", FLAG_BOOL, NULL, "As JSON"},
    {NULL},
};
const struct cli_command cmd_operator_autopilot_health = {"operator autopilot health",
                                                          "",
                                                          "Display the current Autopilot health",
                                                          NULL,
                                                          health_flags,
                                                          0,
                                                          0,
                                                          run_health};

/* --- join --- */

static int run_join(struct cli *c)
{
    const char *path = "/v1/agent/join";
    struct join_reply *reply;
    for (int i = 0; i < c->n_args; i++)
        path = arena_printf(c->arena, "%s%caddress=%s", path, i ? '&' : '?',
                            url_escape(c, c->args[i]));
    if (api_send(c, "PUT", path, NULL, &join_reply_schema, (void **)&reply) || !reply)
        return fail(c, "Error joining: %s", c->err.text);
    if (!isempty(reply->error))
        return fail(c, "Error joining: %s", reply->error);
    say("Joined %lld servers successfully", (long long)reply->num_joined);
    return 0;
}

const struct cli_command cmd_server_join = {
    "server join",
    "<addr> [<addr>...]",
    "Join server nodes together",
    "Connects the server that answers to the servers at these "
    "addresses. It learns the others from them.",
    no_flags,
    1,
    -1,
    run_join};

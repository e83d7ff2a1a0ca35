// SPDX-License-Identifier: Apache-2.0
/* operator raft, operator autopilot, server join: the servers among themselves. */
#include <errno.h>

#include "cli/verbs.h"
#include "rpc/messages_cluster.h"
#include "rpc/messages_operator.h"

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
    {"stale", FLAG_BOOL, NULL, "Read from any server instead of the leader"},
    {NULL},
};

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
    {"peer-id", FLAG_TEXT, "<id>", "Raft ID of the server, as shown by list-peers"},
    {NULL},
};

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
    {"peer-address", FLAG_TEXT, "<ip:port>", "Raft address of the server"},
    {"peer-id", FLAG_TEXT, "<id>", "Raft ID of the server, as shown by list-peers"},
    {NULL},
};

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
     "Maximum time that a healthy server may be out of contact with the leader (initially 200ms)"},
    {"max-trailing-logs", FLAG_TEXT, "<n>",
     "Maximum number of log entries that a healthy server may lag behind (initially 250)"},
    {"min-quorum", FLAG_TEXT, "<n>", "Minimum number of voters to keep when removing dead servers"},
    {"server-stabilization-time", FLAG_TEXT, "<time>",
     "Time that a new server must be healthy before it becomes a voter (initially 10s)"},
    {NULL},
};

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
    {"json", FLAG_BOOL, NULL, "Output as JSON"},
    {NULL},
};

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

const struct cli_command raft_commands[] = {
    {"operator raft list-peers", "", 0, 0, peers_flags, run_list_peers,
     .synopsis = "List the Raft peers",
     .help = "Lists the servers in the Raft configuration, and marks the leader and the voters.",
     .example = "nomad operator raft list-peers"},
    {"operator raft remove-peer", "", 0, 0, remove_flags, run_remove_peer,
     .synopsis = "Remove a Raft peer",
     .help = "Removes a permanently lost server from the Raft configuration. A server that is "
             "still running rejoins automatically.",
     .example = "nomad operator raft remove-peer -peer-id=5f3a9c1e-7b2d-4e86-a0c4-19d8e6b7f253"},
    {"operator raft transfer-leadership", "", 0, 0, transfer_flags, run_transfer,
     .synopsis = "Make another server the leader",
     .help = "Makes another server the Raft leader. Give either -peer-id or -peer-address.",
     .example = "nomad operator raft transfer-leadership -peer-address=192.0.2.2:4647"},
    {"operator autopilot get-config", "", 0, 0, json_flags, run_get_autopilot,
     .synopsis = "Show the Autopilot settings",
     .help = "Shows the settings of Autopilot, which promotes new servers and removes dead ones.",
     .example = "nomad operator autopilot get-config"},
    {"operator autopilot set-config", "", 0, 0, autopilot_flags, run_set_autopilot,
     .synopsis = "Change the Autopilot settings",
     .help = "Changes the given Autopilot settings of the region and keeps the others.",
     .example = "nomad operator autopilot set-config -min-quorum=3"},
    {"operator autopilot health", "", 0, 0, health_flags, run_health,
     .synopsis = "Show the health of the servers",
     .help = "Shows the health of each server and how many failures the region can tolerate.",
     .example = "nomad operator autopilot health"},
    {"server join", "<addr> [<addr>...]", 1, -1, NULL, run_join,
     .synopsis = "Connect a server to other servers",
     .help = "Connects the server at -address to the servers at the given gossip addresses. It "
             "discovers the remaining servers through them.",
     .example = "nomad server join 192.0.2.2:4648"},
    {NULL},
};

// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad setup join`, which adds this machine to a cluster. */
#include <errno.h>

#include "agent/certificate_files.h"
#include "agent/listen.h"
#include "base/name.h"
#include "cli/setup/setup.h"
#include "cli/setup/token_text.h"
#include "cli/verbs.h"
#include "net/net.h"

enum { DEFAULT_PORT = 4646, REQUEST_TIMEOUT_MS = 20000 };

struct join {
    struct setup *setup;
    const char *url;
    struct token_text token;
    const char *ca;            /* The cluster's CA, once its hash has been checked. */
    const char *route_address; /* This machine's address toward the server. */
    bool is_certified;         /* The machine has a valid certificate for the requested role. */
    bool is_member;            /* It also has all else that it needs, so the token is not used. */
    bool keeps_state;          /* Its server state belongs to this cluster. */
    struct uuid key_id;        /* The key of its certificate. */
};

static int parse_arguments(struct cli *c, struct join *j)
{
    const char *given = c->args[0] + (has_prefix(c->args[0], "https://") ? strlen("https://") : 0);
    const char *address = arena_strndup(c->arena, given, strlen(given) - has_suffix(given, "/"));
    struct str token = str_of(c->args[1]);
    if ((streq(c->args[1], "-") && read_text(c, "-", &token)) ||
        token_text_parse(c->arena, token.p, &j->token, &c->err))
        return -EINVAL;
    if (!address_is_place(address))
        return err_set(&c->err, -EINVAL,
                       "\"%s\" is not a server's address, such as 10.0.0.1 or 10.0.0.1:4646",
                       c->args[0]);
    if (j->token.server != flag_on(c, "server"))
        return err_set(&c->err, -EINVAL, "%s",
                       j->token.server ? "this join token is for a server; add -server, or create "
                                         "a client's token with `nomad setup token`"
                                       : "this join token is for a client; create one for a server "
                                         "with `nomad setup token -server`");
    j->url = arena_printf(c->arena, "https://%s", net_with_port(c->arena, address, DEFAULT_PORT));
    return 0;
}

/* --- the cluster --- */

/* Until the CA is known, the peer is not verified and receives no credentials. After that, it needs
 * a server's certificate from that CA and from no other. */
static void address_server(const struct join *j)
{
    struct cli *c = j->setup->cli;
    setup_use_stranger(c, j->url);
    c->timeout_ms = REQUEST_TIMEOUT_MS;
    c->tls.skip_verify = !j->ca;
    c->tls.ca_pem = j->ca;
    if (j->ca)
        c->tls.server_name = arena_printf(c->arena, "server.%s.nomad", j->setup->plan.region);
}

/* The usual message would suggest flags that this command does not read. */
static const char *connection_error(struct cli *c)
{
    return arena_strdup(c->arena, c->curl_error[0] ? c->curl_error : c->err.text);
}

/* Returns -ENOTCONN if no server responds. */
static int authenticate_cluster(struct join *j)
{
    struct setup *s = j->setup;
    struct cli *c = s->cli;
    struct setup_info_reply *claimed;
    address_server(j);
    if (setup_fetch_info(c, NULL, &claimed))
        return err_set(&c->err, -ENOTCONN,
                       "cannot get the cluster's CA from %s: %s. The address must be the HTTPS "
                       "port (4646) of a server "
                       "from `nomad setup`, and its firewall must allow that port",
                       j->url, connection_error(c));
    const char *hash = token_text_ca_hash(c->arena, claimed->ca);
    if (!streq(hash, j->token.ca_hash) || !name_is_valid(str_of(claimed->region), "-_."))
        return err_set(
            &c->err, -EACCES,
            "the CA of %s does not match the join token: its hash is %s. The address belongs to "
            "another cluster, the "
            "token is mistyped, or somebody intercepts the connection. The token was not sent",
            j->url, hash);
    s->plan.region = claimed->region;
    j->ca = claimed->ca;
    address_server(j);
    if (setup_fetch_info(c, j->is_certified ? &j->key_id : NULL, &s->info))
        return err_set(&c->err, -EACCES,
                       "%s did not prove that it is a server of the token's cluster: %s. Use the "
                       "address of a server, not of a client, and "
                       "check this machine's clock. The token was not sent",
                       j->url, connection_error(c));
    s->info->ca = claimed->ca;
    return 0;
}

static int check_clock(struct setup *s)
{
    const nsec_t skew = now_wall() - s->info->time;
    if (llabs(skew) <= MAX(certificate_backdating(s->info->certificate_ttl), 10 * NSEC_SEC))
        return 0;
    return err_set(
        &s->cli->err, -ERANGE,
        "this machine's clock is %lld seconds %s the server's, so certificates would be rejected; "
        "run `timedatectl set-ntp true` on both",
        llabs(skew / NSEC_SEC), skew > 0 ? "ahead of" : "behind");
}

/* Agents learn new servers by themselves, so the list is replaced only if all of it is outdated. */
static void plan_servers(struct setup *s)
{
    for (size_t i = 0; i < s->plan.servers.n; i++)
        if (strs_has(&s->info->servers, s->plan.servers.items[i]))
            return;
    s->plan.servers = s->info->servers;
}

/* --- this machine --- */

static bool is_ca_of_token(const struct join *j, const char *ca)
{
    return streq(token_text_ca_hash(j->setup->cli->arena, ca), j->token.ca_hash);
}

/* A cluster that was restored elsewhere has the same CA, but none of the old servers. */
static int check_lineage(struct join *j, const struct raft_config *members)
{
    struct setup *s = j->setup;
    for (size_t i = 0; i < s->info->server_ids.n; i++)
        if (!members->n || raft_config_find(members, &s->info->server_ids.items[i]))
            return 0;
    return err_set(
        &s->cli->err, -EEXIST,
        "this machine's state shares no server with the cluster at %s, probably because that was "
        "restored from a snapshot. "
        "To give up this machine's state, stop the agent, move %s away and repeat the command",
        j->url, s->server_dir);
}

static int compare_with_cluster(struct join *j)
{
    struct setup *s = j->setup;
    struct existing_cluster e = {0};
    struct setup_info_reply *own;
    setup_use_socket(s->cli, NULL);
    if (s->was_active && setup_fetch_info(s->cli, NULL, &own) == 0) {
        for (; e.members.n < MIN(own->server_ids.n, (size_t)RAFT_SERVERS_MAX); e.members.n++)
            e.members.servers[e.members.n].id = own->server_ids.items[e.members.n];
    } else if (setup_inspect_cluster(s, &e)) {
        return -EIO;
    }
    return check_lineage(j, &e.members);
}

static int inspect_membership(struct join *j)
{
    struct setup *s = j->setup;
    struct cli *c = s->cli;
    struct certificate_files files;
    if (s->old_ca && !is_ca_of_token(j, s->old_ca))
        return err_set(&c->err, -EEXIST,
                       "this machine is already a %s of another cluster: " SETUP_CA
                       " does not match the token. "
                       "To leave that cluster, stop the agent and remove " SETUP_CONFIG,
                       join_role_text(s->plan.server));
    if (s->plan.server && !j->token.server)
        return err_set(
            &c->err, -EEXIST,
            "this machine is already a server of the cluster, and the token is for a client");
    j->is_certified = s->plan.server == j->token.server &&
                      certificate_files_read(c->arena, s->before, &files, NULL) == 0 &&
                      (s->plan.server || now_wall() < files.issued.validity.not_after);
    if (j->is_certified)
        j->key_id = files.issued.key_id;
    return 0;
}

/* A member that has lost setup.hcl is recognized by its CA or its node, and keeps its state and its
 * tasks. */
static int check_newcomer(struct join *j)
{
    struct setup *s = j->setup;
    struct existing_cluster e;
    if (setup_inspect_cluster(s, &e))
        return -EIO;
    j->keeps_state = s->plan.server && is_ca_of_token(j, e.ca);
    if (j->keeps_state)
        return check_lineage(j, &e.members);
    return setup_require_unused(s, &e,
                                "Clusters do not merge. Stop the jobs and delete the rest, or make "
                                "this machine the first "
                                "server with `nomad setup server`.") ||
           (!s->is_enrolled && !s->has_adopted_node && !is_ca_of_token(j, s->old_ca) &&
            setup_require_no_tasks(s));
}

/* A server without state keeps its key, so that a token which an interrupted run has used works
 * again. */
static int enroll_machine(struct join *j)
{
    struct setup *s = j->setup;
    struct setup_files files = {0};
    struct str key;
    j->keeps_state = s->old_plan.server;
    if (!j->keeps_state && check_newcomer(j))
        return -EEXIST;
    if (j->keeps_state && j->is_certified && read_bytes(s->cli, SETUP_KEY, &key) == 0)
        files.key = key.p;
    address_server(j);
    if (s->dry_run) {
        files = (struct setup_files){s->info->ca, "", "", "", s->plan.server ? "" : NULL};
        setup_say(s, "The server's CA matches the token. A dry run neither checks nor uses the "
                     "token's secret.");
    } else if (setup_enroll(s, j->token.secret, s->plan.server, &files)) {
        return err_wrap(&s->cli->err, -EACCES, "%s did not admit this machine", j->url);
    }
    return (!j->keeps_state && setup_set_state_aside(s)) || setup_install(s, &files);
}

/* The servers do not know a node that they have purged, and then there is nothing to keep. */
static int recover_node_settings(struct join *j)
{
    struct setup *s = j->setup;
    struct node *node;
    const bool may_be_member = s->old_ca ? is_ca_of_token(j, s->old_ca) : s->has_running_tasks;
    if (s->is_enrolled || !may_be_member)
        return 0;
    const int r = setup_fetch_own_node(s, &node);
    return r == 0 ? setup_adopt_node(s, node) : s->cli->unavailable ? r : 0;
}

/* The leader hands out its own gossip key, so this server must not lead while it enrolls. */
static int give_up_leadership(struct join *j, const char *successor)
{
    struct cli *c = j->setup->cli;
    struct val leader;
    const int r = api_value(c, "/v1/status/leader", &leader);
    if (r || leader.type != VAL_STR || !str_eqz(leader.s, nonull(j->setup->info->rpc_addr)))
        return r;
    const char *path = arena_printf(c->arena, "/v1/operator/raft/transfer-leadership?address=%s",
                                    url_escape(c, successor));
    return setup_ensure_root_token(j->setup, j->token.secret) ||
           api_send(c, "PUT", path, NULL, NULL, NULL);
}

static bool has_other_gossip_key(const struct setup *s, const struct setup_info_reply *cluster)
{
    return cluster && !uuid_eq(&cluster->gossip_key_id, &s->info->gossip_key_id);
}

/* A server that has missed a rotation needs the token after all, to get the current gossip key. */
static int activate_member_server(struct join *j)
{
    struct setup *s = j->setup;
    const struct setup_info_reply *cluster = s->info;
    int r = setup_activate(s);
    if (r == 0 && has_other_gossip_key(s, cluster)) {
        setup_say(s, "This server's gossip key is outdated.");
        r = give_up_leadership(j, cluster->rpc_addr) || enroll_machine(j) || setup_activate(s);
    }
    if (r == 0 && has_other_gossip_key(s, cluster))
        return err_set(&s->cli->err, -EAGAIN,
                       "the leader's gossip key differs from that of %s; check the servers with "
                       "`nomad operator gossip keyring list`, and run this command again",
                       j->url);
    return r || setup_ensure_root_token(s, j->token.secret);
}

static int join_cluster(struct setup *s)
{
    struct join j = {s};
    if (parse_arguments(s->cli, &j) || (s->is_enrolled && inspect_membership(&j)))
        return -EINVAL;
    j.is_member = j.is_certified && (!s->plan.server || setup_has_server_state(s));
    /* A member does not depend on the one server that an old command line names. */
    const int r = authenticate_cluster(&j);
    if (r && !(r == -ENOTCONN && j.is_member))
        return r;
    if (r == 0) {
        if (check_clock(s) || recover_node_settings(&j) ||
            setup_probe(s->cli, s->info->rpc_addr, &j.route_address) ||
            (s->old_plan.server && compare_with_cluster(&j)))
            return -EIO;
        j.is_member &= !s->info->revoked;
        plan_servers(s);
    }
    s->plan.server = j.token.server;
    if (setup_complete_plan(s, j.route_address) || setup_check_running_tasks(s))
        return -EINVAL;
    if (j.is_member ? setup_plan_has_changed(s) && setup_install(s, &(struct setup_files){0})
                    : enroll_machine(&j))
        return -EIO;
    if (j.is_member && !s->plan.server)
        setup_say(
            s,
            "This machine has a valid certificate, so the token and its node pool are not used.");
    return j.is_member && s->plan.server ? activate_member_server(&j) : setup_activate(s);
}

static int run_setup_join(struct cli *c)
{
    flag_warn_ignored(c, "region", "because the cluster determines the region");
    return setup_run(c, join_cluster);
}

static const struct flag_def join_flags[] = {
    {"server", FLAG_BOOL, NULL, "Join as a server; this needs a token for a server"},
    SETUP_MACHINE_FLAGS,
    {NULL},
};

const struct cli_command setup_join_commands[] = {
    {"setup join", "<address> <join token>", 2, 2, join_flags, run_setup_join,
     .synopsis = "Add this machine to a cluster",
     .help = "Verifies the server at the address against the CA hash in the token, obtains a "
             "certificate for a key that stays on "
             "this machine, writes the configuration and starts the service. It also brings back a "
             "machine whose certificate has "
             "expired. A token of \"-\" is read from standard input.",
     .example = "nomad setup join 192.0.2.1:4646 TOKEN -server"},
    {NULL},
};

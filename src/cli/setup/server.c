// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad setup server`, which creates a cluster, or recovers one from a snapshot. */
#include <errno.h>
#include <openssl/rand.h>

#include "agent/certificate_files.h"
#include "base/address.h"
#include "base/base64.h"
#include "base/name.h"
#include "cli/setup/initialize.h"
#include "cli/verbs.h"
#include "net/net.h"
#include "server/apply/command.h"
#include "server/keys/kek_store.h"
#include "state/enrollment.h"

#define ROLLBACK_HINT "To roll a working cluster back, use `nomad operator snapshot restore`."
/* The common name of a certificate, "server.REGION.nomad", has at most 64 characters. */
enum { REGION_MAX = 51 };
enum { SURVIVOR_TIMEOUT_MS = 3000 };

static int open_backup(struct cli *c, struct initialization *how)
{
    const char *snapshot = flag_text(c, "restore"), *key_file = flag_text(c, "recovery-key");
    struct str key;
    if (!snapshot || !key_file)
        return snapshot || key_file
                   ? err_set(&c->err, -EINVAL, "-restore and -recovery-key must be given together")
                   : 0;
    if (read_text(c, key_file, &key) ||
        snapshot_file_open(snapshot, COMMAND_VERSION, &how->snapshot, &c->err))
        return -EINVAL;
    if (kek_parse(key, how->recovery_key, &c->err) < 0)
        return err_wrap(&c->err, -EINVAL, "%s", key_file);
    const struct root_key *active = state_active_root_key(how->snapshot.state);
    const struct uuid id = kek_id_of(how->recovery_key);
    if (!active)
        return err_set(&c->err, -EINVAL,
                       "%s is redacted or has no keys, so it cannot recover a cluster", snapshot);
    if (!uuid_eq(&active->kek_id, &id))
        return err_set(&c->err, -EINVAL, "%s is not the recovery key of this snapshot", key_file);
    return 0;
}

static int plan_server(struct setup *s, const struct initialization *how)
{
    struct cli *c = s->cli;
    const char *restored = how->snapshot.state ? state_region(how->snapshot.state) : NULL;
    const char *region = flag_text(c, "region") ?: restored ?: s->before->region;
    const char *fixed = restored ?: s->is_enrolled ? s->before->region : region;
    uint8_t key[KEY_SIZE];
    cleanup_buf struct buf text = {0};
    if (!streq(region, fixed))
        return err_set(&c->err, -EINVAL, "the cluster's region is \"%s\", and cannot be changed",
                       fixed);
    if (!name_has_only(str_of(region), "-_.") || strlen(region) > REGION_MAX)
        return err_set(&c->err, -EINVAL,
                       "the region must have 1 to %d letters, digits, \"-\", \"_\" or \".\"",
                       REGION_MAX);
    if (RAND_bytes(key, sizeof(key)) != 1)
        return err_set(&c->err, -EIO, "cannot generate a gossip key");
    base64_encode(&text, str_n((const char *)key, sizeof(key)));
    if (!s->plan.server) {
        s->plan.gossip_key = arena_str(c->arena, buf_str(&text));
        s->plan.omit_critical_services = setup_may_omit_critical_services(s);
    }
    s->plan.server = true;
    s->plan.region = arena_strdup(c->arena, region);
    return setup_complete_plan(s, setup_default_address(c));
}

/* Without setup.hcl, only the cluster's state has the settings of this machine's node. */
static int keep_node_settings(struct setup *s, const struct existing_cluster *e)
{
    if (!s->is_enrolled && e->own_node &&
        (setup_adopt_node(s, e->own_node) || setup_complete_plan(s, s->plan.advertise)))
        return -EINVAL;
    return setup_check_running_tasks(s);
}

/* The state is that of a secured cluster, which keeps its CA. */
static int check_lost_config(struct setup *s, const struct existing_cluster *e)
{
    struct cli *c = s->cli;
    struct str certificate;
    if (e->members.n > 1)
        return err_set(&c->err, -ENOENT,
                       "this server has lost " SETUP_CONFIG ". " REJOIN_SERVER_HINT);
    if (read_bytes(c, SETUP_CERTIFICATE, &certificate) == 0 &&
        !certificate_has_name(certificate.p,
                              arena_printf(c->arena, "server.%s.nomad", s->plan.region)))
        return err_set(&c->err, -EINVAL,
                       "this server has lost " SETUP_CONFIG
                       ", and its certificate is for another region. Repeat the original options, "
                       "including -region");
    if (keep_node_settings(s, e))
        return -EINVAL;
    setup_say(s, "The cluster keeps its CA. Options that you do not repeat get their defaults.");
    return 0;
}

static int prepare_conversion(struct setup *s, struct existing_cluster *e)
{
    if (setup_inspect_cluster(s, e))
        return -EIO;
    if (e->ca)
        return check_lost_config(s, e);
    if (setup_require_single_machine(s, e) || setup_check_running_tasks(s))
        return -EEXIST;
    if (e->jobs && !streq(s->before->region, s->after->region))
        return err_set(&s->cli->err, -EINVAL,
                       "this machine has jobs in region \"%s\", so its region cannot be changed",
                       s->before->region);
    if (s->old_ca)
        setup_say(
            s,
            "This machine was in another cluster. It leaves that one, and starts a new cluster.");
    return e->jobs ? 0 : setup_require_no_tasks(s);
}

static int create_token(struct setup *s, bool server, int64_t uses, struct setup_token_reply **ret)
{
    const struct setup_token_args args = {.server = server, .max_uses = uses};
    setup_use_socket(s->cli, read_first_line(s->cli, SETUP_MANAGEMENT_TOKEN));
    return uses && !s->dry_run ? setup_create_token(s->cli, s->info, &args, ret) : 0;
}

static int update_certificate_ttl(struct setup *s, nsec_t ttl)
{
    struct cli *c = s->cli;
    if (!ttl || (setup_fetch_info(c, NULL, &s->info) == 0 && s->info->certificate_ttl == ttl))
        return 0;
    s->changed = true;
    setup_say(s, "Each certificate gets the new lifetime at its next renewal.");
    return s->dry_run ? 0 : setup_configure_ca(c, false, ttl);
}

static int refuse_lost_state(struct setup *s)
{
    return err_set(&s->cli->err, -ENOENT,
                   "this server's state in %s is gone. If other servers remain, run `nomad setup "
                   "join -server`. "
                   "Otherwise recover the cluster with -restore, or remove " SETUP_CONFIG
                   " to create a new one",
                   s->server_dir);
}

/* Without a certificate the agent cannot start, so a lone server is initialized again, with its own
 * CA. */
static int replace_certificate(struct setup *s, struct initialization *how)
{
    if (setup_inspect_cluster(s, &how->existing))
        return -EIO;
    if (how->existing.members.n > 1)
        return err_set(&s->cli->err, -ENOENT,
                       "the files in " SETUP_TLS_DIR
                       " are missing or damaged. " REJOIN_SERVER_HINT);
    return how->existing.ca ? setup_initialize(s, how) : refuse_lost_state(s);
}

static int update_server(struct setup *s, struct initialization *how)
{
    struct certificate_files files;
    int r = setup_check_running_tasks(s);
    if (r)
        return r;
    if (!setup_has_server_state(s))
        r = refuse_lost_state(s);
    else if (s->was_interrupted ||
             certificate_files_read(s->cli->arena, s->before, &files, NULL) < 0)
        r = replace_certificate(s, how);
    else if (setup_plan_has_changed(s))
        r = setup_install(s, &(struct setup_files){0});
    return r || setup_activate(s) || setup_ensure_root_token(s, NULL) ||
           setup_refresh_recovery_key(s) || update_certificate_ttl(s, how->certificate_ttl);
}

/* Two clusters with one CA would compete for the clients. The response can only cause a refusal, so
 * it needs no verification. */
static int require_no_survivor(struct setup *s, const struct raft_config *members, const char *ca)
{
    struct cli *c = s->cli;
    struct strs asked = {0};
    for (size_t i = 0; i < members->n + s->plan.servers.n; i++) {
        const char *rpc =
            i < members->n ? members->servers[i].address : s->plan.servers.items[i - members->n];
        const char *host = arena_str(c->arena, address_split(rpc).host);
        struct setup_info_reply *info;
        if (isempty(host) || strs_has(&asked, host))
            continue;
        strs_add(c->arena, &asked, host);
        setup_use_stranger(
            c, arena_printf(c->arena, "https://%s",
                            net_with_port(c->arena, host, (unsigned)s->after->ports.http)));
        c->timeout_ms = SURVIVOR_TIMEOUT_MS;
        if (setup_fetch_info(c, NULL, &info) == 0 && streq(info->ca, ca))
            return err_set(&c->err, -EEXIST,
                           "the snapshot's cluster still has a running server at %s. To add this "
                           "machine to it, use `nomad setup join -server`. "
                           "To replace it, first stop all its servers and remove their state",
                           info->http_addr);
    }
    return 0;
}

/* A restore keeps an existing CA, so it has to start without any state. Returns -EALREADY if the
 * snapshot's cluster is running here. */
static int prepare_restore(struct setup *s, struct initialization *how)
{
    const struct snapshot_file *snapshot = &how->snapshot;
    const struct cluster_ca *ca = state_cluster_ca(snapshot->state);
    struct existing_cluster e = {0};
    if (!s->was_interrupted && setup_inspect_cluster(s, &e))
        return -EIO;
    if (s->old_plan.server && ca && streq(e.ca, ca->certificate))
        return -EALREADY;
    setup_summarize_state(s, snapshot->state, state_acl_bootstrap_index(snapshot->state),
                          &how->existing);
    return setup_require_unused(s, &e, ROLLBACK_HINT) || keep_node_settings(s, &how->existing) ||
           (ca && require_no_survivor(s, &snapshot->info.config, ca->certificate)) ||
           setup_set_state_aside(s);
}

static int set_up_with(struct setup *s, struct initialization *how)
{
    struct cli *c = s->cli;
    int64_t clients = 1, servers = 1;
    if (setup_duration_flag(c, "certificate-ttl", &how->certificate_ttl) ||
        setup_uses_flag(c, "join-clients", 0, &clients) ||
        setup_uses_flag(c, "join-servers", 0, &servers))
        return -EINVAL;
    if (how->certificate_ttl && !certificate_ttl_is_valid(how->certificate_ttl))
        return err_set(&c->err, -EINVAL, "-certificate-ttl must be " CERTIFICATE_TTL_RANGE);
    if (s->is_enrolled && !s->plan.server && !how->snapshot.state)
        return err_set(&c->err, -EEXIST,
                       "this machine is already a client of a cluster. To make it a server there, "
                       "use `nomad setup join -server`");
    if (plan_server(s, how))
        return -EINVAL;
    if (s->is_enrolled && !how->snapshot.state)
        return update_server(s, how);
    const int r =
        how->snapshot.state ? prepare_restore(s, how) : prepare_conversion(s, &how->existing);
    if (r == -EALREADY) {
        setup_say(s, "The snapshot is not restored, because this server already has that cluster's "
                     "state. " ROLLBACK_HINT);
        return update_server(s, &(struct initialization){how->certificate_ttl});
    }
    return r || setup_initialize(s, how) || setup_activate(s) ||
           create_token(s, false, clients, &s->client_token) ||
           create_token(s, true, servers, &s->server_token);
}

static int set_up_server(struct setup *s)
{
    struct initialization how = {0};
    const int r = open_backup(s->cli, &how) || set_up_with(s, &how);
    if (how.snapshot.state)
        snapshot_file_close(&how.snapshot);
    return r;
}

static int run_setup_server(struct cli *c)
{
    return setup_run(c, set_up_server);
}

static const struct flag_def server_flags[] = {
    {"join-clients", FLAG_TEXT, "<n>",
     "Number of clients that the printed token admits (default 1)"},
    {"join-servers", FLAG_TEXT, "<n>",
     "Number of further servers that the printed token admits (default 1)"},
    {"certificate-ttl", FLAG_TEXT, "<duration>",
     "Lifetime of all agents' certificates (default 2160h)"},
    {"restore", FLAG_TEXT, "<path>", "Recover a cluster from this snapshot"},
    {"recovery-key", FLAG_TEXT, "<path>", "With -restore: the file with the recovery key"},
    SETUP_MACHINE_FLAGS,
    {NULL},
};

const struct cli_command setup_server_commands[] = {
    {"setup server", "", 0, 0, server_flags, run_setup_server,
     .synopsis = "Make this machine the first server of a secure cluster",
     .help = "Creates a CA, a certificate, a gossip key and the configuration, enables ACLs, and "
             "starts the service. It prints "
             "the commands for further machines. Jobs that already run on this machine keep "
             "running. Running the command again "
             "changes only what its options change.",
     .example = "nomad setup server -join-servers=2 -join-clients=2"},
    {NULL},
};

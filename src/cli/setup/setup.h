// SPDX-License-Identifier: Apache-2.0
/* The parts that `nomad setup server` (server.c) and `nomad setup join` (join.c) share.
 *
 * Both commands first check everything that they can without changing the machine. They stop the
 * agent before they change its configuration, and start it last, so running a command again
 * completes an interrupted run. Stopping the agent does not affect its tasks.
 *
 * Unless noted otherwise, functions return 0, or else a nonzero value with the message in the
 * command's `err`. */
#pragma once
#include "cli/internal.h"
#include "cli/setup/paths.h"
#include "cli/setup/plan.h"
#include "raft/types.h"
#include "rpc/messages_setup.h"
#include "state/state.h"

#define REJOIN_SERVER_HINT                                                                         \
    "Run `nomad setup token -server` on another server, and the command that it prints on this "   \
    "one. If most servers have lost their files, stop all servers. Then run `nomad operator raft " \
    "recover -yes DATA_DIR` and `nomad setup server` on the one with the highest Raft index"

#define SETUP_MACHINE_FLAGS                                                                        \
    {"advertise", FLAG_TEXT, "<ip>", "Address at which other machines reach this one"},            \
        {"bind", FLAG_TEXT, "<ip>", "Address to listen on (default all)"},                         \
        {"name", FLAG_TEXT, "<name>", "Name of the agent (default the host name)"},                \
        {"datacenter", FLAG_TEXT, "<name>", "Datacenter of the agent (default dc1)"},              \
        {"additional-name", FLAG_LIST, "<name>",                                                   \
         "DNS name or IP address for a server's certificate; may be repeated"},                    \
        {"no-client", FLAG_BOOL, NULL, "Run no tasks on this server"},                             \
        {"timeout", FLAG_TEXT, "<duration>", "How long to wait for each step (default 2m)"},       \
        {"dry-run", FLAG_BOOL, NULL, "Show the files that would be written, and change nothing"},  \
        JSON_FLAGS

struct setup {
    struct cli *cli;
    bool dry_run, json;
    nsec_t timeout;
    int lock_fd;
    bool is_enrolled;                    /* An earlier run has written setup.hcl. */
    bool was_active;                     /* The service was running when the command started. */
    bool had_process;                    /* The service was running, starting or stopping. */
    bool has_running_tasks;              /* Stopping the agent does not change this. */
    const char *old_ca;                  /* The text of the ca.pem that exists, or NULL. */
    bool was_interrupted;                /* An earlier run has left the staging file. */
    bool has_adopted_node;               /* See setup_adopt_node(). */
    const char *operator_token;          /* The ACL token that the command was given. */
    bool changed;                        /* The command has changed the machine or the cluster. */
    struct agent_config *before, *after; /* The whole configuration, with old_plan and with plan. */
    struct agent_config *old_own;        /* Only the settings of the existing setup.hcl. */
    const char *server_dir, *client_dir; /* The directories of the two roles' state. */
    struct setup_plan old_plan, plan;
    struct setup_info_reply *info; /* The last response of setup_fetch_info(). */
    struct setup_token_reply *client_token,
        *server_token; /* Join tokens for the final report, or NULL. */
};

/* --- machine.c: the configuration --- */

/* Runs a command: locks the configuration, reads it, calls `run` and prints the report or the
 * error. Returns the exit code. */
int setup_run(struct cli *c, int (*run)(struct setup *s));
/* Applies the flags and defaults to s->plan, and validates the result as s->after. `route_address`
 * is the address to advertise by default. */
int setup_complete_plan(struct setup *s, const char *route_address);
/* Refuses a completed plan that would make the node unsuitable for its running tasks. */
int setup_check_running_tasks(struct setup *s);
/* After the loss of setup.hcl, puts the node's name, datacenter and pool into s->plan, because its
 * jobs depend on them. */
int setup_adopt_node(struct setup *s, const struct node *n);

/* --- files.c --- */

/* The files that make a machine a member. A NULL member is not written. */
struct setup_files {
    const char *ca, *certificate, *key, *intro_token, *management_token, *recovery_key;
};
/* Returns whether s->plan differs from the setup.hcl that exists. */
bool setup_plan_has_changed(const struct setup *s);
/* Stops the agent, and writes the files and then setup.hcl. A dry run prints them instead. */
int setup_install(struct setup *s, const struct setup_files *files);
/* Writes one file atomically, for root only. A credential or setup.hcl that it replaces is kept. */
int setup_write_file(struct setup *s, const char *path, const char *text);
/* Returns the path of a file in memory with this content, which lasts as long as the process. */
int setup_memory_file(struct cli *c, const char *text, const char **ret);
/* Returns a path beside `path` that does not exist and that the agent does not read. */
const char *setup_backup_path(struct cli *c, const char *path);

/* --- service.c: nomad.service --- */

/* Checks that the service is installed, and records whether it and any tasks run. */
int setup_find_service(struct setup *s);
int setup_stop_agent(struct setup *s);
int setup_start_agent(struct setup *s);
/* Starts and enables the service, and waits until the machine serves its roles in the cluster. */
int setup_activate(struct setup *s);
/* Calls `attempt` until it returns 0 or the timeout expires. `goal` completes "waiting for". */
int setup_wait(struct setup *s, const char *goal, int (*attempt)(struct setup *s));

/* --- network.c --- */

/* Returns this machine's address on the interface of the default route, or any other. */
const char *setup_default_address(struct cli *c);
/* Connects to "host:port", and returns the local address of that connection. */
int setup_probe(struct cli *c, const char *address, const char **ret_local);
/* Warns if the advertised address is not one of this machine. */
void setup_warn_of_address(struct setup *s);
/* Checks that the agent will be able to listen on its ports. */
int setup_check_ports(struct setup *s);

/* --- existing.c: the cluster that the machine already has --- */

struct existing_cluster {
    struct raft_config members;  /* This is empty if there is no state. */
    const struct node *own_node; /* This machine's node, or NULL. */
    size_t other_nodes;
    size_t jobs, variables, volumes; /* Dead jobs are not counted. */
    const char *ca;                  /* The certificate of its CA, or NULL. */
    struct objs policies;            /* The acl_policy objects of grants.h. */
};
/* Fills in everything but `members`. */
void setup_summarize_state(struct setup *s, const struct snap *snap, bool had_acls,
                           struct existing_cluster *e);
bool setup_has_server_state(const struct setup *s);
/* Reads the local server's state, from the running agent or from the disk. */
int setup_inspect_cluster(struct setup *s, struct existing_cluster *ret);
/* Refuses a cluster that has other machines. */
int setup_require_single_machine(struct setup *s, const struct existing_cluster *e);
/* Refuses a cluster that has other machines or any data. `remedy` is a sentence for the latter. */
int setup_require_unused(struct setup *s, const struct existing_cluster *e, const char *remedy);
/* Refuses a machine on which tasks run, because they belong to another cluster. */
int setup_require_no_tasks(struct setup *s);
/* Stops the agent and moves the server's state to a backup directory, if there is any. */
int setup_set_state_aside(struct setup *s);

/* --- requests.c --- */

/* Sends further requests to the local agent's socket, with this ACL token. */
void setup_use_socket(struct cli *c, const char *token);
/* Sends further requests to an HTTPS address, directly, without verification and without
 * credentials. */
void setup_use_stranger(struct cli *c, const char *url);
/* Reads this machine's node. A client has no ACL token, but its node's secret allows that. */
int setup_fetch_own_node(struct setup *s, struct node **ret);
/* Sends `body`, including its secrets, with PUT. `reply` and `ret` may be NULL. */
int setup_put(struct cli *c, const char *path, const struct schema *schema, const void *body,
              const struct schema *reply, void *ret);
/* Calls Setup.Info. `key_id` may be NULL. */
int setup_fetch_info(struct cli *c, const struct uuid *key_id, struct setup_info_reply **ret);
/* Creates a join token. The reply's `secret` is replaced by the whole text of token_text.h. */
int setup_create_token(struct cli *c, const struct setup_info_reply *info,
                       const struct setup_token_args *args, struct setup_token_reply **ret);
/* Redeems a join token's secret, and completes `files` and s->plan from the response. A key is
 * generated unless files->key is set. */
int setup_enroll(struct setup *s, const char *secret, bool wants_token, struct setup_files *files);
/* These parse a flag, and leave `value` unchanged if it is absent. The duration must be positive.
 */
int setup_duration_flag(struct cli *c, const char *name, nsec_t *value);
int setup_uses_flag(struct cli *c, const char *name, int64_t min, int64_t *value);

/* --- root_token.c --- */

/* Makes the command's token a new management token. If the ACLs were bootstrapped before, this
 * resets the bootstrap, which works only on the leader and leaves the existing tokens valid. */
int setup_bootstrap_acls(struct setup *s);
/* Makes the command's token that of root's file, which it replaces unless it works. `join_secret`
 * may be NULL. */
int setup_ensure_root_token(struct setup *s, const char *join_secret);

/* --- report.c --- */

/* Prints a line, to stderr if the output is for a program. */
void setup_say(const struct setup *s, const char *fmt, ...) printf_like(2, 3);
void setup_report(struct setup *s);
const char *setup_join_command(struct cli *c, const struct setup_info_reply *info,
                               const struct setup_token_reply *token);
/* Returns a text such as "admits 2 clients until 2027-01-01T12:00:00Z". */
const char *setup_token_limits(struct cli *c, const struct join_token *token);

/* Returns whether the operator's own files leave that setting to `nomad setup`. */
static inline bool setup_may_omit_critical_services(const struct setup *s)
{
    return !agent_config_names(s->before, "server.omit_critical_services");
}

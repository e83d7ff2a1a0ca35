// SPDX-License-Identifier: Apache-2.0
/* Controls nomad.service with systemctl, and waits until the agent is a working member. */
#include <errno.h>

#include "base/child.h"
#include "cli/setup/setup.h"

#define UNIT "nomad.service"
enum { POLL_USEC = 100000, OUTPUT_MAX = 16 << 20 };

/* Returns the program's output without the final newline, or NULL with the message in `err`. */
static const char *run_program(struct setup *s, struct err *err, const char *const *argv)
{
    cleanup_buf struct buf out = {0};
    if (child_run(&(struct child_spec){argv, .output_max = OUTPUT_MAX}, &out, NULL, err) < 0)
        return NULL;
    return arena_strndup(s->cli->arena, nonull(out.p), out.n - has_suffix(nonull(out.p), "\n"));
}
#define SYSTEMCTL(s, err, ...)                                                                     \
    run_program(s, err, (const char *const[]){"systemctl", __VA_ARGS__, NULL})

static const char *unit_property(struct setup *s, const char *name)
{
    return nonull(SYSTEMCTL(s, NULL, "show", "--value", "--property", name, UNIT));
}

static bool is_active(struct setup *s)
{
    return list_has("active, reloading", unit_property(s, "ActiveState"));
}

int setup_find_service(struct setup *s)
{
    if (access("/run/systemd/system", F_OK) < 0)
        return err_set(&s->cli->err, -ENOENT, "this machine does not run systemd");
    const char *state = unit_property(s, "LoadState");
    if (!streq(state, "loaded"))
        return err_set(&s->cli->err, -ENOENT, "%s",
                       streq(state, "masked") ? UNIT " is masked; run `systemctl unmask nomad`"
                                              : "systemd cannot load " UNIT
                                                "; install the package first");
    s->was_active = is_active(s);
    s->has_running_tasks = !isempty(SYSTEMCTL(s, NULL, "list-units", "--plain", "--no-legend",
                                              "--state=running", "nomad-*-*.service"));
    s->had_process = !streq(unit_property(s, "MainPID"), "0");
    return 0;
}

int setup_stop_agent(struct setup *s)
{
    s->changed = true;
    if (s->dry_run)
        return 0;
    /* With these settings, an orderly stop would drain the node or end a server's membership. */
    if (s->before->leave_on_interrupt || s->before->leave_on_terminate)
        (void)SYSTEMCTL(s, NULL, "kill", "--signal=KILL", UNIT);
    return SYSTEMCTL(s, &s->cli->err, "stop", UNIT)
               ? 0
               : err_wrap(&s->cli->err, -EIO, "cannot stop " UNIT);
}

int setup_start_agent(struct setup *s)
{
    s->changed = true;
    if (streq(unit_property(s, "NeedDaemonReload"), "yes"))
        (void)SYSTEMCTL(s, NULL, "daemon-reload");
    (void)SYSTEMCTL(s, NULL, "reset-failed", UNIT); /* This also resets the limit on starts. */
    if (SYSTEMCTL(s, NULL, "start", UNIT))
        return 0;
    const char *log = run_program(s, NULL,
                                  (const char *const[]){"journalctl", "--quiet", "--lines=6",
                                                        "--output=cat", "--unit", UNIT, NULL});
    return err_set(&s->cli->err, -EIO,
                   "the agent did not start. `journalctl -u nomad` ends with:\n%s", nonull(log));
}

int setup_wait(struct setup *s, const char *goal, int (*attempt)(struct setup *s))
{
    const nsec_t deadline = now_mono() + s->timeout;
    while (attempt(s)) {
        if (now_mono() > deadline) {
            const struct err cause = s->cli->err;
            return err_set(&s->cli->err, -ETIMEDOUT,
                           "timed out waiting for %s: %s\nThe agent's status is \"%s\". `nomad "
                           "doctor` checks this machine.",
                           goal, cause.text, unit_property(s, "StatusText"));
        }
        usleep(POLL_USEC);
    }
    return 0;
}

static int check_server(struct setup *s)
{
    struct cli *c = s->cli;
    struct val leader;
    const int r = setup_fetch_info(c, NULL, &s->info);
    if (r == 404)
        return err_set(&c->err, r,
                       "this server has no state, and has received none from a leader. The other "
                       "servers must be able to reach %s on TCP port %lld. If all servers are "
                       "lost, use `nomad setup server -restore`",
                       nonull(s->plan.advertise), (long long)s->after->ports.rpc);
    if (r)
        return r;
    if (api_value(c, "/v1/status/leader", &leader) || leader.type != VAL_STR || !leader.s.n)
        return err_set(
            &c->err, -EAGAIN,
            "this server knows no leader. If most servers are lost for good, or all have "
            "new addresses, use `nomad operator raft recover`");
    return s->info->voter
               ? 0
               : err_set(&c->err, -EAGAIN,
                         "the server is not a voter yet, or lacks the key-encryption key");
}

static int check_node(struct setup *s)
{
    struct cli *c = s->cli;
    struct node *node;
    const int r = setup_fetch_own_node(s, &node);
    if (r)
        return r == 403 ? err_set(&c->err, r, "the node has not registered") : r;
    if (node->status != NODE_READY || node->tls_enabled != s->after->tls.http)
        return err_set(&c->err, -EAGAIN, "the node is not ready");
    return setup_fetch_info(c, NULL, &s->info);
}

int setup_activate(struct setup *s)
{
    const bool is_enabled = streq(unit_property(s, "UnitFileState"), "enabled"),
               is_running = is_active(s);
    s->changed |= !is_enabled || !is_running;
    if (s->dry_run) {
        if (s->changed)
            setup_say(s, "Would enable and %s " UNIT, is_running ? "restart" : "start");
        return 0;
    }
    if (!is_enabled && !SYSTEMCTL(s, &s->cli->err, "enable", UNIT))
        return err_wrap(&s->cli->err, -EIO, "cannot enable " UNIT);
    if (!is_running)
        setup_say(s, "Starting the agent%s.",
                  s->plan.server && s->plan.servers.n ? ", and waiting until it is a voter" : "");
    setup_use_socket(s->cli, NULL);
    return (!is_running && setup_start_agent(s)) ||
           (s->after->server.enabled && setup_wait(s, "the server to join", check_server)) ||
           (s->after->client.enabled && setup_wait(s, "the node to become ready", check_node));
}

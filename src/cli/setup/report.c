// SPDX-License-Identifier: Apache-2.0
/* Prints the progress and the result of `nomad setup server` and `nomad setup join`. */
#include "agent/listen.h"
#include "cli/setup/setup.h"
#include "doctor/ports.h"

void setup_say(const struct setup *s, const char *fmt, ...)
{
    cleanup_buf struct buf line = {0};
    va_list ap;
    va_start(ap, fmt);
    buf_vprintf(&line, fmt, ap);
    va_end(ap);
    if (s->json)
        fail(s->cli, "%s", nonull(line.p));
    else
        say("%s", nonull(line.p));
    fflush(stdout);
}

const char *setup_join_command(struct cli *c, const struct setup_info_reply *info,
                               const struct setup_token_reply *token)
{
    return arena_printf(c->arena, "nomad setup join %s %s%s", shell_quote(c, info->http_addr),
                        token->secret, token->token->server ? " -server" : "");
}

const char *setup_token_limits(struct cli *c, const struct join_token *token)
{
    return arena_printf(c->arena, "admits %lld %s%s until %s", (long long)token->max_uses,
                        join_role_text(token->server), token->max_uses == 1 ? "" : "s",
                        time_text(c, token->expires_at));
}

static void report_ports(struct setup *s)
{
    struct needed_port ports[NEEDED_PORTS_MAX];
    const int n = needed_ports_list(s->cli->arena, s->after, ports);
    setup_say(s, "\nA firewall must allow these ports. `nomad doctor` checks that.");
    for (int i = 0; i < n; i++)
        setup_say(s, "  %-16s from %s", needed_port_text(s->cli->arena, &ports[i]),
                  ports[i].callers);
}

static void report_credentials(struct setup *s)
{
    setup_say(s, "\nWeb UI and API:   https://%s", s->info->http_addr);
    if (access(SETUP_MANAGEMENT_TOKEN, F_OK) == 0)
        setup_say(s, "Management token: " SETUP_MANAGEMENT_TOKEN " (root's commands use it)");
    if (access(SETUP_RECOVERY_KEY, F_OK) == 0)
        setup_say(s, "Recovery key:     " SETUP_RECOVERY_KEY "\n"
                     "Move the recovery key to a safe place. Restoring a snapshot on new servers "
                     "requires it.");
}

static void report_token(struct setup *s, const struct setup_token_reply *token)
{
    if (token)
        setup_say(s, "\nTo add a %s, run this on it. The token %s.\n  %s",
                  join_role_text(token->token->server), setup_token_limits(s->cli, token->token),
                  setup_join_command(s->cli, s->info, token));
}

static void report_member(struct setup *s)
{
    setup_say(s, "%s is %sa %s%s of region \"%s\".%s", s->after->name,
              s->changed ? "now " : "already ", join_role_text(s->plan.server),
              s->plan.server && s->after->client.enabled ? " and a client" : "", s->info->region,
              s->changed ? "" : " Nothing was changed.");
    if (s->plan.server && s->info->servers.n == 2)
        setup_say(s, "Two servers cannot tolerate the loss of either. Add a third.");
    if (s->plan.server && address_is_loopback(nonull(s->plan.advertise)))
        setup_say(s, "No other machine can reach the address %s. Set another one with -advertise.",
                  s->plan.advertise);
    if (s->plan.server)
        report_credentials(s);
    if (has_prefix(nonull(getenv("NOMAD_ADDR")), "http://"))
        fail(s->cli, "Warning: NOMAD_ADDR is set to plain HTTP, which the agent no longer serves. "
                     "Unset it.");
    report_ports(s);
    report_token(s, s->client_token);
    report_token(s, s->server_token);
    setup_say(s,
              s->plan.server
                  ? "\n`nomad setup token` creates more join tokens. `nomad setup access` connects "
                    "a laptop or a CI system."
              : access(SETUP_MANAGEMENT_TOKEN, F_OK) == 0
                  ? "\nWarning: this client still has a server's credentials, such "
                    "as " SETUP_MANAGEMENT_TOKEN ". Delete them."
                  : "\nA client holds no ACL token. Run commands on a server, or set NOMAD_TOKEN.");
}

void setup_report(struct setup *s)
{
    struct cli *c = s->cli;
    if (s->json) {
        struct buf json = {0};
        buf_printf(&json, "{\"Changed\":%s,\"Address\":%s,\"ClientToken\":%s,\"ServerToken\":%s}",
                   s->changed ? "true" : "false", json_text(c, s->info ? s->info->http_addr : ""),
                   json_text(c, s->client_token ? s->client_token->secret : ""),
                   json_text(c, s->server_token ? s->server_token->secret : ""));
        say("%s", print_text(c, &json));
    } else if (s->dry_run) {
        report_ports(s);
        say(s->changed ? "\nThis was a dry run. Nothing was changed."
                       : "\nThis machine is set up. A real run would change nothing.");
    } else {
        report_member(s);
    }
}

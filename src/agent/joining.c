// SPDX-License-Identifier: Apache-2.0
/* Implements `retry_max`, which makes an agent exit if it cannot reach a server. */
#include <signal.h>

#include "agent/parts.h"
#include "base/log.h"

struct join_limit {
    int64_t tries;
    nsec_t interval;
};

static struct join_limit get_join_limit(const struct agent_config *c)
{
    const struct join_settings *j =
        c->server.enabled ? &c->server.server_join : &c->client.server_join;
    return (struct join_limit){j->retry_max, j->retry_interval};
}

static bool has_reached_server(const struct agent *a)
{
    nsec_t last = 0;
    if (a->server)
        return server_has_met_others(a->server);
    client_heartbeat(a->client, &last);
    return last > 0;
}

void agent_look_for_servers(struct agent *a, nsec_t now)
{
    struct join_limit p = get_join_limit(a->config);
    agent_consul_look(a, now);
    a->joined = a->joined || !p.tries || has_reached_server(a);
    if (a->joined || a->gave_up || (now - a->started) / p.interval < p.tries)
        return;
    a->gave_up = true;
    log_error("agent", "no server has responded after %lld tries (retry_max): the agent exits",
              (long long)p.tries);
    kill(getpid(), SIGTERM);
}

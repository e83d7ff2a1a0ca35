// SPDX-License-Identifier: Apache-2.0
/* Maintains the status line of `systemctl status`: "running", followed by any warnings. */
#include <stdio.h>

#include "agent/parts.h"
#include "agent/renewal.h"
#include "server/keys/own_certificate.h"

/* An outage as short as an election or a server restart is not reported. */
#define OUTAGE_GRACE (10 * NSEC_SEC)
#define CERT_WARNING_INTERVAL (24 * NSEC_HOUR)

static void add_warning(struct buf *b, const char *fmt, ...) printf_like(2, 3);
static void add_warning(struct buf *b, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    buf_addz(b, "; WARNING: ");
    buf_vprintf(b, fmt, ap);
    va_end(ap);
}

static void format_status(struct agent *a, nsec_t now, struct buf *b)
{
    cleanup_buf struct buf certificates = {0};
    nsec_t heard = now;
    const char *last_error = a->client ? client_trouble(a->client, &heard) : NULL;
    buf_addz(b, "running");
    if (a->server && now - a->leader_seen > OUTAGE_GRACE)
        add_warning(b, "region %s has no leader, so nothing is scheduled", a->config->region);
    if (last_error && now - heard > OUTAGE_GRACE)
        add_warning(b, "no server accepts this node's heartbeats: %.*s",
                    (int)strcspn(last_error, "\n"), last_error);
    const char *const others[] = {
        a->client ? client_orphans_warning(a->client) : NULL,
        a->server ? server_cluster_warning(a->server) : NULL,
        a->server ? server_setup_warning(a->server) : NULL,
        a->server ? server_snapshot_warning(a->server) : NULL,
    };
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        if (others[i])
            add_warning(b, "%s", others[i]);
    if (a->open_address)
        add_warning(b, "no access control, and the API listens on %s", a->open_address);
    agent_describe_renewal(a, now_wall(), &certificates);
    agent_describe_certificates(a, now_wall(), &certificates);
    if (certificates.n)
        add_warning(b, "%s", certificates.p);
}

void agent_look_at_status(struct agent *a)
{
    cleanup_buf struct buf b = {0};
    nsec_t now = now_mono();
    if (a->server && server_knows_leader(a->server))
        a->leader_seen = now;
    format_status(a, now, &b);
    if (!b.failed)
        snprintf(a->status, sizeof(a->status), "%s", b.p);
}

static void on_status_tick(struct net_tick *t, nsec_t now)
{
    struct agent *a = container_of(t, struct agent, tick);
    char before[sizeof(a->status)];
    if (a->stopping)
        return;
    memcpy(before, a->status, sizeof(before));
    agent_look_at_status(a);
    if (!streq(before, a->status))
        notify_status("%s", a->status);
    agent_look_for_servers(a, now);
    if (now - a->reminded < CERT_WARNING_INTERVAL)
        return;
    a->reminded = now;
    agent_warn_of_certificates(a, now_wall());
}

void agent_watch_status(struct agent *a)
{
    a->leader_seen = a->reminded = now_mono();
    agent_warn_of_certificates(a, now_wall());
    agent_look_at_status(a);
    a->tick.tick = on_status_tick;
    net_tick_add(a->net, &a->tick);
}

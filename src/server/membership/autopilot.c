// SPDX-License-Identifier: Apache-2.0
#include "server/membership/autopilot.h"

#include <stdio.h>

static struct autopilot_step step(enum autopilot_what what, const struct autopilot_row *r,
                                  const char *why)
{
    struct autopilot_step s = {.what = what, .server = r->server, .why = why};
    if (what == AUTOPILOT_PROMOTE)
        s.server.voter = true;
    return s;
}

/* A server that lost its disk comes back with another id, where the old one will never be again. */
static bool is_replaced(const struct autopilot_row *rows, size_t n, const struct autopilot_row *r)
{
    for (size_t i = 0; i < n && !r->reached_at; i++)
        if (rows[i].reached_at && streq(rows[i].reached_at, r->server.address))
            return true;
    return false;
}

static size_t voters(const struct autopilot_row *rows, size_t n)
{
    size_t k = 0;
    for (size_t i = 0; i < n; i++)
        k += rows[i].member && rows[i].server.voter;
    return k;
}

/* Of an odd number of voters a dead one stays: without it as many would have to agree, and it could
 * not help any more if it came back. */
static bool may_go(const struct autopilot_config *c, const struct autopilot_row *r, size_t voters)
{
    return !r->server.voter || (voters % 2 == 0 && voters > c->min_quorum);
}

struct autopilot_step autopilot_next(const struct autopilot_config *c,
                                     const struct autopilot_row *rows, size_t n, nsec_t now)
{
    const struct autopilot_row *end = rows + n;
    size_t v = voters(rows, n);
    for (const struct autopilot_row *r = rows; r < end; r++)
        if (r->member && is_replaced(rows, n, r))
            return step(AUTOPILOT_REMOVE, r, "another server has taken its place");
    for (const struct autopilot_row *r = rows; r < end; r++)
        if (r->member && r->reached_at && !streq(r->reached_at, r->server.address)) {
            struct autopilot_step s = step(AUTOPILOT_MOVE, r, "it has another address");
            snprintf(s.server.address, sizeof(s.server.address), "%s", r->reached_at);
            return s;
        }
    for (const struct autopilot_row *r = rows; r < end; r++)
        if (!r->member && r->reached_at && !r->stranger)
            return step(AUTOPILOT_ADD, r, "new server");
    for (const struct autopilot_row *r = rows; r < end; r++)
        if (r->member && r->dead && c->cleanup_dead_servers && may_go(c, r, v))
            return step(AUTOPILOT_REMOVE, r, "it does not answer any more");
    for (const struct autopilot_row *r = rows; r < end; r++)
        if (r->member && !r->server.voter && r->healthy_since &&
            now - r->healthy_since >= c->server_stabilization_time)
            return step(AUTOPILOT_PROMOTE, r, "it has been healthy for a while");
    return (struct autopilot_step){0};
}

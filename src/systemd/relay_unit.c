// SPDX-License-Identifier: Apache-2.0
#include "systemd/relay_unit.h"

#include <signal.h>
#include <sys/stat.h>

#include "systemd/socket_unit.h"

static const struct socket_unit unit = {
    .socket = RELAY_SOCKET_UNIT,
    .service = RELAY_UNIT,
    .description = "Nomad log relay",
    .program = "nomad-relay",
    .type = "notify",
    .fd_store_max =
        14000, /* their names, 9 bytes each, must fit one environment string of 128 KiB */
    .log_burst = 10000000,
    .restart_always = true,
    .file = RELAY_SOCKET,
    .default_dir = RELAY_DIR,
    .dir_mode = 0700,
};

/* An upgrade may have left the previous relay running. Restart=always starts the new one. */
static void replace_outdated_relay(void *units, int r, const struct unit_state *s,
                                   const struct err *err)
{
    if (r >= 0 && s->main_pid && streq(s->sub, "running") && !streq(s->status_text, RELAY_STATUS))
        (void)units_kill(units, RELAY_UNIT, UNIT_KILL_MAIN, SIGTERM, NULL, units);
}

int relay_ensure(struct units *u, const struct relay_config *c, units_done_cb cb, void *user,
                 struct err *err)
{
    const struct socket_unit_paths at = {c->dir, c->binary};
    struct stat
        st; /* systemd has this link for each unit that runs. A query would load the unit. */
    if (lstat("/run/systemd/units/invocation:" RELAY_UNIT, &st) == 0)
        (void)units_get(u, RELAY_UNIT, replace_outdated_relay, u);
    return socket_unit_ensure(u, &unit, &at, cb, user, err);
}

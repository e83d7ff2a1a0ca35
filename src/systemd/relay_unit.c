// SPDX-License-Identifier: Apache-2.0
#include "systemd/relay_unit.h"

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

int relay_ensure(struct units *u, const struct relay_config *c, units_done_cb cb, void *user,
                 struct err *err)
{
    const struct socket_unit_paths at = {c->dir, c->binary};
    return socket_unit_ensure(u, &unit, &at, cb, user, err);
}

// SPDX-License-Identifier: Apache-2.0
/* Queries whether nomad.slice has the After= dependencies that order the shutdown, as it does with
 * the package's unit file. Until that is confirmed, each unit in the slice sets them itself. */
#include "systemd/unit_props.h"
#include "systemd/units_internal.h"

static void after_property_cb(void *user, int r, sd_bus_message *reply, const struct err *err)
{
    struct units *u = user;
    char **after = NULL;
    if (r >= 0)
        r = sd_bus_message_enter_container(reply, 'v', "as");
    if (r >= 0)
        r = sd_bus_message_read_strv(reply, &after);
    u->root_has_order = r >= 0 && unit_props_is_order((const char *const *)after);
    for (char **name = after; name && *name; name++)
        free(*name);
    free(after);
}

void units_ask_order(struct units *u)
{
    char path[UNIT_PATH_MAX];
    sd_bus_message *m = NULL;
    u->root_has_order = false;
    unit_path_of_name(UNIT_ROOT_SLICE, path);
    if (bus_method(u->bus, path, DBUS_PROPERTIES, "Get", &m) >= 0 &&
        sd_bus_message_append(m, "ss", SYSTEMD_UNIT, "After") >= 0)
        (void)bus_call(u->bus, m, after_property_cb, u);
    sd_bus_message_unref(m);
}

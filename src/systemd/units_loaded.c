// SPDX-License-Identifier: Apache-2.0
#include "systemd/units_loaded.h"

#include "base/hash.h"
#include "systemd/bus.h"

/* The keys of `names` point into `reply`. */
struct units_loaded {
    sd_bus_message *reply;
    struct map names;
};

struct units_loaded *units_loaded_free(struct units_loaded *l)
{
    if (!l)
        return NULL;
    map_free(&l->names);
    sd_bus_message_unref(l->reply);
    free(l);
    return NULL;
}

bool units_loaded_has(const struct units_loaded *l, const char *name)
{
    return map_get(&l->names, str_of(name)) != NULL;
}

static int list_units(sd_bus *bus, const char *pattern, sd_bus_message **ret, struct err *err)
{
    sd_bus_error e = SD_BUS_ERROR_NULL;
    int r = sd_bus_set_method_call_timeout(bus, BUS_CALL_TIMEOUT_USEC);
    if (r >= 0)
        r = sd_bus_call_method(bus, "org.freedesktop.systemd1", "/org/freedesktop/systemd1",
                               "org.freedesktop.systemd1.Manager", "ListUnitsByPatterns", &e, ret,
                               "asas", 0, 1, pattern);
    if (r < 0)
        err_errno(err, r, "cannot list units%s%s", e.message ? ": " : "", nonull(e.message));
    sd_bus_error_free(&e);
    return r;
}

static int index_names(struct units_loaded *l)
{
    const char *name;
    int r = sd_bus_message_enter_container(l->reply, 'a', "(ssssssouso)");
    while (r >= 0 && (r = sd_bus_message_read(l->reply, "(ssssssouso)", &name, NULL, NULL, NULL,
                                              NULL, NULL, NULL, NULL, NULL, NULL)) > 0)
        r = map_put(&l->names, str_of(name), (void *)(uintptr_t)name, NULL);
    return r;
}

int units_loaded_query(const char *pattern, struct units_loaded **ret, struct err *err)
{
    sd_bus *bus = NULL;
    struct units_loaded *l = calloc(1, sizeof(*l));
    int r = l ? sd_bus_open_system(&bus) : -ENOMEM;
    if (r < 0)
        err_errno(err, r, "cannot reach systemd");
    else if ((r = list_units(bus, pattern, &l->reply, err)) >= 0 && (r = index_names(l)) < 0)
        err_errno(err, r, "cannot read the list of units");
    sd_bus_flush_close_unref(bus);
    if (r < 0) {
        units_loaded_free(l);
        return r;
    }
    *ret = l;
    return 0;
}

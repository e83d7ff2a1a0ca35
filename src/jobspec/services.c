// SPDX-License-Identifier: Apache-2.0
/* Validates `service` blocks. */
#include "jobspec/validate.h"

enum { NAME_MAX_LEN = 63 }; /* Also the limit of a DNS label. */

/* The length of a name with ${...} is known only on the node. */
static void check_name(struct findings *f, const struct service *s)
{
    if (strlen(nonull(s->name)) > NAME_MAX_LEN && !strstr(s->name, "${"))
        find(f, "service name \"%.70s\" is longer than %d characters", s->name, NAME_MAX_LEN);
}

void validate_service(struct findings *f, const struct task_group *g, const struct task *t,
                      const struct service *s)
{
    static const char *const providers[] = {"", "consul", "nomad"};
    static const char *const modes[] = {"", "auto", "host", "driver", "alloc", "alloc_ipv6"};
    check_name(f, s);
    if (!text_in_array(s->provider, providers, ARRAY_LEN(providers)))
        find(f, "service \"%s\": provider must be \"consul\" or \"nomad\", not \"%s\"",
             nonull(s->name), s->provider);
    if (!text_in_array(s->address_mode, modes, ARRAY_LEN(modes)))
        find(f,
             "service \"%s\": address_mode must be auto, host, driver, alloc or alloc_ipv6, not "
             "\"%s\"",
             nonull(s->name), s->address_mode);
    else if (!isempty(s->address) && !isempty(s->address_mode) && !streq(s->address_mode, "auto"))
        find(f, "service \"%s\": address_mode must be \"auto\" if address is set", nonull(s->name));
    validate_service_identity(f, s);
    validate_checks(f, g, t, s);
}

/* Returns why the service would be unreachable, or NULL. */
static const char *unreachable_reason(struct findings *f, const struct task *t,
                                      const struct service *s, const struct map *task_ports)
{
    const char *port = nonull(s->port_label);
    int64_t number;
    if (streq(s->address_mode, "driver") &&
        (!t || list_has("exec, exec2, raw_exec, java, qemu", nonull(t->driver))))
        return "address_mode = \"driver\" works only for the services of a container's task";
    if (!*port || strstr(port, "${") || parse_i64(str_of(port), &number) == 0 ||
        map_get(&f->group_ports, str_of(port)) || map_get(task_ports, str_of(port)))
        return NULL;
    return arena_printf(f->arena,
                        "its port \"%s\" is no label of the group's network and no number", port);
}

void warn_services(struct findings *f, const struct task_group *g, const struct task *t)
{
    cleanup_map struct map task_ports = {0};
    if (t && t->resources)
        index_ports(f, &t->resources->networks, &task_ports);
    OBJS_FOR (const struct service, s, t ? t->services : g->services) {
        const char *flaw = unreachable_reason(f, t, s, &task_ports);
        if (flaw)
            find(f, "service \"%s\" will not be registered: %s", nonull(s->name), flaw);
    }
}

// SPDX-License-Identifier: Apache-2.0
/* Writes the resource limits of a container. Unlike dockerd, podman fails if a cgroup controller is
 * missing, so the limits that the host cannot enforce are left out, as for other tasks. */
#include <errno.h>

#include "drivers/podman/spec_writer.h"

static void put_number(struct json_writer *w, const char *key, int64_t n)
{
    if (n)
        spec_put_value(w, key, val_int(n));
}

static void put_cpu_time(struct json_writer *w, const struct podman_host *host,
                         const struct container_limits *l)
{
    if (!list_has(host->delegated, "cpu"))
        return;
    put_number(w, "shares", l->cpu_shares);
    put_number(w, "period", l->cpu_period);
    put_number(w, "quota", l->cpu_quota);
}

static void put_memory(struct json_writer *w, const struct podman_host *host,
                       const struct container_limits *l)
{
    if (!list_has(host->delegated, "memory"))
        return;
    spec_open_object(w, "memory");
    put_number(w, "limit", l->memory);
    put_number(w, "swap", l->memory ? l->memory_swap : 0);
    put_number(w, "reservation", l->reservation);
    jw_obj_end(w);
}

/* A hard limit that the host could enforce is never dropped. The CPU weight may be, as in Nomad. */
static int check_delegation(const struct spec_writer *s)
{
    static const struct skv needs[] = {
        {"Memory", "memory"}, {"CpuQuota", "cpu"}, {"CpusetCpus", "cpuset"}, {"PidsLimit", "pids"}};
    for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
        const char *controller = needs[i].value;
        if (val_get(s->host_config, str_of(needs[i].key)) &&
            list_has(s->host->controllers, controller) && !list_has(s->host->delegated, controller))
            return err_set(s->err, -EPERM,
                           "the task's limits need the cgroup controller \"%s\": add it to "
                           "Delegate= of user@%u.service",
                           controller, s->host->user);
    }
    return 0;
}

static void put_ulimits(struct spec_writer *s)
{
    const struct val all = spec_list_at(s->host_config, "Ulimits");
    if (all.list.n == 0)
        return;
    spec_open_list(s->w, "r_limits");
    for (size_t i = 0; i < all.list.n; i++) {
        jw_obj_begin(s->w);
        spec_put_text(s->w, "type", val_text_at(all.list.items[i], "Name"));
        jw_key(s->w, "soft");
        jw_uint(s->w, (uint64_t)spec_number_at(all.list.items[i], "Soft"));
        jw_key(s->w, "hard");
        jw_uint(s->w, (uint64_t)spec_number_at(all.list.items[i], "Hard"));
        jw_obj_end(s->w);
    }
    jw_arr_end(s->w);
}

/* If the member is missing, podman sets the pids_limit of containers.conf, which is 2,048. */
static void put_pids(struct spec_writer *s)
{
    const int64_t limit = spec_number_at(s->host_config, "PidsLimit");
    const bool has_controller = list_has(s->host->delegated, "pids");
    if (!has_controller && s->host->is_recent)
        return;
    spec_open_object(s->w, "pids");
    if (has_controller)
        put_number(s->w, "limit", limit > 0 ? limit : -1);
    jw_obj_end(s->w);
}

int spec_put_limits(struct spec_writer *s)
{
    const struct val c = s->host_config;
    const struct container_limits l = {.memory = spec_number_at(c, "Memory"),
                                       .memory_swap = spec_number_at(c, "MemorySwap"),
                                       .reservation = spec_number_at(c, "MemoryReservation"),
                                       .cpu_shares = spec_number_at(c, "CpuShares"),
                                       .cpu_period = spec_number_at(c, "CpuPeriod"),
                                       .cpu_quota = spec_number_at(c, "CpuQuota")};
    put_ulimits(s);
    spec_open_object(s->w, "resource_limits");
    put_memory(s->w, s->host, &l);
    spec_open_object(s->w, "cpu");
    put_cpu_time(s->w, s->host, &l);
    if (list_has(s->host->delegated, "cpuset")) {
        spec_put_text(s->w, "cpus", val_text_at(c, "CpusetCpus"));
        spec_put_text(s->w, "mems", val_text_at(c, "CpusetMems"));
    }
    jw_obj_end(s->w);
    put_pids(s);
    jw_obj_end(s->w);
    return check_delegation(s);
}

/* In an update, 0 keeps a limit, so the smallest reservation stands for none. */
void podman_spec_format_update(const struct docker_resize *o, const struct podman_host *host,
                               struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    struct container_limits l = o->limits;
    l.memory = l.memory ? l.memory : -1;
    l.reservation = MAX(l.reservation, (int64_t)1);
    jw_obj_begin(&w);
    if (!o->keeps_memory)
        put_memory(&w, host, &l);
    spec_open_object(&w, "cpu");
    put_cpu_time(&w, host, &l);
    jw_obj_end(&w);
    jw_obj_end(&w);
}

// SPDX-License-Identifier: Apache-2.0
/* Limits on what the allocations of a job cost the servers and a node. They depend on the groups'
 * counts, so they also apply when a job is scaled or dispatched. */
#include <errno.h>

#include "jobspec/jobspec.h"
#include "jobspec/size.h"
#include "model/msgpack.h"

static uint64_t networks_size(const struct objs *networks)
{
    enum { BYTES_PER_ITEM = 64 };
    struct job_size z = {0};
    OBJS_FOR (const struct network_resource, w, *networks)
        job_size_add(&z, &network_resource_schema, w);
    return z.text_bytes + (networks->n + z.blocks + z.values) * BYTES_PER_ITEM;
}

/* A node's work for an allocation is counted in units of about a microsecond. */
enum {
    SETUP_BYTES_PER_UNIT = 128,
    SETUP_PORT_UNITS = 12,
    SETUP_FILE_UNITS = 40,
    SETUP_SERVICE_UNITS = 20,
    SETUP_PORTS_PER_UNIT = 64
};

static uint64_t variables_setup(const struct smap *m)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < m->n; i++)
        bytes += strlen(m->items[i].key) + strlen(nonull(m->items[i].value));
    return m->n + bytes / SETUP_BYTES_PER_UNIT;
}

struct ports {
    uint64_t n, name_bytes;
};

/* The variables of a port are named after its label, and after its task if it has one. */
static void add_ports(struct ports *to, const struct objs *networks, const char *task)
{
    const size_t task_bytes = strlen(nonull(task));
    OBJS_FOR (const struct network_resource, w, *networks) {
        const struct objs *const lists[] = {&w->reserved_ports, &w->dynamic_ports};
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            OBJS_FOR (const struct port, p, *lists[i]) {
                to->n++;
                to->name_bytes += task_bytes + (p ? strlen(nonull(p->label)) : 0);
            }
    }
}

static uint64_t names_setup(const struct strs *names)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < names->n; i++)
        bytes += strlen(nonull(names->items[i]));
    return names->n + bytes / SETUP_BYTES_PER_UNIT;
}

/* The file and each directory above it may have to be made. */
static uint64_t file_setup(const char *path)
{
    uint64_t parts = 1;
    for (const char *p = nonull(path); (p = strchr(p, '/')); p++)
        parts++;
    return parts * SETUP_FILE_UNITS;
}

/* Each allocation keeps a copy of its services, and a check builds its request for every run. Both
 * search the group's ports for their own. */
static uint64_t services_setup(const struct objs *services, uint64_t ports)
{
    struct job_size z = {0};
    uint64_t units = 0;
    OBJS_FOR (const struct service, s, *services) {
        units += (1 + s->checks.n) * (SETUP_SERVICE_UNITS + ports / SETUP_PORTS_PER_UNIT);
        job_size_add(&z, &service_schema, s);
    }
    return units + z.values + z.text_bytes / SETUP_BYTES_PER_UNIT;
}

/* `inherited` is the part of the task's environment that comes from its job and group. */
static uint64_t task_setup(const struct task *t, uint64_t inherited)
{
    struct job_size config = {0};
    job_size_add_config(&config, t);
    uint64_t units = inherited + 2 * variables_setup(&t->meta) + variables_setup(&t->env) +
                     config.values + config.text_bytes / SETUP_BYTES_PER_UNIT;
    units *= 1 + t->secrets.n; /* Each provider's options are interpolated separately. */
    OBJS_FOR (const struct identity, i, t->identities)
        units += file_setup(i->filepath);
    return units + (t->identity ? file_setup(t->identity->filepath) : 0) +
           (t->dispatch_payload ? file_setup(t->dispatch_payload->file) : 0);
}

/* A key of `meta` gives two variables, and every task sees the ports of all tasks. */
static uint64_t group_setup(const struct task_group *g, uint64_t of_job)
{
    struct ports ports = {0};
    add_ports(&ports, &g->networks, NULL);
    OBJS_FOR (const struct task, t, g->tasks)
        if (t->resources)
            add_ports(&ports, &t->resources->networks, t->name);
    const uint64_t inherited =
        of_job + 2 * variables_setup(&g->meta) +
        (ports.n + ports.name_bytes / SETUP_BYTES_PER_UNIT) * SETUP_PORT_UNITS;
    uint64_t units = services_setup(&g->services, ports.n);
    OBJS_FOR (const struct task, t, g->tasks)
        units += task_setup(t, inherited) + services_setup(&t->services, ports.n);
    return units;
}

enum { COUNT_PER_NODE = 500 };

/* Returns how many allocations of a group one node is assumed to get at most. */
static uint64_t allocations_on_node(const struct job *j, const struct task_group *g, int64_t count)
{
    const double all =
        job_allocations_of(j, g, count) / (job_runs_everywhere(j) ? JOB_ASSUMED_NODES : 1);
    return (uint64_t)MIN(MAX(all, 0.0), (double)COUNT_PER_NODE);
}

static int check_setup(const struct job *j, int64_t count, const struct smap *meta, struct err *err)
{
    enum { ALLOC_UNITS = 250000, JOB_UNITS = 4000000 };
    const uint64_t of_job =
        2 * (variables_setup(&j->meta) + variables_setup(meta) +
             (j->parameterized ? names_setup(&j->parameterized->meta_optional) : 0));
    uint64_t all = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const uint64_t units = group_setup(g, of_job);
        if (units > ALLOC_UNITS)
            return err_set(err, -EINVAL,
                           "the tasks of group \"%s\" have too many variables, files, services and "
                           "checks to set up: %llu units (the limit is %d)",
                           nonull(g->name), (unsigned long long)units, ALLOC_UNITS);
        all += units * allocations_on_node(j, g, count);
    }
    return all <= JOB_UNITS
               ? 0
               : err_set(
                     err, -EINVAL,
                     "the tasks have too many variables, files, services and checks to set up for "
                     "their groups' counts: %llu units (the limit is %d)",
                     (unsigned long long)all, JOB_UNITS);
}

/* The group of an allocation is found by comparing names. */
static int check_group_searches(const struct job *j, int64_t count, struct err *err)
{
    enum { MILLIONS = 100, BYTES_PER_COMPARISON = 64 };
    double allocations = 0;
    size_t comparisons = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        allocations += job_allocations_of(j, g, count);
        comparisons += 1 + strlen(nonull(g->name)) / BYTES_PER_COMPARISON;
    }
    if (j->task_groups.n == 1 || allocations * (double)comparisons <= MILLIONS * 1e6)
        return 0;
    return err_set(err, -EINVAL,
                   "the job has too many groups for its allocations: their product is too large "
                   "(the limit is %d million)",
                   MILLIONS);
}

static uint64_t registrations_size(const struct objs *services)
{
    enum { BYTES_PER_SERVICE = 256, BYTES_PER_VALUE = 16 };
    struct job_size z = {0};
    uint64_t registered = 0;
    OBJS_FOR (const struct service, s, *services) {
        if (!streq(s->provider, "nomad"))
            continue;
        struct service without_checks = *s;
        without_checks.checks = (struct objs){0};
        job_size_add(&z, &service_schema, &without_checks);
        registered++;
    }
    return z.text_bytes + z.values * BYTES_PER_VALUE + registered * BYTES_PER_SERVICE;
}

static int check_registrations(const struct job *j, int64_t count, struct err *err)
{
    double bytes = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        uint64_t each = registrations_size(&g->services);
        OBJS_FOR (const struct task, t, g->tasks)
            each += registrations_size(&t->services);
        bytes += (double)each * job_allocations_of(j, g, count);
    }
    return bytes <= JOB_SERVICES_MIB << 20
               ? 0
               : err_set(err, -EINVAL,
                         "the services are too large for the groups' counts, because each "
                         "allocation registers its own (the limit is %d MiB)",
                         JOB_SERVICES_MIB);
}

static int check_allocations(const struct job *j, int64_t count, const struct smap *meta,
                             struct err *err)
{
    enum { NETWORKS_MIB = 64 };
    double bytes = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        uint64_t each = networks_size(&g->networks);
        OBJS_FOR (const struct task, t, g->tasks)
            each += t->resources ? networks_size(&t->resources->networks) : 0;
        bytes += (double)each * job_allocations_of(j, g, count);
    }
    if (bytes > NETWORKS_MIB << 20)
        return err_set(err, -EINVAL,
                       "the network blocks are too large for the groups' counts, because each "
                       "allocation has a copy (the limit is %d MiB)",
                       NETWORKS_MIB);
    int r = check_group_searches(j, count, err);
    if (r == 0)
        r = check_registrations(j, count, err);
    return r < 0 ? r : check_setup(j, count, meta, err);
}

/* Appends the object to `encoded` and returns what one copy of it costs a node. Text is only
 * copied, whereas everything else is parsed and compared field by field. */
static uint64_t add_copy(struct buf *encoded, const struct schema *s, const void *obj)
{
    enum { STRUCTURE_WEIGHT = 8 };
    const size_t before = encoded->n;
    struct job_size z = {0};
    model_msgpack(s, obj, encoded);
    job_size_add(&z, s, obj);
    const size_t bytes = encoded->n - before, text = MIN(z.text_bytes, bytes);
    return text + (bytes - text) * STRUCTURE_WEIGHT;
}

/* Such a job stays below the limits of check_copies() at any count, so it need not be encoded. A
 * block takes less than 8 KiB of msgpack together with its single nested blocks. */
static bool is_small(const struct job *j)
{
    struct err stopped = {0};
    struct job_size z = {.err = &stopped};
    job_size_add(&z, &job_schema, j);
    return !stopped.text[0] && z.blocks <= 16 && z.values <= 1024 &&
           z.text_bytes + j->payload.n <= 16 << 10;
}

/* With each allocation, a node receives, decodes and stores its group and the job's own fields. */
static int check_copies(const struct job *j, int64_t count, struct err *err)
{
    enum { JOB_MIB = 48, COPIES_MIB = 1024, OWN_FIELDS_MIB = 128 };
    if (is_small(j))
        return 0;
    cleanup_buf struct buf encoded = {.max = JOB_MIB << 20};
    struct job without_groups = *j;
    without_groups.task_groups = (struct objs){0};
    const uint64_t of_job = add_copy(&encoded, &job_schema, &without_groups);
    if (of_job * j->task_groups.n > OWN_FIELDS_MIB << 20)
        return err_set(err, -EINVAL,
                       "the job's own fields are too large for %zu groups, because a node keeps "
                       "them for each (the limit is %d MiB)",
                       j->task_groups.n, OWN_FIELDS_MIB);
    uint64_t all = 0, largest = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const uint64_t each = of_job + add_copy(&encoded, &task_group_schema, g);
        const uint64_t copies = allocations_on_node(j, g, count);
        if (encoded.is_full)
            return err_set(err, -EINVAL,
                           "the job is too large to be sent to a node (the limit is %d MiB)",
                           JOB_MIB);
        all += each * copies;
        largest = copies ? MAX(largest, each) : largest;
    }
    if (MIN(all, largest * COUNT_PER_NODE) <= (uint64_t)COPIES_MIB << 20)
        return 0;
    return err_set(
        err, -EINVAL,
        "the groups are too large for their counts, because a node gets a copy with each "
        "allocation; the largest counts as %llu KiB (the limit is %d MiB)",
        (unsigned long long)largest >> 10, COPIES_MIB);
}

int job_check_child_cost(const struct job *j, int64_t count, const struct smap *meta,
                         struct err *err)
{
    int r = check_allocations(j, count, meta, err);
    return r < 0 || !count ? r : check_copies(j, count, err);
}

int job_check_cost(const struct job *j, struct err *err)
{
    int r = check_allocations(j, 0, &(struct smap){0}, err);
    return r < 0 ? r : check_copies(j, 0, err);
}

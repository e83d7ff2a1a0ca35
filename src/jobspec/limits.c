// SPDX-License-Identifier: Apache-2.0
/* Limits on the size of a submitted job. They follow the field tables, so a new field is covered
 * without a line here. The walk ends at the first excess, however large the job is. */
#include <errno.h>

#include "jobspec/jobspec.h"
#include "model/msgpack.h"

enum {
    BLOCKS_PER_LIST_MAX = 10000,
    BLOCKS_MAX = 50000,
    VALUES_PER_LIST_MAX = 50000,
    VALUES_MAX = 200000,
    TEXT_BYTES_MAX = 8 << 20,
    NAME_BYTES_MAX = 512,
    DISTINCT_PROPERTIES_MAX = 64,
    INHERITED_BYTES_MAX = 16 << 20,
    INHERITED_BYTES_PER_ITEM = 32,
};

/* Each item of these lists costs more than others do: tasks are found by a search of their group,
 * the job is sent to each region, each cron expression is searched for its next time, each volume
 * is compared with those of a node's other allocations, systemd reads the whole mount table for
 * each mount, each spread is scored for every placement, and each identity is signed. */
static const struct {
    const char *field;
    size_t max;
} short_lists[] = {{"Tasks", 1000},       {"Regions", 100}, {"Specs", 256},    {"Volumes", 128},
                   {"VolumeMounts", 256}, {"Spreads", 64},  {"Identities", 64}};

/* These fields are repeated in messages and in the defaults of the blocks below them. */
static const char *const name_fields[] = {"Name",   "Namespace",   "TaskName",      "OnUpdate",
                                          "Mode",   "HealthCheck", "DelayFunction", "Attribute",
                                          "Driver", "HostNetwork"};

struct size {
    size_t blocks, values, text_bytes;
    struct err *err;
};

struct place {
    const struct schema *schema;
    const struct field *field;
};

static int check_totals(const struct size *z)
{
    if (z->blocks > BLOCKS_MAX)
        return err_set(z->err, -EINVAL, "the job has too many blocks (the limit is %d)",
                       BLOCKS_MAX);
    if (z->values > VALUES_MAX)
        return err_set(z->err, -EINVAL,
                       "the job has too many values in lists and maps (the limit is %d)",
                       VALUES_MAX);
    if (z->text_bytes > TEXT_BYTES_MAX)
        return err_set(z->err, -EINVAL, "the job has too much text (the limit is %d MiB)",
                       TEXT_BYTES_MAX >> 20);
    return 0;
}

static int add_text(struct size *z, const char *text)
{
    z->text_bytes += strlen(nonull(text));
    return check_totals(z);
}

static int check_length(const struct size *z, struct place at, size_t n, size_t max)
{
    for (size_t i = 0; n > 1 && i < ARRAY_LEN(short_lists); i++)
        if (streq(at.field->name, short_lists[i].field))
            max = short_lists[i].max;
    if (n > max)
        return err_set(z->err, -EINVAL, "%s.%s has too many items: %zu (the limit is %zu)",
                       at.schema->name, at.field->name, n, max);
    return check_totals(z);
}

static int add_values(struct size *z, struct place at, size_t n)
{
    z->values += n;
    return check_length(z, at, n, VALUES_PER_LIST_MAX);
}

static int add_blocks(struct size *z, struct place at, size_t n)
{
    z->blocks += n;
    return check_length(z, at, n, BLOCKS_PER_LIST_MAX);
}

static int add_string_field(struct size *z, struct place at, const char *text)
{
    size_t n = strlen(nonull(text));
    for (size_t i = 0; n > NAME_BYTES_MAX && i < ARRAY_LEN(name_fields); i++)
        if (streq(at.field->name, name_fields[i]))
            return err_set(z->err, -EINVAL, "%s.%s is too long: %zu bytes (the limit is %d)",
                           at.schema->name, at.field->name, n, NAME_BYTES_MAX);
    z->text_bytes += n;
    return check_totals(z);
}

/* The diff of a plan names each value by all keys above it, so those count for each. */
static int add_val(struct size *z, struct place at, struct val v, size_t path_bytes)
{
    enum { INDEX_BYTES = 3 };
    size_t n = v.type == VAL_LIST ? v.list.n : v.type == VAL_MAP ? v.map.n : 0;
    z->text_bytes += path_bytes + (v.type == VAL_STR ? v.s.n : 0);
    int r = add_values(z, at, n);
    for (size_t i = 0; r == 0 && v.type == VAL_LIST && i < n; i++)
        r = add_val(z, at, v.list.items[i], path_bytes + INDEX_BYTES);
    for (size_t i = 0; r == 0 && v.type == VAL_MAP && i < n; i++)
        r = add_val(z, at, v.map.entries[i].value,
                    path_bytes + INDEX_BYTES + v.map.entries[i].key.n);
    return r;
}

static int add_val_field(struct size *z, struct place at, struct val v)
{
    int r = add_val(z, at, v, 0);
    if (r == 0 && val_has_nul(v))
        return err_set(z->err, -EINVAL, "%s.%s holds a NUL character", at.schema->name,
                       at.field->name);
    return r;
}

static int add_strs(struct size *z, struct place at, const struct strs *l)
{
    int r = add_values(z, at, l->n);
    for (size_t i = 0; r == 0 && i < l->n; i++)
        r = add_text(z, l->items[i]);
    return r;
}

static int add_smap(struct size *z, struct place at, const struct smap *m)
{
    int r = add_values(z, at, m->n);
    for (size_t i = 0; r == 0 && i < m->n; i++)
        if ((r = add_text(z, m->items[i].key)) == 0)
            r = add_text(z, m->items[i].value);
    return r;
}

static int add_object(struct size *z, const struct schema *s, const void *obj);

static int add_objs(struct size *z, struct place at, const struct objs *l)
{
    int r = add_blocks(z, at, l->n);
    for (size_t i = 0; r == 0 && i < l->n; i++)
        r = add_object(z, at.field->sub, l->items[i]);
    return r;
}

static int add_omap(struct size *z, struct place at, const struct omap *m)
{
    int r = add_blocks(z, at, m->n);
    for (size_t i = 0; r == 0 && i < m->n; i++)
        if ((r = add_text(z, m->items[i].key)) == 0)
            r = at.field->type == FT_OLMAP ? add_objs(z, at, m->items[i].value)
                                           : add_object(z, at.field->sub, m->items[i].value);
    return r;
}

static int add_field(struct size *z, struct place at, const void *p)
{
    switch ((enum ftype)at.field->type) {
    case FT_STR:
        return add_string_field(z, at, *(const char *const *)p);
    case FT_STRS:
        return add_strs(z, at, p);
    case FT_SMAP:
        return add_smap(z, at, p);
    case FT_INTS:
    case FT_UUIDS:
    case FT_IMAP:
    case FT_BMAP:
    case FT_NMAP:
        return add_values(z, at, ((const struct ints *)p)->n); /* Each of them is {items, n}. */
    case FT_VAL:
        return add_val_field(z, at, *(const struct val *)p);
    case FT_OBJ:
        return add_object(z, at.field->sub, *(const void *const *)p);
    case FT_OBJS:
        return add_objs(z, at, p);
    case FT_OMAP:
    case FT_OLMAP:
        return add_omap(z, at, p);
    default:
        return 0;
    }
}

static int add_object(struct size *z, const struct schema *s, const void *obj)
{
    int r = 0;
    for (size_t i = 0; obj && r == 0 && i < s->n_fields; i++)
        if (!field_is_empty(&s->fields[i], obj))
            r = add_field(z, (struct place){s, &s->fields[i]}, field_ptr(&s->fields[i], obj));
    return r;
}

/* The scheduler goes through these fields for each group, and quotes them in each group's metrics.
 */
static int check_inherited(const struct job *j, struct err *err)
{
    const struct job rules = {.datacenters = j->datacenters,
                              .constraints = j->constraints,
                              .affinities = j->affinities,
                              .spreads = j->spreads};
    struct size z = {.err = err};
    int r = add_object(&z, &job_schema, &rules);
    const uint64_t bytes = z.text_bytes + (z.blocks + z.values) * INHERITED_BYTES_PER_ITEM;
    if (r < 0 || bytes * j->task_groups.n <= INHERITED_BYTES_MAX)
        return r;
    return err_set(err, -EINVAL,
                   "the job's datacenters, constraints, affinities and spreads are too large for "
                   "%zu groups, because they count once for each (the limit is %d MiB)",
                   j->task_groups.n, INHERITED_BYTES_MAX >> 20);
}

static int check_name(const char *what, const char *name, struct err *err)
{
    const size_t n = strlen(nonull(name));
    return n <= NAME_BYTES_MAX
               ? 0
               : err_set(err, -EINVAL, "%s is too long: %zu bytes (the limit is %d)", what, n,
                         NAME_BYTES_MAX);
}

static int count_distinct(const struct objs *constraints, size_t *count, struct err *err)
{
    OBJS_FOR (const struct constraint, c, *constraints) {
        if (!c || !streq(c->operand, "distinct_property"))
            continue;
        if (check_name("the attribute of a distinct_property", c->ltarget, err) < 0)
            return -EINVAL;
        if (++*count > DISTINCT_PROPERTIES_MAX)
            return err_set(
                err, -EINVAL,
                "a group and its job have too many distinct_property constraints (the limit is %d)",
                DISTINCT_PROPERTIES_MAX);
    }
    return 0;
}

static int check_group_placement(const struct task_group *g, size_t distinct, struct err *err)
{
    int r = count_distinct(&g->constraints, &distinct, err);
    for (size_t i = 0; r == 0 && i < g->volumes.n; i++) {
        const struct volume_request *v = g->volumes.items[i].value;
        r = v ? check_name("the source of a volume", v->source, err) : 0;
    }
    return r;
}

/* The scheduler goes through these for each node or allocation. */
static int check_placement(const struct job *j, struct err *err)
{
    size_t distinct = 0;
    int r = count_distinct(&j->constraints, &distinct, err);
    for (size_t i = 0; r == 0 && i < j->datacenters.n; i++)
        r = check_name("a datacenter", j->datacenters.items[i], err);
    OBJS_FOR (const struct task_group, g, j->task_groups)
        r = r == 0 && g ? check_group_placement(g, distinct, err) : r;
    return r;
}

/* A CNI plugin gets them in one environment variable. */
static int check_cni_args(const struct job *j, struct err *err)
{
    enum { KIB_MAX = 64 };
    OBJS_FOR (const struct task_group, g, j->task_groups)
        for (size_t i = 0; g && i < g->networks.n; i++) {
            const struct network_resource *w = g->networks.items[i];
            const struct smap args = w && w->cni ? w->cni->args : (struct smap){0};
            size_t bytes = 0;
            for (size_t k = 0; k < args.n; k++)
                bytes += strlen(args.items[k].key) + strlen(nonull(args.items[k].value)) + 2;
            if (bytes > KIB_MAX << 10)
                return err_set(err, -EINVAL,
                               "the CNI arguments are too large (the limit is %d KiB)", KIB_MAX);
        }
    return 0;
}

static uint64_t networks_size(const struct objs *networks)
{
    enum { BYTES_PER_ITEM = 64 };
    struct size z = {0};
    OBJS_FOR (const struct network_resource, w, *networks)
        (void)add_object(&z, &network_resource_schema, w);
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

static uint64_t count_ports(const struct objs *networks)
{
    uint64_t ports = 0;
    OBJS_FOR (const struct network_resource, w, *networks)
        ports += w->reserved_ports.n + w->dynamic_ports.n;
    return ports;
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
    struct size z = {0};
    uint64_t units = 0;
    OBJS_FOR (const struct service, s, *services) {
        units += (1 + s->checks.n) * (SETUP_SERVICE_UNITS + ports / SETUP_PORTS_PER_UNIT);
        (void)add_object(&z, &service_schema, s);
    }
    return units + z.values + z.text_bytes / SETUP_BYTES_PER_UNIT;
}

/* `inherited` is the part of the task's environment that comes from its job and group. */
static uint64_t task_setup(const struct task *t, uint64_t inherited)
{
    struct size config = {0};
    const struct place at = {&task_schema, schema_field(&task_schema, str_of("Config"))};
    (void)add_val(&config, at, t->config, 0);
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
    uint64_t ports = count_ports(&g->networks);
    OBJS_FOR (const struct task, t, g->tasks)
        ports += t->resources ? count_ports(&t->resources->networks) : 0;
    const uint64_t inherited = of_job + 2 * variables_setup(&g->meta) + ports * SETUP_PORT_UNITS;
    uint64_t units = services_setup(&g->services, ports);
    OBJS_FOR (const struct task, t, g->tasks)
        units += task_setup(t, inherited) + services_setup(&t->services, ports);
    return units;
}

static int check_setup(const struct job *j, int64_t count, const struct smap *meta, struct err *err)
{
    enum { ALLOC_UNITS = 250000, JOB_UNITS = 4000000, COUNT_PER_NODE = 500 };
    const uint64_t of_job = 2 * (variables_setup(&j->meta) + variables_setup(meta) +
                                 (j->parameterized ? j->parameterized->meta_optional.n : 0));
    uint64_t all = 0;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const uint64_t units = group_setup(g, of_job);
        if (units > ALLOC_UNITS)
            return err_set(err, -EINVAL,
                           "the tasks of group \"%s\" have too many variables, files, services and "
                           "checks to set up: "
                           "%llu units (the limit is %d)",
                           nonull(g->name), (unsigned long long)units, ALLOC_UNITS);
        all += units * (uint64_t)MIN(MAX(count ? count : g->count, 0), COUNT_PER_NODE);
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
    struct size z = {0};
    uint64_t registered = 0;
    OBJS_FOR (const struct service, s, *services) {
        if (!streq(s->provider, "nomad"))
            continue;
        struct service without_checks = *s;
        without_checks.checks = (struct objs){0};
        (void)add_object(&z, &service_schema, &without_checks);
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

int job_check_child_cost(const struct job *j, int64_t count, const struct smap *meta,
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

int job_check_cost(const struct job *j, struct err *err)
{
    enum { JOB_MIB = 48 };
    cleanup_buf struct buf encoded = {.max = JOB_MIB << 20};
    if (job_check_child_cost(j, 0, &(struct smap){0}, err) < 0)
        return -EINVAL;
    model_msgpack(&job_schema, j, &encoded);
    return encoded.is_full
               ? err_set(err, -EINVAL,
                         "the job is too large to be sent to a node (the limit is %d MiB)", JOB_MIB)
               : 0;
}

int job_check_limits(const struct job *j, struct err *err)
{
    int r = add_object(&(struct size){.err = err}, &job_schema, j);
    if (r == 0 && j)
        r = check_placement(j, err);
    if (r == 0 && j)
        r = check_cni_args(j, err);
    return r < 0 || !j ? r : check_inherited(j, err);
}

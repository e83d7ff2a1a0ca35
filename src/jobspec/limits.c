// SPDX-License-Identifier: Apache-2.0
/* Limits on the size of a submitted job. They follow the field tables, so a new field is covered
 * without a line here. The walk ends at the first excess, however large the job is. */
#include <errno.h>

#include "jobspec/jobspec.h"
#include "jobspec/size.h"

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

struct field_ref {
    const struct schema *schema;
    const struct field *field;
};

static int check_totals(const struct job_size *z)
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

static int add_text(struct job_size *z, const char *text)
{
    z->text_bytes += strlen(nonull(text));
    return check_totals(z);
}

static int check_length(const struct job_size *z, struct field_ref at, size_t n, size_t max)
{
    for (size_t i = 0; n > 1 && i < ARRAY_LEN(short_lists); i++)
        if (streq(at.field->name, short_lists[i].field))
            max = short_lists[i].max;
    if (n > max)
        return err_set(z->err, -EINVAL, "%s.%s has too many items: %zu (the limit is %zu)",
                       at.schema->name, at.field->name, n, max);
    return check_totals(z);
}

static int add_values(struct job_size *z, struct field_ref at, size_t n)
{
    z->values += n;
    return check_length(z, at, n, VALUES_PER_LIST_MAX);
}

static int add_blocks(struct job_size *z, struct field_ref at, size_t n)
{
    z->blocks += n;
    return check_length(z, at, n, BLOCKS_PER_LIST_MAX);
}

static int add_string_field(struct job_size *z, struct field_ref at, const char *text)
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
static int add_val(struct job_size *z, struct field_ref at, struct val v, size_t path_bytes)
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

static int add_val_field(struct job_size *z, struct field_ref at, struct val v)
{
    int r = add_val(z, at, v, 0);
    if (r == 0 && val_has_nul(v))
        return err_set(z->err, -EINVAL, "%s.%s holds a NUL character", at.schema->name,
                       at.field->name);
    return r;
}

static int add_strs(struct job_size *z, struct field_ref at, const struct strs *l)
{
    int r = add_values(z, at, l->n);
    for (size_t i = 0; r == 0 && i < l->n; i++)
        r = add_text(z, l->items[i]);
    return r;
}

static int add_smap(struct job_size *z, struct field_ref at, const struct smap *m)
{
    int r = add_values(z, at, m->n);
    for (size_t i = 0; r == 0 && i < m->n; i++)
        if ((r = add_text(z, m->items[i].key)) == 0)
            r = add_text(z, m->items[i].value);
    return r;
}

static int add_object(struct job_size *z, const struct schema *s, const void *obj);

static int add_objs(struct job_size *z, struct field_ref at, const struct objs *l)
{
    int r = add_blocks(z, at, l->n);
    for (size_t i = 0; r == 0 && i < l->n; i++)
        r = add_object(z, at.field->sub, l->items[i]);
    return r;
}

static int add_omap(struct job_size *z, struct field_ref at, const struct omap *m)
{
    int r = add_blocks(z, at, m->n);
    for (size_t i = 0; r == 0 && i < m->n; i++)
        if ((r = add_text(z, m->items[i].key)) == 0)
            r = at.field->type == FT_OLMAP ? add_objs(z, at, m->items[i].value)
                                           : add_object(z, at.field->sub, m->items[i].value);
    return r;
}

static int add_field(struct job_size *z, struct field_ref at, const void *p)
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

static int add_object(struct job_size *z, const struct schema *s, const void *obj)
{
    int r = 0;
    for (size_t i = 0; obj && r == 0 && i < s->n_fields; i++)
        if (!field_is_empty(&s->fields[i], obj))
            r = add_field(z, (struct field_ref){s, &s->fields[i]}, field_ptr(&s->fields[i], obj));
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
    struct job_size z = {.err = err};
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

/* The datacenters of every system job are matched on the event loop whenever a node changes. */
static int check_datacenters(const struct strs *names, struct err *err)
{
    enum { TOTAL_MAX_KIB = 16 };
    size_t bytes = 0;
    int r = 0;
    for (size_t i = 0; r == 0 && i < names->n; i++) {
        r = check_name("a datacenter", names->items[i], err);
        bytes += strlen(nonull(names->items[i]));
    }
    if (r < 0 || bytes <= TOTAL_MAX_KIB << 10)
        return r;
    return err_set(err, -EINVAL,
                   "the job's datacenters are too long together (the limit is %d KiB)",
                   TOTAL_MAX_KIB);
}

/* The scheduler goes through these for each node or allocation. */
static int check_placement(const struct job *j, struct err *err)
{
    size_t distinct = 0;
    int r = count_distinct(&j->constraints, &distinct, err);
    if (r == 0)
        r = check_datacenters(&j->datacenters, err);
    OBJS_FOR (const struct task_group, g, j->task_groups)
        r = r == 0 && g ? check_group_placement(g, distinct, err) : r;
    return r;
}

/* A CNI plugin gets them in one environment variable. */
static int check_cni_args(const struct smap *args, struct err *err)
{
    enum { KIB_MAX = 64 };
    size_t bytes = 0;
    for (size_t k = 0; k < args->n; k++)
        bytes += strlen(args->items[k].key) + strlen(nonull(args->items[k].value)) + 2;
    if (bytes > KIB_MAX << 10)
        return err_set(err, -EINVAL, "the CNI arguments are too large (the limit is %d KiB)",
                       KIB_MAX);
    return 0;
}

/* A node writes these to files in /run for each allocation. */
static int check_name_files(const struct network_resource *w, struct err *err)
{
    enum { KIB_MAX = 8, BYTES_PER_VALUE = 16 };
    struct job_size z = {0};
    job_size_add(&z, &dns_schema, w->dns);
    if (z.text_bytes + z.values * BYTES_PER_VALUE > KIB_MAX << 10)
        return err_set(err, -EINVAL, "a dns block is too large (the limit is %d KiB)", KIB_MAX);
    return check_name("NetworkResource.Hostname", w->hostname, err);
}

static int check_networks(const struct job *j, struct err *err)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        for (size_t i = 0; g && i < g->networks.n; i++) {
            const struct network_resource *w = g->networks.items[i];
            if (w && (check_name_files(w, err) < 0 ||
                      (w->cni && check_cni_args(&w->cni->args, err) < 0)))
                return -EINVAL;
        }
    return 0;
}

void job_size_add(struct job_size *z, const struct schema *s, const void *obj)
{
    (void)add_object(z, s, obj);
}

void job_size_add_config(struct job_size *z, const struct task *t)
{
    const struct field_ref at = {&task_schema, schema_field(&task_schema, str_of("Config"))};
    (void)add_val(z, at, t->config, 0);
}

int job_check_limits(const struct job *j, struct err *err)
{
    int r = add_object(&(struct job_size){.err = err}, &job_schema, j);
    if (r == 0 && j)
        r = check_placement(j, err);
    if (r == 0 && j)
        r = check_networks(j, err);
    return r < 0 || !j ? r : check_inherited(j, err);
}

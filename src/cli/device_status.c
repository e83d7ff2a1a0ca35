// SPDX-License-Identifier: Apache-2.0
#include "cli/device_status.h"

#include "model/device.h"

static const char *format_name(struct cli *c, const char *vendor, const char *type,
                               const char *model)
{
    return arena_printf(c->arena, "%s/%s/%s", nonull(vendor), nonull(type), nonull(model));
}

static const char *format_stats_name(struct cli *c, struct val group)
{
    return format_name(c, val_text_at(group, "Vendor"), val_text_at(group, "Type"),
                       val_text_at(group, "Name"));
}

static const char *format_instance(struct cli *c, const char *name, const char *id)
{
    return arena_printf(c->arena, "%s[%s]", name, nonull(id));
}

/* The plugins of a Nomad client may also report booleans and real numbers. */
static const char *format_stat(struct cli *c, struct val stat)
{
    static const struct skv parts[] = {{"BoolVal", ""},
                                       {"IntNumeratorVal", ""},
                                       {"IntDenominatorVal", " / "},
                                       {"FloatNumeratorVal", ""},
                                       {"FloatDenominatorVal", " / "}};
    const char *text = "", *unit = val_text_at(stat, "Unit");
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        const struct val v = val_at(stat, parts[i].key);
        if (v.type != VAL_NULL)
            text = arena_concat(c->arena, text, parts[i].value, format_val(c, v));
    }
    return *text ? arena_concat(c->arena, text, *unit ? " " : "", unit)
                 : val_text_at(stat, "StringVal");
}

static void add_summary(struct cli *c, struct table *t, const char *name, const char *id,
                        struct val stats)
{
    struct val found = val_null();
    for (size_t i = 0; found.type == VAL_NULL && stats.type == VAL_LIST && i < stats.list.n; i++)
        if (streq(format_stats_name(c, stats.list.items[i]), name))
            found = val_at(val_at(stats.list.items[i], "InstanceStats"), nonull(id));
    table_cells(t, format_instance(c, name, id), format_stat(c, val_at(found, "Summary")));
}

/* The title precedes only the first block of a section. */
static void print_block(struct cli *c, const char **title, const char *text)
{
    if (*title)
        say("%s", colorize(c, arena_printf(c->arena, "\n[bold]%s[reset]", *title)));
    say("%s%s", *title ? "" : "\n", text);
    *title = NULL;
}

void device_print_node(struct cli *c, const struct node *n, struct val stats)
{
    const char *title = "Device Resource Utilization";
    struct table t = {{0}};
    OBJS_FOR (const struct device_group, g, node_devices(n))
        OBJS_FOR (const struct device_instance, x, g->instances) {
            add_summary(c, &t, format_name(c, g->vendor, g->type, g->model), x->id, stats);
            table_row(&t, x->healthy ? "healthy"
                                     : arena_printf(c->arena, "unhealthy: %s",
                                                    nonull(x->health_description)));
        }
    if (t.text.n)
        print_block(c, &title, table_format(c->arena, &t));
}

void device_print_assigned(struct cli *c, struct objs assigned, struct val stats)
{
    struct table t = {{0}};
    OBJS_FOR (const struct allocated_device, d, assigned)
        for (size_t i = 0; i < d->ids.n; i++) {
            add_summary(c, &t, format_name(c, d->vendor, d->type, d->model), d->ids.items[i],
                        stats);
            table_end(&t);
        }
    if (t.text.n)
        say("\nDevice Stats\n%s", table_format(c->arena, &t));
}

static void add_stat_rows(struct cli *c, struct table *t, const char *prefix, struct val object)
{
    const struct val own = val_at(object, "Attributes"), nested = val_at(object, "Nested");
    for (size_t i = 0; own.type == VAL_MAP && i < own.map.n; i++) {
        const struct val_entry *e = &own.map.entries[i];
        table_row(t, arena_concat(c->arena, prefix, e->key.p, ""), format_stat(c, e->value));
    }
    for (size_t i = 0; nested.type == VAL_MAP && i < nested.map.n; i++) {
        const struct val_entry *e = &nested.map.entries[i];
        add_stat_rows(c, t, arena_concat(c->arena, prefix, e->key.p, "."), e->value);
    }
}

void device_print_stats(struct cli *c, struct val stats)
{
    const char *title = "Device Stats";
    for (size_t i = 0; stats.type == VAL_LIST && i < stats.list.n; i++) {
        const char *name = format_stats_name(c, stats.list.items[i]);
        const struct val instances = val_at(stats.list.items[i], "InstanceStats");
        for (size_t k = 0; instances.type == VAL_MAP && k < instances.map.n; k++) {
            const struct val_entry *e = &instances.map.entries[k];
            struct table t = {{0}};
            table_row(&t, "Device", format_instance(c, name, e->key.p));
            add_stat_rows(c, &t, "", val_at(e->value, "Stats"));
            print_block(c, &title, kv_format(c->arena, &t));
        }
    }
}

void device_print_attributes(struct cli *c, const struct node *n)
{
    const char *title = "Device Group Attributes";
    OBJS_FOR (const struct device_group, g, node_devices(n)) {
        struct table t = {{0}};
        struct device_attribute_text scratch;
        if (g->attributes.n == 0)
            continue;
        table_row(&t, "Device Group", format_name(c, g->vendor, g->type, g->model));
        for (size_t i = 0; i < g->attributes.n; i++) {
            const struct okv *e = &g->attributes.items[i];
            table_row(&t, e->key, e->value ? device_attribute_format(e->value, &scratch) : NULL);
        }
        print_block(c, &title, kv_format(c->arena, &t));
    }
}

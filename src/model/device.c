// SPDX-License-Identifier: Apache-2.0
#include "model/device.h"

#include <math.h>
#include <stdio.h>

#include "model/table.h"

#define B CHG_NONE

#define S struct device_attribute
MESSAGE(device_attribute_schema, "Attribute", F(1, real, "Float", NULL, FT_VAL, B),
        F(2, integer, "Int", NULL, FT_INT, B, .flags = FF_OPT),
        F(3, text, "String", NULL, FT_STR, B, .flags = FF_OPT | FF_OMIT),
        F(4, boolean, "Bool", NULL, FT_TRI, B), F(5, unit, "Unit", NULL, FT_STR, B));
#undef S

#define S struct device_locality
MESSAGE(device_locality_schema, "NodeDeviceLocality", F(1, pci_bus_id, "PciBusID", NULL, FT_STR, B),
        F(2, numa_node, "NUMANode", NULL, FT_STR, B, .flags = FF_OMIT));
#undef S

#define S struct device_instance
MESSAGE(device_instance_schema, "NodeDevice", F(1, id, "ID", NULL, FT_STR, B),
        F(2, healthy, "Healthy", NULL, FT_BOOL, B),
        F(3, health_description, "HealthDescription", NULL, FT_STR, B),
        F(4, locality, "Locality", NULL, FT_OBJ, B, .sub = &device_locality_schema));
#undef S

#define S struct device_group
MESSAGE(device_group_schema, "NodeDeviceResource", F(1, vendor, "Vendor", NULL, FT_STR, B),
        F(2, type, "Type", NULL, FT_STR, B), F(3, model, "Name", NULL, FT_STR, B),
        F(4, instances, "Instances", NULL, FT_OBJS, B, .sub = &device_instance_schema),
        F(5, attributes, "Attributes", NULL, FT_OMAP, B, .sub = &device_attribute_schema));
#undef S

#define S struct allocated_device
MESSAGE(allocated_device_schema, "AllocatedDeviceResource", F(1, vendor, "Vendor", NULL, FT_STR, B),
        F(2, type, "Type", NULL, FT_STR, B), F(3, model, "Name", NULL, FT_STR, B),
        F(4, ids, "DeviceIDs", NULL, FT_STRS, B));
#undef S

/* --- names --- */

struct device_name device_name_parse(const char *text)
{
    struct str s = str_of(nonull(text));
    const char *first = memchr(s.p, '/', s.n);
    if (!first)
        return (struct device_name){.type = s};
    struct str rest = str_n(first + 1, (size_t)(s.p + s.n - first - 1));
    const char *second = memchr(rest.p, '/', rest.n);
    size_t n = second ? (size_t)(second - rest.p) : rest.n;
    return (struct device_name){
        .vendor = str_n(s.p, (size_t)(first - s.p)),
        .type = str_n(rest.p, n),
        .model = second ? str_n(second + 1, rest.n - n - 1) : str_of(""),
    };
}

static bool may_be_same(struct str a, struct str b)
{
    return !a.n || !b.n || str_eq(a, b);
}

static bool may_be_same_name(struct device_name a, struct device_name b)
{
    return may_be_same(a.vendor, b.vendor) && may_be_same(a.type, b.type) &&
           may_be_same(a.model, b.model);
}

static struct str id_in_hex(struct str decimal, char ret[5])
{
    uint64_t id;
    if (parse_u64(decimal, &id) < 0 || id > UINT16_MAX || (decimal.n > 1 && decimal.p[0] == '0'))
        return decimal;
    snprintf(ret, 5, "%04x", (uint16_t)id);
    return str_of(ret);
}

struct device_name device_name_in_hex(struct device_name device, struct device_hex_ids *scratch)
{
    if (!str_eqz(device.type, "usb"))
        return device;
    return (struct device_name){id_in_hex(device.vendor, scratch->vendor), device.type,
                                id_in_hex(device.model, scratch->model)};
}

bool device_label_matches(struct device_name label, struct device_name device)
{
    struct device_hex_ids hex;
    return may_be_same_name(label, device) ||
           may_be_same_name(label, device_name_in_hex(device, &hex));
}

bool device_names_overlap(struct device_name a, struct device_name b)
{
    return device_label_matches(a, b) || device_label_matches(b, a);
}

struct device_name device_group_name(const struct device_group *g)
{
    return (struct device_name){str_of(nonull(g->vendor)), str_of(nonull(g->type)),
                                str_of(nonull(g->model))};
}

size_t group_count_device_blocks(const struct task_group *g)
{
    size_t n = 0;
    OBJS_FOR (const struct task, t, g->tasks)
        n += t->resources ? t->resources->devices.n : 0;
    return n;
}

bool device_is_of_group(const struct allocated_device *d, const struct device_group *g)
{
    return streq(d->model, g->model) && streq(d->vendor, g->vendor) && streq(d->type, g->type);
}

const struct device_instance *device_find(struct objs groups, const struct allocated_device *d,
                                          const char *id)
{
    OBJS_FOR (const struct device_group, g, groups) {
        if (!device_is_of_group(d, g))
            continue;
        OBJS_FOR (const struct device_instance, x, g->instances)
            if (streq(x->id, id))
                return x;
    }
    return NULL;
}

/* --- attributes --- */

enum dimension { DIM_UNKNOWN, DIM_NONE, DIM_BYTES, DIM_BYTE_RATE, DIM_FREQUENCY, DIM_POWER };

struct unit {
    char name[4];
    enum dimension dimension;
    double factor;
};

/* These are Nomad's units. Each unit of bytes also forms a rate with "/s". */
static const struct unit units[] = {
    {"", DIM_NONE, 1},           {"KiB", DIM_BYTES, 0x1p10}, {"MiB", DIM_BYTES, 0x1p20},
    {"GiB", DIM_BYTES, 0x1p30},  {"TiB", DIM_BYTES, 0x1p40}, {"PiB", DIM_BYTES, 0x1p50},
    {"EiB", DIM_BYTES, 0x1p60},  {"kB", DIM_BYTES, 1e3},     {"KB", DIM_BYTES, 1e3},
    {"MB", DIM_BYTES, 1e6},      {"GB", DIM_BYTES, 1e9},     {"TB", DIM_BYTES, 1e12},
    {"PB", DIM_BYTES, 1e15},     {"EB", DIM_BYTES, 1e18},    {"MHz", DIM_FREQUENCY, 1},
    {"GHz", DIM_FREQUENCY, 1e3}, {"mW", DIM_POWER, 1},       {"W", DIM_POWER, 1e3},
    {"kW", DIM_POWER, 1e6},      {"MW", DIM_POWER, 1e9},     {"GW", DIM_POWER, 1e12},
};

static struct unit find_unit(const char *name)
{
    const bool is_rate = has_suffix(name, "B/s");
    const struct str base = str_n(name, strlen(name) - (is_rate ? strlen("/s") : 0));
    for (size_t i = 0; i < ARRAY_LEN(units); i++)
        if (str_eq(base, str_of(units[i].name)))
            return (struct unit){"", is_rate ? DIM_BYTE_RATE : units[i].dimension, units[i].factor};
    return (struct unit){"", DIM_UNKNOWN, 0};
}

struct device_attribute device_attribute_parse(const char *text)
{
    struct device_attribute v = {.integer = INT_UNSET, .boolean = TRI_UNSET};
    const struct str digits = str_n(text, strspn(text, "+-.0123456789e"));
    const char *unit = text + digits.n + strspn(text + digits.n, " ");
    const bool may_be_number = digits.n && find_unit(unit).dimension != DIM_UNKNOWN;
    double real;
    bool boolean;
    if (may_be_number && parse_i64(digits, &v.integer) == 0 && v.integer != INT_UNSET) {
        v.unit = unit;
    } else if (may_be_number && parse_double(digits, &real) == 0 && isfinite(real)) {
        v.real = (struct val){.type = VAL_NUM, .d = real};
        v.unit = unit;
    } else if (parse_bool(str_of(text), &boolean) == 0) {
        v.boolean = (int8_t)boolean;
    } else {
        v.text = text;
    }
    return v;
}

static bool is_number(const struct device_attribute *v)
{
    return v->integer != INT_UNSET || val_is_number(v->real);
}

static double number_of(const struct device_attribute *v)
{
    return v->integer != INT_UNSET ? (double)v->integer : val_as_double(v->real);
}

bool device_attribute_is_text(const struct device_attribute *v)
{
    return !is_number(v) && v->boolean == TRI_UNSET;
}

const char *device_attribute_format(const struct device_attribute *v,
                                    struct device_attribute_text *scratch)
{
    const char *gap = isempty(v->unit) ? "" : " ";
    if (!is_number(v))
        return v->boolean == TRI_UNSET ? nonull(v->text) : v->boolean ? "true" : "false";
    if (v->integer != INT_UNSET)
        snprintf(scratch->z, sizeof(scratch->z), "%lld%s%.16s", (long long)v->integer, gap,
                 nonull(v->unit));
    else
        snprintf(scratch->z, sizeof(scratch->z), "%.15g%s%.16s", number_of(v), gap,
                 nonull(v->unit));
    return scratch->z;
}

bool device_attribute_compare(const struct device_attribute *a, const struct device_attribute *b,
                              int *ret_order)
{
    const struct unit ua = find_unit(nonull(a->unit)), ub = find_unit(nonull(b->unit));
    if (a->boolean != TRI_UNSET && b->boolean != TRI_UNSET) {
        *ret_order = a->boolean - b->boolean;
    } else if (!is_number(a) || !is_number(b) || ua.dimension != ub.dimension ||
               ua.dimension == DIM_UNKNOWN) {
        return false;
    } else if (a->integer != INT_UNSET && b->integer != INT_UNSET && ua.factor == ub.factor) {
        *ret_order = (a->integer > b->integer) - (a->integer < b->integer);
    } else { /* The tolerance makes 1.005 GHz equal to 1005 MHz. */
        const double x = number_of(a) * ua.factor, y = number_of(b) * ub.factor;
        *ret_order = fabs(x - y) < fabs(x) * 1e-15 ? 0 : (x > y) - (x < y);
    }
    return true;
}

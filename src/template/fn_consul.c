// SPDX-License-Identifier: Apache-2.0
/* service services node nodes datacenters. */
#include <errno.h>
#include <strings.h>

#include "template/answer.h"

/* ---- types ---- */

static const char *const service_fields[] = {
    "Node",     "NodeID",      "NodeAddress", "NodeTaggedAddresses",
    "NodeMeta", "ServiceMeta", "Address",     "ServiceTaggedAddresses",
    "ID",       "Name",        "Tags",        "Checks",
    "Status",   "Port",        "Weights",     NULL};
static const char *const service_from[] = {"s Node.Node",
                                           "s Node.ID",
                                           "s Node.Address",
                                           "m Node.TaggedAddresses",
                                           "m Node.Meta",
                                           "m Service.Meta",
                                           "s Service.Address|Node.Address",
                                           "j Service.TaggedAddresses",
                                           "s Service.ID",
                                           "s Service.Service",
                                           "T Service.Tags",
                                           "j Checks",
                                           "s Status",
                                           "i Service.Port",
                                           "j Service.Weights"};
enum { SERVICE_TAGS = 10, SERVICE_STATUS = 12 };
static const struct any_type service_type = {.name = "*dependency.HealthService",
                                             .kind = ANY_STRUCT,
                                             .pointer = true,
                                             .fields = service_fields};
static const struct any_type services_type = {
    .name = "[]*dependency.HealthService", .kind = ANY_LIST, .elem = &service_type};
static const struct answer_shape service_shape = {&service_type, service_from};

static const char *const snippet_fields[] = {"Name", "Tags", NULL};
static const struct any_type snippet_type = {.name = "*dependency.CatalogSnippet",
                                             .kind = ANY_STRUCT,
                                             .pointer = true,
                                             .fields = snippet_fields};
static const struct any_type snippets_type = {
    .name = "[]*dependency.CatalogSnippet", .kind = ANY_LIST, .elem = &snippet_type};

static const char *const node_fields[] = {
    "ID", "Node", "Address", "Datacenter", "TaggedAddresses", "Meta", NULL};
static const char *const node_from[] = {
    "s ID", "s Node", "s Address", "s Datacenter", "m TaggedAddresses", "m Meta"};
static const struct any_type node_type = {
    .name = "*dependency.Node", .kind = ANY_STRUCT, .pointer = true, .fields = node_fields};
static const struct any_type nodes_type = {
    .name = "[]*dependency.Node", .kind = ANY_LIST, .elem = &node_type};
static const struct answer_shape node_shape = {&node_type, node_from};

static const char *const own_fields[] = {"ID",      "Service",           "Tags", "Meta", "Port",
                                         "Address", "EnableTagOverride", NULL};
static const char *const own_from[] = {
    "s ID", "s Service", "T Tags", "m Meta", "i Port", "s Address", "b EnableTagOverride"};
static const struct any_type own_type = {.name = "*dependency.CatalogNodeService",
                                         .kind = ANY_STRUCT,
                                         .pointer = true,
                                         .fields = own_fields};
static const struct any_type owns_type = {
    .name = "[]*dependency.CatalogNodeService", .kind = ANY_LIST, .elem = &own_type};
static const struct answer_shape own_shape = {&own_type, own_from};

static const char *const detail_fields[] = {"Node", "Services", NULL};
static const struct any_type detail_type = {.name = "*dependency.CatalogNode",
                                            .kind = ANY_STRUCT,
                                            .pointer = true,
                                            .fields = detail_fields};

/* ---- service ---- */

/* The worst of the checks. */
static const char *status_of(struct val checks)
{
    static const char *const states[] = {"passing", "warning", "critical", "maintenance"};
    size_t worst = 0;
    for (size_t i = 0; checks.type == VAL_LIST && i < checks.list.n; i++) {
        const struct val *id = val_get(checks.list.items[i], str_of("CheckID"));
        const struct val *status = val_get(checks.list.items[i], str_of("Status"));
        bool maintenance =
            id && id->type == VAL_STR &&
            (str_eqz(id->s, "_node_maintenance") || str_has_prefix(id->s, "_service_maintenance:"));
        for (size_t k = 1; k < ARRAY_LEN(states); k++)
            if (maintenance || (status && status->type == VAL_STR && str_eqz(status->s, states[k])))
                worst = MAX(worst, maintenance ? ARRAY_LEN(states) - 1 : k);
    }
    return states[worst];
}

struct query {
    struct str ask, tag, filter;
    bool near;
};

/* "tag.name?ns=x@dc~near|passing,warning"; what is behind the "|" may be an argument of its own. */
static int parse_query(const struct call *c, struct query *ret)
{
    struct str s = c->args[0].s;
    const char *ask =
        c->n > 1 ? arena_printf(c->arena, STR_FMT "|" STR_FMT, STR_ARG(s), STR_ARG(c->args[1].s))
                 : call_strz(c, s);
    if (!ask)
        return -ENOMEM;
    struct str rest = str_of(ask);
    *ret = (struct query){.ask = rest};
    ret->filter = answer_cut(&rest, '|');
    struct str name = str_n(ask, strcspn(ask, "?@~|")), tag = name;
    struct str bare = answer_cut(&tag, '.');
    bool tagged = tag.n < name.n;
    if (!name.n || (tagged && !bare.n))
        return call_fail(c, "health.service: invalid format: \"%s\"", ask);
    ret->tag = tagged ? tag : str_of("");
    ret->near = strchr(ask, '~') != NULL;
    return 0;
}

/* "passing,warning"; none: passing. */
static bool accepts(struct str filter, const char *status)
{
    if (!filter.n)
        return streq(status, "passing");
    while (filter.n) {
        const char *comma = memchr(filter.p, ',', filter.n);
        size_t n = comma ? (size_t)(comma - filter.p) : filter.n;
        struct str one = answer_trim(str_n(filter.p, n), ' ');
        if (str_eqz(one, "any") || str_eqz(one, status))
            return true;
        filter = str_n(filter.p + n + (comma != NULL), filter.n - n - (comma != NULL));
    }
    return false;
}

static bool has_tag(struct any tags, struct str tag)
{
    for (size_t i = 0; i < tags.list.n; i++)
        if (tags.list.items[i].s.n == tag.n &&
            strncasecmp(tags.list.items[i].s.p, tag.p, tag.n) == 0)
            return true;
    return !tag.n;
}

static int fn_service(const struct call *c, struct any *ret)
{
    struct query q;
    struct val v;
    *ret = any_list_of(&services_type, NULL, 0);
    if (!c->n || !c->args[0].s.n)
        return 0;
    int r = parse_query(c, &q);
    r = r < 0 ? r : call_answer(c, "service", &q.ask, 1, &v);
    if (r <= 0)
        return r;
    r = answer_list(c->arena, &service_shape, &services_type, v, ret);
    struct any *items = (struct any *)ret->list.items;
    size_t n = 0;
    for (size_t i = 0; r == 0 && i < ret->list.n; i++) {
        const struct val *checks = val_get(v.list.items[i], str_of("Checks"));
        const char *status = status_of(checks ? *checks : val_null());
        struct any *fields = (struct any *)items[i].fields;
        if (!fields || !accepts(q.filter, status) || !has_tag(fields[SERVICE_TAGS], q.tag))
            continue;
        fields[SERVICE_STATUS] = any_strz(status);
        items[n++] = items[i];
    }
    ret->list.n = n;
    if (r == 0 && !q.near)
        answer_sort(*ret, "Node", "ID");
    return r;
}

/* ---- the catalog ---- */

static int ask(const struct call *c, struct val *ret)
{
    struct str words[2] = {c->n ? c->args[0].s : str_of("")};
    return call_answer(c, c->name, words, words[0].n > 0, ret);
}

/* The answer is a map of names to tags. */
static int fn_services(const struct call *c, struct any *ret)
{
    struct val v;
    *ret = any_list_of(&snippets_type, NULL, 0);
    int r = ask(c, &v);
    if (r <= 0 || v.type != VAL_MAP)
        return MIN(r, 0);
    struct any *items = arena_array(c->arena, struct any, v.map.n + 1);
    r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.map.n; i++) {
        struct any *fields = arena_array(c->arena, struct any, 2);
        if (!fields)
            return -ENOMEM;
        fields[0] = any_str(v.map.entries[i].key);
        items[i] = (struct any){.type = &snippet_type, .fields = fields};
        r = answer_tags(c->arena, v.map.entries[i].value, &fields[1]);
    }
    *ret = any_list_of(&snippets_type, items, v.map.n);
    return r;
}

static int fn_nodes(const struct call *c, struct any *ret)
{
    struct val v;
    *ret = any_list_of(&nodes_type, NULL, 0);
    int r = ask(c, &v);
    if (r <= 0)
        return r;
    r = answer_list(c->arena, &node_shape, &nodes_type, v, ret);
    if (r == 0 && !(c->n && memchr(c->args[0].s.p, '~', c->args[0].s.n)))
        answer_sort(*ret, "Node", "Address");
    return r;
}

/* The node's services are a map by their IDs. */
static int own_services(struct arena *a, struct val v, struct any *ret)
{
    size_t n = v.type == VAL_MAP ? v.map.n : 0;
    struct any *items = arena_array(a, struct any, n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++)
        r = answer_struct(a, &own_shape, v.map.entries[i].value, &items[i]);
    *ret = any_list_of(&owns_type, items, n);
    if (r == 0)
        answer_sort(*ret, "Service", "ID");
    return r;
}

static int fn_node(const struct call *c, struct any *ret)
{
    struct val v;
    int r = ask(c, &v);
    if (r <= 0)
        return r;
    struct any *fields = arena_array(c->arena, struct any, 2);
    const struct val *node = val_get(v, str_of("Node"));
    const struct val *services = val_get(v, str_of("Services"));
    r = fields ? answer_struct(c->arena, &node_shape, node ? *node : val_null(), &fields[0])
               : -ENOMEM;
    if (r == 0)
        r = own_services(c->arena, services ? *services : val_null(), &fields[1]);
    if (r == 0 && !fields[0].type)
        fields[0].type = &any_type_pointer;
    *ret = (struct any){.type = &detail_type, .fields = fields};
    return r;
}

/* "datacenters true" leaves out those that do not answer. */
static int fn_datacenters(const struct call *c, struct any *ret)
{
    struct str word = str_of("true");
    struct val v;
    *ret = any_list_of(&any_type_strings, NULL, 0);
    if (c->n > 1)
        return call_fail(c, "datacenters: wrong number of arguments, expected 0 or 1, but got %zu",
                         c->n);
    int r = call_answer(c, "datacenters", &word, c->n && c->args[0].b, &v);
    if (r <= 0)
        return r;
    r = answer_tags(c->arena, v, ret);
    ret->type = &any_type_strings;
    return r;
}

const struct function fn_consul_catalog[] = {{"datacenters", "b*", fn_datacenters},
                                             {"node", "s*", fn_node},
                                             {"nodes", "s*", fn_nodes},
                                             {"service", "s*", fn_service},
                                             {"services", "s*", fn_services},
                                             {0}};

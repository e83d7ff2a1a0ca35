// SPDX-License-Identifier: Apache-2.0
/* The template functions for Consul's catalog: service, services, node, nodes and datacenters. */
#include <errno.h>
#include <strings.h>

#include "template/functions/text.h"
#include "template/response.h"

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
                                           "- Service.TaggedAddresses",
                                           "s Service.ID",
                                           "s Service.Service",
                                           "T Service.Tags",
                                           "- Checks",
                                           "s Status",
                                           "i Service.Port",
                                           "- Service.Weights"};
enum {
    SERVICE_ADDRESSES = 7,
    SERVICE_TAGS = 10,
    SERVICE_CHECKS,
    SERVICE_STATUS,
    SERVICE_WEIGHTS = 14,
};
static const struct any_type service_type = {.name = "*dependency.HealthService",
                                             .kind = ANY_STRUCT,
                                             .pointer = true,
                                             .fields = service_fields};
static const struct any_type services_type = {
    .name = "[]*dependency.HealthService", .kind = ANY_LIST, .elem = &service_type};
static const struct response_shape service_shape = {&service_type, service_from};

static const char *const address_fields[] = {"Address", "Port", NULL};
static const char *const address_from[] = {"s Address", "i Port"};
static const struct any address_zero[] = {{.type = &any_type_string, .s = {"", 0}},
                                          {.type = &any_type_int}};
static const struct any_type address_type = {.name = "api.ServiceAddress",
                                             .kind = ANY_STRUCT,
                                             .fields = address_fields,
                                             .zero = address_zero};
static const struct any_type addresses_type = {.name = "map[string]api.ServiceAddress",
                                               .kind = ANY_MAP,
                                               .key = &any_type_string,
                                               .elem = &address_type};
static const struct response_shape address_shape = {&address_type, address_from};

static const char *const weights_fields[] = {"Passing", "Warning", NULL};
static const char *const weights_from[] = {"i Passing", "i Warning"};
static const struct any weights_zero[] = {{.type = &any_type_int}, {.type = &any_type_int}};
static const struct any_type weights_type = {
    .name = "api.AgentWeights", .kind = ANY_STRUCT, .fields = weights_fields, .zero = weights_zero};
static const struct response_shape weights_shape = {&weights_type, weights_from};

static const char *const check_fields[] = {
    "Node",        "CheckID",     "Name",        "Status",      "Notes",       "Output",
    "ServiceID",   "ServiceName", "ServiceTags", "Type",        "Namespace",   "Partition",
    "ExposedPort", "PeerName",    "Definition",  "CreateIndex", "ModifyIndex", NULL};
static const char *const check_from[] = {
    "s Node",        "s CheckID",    "s Name",        "s Status",      "s Notes",
    "s Output",      "s ServiceID",  "s ServiceName", "S ServiceTags", "s Type",
    "s Namespace",   "s Partition",  "i ExposedPort", "s PeerName",    "j Definition",
    "u CreateIndex", "u ModifyIndex"};
static const struct any_type check_type = {
    .name = "*api.HealthCheck", .kind = ANY_STRUCT, .pointer = true, .fields = check_fields};
static function_cb fn_aggregated_status;
static const struct function checks_methods[] = {{"AggregatedStatus", "", fn_aggregated_status},
                                                 {0}};
static const struct any_type checks_type = {
    .name = "api.HealthChecks", .kind = ANY_LIST, .elem = &check_type, .methods = checks_methods};
static const struct response_shape check_shape = {&check_type, check_from};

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
static const struct response_shape node_shape = {&node_type, node_from};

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
static const struct response_shape own_shape = {&own_type, own_from};

static const char *const detail_fields[] = {"Node", "Services", NULL};
static const struct any_type detail_type = {.name = "*dependency.CatalogNode",
                                            .kind = ANY_STRUCT,
                                            .pointer = true,
                                            .fields = detail_fields};

/* ---- service ---- */

/* Returns the worst status of the checks. */
static struct any status_of(struct any checks)
{
    static const char *const states[] = {"passing", "warning", "critical", "maintenance"};
    size_t worst = 0;
    for (size_t i = 0; i < checks.list.n; i++) {
        const struct any *id = any_field(checks.list.items[i], "CheckID");
        const struct any *status = any_field(checks.list.items[i], "Status");
        bool maintenance = id && (str_eqz(id->s, "_node_maintenance") ||
                                  str_has_prefix(id->s, "_service_maintenance:"));
        for (size_t k = 1; k < ARRAY_LEN(states); k++)
            if (maintenance || (status && str_eqz(status->s, states[k])))
                worst = MAX(worst, k);
    }
    return any_strz(states[worst]);
}

static int fn_aggregated_status(const struct call *c, struct any *ret)
{
    *ret = status_of(c->args[0]);
    return 0;
}

static int tagged_addresses(struct arena *a, struct val v, struct any *ret)
{
    *ret = v.type == VAL_MAP ? any_map_new(a, &addresses_type) : any_zero(&addresses_type);
    int r = ret->type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && v.type == VAL_MAP && i < v.map.n; i++) {
        struct any address;
        r = response_struct(a, &address_shape, v.map.entries[i].value, &address);
        if (r == 0)
            r = any_set(a, *ret, any_str(v.map.entries[i].key), address);
    }
    return r;
}

/* Sets the fields of a service that have types of their own, and its status. */
static int complete_service(struct arena *a, struct val entry, struct any *fields)
{
    int r = response_list(a, &check_shape, &checks_type, response_at(entry, "Checks"),
                          &fields[SERVICE_CHECKS]);
    if (r < 0)
        return r;
    fields[SERVICE_STATUS] = status_of(fields[SERVICE_CHECKS]);
    r = tagged_addresses(a, response_at(entry, "Service.TaggedAddresses"),
                         &fields[SERVICE_ADDRESSES]);
    return r < 0 ? r
                 : response_struct(a, &weights_shape, response_at(entry, "Service.Weights"),
                                   &fields[SERVICE_WEIGHTS]);
}

static int join_arguments(const struct call *c, const char *separator, struct any *ret)
{
    return text_join(c, any_list_of(&any_type_strings, c->args, c->n), str_of(separator), ret);
}

struct query {
    struct str text, tag, filter;
    bool near;
};

/* Parses "tag.name?ns=x@dc~near|passing,warning". The part after "|" may be a separate argument. */
static int parse_query(const struct call *c, struct query *ret)
{
    struct any joined;
    int r = join_arguments(c, "|", &joined);
    if (r < 0)
        return r;
    const char *text = call_strz(c, joined.s);
    if (!text)
        return -ENOMEM;
    struct str rest = str_of(text);
    *ret = (struct query){.text = rest};
    ret->filter = response_cut(&rest, '|');
    struct str name = str_n(text, strcspn(text, "?@~|")), tag = name;
    struct str bare = response_cut(&tag, '.');
    bool tagged = tag.n < name.n;
    if (!name.n || (tagged && !bare.n) || c->n > 2)
        return call_fail(c, "health.service: invalid format: \"%s\"", text);
    ret->tag = tagged ? tag : str_of("");
    ret->near = strchr(text, '~') != NULL;
    return 0;
}

/* Matches a status against a filter such as "passing,warning". An empty filter means "passing". */
static bool filter_accepts(struct str filter, const char *status)
{
    if (!filter.n)
        return streq(status, "passing");
    while (filter.n) {
        const char *comma = memchr(filter.p, ',', filter.n);
        size_t n = comma ? (size_t)(comma - filter.p) : filter.n;
        struct str one = response_trim(str_n(filter.p, n), ' ');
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
    r = r < 0 ? r : call_lookup(c, "service", &q.text, 1, &v);
    if (r <= 0)
        return r;
    r = response_list(c->arena, &service_shape, &services_type, v, ret);
    struct any *items = (struct any *)ret->list.items;
    size_t n = 0;
    for (size_t i = 0; r == 0 && i < ret->list.n; i++) {
        struct any *fields = (struct any *)items[i].fields;
        if (!fields)
            continue;
        r = complete_service(c->arena, v.list.items[i], fields);
        if (r == 0 && filter_accepts(q.filter, fields[SERVICE_STATUS].s.p) &&
            has_tag(fields[SERVICE_TAGS], q.tag))
            items[n++] = items[i];
    }
    ret->list.n = n;
    if (r == 0 && !q.near)
        response_sort(*ret, "Node", "ID");
    return r;
}

/* ---- the catalog ---- */

/* The arguments together form the query. */
static int lookup_catalog(const struct call *c, struct val *ret)
{
    struct any query;
    int r = join_arguments(c, "", &query);
    return r < 0 ? r : call_lookup(c, c->name, &query.s, query.s.n > 0, ret);
}

/* The response is a map from names to tags. */
static int fn_services(const struct call *c, struct any *ret)
{
    struct val v;
    *ret = any_list_of(&snippets_type, NULL, 0);
    int r = lookup_catalog(c, &v);
    if (r <= 0)
        return r;
    *ret = any_zero(&snippets_type);
    if (v.type != VAL_MAP || !v.map.n)
        return 0;
    struct any *items = arena_array(c->arena, struct any, v.map.n + 1);
    r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.map.n; i++) {
        struct any *fields = arena_array(c->arena, struct any, 2);
        if (!fields)
            return -ENOMEM;
        fields[0] = any_str(v.map.entries[i].key);
        items[i] = (struct any){.type = &snippet_type, .fields = fields};
        r = response_tags(c->arena, v.map.entries[i].value, &fields[1]);
    }
    *ret = any_list_of(&snippets_type, items, v.map.n);
    return r;
}

static int fn_nodes(const struct call *c, struct any *ret)
{
    struct val v;
    *ret = any_list_of(&nodes_type, NULL, 0);
    int r = lookup_catalog(c, &v);
    if (r <= 0)
        return r;
    r = response_list(c->arena, &node_shape, &nodes_type, v, ret);
    bool near = false;
    for (size_t i = 0; i < c->n; i++)
        near |= text_find(c->args[i].s, str_of("~"), 0) != SIZE_MAX;
    if (r == 0 && !near)
        response_sort(*ret, "Node", "Address");
    return r;
}

/* The node's services are a map by their IDs. */
static int own_services(struct arena *a, struct val v, struct any *ret)
{
    size_t n = v.type == VAL_MAP ? v.map.n : 0;
    struct any *items = arena_array(a, struct any, n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++)
        r = response_struct(a, &own_shape, v.map.entries[i].value, &items[i]);
    *ret = any_list_of(&owns_type, items, n);
    if (r == 0)
        response_sort(*ret, "Service", "ID");
    return r;
}

static int fn_node(const struct call *c, struct any *ret)
{
    struct val v;
    int r = lookup_catalog(c, &v);
    if (r <= 0)
        return r;
    struct any *fields = arena_array(c->arena, struct any, 2);
    if (!fields)
        return -ENOMEM;
    fields[1] = any_zero(&owns_type);
    r = response_struct(c->arena, &node_shape, response_at(v, "Node"), &fields[0]);
    if (r == 0 && v.type == VAL_MAP)
        r = own_services(c->arena, response_at(v, "Services"), &fields[1]);
    *ret = (struct any){.type = &detail_type, .fields = fields};
    return r;
}

/* The argument is ignored: datacenters that do not answer are always listed. */
static int fn_datacenters(const struct call *c, struct any *ret)
{
    struct val v;
    *ret = any_list_of(&any_type_strings, NULL, 0);
    if (c->n > 1)
        return call_fail(c, "datacenters: wrong number of arguments, expected 0 or 1, but got %zu",
                         c->n);
    int r = call_lookup(c, "datacenters", NULL, 0, &v);
    if (r <= 0)
        return r;
    r = response_tags(c->arena, v, ret);
    ret->type = &any_type_strings;
    return r;
}

const struct function fn_consul_catalog[] = {{"datacenters", "b*", fn_datacenters},
                                             {"node", "s*", fn_node},
                                             {"nodes", "s*", fn_nodes},
                                             {"service", "s*", fn_service},
                                             {"services", "s*", fn_services},
                                             {0}};

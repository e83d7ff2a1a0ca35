// SPDX-License-Identifier: Apache-2.0
/* The template functions nomadService and nomadServices. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>

#include "template/response.h"

static const char *const service_fields[] = {"ID",         "Name", "Node",  "Address", "Port",
                                             "Datacenter", "Tags", "JobID", "AllocID", NULL};
static const char *const service_from[] = {"s ID",      "s ServiceName", "s NodeID",
                                           "s Address", "i Port",        "s Datacenter",
                                           "T Tags",    "s JobID",       "s AllocID"};
static const struct any_type service_type = {.name = "*dependency.NomadService",
                                             .kind = ANY_STRUCT,
                                             .pointer = true,
                                             .fields = service_fields};
static const struct any_type services_type = {
    .name = "[]*dependency.NomadService", .kind = ANY_LIST, .elem = &service_type};
static const struct response_shape service_shape = {&service_type, service_from};

static const char *const snippet_fields[] = {"Name", "Tags", NULL};
static const char *const snippet_from[] = {"s ServiceName", "T Tags"};
static const struct any_type snippet_type = {.name = "*dependency.NomadServicesSnippet",
                                             .kind = ANY_STRUCT,
                                             .pointer = true,
                                             .fields = snippet_fields};
static const struct any_type snippets_type = {
    .name = "[]*dependency.NomadServicesSnippet", .kind = ANY_LIST, .elem = &snippet_type};
static const struct response_shape snippet_shape = {&snippet_type, snippet_from};

static void keep_tagged(struct any *list, struct str tag)
{
    struct any *items = (struct any *)list->list.items;
    size_t n = 0;
    for (size_t i = 0; i < list->list.n; i++) {
        struct any tags = *any_field(items[i], "Tags");
        bool found = false;
        for (size_t k = 0; k < tags.list.n; k++)
            found |= str_eq(tags.list.items[k].s, tag);
        if (found)
            items[n++] = items[i];
    }
    list->list.n = n;
}

static bool is_name(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (!isalnum((unsigned char)s.p[i]) && s.p[i] != '-' && s.p[i] != '_')
            return false;
    return s.n > 0;
}

/* Splits "tag.name@region" into the tag and the query "name@region". */
static int split_query(const struct call *c, struct str what, struct str *ret_tag,
                       struct str *ret_name)
{
    const char *at = memrchr(what.p, '@', what.n);
    struct str name = str_n(what.p, at ? (size_t)(at - what.p) : what.n), tag = name;
    struct str bare = response_cut(&tag, '.');
    bool tagged = tag.n < name.n;
    if (!is_name(tagged ? bare : name) || (tagged && !tag.n))
        return call_fail(c, "nomad.service: invalid format: \"" STR_FMT "\"", STR_ARG(what));
    *ret_tag = tagged ? tag : str_of("");
    *ret_name = tagged ? str_n(bare.p, (size_t)(what.p + what.n - bare.p)) : what;
    return 0;
}

/* The arguments are NAME, or COUNT KEY NAME to select COUNT instances consistently by KEY. */
static int fn_nomad_service(const struct call *c, struct any *ret)
{
    char count[24];
    struct val v;
    struct str words[3], tag = {0}, *name = &words[c->n == 3 ? 2 : 0];
    *ret = (struct any){.type = &services_type};
    if (c->n != 1 && c->n != 3)
        return call_fail(c, "expected arguments <service> or <count> <key> <service>");
    if (c->n == 3 && (any_kind(c->args[0]) != ANY_INT || !any_is_text(c->args[1])))
        return call_fail(c, "expected integer for <count> and string for <key> argument");
    if (!any_is_text(c->args[c->n - 1]))
        return call_fail(c, "expected string for <service> argument");
    if (split_query(c, c->args[c->n - 1].s, &tag, name) < 0)
        return -EINVAL;
    if (c->n == 3) {
        snprintf(count, sizeof(count), "%lld", (long long)c->args[0].i);
        words[0] = str_of(count);
        words[1] = c->args[1].s;
    }
    int r = call_lookup(c, "nomadService", words, c->n, &v);
    if (r == 1)
        r = response_list(c->arena, &service_shape, &services_type, v, ret);
    if (r == 0 && tag.n)
        keep_tagged(ret, tag);
    if (r == 0)
        response_sort(*ret, "Name", NULL);
    return r;
}

/* The response is a list of namespaces with their services; the first is the task's. */
static int fn_nomad_services(const struct call *c, struct any *ret)
{
    struct str region = c->n ? c->args[0].s : str_of("");
    struct val v;
    *ret = (struct any){.type = &snippets_type};
    int r = call_lookup(c, "nomadServices", &region, region.n > 0, &v);
    if (r <= 0)
        return r;
    bool any = v.type == VAL_LIST && v.list.n;
    const struct val *services = any ? val_get(v.list.items[0], str_of("Services")) : NULL;
    r = response_list(c->arena, &snippet_shape, &snippets_type, services ? *services : val_null(),
                      ret);
    if (r == 0)
        response_sort(*ret, "Name", NULL);
    return r;
}

const struct function fn_nomad_catalog[] = {
    {"nomadService", "v*", fn_nomad_service}, {"nomadServices", "s*", fn_nomad_services}, {0}};

// SPDX-License-Identifier: Apache-2.0
#include "dns/service.h"

#include <strings.h>

static bool is_host_name(const char *text)
{
    ldns_rdf *name = isempty(text) ? NULL : ldns_dname_new_frm_str(text);
    const bool is_valid = name;
    ldns_rdf_deep_free(name);
    return is_valid;
}

static int compare_addresses(const struct dns_member *a, const struct dns_member *b)
{
    return a->address.family || b->address.family
               ? memcmp(&a->address, &b->address, sizeof(a->address))
               : strcasecmp(a->instance.address, b->instance.address);
}

static int compare_members(const void *left, const void *right)
{
    const struct dns_member *a = *(void *const *)left, *b = *(void *const *)right;
    return compare_addresses(a, b)
               ?: (a->instance.port > b->instance.port) - (a->instance.port < b->instance.port);
}

static bool add_member(struct dns_service *s, const struct dns_instance *from)
{
    struct dns_member m = {.address = dns_address_parse(from->address)};
    if (!m.address.family && !is_host_name(from->address))
        return true;
    m.instance = (struct dns_instance){arena_strdup(s->arena, from->address), from->port};
    for (size_t i = 0; i < from->tags.n; i++) {
        const char *tag = arena_strdup(s->arena, nonull(from->tags.items[i]));
        if (!tag || strs_add(s->arena, &m.instance.tags, tag) < 0)
            return false;
    }
    struct dns_member *copy = m.instance.address ? arena_memdup(s->arena, &m, sizeof(m)) : NULL;
    return copy && objs_add(s->arena, &s->members, copy) == 0;
}

static bool assign_counters(struct dns_service *s)
{
    uint64_t *counters = arena_array(s->arena, uint64_t, 2 * s->members.n + 1);
    const struct dns_member *previous = NULL;
    if (!counters)
        return false;
    if (s->members.n)
        qsort(s->members.items, s->members.n, sizeof(*s->members.items), compare_members);
    OBJS_FOR (struct dns_member, m, s->members) {
        const bool same_address = previous && compare_addresses(previous, m) == 0;
        const bool same_endpoint = same_address && previous->instance.port == m->instance.port;
        m->address_pass = same_address ? previous->address_pass : counters++;
        m->endpoint_pass = same_endpoint ? previous->endpoint_pass : counters++;
        previous = m;
    }
    return true;
}

struct dns_service *dns_service_new(const struct objs *instances, uint64_t seed)
{
    cleanup_arena struct arena *a = arena_new(512);
    struct dns_service *s = a ? arena_new_of(a, struct dns_service) : NULL;
    if (!s)
        return NULL;
    *s = (struct dns_service){.arena = a, .random = seed};
    OBJS_FOR (const struct dns_instance, instance, *instances)
        if (!add_member(s, instance))
            return NULL;
    if (!assign_counters(s))
        return NULL;
    s->arena = take_ptr(a);
    return s;
}

struct dns_service *dns_service_free(struct dns_service *s)
{
    if (s)
        arena_free(s->arena);
    return NULL;
}

static bool has_tag(const struct dns_member *m, const char *tag)
{
    for (size_t i = 0; *tag && i < m->instance.tags.n; i++)
        if (strcasecmp(m->instance.tags.items[i], tag) == 0)
            return true;
    return !*tag;
}

/* Each call continues a Fisher-Yates shuffle. */
struct dns_member *dns_service_next(struct dns_service *s, const char *tag, size_t *cursor)
{
    s->pass += *cursor == 0;
    while (*cursor < s->members.n) {
        s->random = s->random * 6364136223846793005u + 1442695040888963407u;
        void **chosen = &s->members.items[*cursor + (s->random >> 33) % (s->members.n - *cursor)];
        struct dns_member *m = *chosen;
        *chosen = s->members.items[*cursor];
        s->members.items[(*cursor)++] = m;
        if (has_tag(m, tag))
            return m;
    }
    return NULL;
}

bool dns_service_claim(const struct dns_service *s, uint64_t *counter)
{
    const bool is_first = *counter != s->pass;
    *counter = s->pass;
    return is_first;
}

// SPDX-License-Identifier: Apache-2.0
/* The rules of a policy in the form in which Nomad's API shows them after parsing. */
#include <strings.h>

#include "acl/rules.h"
#include "model/json.h"

static void write_text(struct json_writer *w, const char *key, const char *text)
{
    jw_key(w, key);
    jw_str(w, nonull(text));
}

static void write_capabilities(struct json_writer *w, const struct acl_rule *rule)
{
    jw_key(w, "Capabilities");
    jw_arr_begin(w);
    if (rule->deny)
        jw_str(w, "deny");
    for (unsigned bit = 0; !rule->deny && bit < CAPS_PER_SCOPE; bit++) {
        const char *name = cap_name((enum capability)(rule->about * CAPS_PER_SCOPE + bit));
        if (rule->written >> bit & 1 && cap_find(rule->about, str_of(name)))
            jw_str(w, name);
    }
    jw_arr_end(w);
}

/* The rules for a namespace's variables come directly before its own. */
static void write_variables(struct json_writer *w, const struct acl_rules *rules, size_t namespace)
{
    size_t first = namespace;
    while (first && rules->items[first - 1].about == CAP_SCOPE_VARIABLE)
        first--;
    jw_key(w, "Variables");
    if (first == namespace) {
        jw_null(w);
        return;
    }
    jw_obj_begin(w);
    jw_key(w, "Paths");
    jw_arr_begin(w);
    for (size_t i = first; i < namespace; i++) {
        jw_obj_begin(w);
        write_text(w, "PathSpec", rules->items[i].path);
        write_capabilities(w, &rules->items[i]);
        jw_obj_end(w);
    }
    jw_arr_end(w);
    jw_obj_end(w);
}

static void write_named(struct json_writer *w, const struct acl_rules *rules, const char *key,
                        enum cap_scope about)
{
    size_t count = 0;
    jw_key(w, key);
    for (size_t i = 0; i < rules->n; i++) {
        const struct acl_rule *rule = &rules->items[i];
        if (rule->about != about)
            continue;
        if (!count++)
            jw_arr_begin(w);
        jw_obj_begin(w);
        write_text(w, "Name", rule->name);
        write_text(w, "Policy", rule->policy);
        write_capabilities(w, rule);
        if (about == CAP_SCOPE_NAMESPACE)
            write_variables(w, rules, i);
        jw_obj_end(w);
    }
    (count ? jw_arr_end : jw_null)(w);
}

static void write_area(struct json_writer *w, const struct acl_rules *rules, const char *key)
{
    jw_key(w, key);
    for (size_t i = 0; i < ACL_AREAS; i++) {
        const struct acl_rule *rule = &rules->area_blocks[i];
        if (strcasecmp(nonull(rule->name), key) != 0)
            continue;
        jw_obj_begin(w);
        write_text(w, "Policy", rule->policy);
        if (streq(key, "Operator"))
            write_capabilities(w, rule);
        jw_obj_end(w);
        return;
    }
    jw_null(w);
}

void acl_write_rules_json(struct json_writer *w, const char *text)
{
    static const char *const areas[ACL_AREAS] = {"Agent", "Node",   "Operator",
                                                 "Quota", "Plugin", "Sentinel"};
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules rules;
    struct err err;
    if (!a || acl_parse(a, str_of(nonull(text)), false, &rules, &err) < 0) {
        jw_null(w);
        return;
    }
    jw_obj_begin(w);
    write_named(w, &rules, "Namespaces", CAP_SCOPE_NAMESPACE);
    write_named(w, &rules, "NodePools", CAP_SCOPE_NODE_POOL);
    write_named(w, &rules, "HostVolumes", CAP_SCOPE_HOST_VOLUME);
    for (size_t i = 0; i < ARRAY_LEN(areas); i++)
        write_area(w, &rules, areas[i]);
    write_text(w, "Raw", text);
    jw_obj_end(w);
}

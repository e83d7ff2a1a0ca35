// SPDX-License-Identifier: Apache-2.0
#include "acl/acl.h"

#include <errno.h>
#include <stdlib.h>

#include "base/hash.h"
#include "model/access.h"

#define BIT(ID) (1ULL << (CAP_##ID % CAPS_PER_SCOPE))

struct acl {
    unsigned refs; /* 0 for a static object, which is never freed. */
    uint64_t caller, area;
    uint64_t everywhere; /* Capabilities granted in every namespace, in addition to the rules. */
    struct arena *arena;
    struct acl_task *task;  /* or NULL */
    struct acl_rule *rules; /* One rule for each kind of object, name and path. */
    size_t n;
};

struct acl acl_management = {
    .caller = UINT64_MAX & ~(BIT(UNDECLARED) | BIT(NODE_SELF) | BIT(SERVER)), .area = UINT64_MAX};
struct acl acl_of_nodes = {.caller = BIT(NONE) | BIT(FILTERED) | BIT(NODE_SELF) | BIT(SIGNED_IN),
                           .everywhere = BIT(READ_SERVICES)};
struct acl acl_of_nobody = {.caller = BIT(NONE)};

/* --- merging policies --- */

/* `known` maps kind, name and path to the merged rule; its keys are allocated in `keys`. */
static bool merge_rule(struct acl *a, const struct acl_rule *r, struct map *known,
                       struct arena *keys)
{
    const char *key =
        arena_printf(keys, "%d %zu %s%s", (int)r->about, strlen(r->name), r->name, nonull(r->path));
    if (!key)
        return false;
    struct acl_rule *there = map_get(known, str_of(key));
    if (there) {
        there->deny |= r->deny;
        there->caps |= r->caps;
        return true;
    }
    there = &a->rules[a->n++];
    *there = *r;
    there->name = arena_strdup(a->arena, r->name);
    there->path = r->path ? arena_strdup(a->arena, r->path) : NULL;
    return there->name && (there->path || !r->path) &&
           map_put(known, str_of(key), there, NULL) == 0;
}

static bool add_task(struct acl *a, const struct acl_task *t)
{
    struct acl_task *own = a->task = arena_alloc(a->arena, sizeof(*own));
    if (!own)
        return false;
    *own = (struct acl_task){
        arena_strdup(a->arena, nonull(t->ns)), arena_strdup(a->arena, nonull(t->job)),
        arena_strdup(a->arena, nonull(t->group)), arena_strdup(a->arena, nonull(t->task))};
    return own->ns && own->job && own->group && own->task;
}

struct acl *acl_new(const struct acl_rules *const *policies, size_t n, const struct acl_task *task,
                    bool known)
{
    size_t rules = 0;
    uint64_t denied = 0;
    cleanup_map struct map rules_by_key = {0};
    cleanup_arena struct arena *keys = arena_new(0);
    struct acl *a = calloc(1, sizeof(*a));
    for (size_t i = 0; i < n; i++)
        rules += policies[i]->n;
    bool ok = a && keys && (a->arena = arena_new(0)) &&
              (a->rules = arena_alloc(a->arena, (rules + 1) * sizeof(*a->rules)));
    if (a)
        *a = (struct acl){.refs = 1,
                          .arena = a->arena,
                          .rules = a->rules,
                          .caller = BIT(NONE) | BIT(FILTERED) | (known ? BIT(SIGNED_IN) : 0)};
    for (size_t i = 0; ok && i < n; i++) {
        a->area |= policies[i]->area;
        denied |= policies[i]->area_denied;
        for (size_t k = 0; ok && k < policies[i]->n; k++)
            ok = merge_rule(a, &policies[i]->items[k], &rules_by_key, keys);
    }
    if (!ok || (task && !add_task(a, task)))
        return acl_unref(a);
    a->area &= ~denied;
    for (size_t i = 0; i < a->n; i++)
        if (a->rules[i].deny)
            a->rules[i].caps = 0;
    return a;
}

struct acl *acl_of_policies(const struct objs *policies, const struct acl_task *task, bool known)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules *rules = a ? arena_array(a, struct acl_rules, policies->n + 1) : NULL;
    const struct acl_rules **all =
        rules ? arena_array(a, const struct acl_rules *, policies->n + 1) : NULL;
    size_t n = 0;
    if (!all)
        return NULL;
    OBJS_FOR (const struct acl_policy, p, *policies) {
        int r = acl_parse(a, str_of(nonull(p->rules)), false, &rules[n], NULL);
        if (r == -ENOMEM) /* The policy cannot be skipped, because it may deny something. */
            return NULL;
        if (r < 0) /* For the same reason, its holder may do nothing. */
            return acl_new(NULL, 0, NULL, known);
        all[n] = &rules[n];
        n++;
    }
    return acl_new(all, n, task, known);
}

struct acl *acl_ref(struct acl *a)
{
    if (a && a->refs)
        __atomic_add_fetch(&a->refs, 1, __ATOMIC_RELAXED);
    return a;
}

struct acl *acl_unref(struct acl *a)
{
    if (a && a->refs && __atomic_sub_fetch(&a->refs, 1, __ATOMIC_ACQ_REL) == 0) {
        arena_free(a->arena);
        free(a);
    }
    return NULL;
}

/* --- deciding --- */

/* `*` stands for any text. The first occurrence of each part between two stars is as good as any
 * other, so one pass over the text decides. */
static bool wildcard_matches(const char *pattern, const char *text)
{
    const char *star = strchr(pattern, '*');
    if (!star)
        return streq(pattern, text);
    if (strncmp(pattern, text, (size_t)(star - pattern)) != 0)
        return false;
    text += star - pattern;
    const char *end = text + strlen(text);
    for (pattern = star + 1; (star = strchr(pattern, '*')); pattern = star + 1) {
        size_t n = (size_t)(star - pattern);
        if (!(text = memmem(text, (size_t)(end - text), pattern, n)))
            return false;
        text += n;
    }
    return has_suffix(text, pattern);
}

/* Returns 0 for a pattern without stars, and otherwise 1 plus the number of characters that the
 * stars match. */
static size_t wildcard_distance(const char *pattern, const char *text)
{
    size_t stars = 0, letters = 0;
    for (const char *p = nonull(pattern); *p; p++)
        *p == '*' ? stars++ : letters++;
    return stars ? 1 + strlen(nonull(text)) - letters : 0;
}

/* Decides between two rules that are equally close, whatever the order of the policies: a deny
 * wins, and otherwise the pattern that sorts first, as in Nomad. */
static bool wins_tie(const struct acl_rule *r, const struct acl_rule *other)
{
    if (r->deny != other->deny)
        return r->deny;
    int order = strcmp(r->name, other->name);
    return (order ? order : strcmp(nonull(r->path), nonull(other->path))) < 0;
}

/* Returns the rule that applies to the name, or NULL. */
static const struct acl_rule *find_closest_rule(const struct acl *a, enum cap_scope about,
                                                const char *name, const char *path)
{
    const struct acl_rule *best = NULL;
    size_t least = SIZE_MAX;
    for (size_t i = 0; i < a->n; i++) {
        const struct acl_rule *r = &a->rules[i];
        if (r->about != about || !wildcard_matches(r->name, name) ||
            (r->path && !wildcard_matches(r->path, nonull(path))))
            continue;
        size_t d = wildcard_distance(r->name, name) + wildcard_distance(r->path, path);
        if (!best || d < least || (d == least && wins_tie(r, best))) {
            least = d;
            best = r;
        }
    }
    return best;
}

static bool any_rule_grants(const struct acl *a, enum cap_scope about, uint64_t bit)
{
    for (size_t i = 0; i < a->n; i++)
        if (a->rules[i].about == about && a->rules[i].caps & bit)
            return true;
    return false;
}

/* nomad/jobs[/JOB[/GROUP[/TASK]]] */
static bool is_own_path(const struct acl_task *t, const char *path)
{
    static const char all[] = "nomad/jobs";
    const char *const parts[] = {t->job, t->group, t->task};
    if (!has_prefix(path, all))
        return false;
    path += sizeof(all) - 1;
    for (size_t i = 0; *path; i++) {
        if (i == ARRAY_LEN(parts) || *path != '/' || isempty(parts[i]) ||
            !has_prefix(path + 1, parts[i]))
            return false;
        path += 1 + strlen(parts[i]);
    }
    return true;
}

static bool may_as_task(const struct acl_task *t, enum capability c, const char *ns,
                        const char *path)
{
    if (!t || !streq(ns, t->ns))
        return false;
    return c == CAP_READ_SERVICES ||
           ((c == CAP_READ_VARIABLE || c == CAP_LIST_VARIABLE) && is_own_path(t, nonull(path)));
}

bool acl_may(const struct acl *a, enum capability c, const char *ns, const char *name)
{
    enum cap_scope about = cap_scope(c);
    uint64_t bit = cap_bit(c);
    if (about == CAP_SCOPE_CALLER)
        return a->caller & bit;
    if (about == CAP_SCOPE_AREA)
        return a->area & bit;
    if (acl_is_management(a) || (about == CAP_SCOPE_NAMESPACE && a->everywhere & bit))
        return true;
    const char *in =
        about == CAP_SCOPE_NAMESPACE || about == CAP_SCOPE_VARIABLE ? nonull(ns) : nonull(name);
    if (about <= CAP_SCOPE_VARIABLE && streq(in, "*"))
        return any_rule_grants(a, about, bit) ||
               (a->task && may_as_task(a->task, c, a->task->ns, name));
    const struct acl_rule *r =
        find_closest_rule(a, about, in, about == CAP_SCOPE_VARIABLE ? name : NULL);
    bool exact = r && !wildcard_distance(r->name, in) && !wildcard_distance(r->path, name);
    if (!exact && may_as_task(a->task, c, ns, name))
        return true;
    if (!r || !(r->caps & bit))
        return false;
    const struct acl_rule *around =
        about == CAP_SCOPE_VARIABLE ? find_closest_rule(a, CAP_SCOPE_NAMESPACE, in, NULL) : NULL;
    return !around || !around->deny;
}

bool acl_may_anywhere(const struct acl *a, enum capability c)
{
    if (cap_scope(c) <= CAP_SCOPE_VARIABLE)
        return acl_may(a, c, "*", "nomad/jobs");
    return acl_is_management(a) || any_rule_grants(a, cap_scope(c), cap_bit(c));
}

bool acl_is_management(const struct acl *a)
{
    return a->caller & BIT(MANAGEMENT);
}

// SPDX-License-Identifier: Apache-2.0
/* Keeps lists of services that shrink for a short time from restarting a task. It applies damping.h
 * to the task's templates, and stores the history and length of each list for the next agent. */
#include <stdio.h>

#include "client/template/internal.h"
#include "model/job_services.h"
#include "model/table.h"

enum { KIND_SIZE = 40 };

struct stored_list {
    int64_t length; /* template_watch.length */
    nsec_t restarted_at, disrupted_at;
    bool lists_reader;
    struct objs members;
};

#define N CHG_NONE
#define S struct damped_member
static const struct field member_fields[] = {
    F(1, id, "ID", NULL, FT_INT, N),
    F(2, missing_since, "MissingSince", NULL, FT_INT, N),
    F(3, returned_at, "ReturnedAt", NULL, FT_INT, N),
    F(4, longest_absence, "LongestAbsence", NULL, FT_INT, N),
    F(5, returns, "Returns", NULL, FT_INT, N),
    F(6, is_rendered, "IsRendered", NULL, FT_BOOL, N),
};
static SCHEMA(member_schema, "DampedMember", member_fields);
#undef S
#define S struct stored_list
static const struct field list_fields[] = {
    F(1, length, "Length", NULL, FT_INT, N),
    F(2, restarted_at, "RestartedAt", NULL, FT_INT, N),
    F(3, disrupted_at, "DisruptedAt", NULL, FT_INT, N),
    F(4, lists_reader, "ListsReader", NULL, FT_BOOL, N),
    F(5, members, "Members", NULL, FT_OBJS, N, .sub = &member_schema),
};
static SCHEMA(stored_list_schema, "StoredList", list_fields);
#undef S

static bool is_list(const struct template_dep *n)
{
    return n->user.key && key_lists_services(template_key_name(&n->user));
}

/* ---- storing the history ---- */

static const char *storage_name(const struct template_dep *n, char ret[KIND_SIZE])
{
    const char *key = template_key_name(&n->user);
    const uint64_t hash = hash_bytes(key, strlen(key), (uint64_t)(n->tmpl - n->tmpl->all->items));
    snprintf(ret, KIND_SIZE, "list-%016llx", (unsigned long long)hash);
    return ret;
}

static void store_list(const struct template_dep *n)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct damping *d = n->damping ?: &(struct damping){0};
    struct stored_list stored = {n->length, d->restarted_at, d->disrupted_at, d->lists_reader};
    char kind[KIND_SIZE];
    for (size_t i = 0; i < d->members.n; i++)
        if (!a || objs_add(a, &stored.members, &d->members.items[i]) < 0)
            return;
    task_values_store(n->tmpl->all->tr, storage_name(n, kind), &stored_list_schema, &stored);
}

void template_dep_restore_list(struct template_dep *n)
{
    cleanup_arena struct arena *a = is_list(n) ? arena_new(0) : NULL;
    struct template_watch *w = template_key_watch(&n->user);
    char kind[KIND_SIZE];
    const struct stored_list *stored =
        a ? task_values_load(n->tmpl->all->tr, storage_name(n, kind), &stored_list_schema, a)
          : NULL;
    if (!stored)
        return;
    n->length = (uint32_t)stored->length;
    if (!template_key_value(&n->user).p)
        w->length = MAX(w->length, n->length);
    if (!stored->restarted_at || !(n->damping = malloc(sizeof(*n->damping))))
        return;
    *n->damping =
        (struct damping){stored->restarted_at, stored->disrupted_at, stored->lists_reader};
    OBJS_FOR (const struct damped_member, m, stored->members)
        (void)vec_push(&n->damping->members, *m);
}

void template_dep_forget_list(struct template_dep *n)
{
    char kind[KIND_SIZE];
    if (is_list(n) && !n->tmpl->all->tr->ctx->env->stopping)
        task_values_remove(n->tmpl->all->tr, storage_name(n, kind));
    n->damping = damping_free(n->damping);
}

/* ---- restart loops ---- */

/* Instances of both providers have their allocation's ID in the value. */
static void update_damping(struct template_dep *n)
{
    const struct task_runner *tr = n->tmpl->all->tr;
    const struct str json = template_key_value(&n->user);
    struct damping *d = n->damping;
    if ((tr->task->shutdown_delay && tr->task->services.n) ||
        tr->ctx->unlisted_at > d->restarted_at)
        d->disrupted_at = d->restarted_at;
    d->lists_reader |= json.p && memmem(json.p, json.n, UUID_Z(&tr->ctx->id), UUID_TEXT_LEN);
    damping_update(d, template_key_members(&n->user), now_mono());
}

void task_template_restarts_task(struct task_template *tpl)
{
    struct task_runner *tr = tpl->all->tr;
    list_for_each (it, &tpl->deps) {
        struct template_dep *n = list_item(it, struct template_dep, node);
        if (!is_list(n) || !group_has_services(tr->ctx->group))
            continue;
        tr->keeps_services |= n->is_unannounced && !tr->task->shutdown_delay;
        if (!n->damping && !(n->damping = calloc(1, sizeof(*n->damping))))
            continue;
        update_damping(n);
        if (!n->damping->restarted_at)
            damping_rendered(n->damping);
        n->damping->restarted_at = now_mono();
        store_list(n);
    }
}

void template_dep_changed(struct template_dep *n)
{
    n->has_changed = true;
    if (!n->damping)
        return;
    if (now_mono() - n->damping->restarted_at > DAMPING_MEMORY)
        n->damping = damping_free(n->damping);
    else
        update_damping(n);
    store_list(n);
}

void template_dep_rendered(struct template_dep *n)
{
    const uint32_t old_length = n->length;
    if (!n->has_changed)
        return;
    n->has_changed = false;
    n->is_unannounced = true;
    n->length = template_key_watch(&n->user)->length;
    if (n->damping)
        damping_rendered(n->damping);
    if (n->damping || n->length != old_length)
        store_list(n);
}

static bool awaits_a_name(const struct task_template *tpl)
{
    list_for_each (it, &tpl->deps) {
        const struct template_dep *n = list_item(it, struct template_dep, node);
        if (n->damping && key_lists_names(template_key_name(&n->user)) &&
            damping_deadline(n->damping) < INT64_MAX)
            return true;
    }
    return false;
}

/* A template that ranges over all services drops the list of one that is gone, with its history. So
 * the list of names decides for those that have become empty, and for its own. */
nsec_t task_template_held_until(const struct task_template *tpl)
{
    nsec_t until = INT64_MAX;
    if (!tpl->first_change || !tpl->marks.output || tpl->has_new_lease)
        return 0;
    const bool skips_empty = awaits_a_name(tpl);
    for (const struct list *it = tpl->deps.next; until && it != &tpl->deps; it = it->next) {
        const struct template_dep *n = list_item(it, struct template_dep, node);
        const bool is_skipped = skips_empty && n->damping &&
                                !key_lists_names(template_key_name(&n->user)) &&
                                (!template_key_members(&n->user)->n || n->damping->lists_reader);
        if (n->has_changed && !is_skipped)
            until = MIN(until, n->damping ? damping_deadline(n->damping) : 0);
    }
    return until > now_mono() && until < INT64_MAX ? until : 0;
}

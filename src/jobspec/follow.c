// SPDX-License-Identifier: Apache-2.0
#include "jobspec/follow.h"

#include <errno.h>

#include "base/name.h"
#include "model/checksum.h"
#include "model/release.h"

/* The entry of `follows` with this suffix lists the variables that a field must never follow. */
#define HIDDEN_SUFFIX " except"

struct resolver {
    struct arena *a;
    const struct follow_values *v;
    struct smap known;   /* The job's previous `follows`. */
    struct smap follows; /* Its new `follows`. */
    struct strs *errors;
    const char *task;
    bool stored;     /* A stored job is being refreshed, so only changes count. */
    uint64_t since;  /* The stored job's follows_index. */
    uint64_t newest; /* The highest modify index of the variables that have been read. */
    bool changed;
    size_t n_paths; /* The number of references seen so far. */
};

static struct str trimmed(struct str s)
{
    while (s.n && s.p[0] == ' ') {
        s.p++;
        s.n--;
    }
    while (s.n && s.p[s.n - 1] == ' ')
        s.n--;
    return s;
}

/* Finds the next reference: for "a {{ b }} c", `*ret_path` is "b". Returns false if there is none,
 * with the whole text in `*ret_before`. */
static bool next_part(struct str *text, struct str *ret_before, struct str *ret_path)
{
    const char *open = memmem(text->p, text->n, "{{", 2), *end = text->p + text->n;
    const char *close = open ? memmem(open, (size_t)(end - open), "}}", 2) : NULL;
    *ret_before = close ? str_n(text->p, (size_t)(open - text->p)) : *text;
    *ret_path = close ? trimmed(str_n(open + 2, (size_t)(close - open - 2))) : str_n("", 0);
    *text = close ? str_n(close + 2, (size_t)(end - close - 2)) : str_n(end, 0);
    return close;
}

/* Returns whether `text` could result from substituting some values in `written`. */
static bool matches_pattern(const char *written, const char *text)
{
    struct str left = str_of(written), before, path;
    const char *p = text;
    bool first = true, more = true;
    while (more) {
        more = next_part(&left, &before, &path);
        const char *at = first  ? p
                         : more ? memmem(p, strlen(p), before.p, before.n)
                                : p + strlen(p) - MIN(before.n, strlen(p));
        if (!at || strncmp(at, before.p, before.n) != 0 || (!more && at[before.n]))
            return false;
        p = at + before.n;
        first = false;
    }
    return true;
}

static int report_unresolved(const struct resolver *l, const char *field, const char *path,
                             const char *why)
{
    const char *text = why ? arena_printf(l->a, "task \"%s\": %s: %s", l->task, field, why)
                           : arena_printf(l->a, "task \"%s\": %s: there is no variable \"%s\"",
                                          l->task, field, path);
    return text ? strs_add(l->a, l->errors, text) : -ENOMEM;
}

/* Sets `*ret` to the substituted text. Leaves it NULL if a value is missing or none has changed.
 * Returns 0 or -ENOMEM. */
static int substitute_values(struct resolver *l, const char *field, const char *written,
                             const char *hidden, const char **ret)
{
    cleanup_buf struct buf b = {0};
    struct str left = str_of(written), before, path;
    bool whole = true, changed = !l->stored;
    while (next_part(&left, &before, &path)) {
        const char *name = arena_str(l->a, path), *why = NULL;
        uint64_t index = 0;
        const char *value = name ? l->v->find(l->v->ctx, l->a, name, hidden, &index, &why) : NULL;
        if (!name || (!value && !l->stored && report_unresolved(l, field, name, why) < 0))
            return -ENOMEM;
        buf_add_str(&b, before);
        buf_addz(&b, nonull(value));
        changed |= index > l->since;
        l->newest = MAX(l->newest, index);
        whole &= value != NULL;
    }
    buf_add_str(&b, before);
    /* Such a text would later be taken for one that the submitter has written. */
    left = str_n(nonull(b.p), b.n);
    if (whole && next_part(&left, &before, &path))
        return l->stored
                   ? 0
                   : report_unresolved(l, field, NULL, "a value may not name another variable");
    if (whole && changed && !b.failed)
        *ret = arena_strndup(l->a, nonull(b.p), b.n);
    return b.failed || (whole && changed && !*ret) ? -ENOMEM : 0;
}

/* Returns the `hidden` of follow_values.find for a submitted text, or NULL if memory is short. */
static const char *list_unreadable(const struct resolver *l, const char *written)
{
    cleanup_buf struct buf b = {0};
    struct str left = str_of(written), before, path;
    while (next_part(&left, &before, &path)) {
        const char *name = arena_str(l->a, path);
        const char *hidden = name ? l->v->unreadable(l->v->ctx, l->a, name) : NULL;
        b.failed |= !name;
        if (hidden)
            buf_printf(&b, "%s%s ", b.n ? "" : " ", hidden);
    }
    return b.failed ? NULL : arena_strndup(l->a, nonull(b.p), b.n);
}

static size_t count_paths(const char *written)
{
    struct str left = str_of(written), before, path;
    size_t n = 0;
    while (next_part(&left, &before, &path))
        n++;
    return n;
}

/* `text` points to the job's image, or to the source, an option or a header of an artifact. */
static int resolve_field(struct resolver *l, const char *field, const char **text)
{
    const char *key = arena_printf(l->a, "%s %s", l->task, field), *value = NULL;
    const char *known = key ? smap_get(&l->known, key) : NULL;
    bool fresh = !l->stored && text_awaits_value(*text);
    if (!key)
        return -ENOMEM;
    if (!fresh && (!known || !matches_pattern(known, *text)))
        return 0;
    const char *written = fresh ? *text : known;
    const size_t earlier = l->n_paths;
    l->n_paths += count_paths(written);
    if (fresh && l->n_paths > FOLLOW_PATHS_MAX)
        return earlier > FOLLOW_PATHS_MAX
                   ? 0
                   : report_unresolved(l, field, NULL,
                                       "the job names variables too often (the limit is 1000)");
    const char *hidden_key = arena_printf(l->a, "%s" HIDDEN_SUFFIX, key);
    const char *hidden = !hidden_key ? NULL
                         : fresh     ? list_unreadable(l, written)
                                     : nonull(smap_get(&l->known, hidden_key));
    if (!hidden || (*hidden && smap_set(l->a, &l->follows, hidden_key, hidden) < 0))
        return -ENOMEM;
    /* A job that goes back to an older version keeps that until the next change. */
    int r = fresh || (l->stored && l->n_paths <= FOLLOW_PATHS_MAX)
                ? substitute_values(l, field, written, hidden, &value)
                : 0;
    if (r == 0 && value && !streq(value, *text)) {
        *text = value;
        l->changed = true;
    }
    return r < 0 ? r : smap_set(l->a, &l->follows, key, written);
}

static int resolve_image(struct resolver *l, struct task *t)
{
    const struct val *image = task_followed_image(t);
    if (!image)
        return 0;
    const char *text = image->s.p;
    int r = resolve_field(l, "image", &text);
    if (r < 0 || text == image->s.p)
        return r;
    struct val_entry *all =
        arena_memdup(l->a, t->config.map.entries, t->config.map.n * sizeof(*all));
    if (!all)
        return -ENOMEM;
    all[(const struct val_entry *)((const char *)image - offsetof(struct val_entry, value)) -
        t->config.map.entries]
        .value = val_str(str_of(text));
    t->config.map.entries = all;
    return 0;
}

/* Returns whether all braces in the text have the form {{ a/b }}. The result must not depend on the
 * variables or the submitter. Otherwise a user could store a reference as literal text, and have it
 * expanded when somebody with more permissions reverts the job. */
static bool has_only_nested_paths(const char *written)
{
    struct str left = str_of(written), before, path;
    while (next_part(&left, &before, &path))
        if (!name_has_only(path, "-_~/") || !memchr(path.p, '/', path.n))
            return false;
    return true;
}

/* Resolves the options or the headers of an artifact. With `may_be_literal`, a value with other
 * braces is left as it is. The quotes keep a field from ending in HIDDEN_SUFFIX. */
static int resolve_values(struct resolver *l, const char *prefix, struct smap *values,
                          bool may_be_literal)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < values->n; i++) {
        struct skv *item = &values->items[i];
        const bool has_braces = text_awaits_value(item->value);
        if (!item->value || (!has_braces && !l->known.n) ||
            (has_braces && may_be_literal && !has_only_nested_paths(item->value)))
            continue;
        const char *field = prefix ? arena_printf(l->a, "%s \"%s\"", prefix, item->key) : NULL;
        r = field ? resolve_field(l, field, &item->value) : -ENOMEM;
    }
    return r;
}

/* Unlike a URL, a header can have braces of its own, as in a template for the server. */
static int resolve_artifact(struct resolver *l, size_t number, struct artifact *x)
{
    const char *field = arena_printf(l->a, "artifact %zu", number);
    const size_t earlier = l->n_paths;
    int r = !field ? -ENOMEM : x->source ? resolve_field(l, field, &x->source) : 0;
    if (r == 0 && x->options.n)
        r = resolve_values(l, arena_printf(l->a, "%s option", field), &x->options, false);
    if (r == 0 && x->headers.n)
        r = resolve_values(l, arena_printf(l->a, "%s header", field), &x->headers,
                           l->n_paths == earlier);
    return r;
}

static int resolve_part(struct resolver *l, struct task *t, size_t part)
{
    return part ? resolve_artifact(l, part, t->artifacts.items[part - 1]) : resolve_image(l, t);
}

/* --- reverted releases --- */

/* Returns the digest of the release that the variables name now, or NULL if memory is short. */
static const char *offered_digest(const struct resolver *l, const struct task *t, size_t part,
                                  uint64_t *ret_newest)
{
    struct resolver probe = {
        .a = l->a, .v = l->v, .known = l->known, .task = l->task, .stored = true};
    struct artifact *x =
        part ? model_copy(&artifact_schema, l->a, t->artifacts.items[part - 1]) : NULL;
    struct task copy = *t;
    if (part && !x)
        return NULL;
    copy.artifacts = (struct objs){(void *[]){x}, 1};
    if ((x ? resolve_artifact(&probe, part, x) : resolve_image(&probe, &copy)) < 0)
        return NULL;
    *ret_newest = probe.newest;
    return release_digest(l->a, &copy, x != NULL);
}

/* A variable is also written when another item changes, so its index does not prove that a reverted
 * release is wanted again. The part stays as it is until the variables have named another one. */
static int refresh_reverted_part(struct resolver *l, struct task *t, size_t part,
                                 const char **reverted)
{
    const uint64_t since = l->since;
    uint64_t newest;
    const char *offered = offered_digest(l, t, part, &newest);
    if (!offered)
        return -ENOMEM;
    if (streq(offered, *reverted) || newest <= since)
        l->since = UINT64_MAX;
    const int r = resolve_part(l, t, part);
    if (l->since != UINT64_MAX) {
        /* A text whose variable was not written still holds a reverted value back. */
        *reverted = streq(offered, release_digest(l->a, t, part)) ? NULL : offered;
        l->changed = true;
    }
    l->since = since;
    return r;
}

static int resolve_task(struct resolver *l, const struct task_group *g, struct task *t)
{
    l->task = arena_printf(l->a, "%s/%s", g->name, t->name);
    int r = l->task ? 0 : -ENOMEM;
    for (size_t part = 0; r == 0 && part <= t->artifacts.n; part++) {
        const char *key = l->known.n ? release_key(l->a, l->task, part) : "";
        const char *reverted = key ? smap_get(&l->known, key) : NULL;
        r = !key                    ? -ENOMEM
            : reverted && l->stored ? refresh_reverted_part(l, t, part, &reverted)
                                    : resolve_part(l, t, part);
        if (r == 0 && reverted)
            r = smap_set(l->a, &l->follows, key, reverted);
    }
    return r;
}

static const char *find_offer(void *ctx, const char *task_name, const struct task *t, size_t part)
{
    struct resolver *l = ctx;
    uint64_t newest;
    l->task = task_name;
    return offered_digest(l, t, part, &newest);
}

int follow_note_revert(struct arena *a, struct job *j, const struct job *undone,
                       const struct follow_values *v)
{
    struct resolver l = {.a = a, .v = v, .known = j->follows};
    return job_note_reverted_releases(a, j, undone, &(struct release_offers){find_offer, &l});
}

/* --- jobs --- */

static int resolve_job(struct resolver *l, struct job *j)
{
    int r = 0;
    l->known = j->follows;
    OBJS_FOR (struct task_group, g, j->task_groups)
        OBJS_FOR (struct task, t, g->tasks)
            r = r < 0 ? r : resolve_task(l, g, t);
    j->follows = l->follows;
    j->follows_index = l->follows.n ? l->v->index : 0;
    return r;
}

static bool any_awaits_value(const struct smap *values)
{
    for (size_t i = 0; i < values->n; i++)
        if (text_awaits_value(values->items[i].value))
            return true;
    return false;
}

bool follow_reads_variables(const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks) {
            const struct val *image = task_followed_image(t);
            if (image && text_awaits_value(image->s.p))
                return true;
            OBJS_FOR (const struct artifact, x, t->artifacts)
                if (text_awaits_value(x->source) || any_awaits_value(&x->options) ||
                    any_awaits_value(&x->headers))
                    return true;
        }
    return false;
}

int follow_each_new_path(struct arena *a, const struct job *j, const struct job *current,
                         int (*visit)(void *ctx, const char *path, const char *hidden), void *ctx)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < j->follows.n; i++) {
        const struct skv *field = &j->follows.items[i];
        const char *hidden_key = arena_printf(a, "%s" HIDDEN_SUFFIX, field->key);
        if (!hidden_key)
            return -ENOMEM;
        const char *hidden = nonull(smap_get(&j->follows, hidden_key));
        if (has_suffix(field->key, HIDDEN_SUFFIX) ||
            (current && streq(smap_get(&current->follows, field->key), field->value) &&
             streq(nonull(smap_get(&current->follows, hidden_key)), hidden)))
            continue;
        struct str left = str_of(nonull(field->value)), before, path;
        while (r == 0 && next_part(&left, &before, &path)) {
            const char *name = arena_str(a, path);
            r = name ? visit(ctx, name, hidden) : -ENOMEM;
        }
    }
    return r;
}

int follow_check_checksums(const struct job *j, struct err *err)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            OBJS_FOR (const struct artifact, x, t->artifacts) {
                const char *text = smap_get(&x->options, "checksum");
                struct checksum parsed;
                if (text && !strstr(text, "${") && checksum_parse(str_of(text), &parsed, err) < 0)
                    return -EINVAL;
            }
    return 0;
}

int follow_resolve(struct arena *a, struct job *j, const struct follow_values *v,
                   struct strs *errors)
{
    struct resolver l = {.a = a, .v = v, .errors = errors};
    return resolve_job(&l, j);
}

int follow_refresh(struct arena *a, const struct job *j, const struct follow_values *v,
                   struct job **ret)
{
    struct resolver l = {.a = a, .v = v, .stored = true, .since = j->follows_index};
    struct job *copy = model_copy(&job_schema, a, j);
    int r = copy ? resolve_job(&l, copy) : -ENOMEM;
    *ret = r == 0 && l.changed ? copy : NULL;
    return r;
}

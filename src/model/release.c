// SPDX-License-Identifier: Apache-2.0
#include "model/release.h"

#include <errno.h>

#include "base/hash.h"

#define REVERTED_SUFFIX " reverted"

const struct val *task_followed_image(const struct task *t)
{
    const struct val *image = val_get(t->config, str_of("image"));
    return list_has("docker, podman", nonull(t->driver)) && image && image->type == VAL_STR ? image
                                                                                            : NULL;
}

static uint64_t add_text(uint64_t digest, const char *text)
{
    return hash_bytes(nonull(text), strlen(nonull(text)), digest);
}

static uint64_t add_values(uint64_t digest, const struct smap *values)
{
    for (size_t i = 0; i < values->n; i++)
        digest = add_text(digest, values->items[i].value);
    return digest;
}

const char *release_digest(struct arena *a, const struct task *t, size_t part)
{
    const struct val *image = task_followed_image(t);
    const struct artifact *x = part ? t->artifacts.items[part - 1] : NULL;
    const uint64_t digest =
        x ? add_values(add_values(add_text(0, x->source), &x->options), &x->headers)
          : add_text(0, image ? image->s.p : NULL);
    return arena_printf(a, "%016llx", (unsigned long long)digest);
}

const char *release_key(struct arena *a, const char *task_name, size_t part)
{
    return part ? arena_printf(a, "%s artifact %zu" REVERTED_SUFFIX, task_name, part)
                : arena_printf(a, "%s image" REVERTED_SUFFIX, task_name);
}

/* Returns whether the part with this release_key() follows a variable. */
static bool has_references(const struct job *j, const char *key)
{
    const size_t length = strlen(key) - strlen(REVERTED_SUFFIX);
    for (size_t i = 0; i < j->follows.n; i++) {
        const char *other = j->follows.items[i].key;
        if (strncmp(other, key, length) == 0 && (!other[length] || other[length] == ' '))
            return true;
    }
    return false;
}

static bool has_references_of(const struct job *j, const struct job *other)
{
    for (size_t i = 0; i < other->follows.n; i++) {
        const struct skv *entry = &other->follows.items[i];
        if (!has_suffix(entry->key, REVERTED_SUFFIX) &&
            !streq(smap_get(&j->follows, entry->key), entry->value))
            return false;
    }
    return true;
}

int job_adopt_reverted_releases(struct arena *a, struct job *j, const struct job *stored)
{
    struct smap copy = {0};
    if (!stored || !has_references_of(j, stored) || !has_references_of(stored, j))
        return 0;
    for (size_t i = 0; i < stored->follows.n; i++) {
        const char *key = arena_strdup(a, stored->follows.items[i].key);
        const char *value = arena_strdup(a, nonull(stored->follows.items[i].value));
        if (!key || !value || smap_set(a, &copy, key, value) < 0)
            return -ENOMEM;
    }
    j->follows = copy;
    return 0;
}

struct revert {
    struct arena *a;
    const struct job *restored, *undone;
    const struct release_offers *offers;
    struct smap follows; /* The result. */
};

static int note_part(struct revert *v, const char *name, const struct task *t,
                     const struct task *undone, size_t part)
{
    const char *key = release_key(v->a, name, part), *own = release_digest(v->a, t, part);
    const char *reverted = NULL;
    if (!key || !own)
        return -ENOMEM;
    if (!has_references(v->restored, key))
        return 0;
    if (undone && part <= undone->artifacts.n && has_references(v->undone, key)) {
        reverted = release_digest(v->a, undone, part);
        const char *offered = v->offers ? v->offers->find(v->offers->ctx, name, t, part) : reverted;
        if (!reverted || !offered)
            return -ENOMEM;
        if (streq(reverted, own) || !streq(reverted, offered))
            reverted = smap_get(&v->undone->follows, key);
    }
    reverted = reverted ?: smap_get(&v->restored->follows, key);
    return !reverted || streq(own, reverted) ? 0 : smap_set(v->a, &v->follows, key, reverted);
}

int job_note_reverted_releases(struct arena *a, struct job *j, const struct job *undone,
                               const struct release_offers *offers)
{
    struct revert v = {a, j, undone, offers};
    int r = 0;
    if (!j->follows.n)
        return 0;
    for (size_t i = 0; r == 0 && i < j->follows.n; i++)
        if (!has_suffix(j->follows.items[i].key, REVERTED_SUFFIX))
            r = smap_set(a, &v.follows, j->follows.items[i].key, j->follows.items[i].value);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const struct task_group *undone_group = job_find_group(undone, g->name);
        OBJS_FOR (const struct task, t, g->tasks) {
            const struct task *other = undone_group ? group_find_task(undone_group, t->name) : NULL;
            const char *name = arena_printf(a, "%s/%s", g->name, t->name);
            for (size_t part = 0; r == 0 && part <= t->artifacts.n; part++)
                r = name ? note_part(&v, name, t, other, part) : -ENOMEM;
        }
    }
    j->follows = v.follows;
    return r;
}

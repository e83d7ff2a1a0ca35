// SPDX-License-Identifier: Apache-2.0
#include "state/alloc_record.h"

#include "base/arena_sealed.h"

struct placement {
    struct obj obj;
    size_t bytes;     /* This struct begins a sealed arena of that size. */
    struct obj *held; /* It is the job, or the placement that owns the shared parts. */
    struct allocated_resources *resources;
    struct alloc_metric *metrics;
};

_Static_assert(sizeof(struct placement) <= ARENA_HEADER, "It must fit into the header.");

static void placement_destroy(struct obj *o)
{
    struct placement *p = container_of(o, struct placement, obj);
    obj_unref(p->held);
    free(p);
}

static const struct obj_type placement_type = {"placement", placement_destroy};

/* A record that was read from a snapshot is in one piece, and holds its job directly. */
static struct placement *as_placement(struct obj *o)
{
    return o && o->type == &placement_type ? container_of(o, struct placement, obj) : NULL;
}

static void *copy_part(const struct schema *s, struct arena *a, const void *part)
{
    void *copy = part ? model_copy(s, a, part) : NULL;
    if (part && !copy)
        abort();
    return copy;
}

/* The metrics of allocations that are placed together often differ only in their scores. */
static struct alloc_metric *copy_metrics(struct arena *a, const struct alloc_metric *from,
                                         const struct alloc_metric *of_sibling)
{
    if (!from || !of_sibling)
        return copy_part(&alloc_metric_schema, a, from);
    struct alloc_metric shared = *of_sibling, own = {.score_meta = from->score_meta};
    shared.score_meta = from->score_meta;
    if (!model_equal(&alloc_metric_schema, &shared, from, true))
        return copy_part(&alloc_metric_schema, a, from);
    struct alloc_metric *copy = copy_part(&alloc_metric_schema, a, &own);
    shared.score_meta = copy->score_meta;
    *copy = shared;
    return copy;
}

static struct placement copy_parts(struct arena *a, const struct allocation *from,
                                   const struct placement *sibling)
{
    struct placement p = {.bytes = arena_bytes(a)};
    p.metrics = copy_metrics(a, from->metrics, sibling ? sibling->metrics : NULL);
    p.resources =
        sibling ? sibling->resources : copy_part(&allocated_resources_schema, a, from->resources);
    return p;
}

static bool has_resources_of(const struct placement *p, const struct allocation *a)
{
    return p && model_equal(&allocated_resources_schema, p->resources, a->resources, true);
}

static void free_spare_arenas(struct placement_batch *b)
{
    while (b->n_spare)
        arena_free(b->spare[--b->n_spare]);
    b->n_used = 0;
}

/* A pending record is soon replaced by a larger one. Between two placements it would leave a hole
 * that nothing fills, so placements of the same size are allocated in runs. */
static struct arena *next_arena(struct placement_batch *b, size_t size)
{
    if (size != b->size)
        free_spare_arenas(b);
    b->size = size;
    b->n_used++;
    for (size_t n = b->n_spare ? 0 : MIN(b->n_used, ARRAY_LEN(b->spare)); n; n--)
        if (!(b->spare[b->n_spare++] = arena_new_exact(size)))
            abort();
    return b->spare[--b->n_spare];
}

void placement_batch_end(struct placement_batch *b)
{
    free_spare_arenas(b);
    b->last = obj_unref(b->last);
}

static struct placement *placement_new(struct state *st, const struct allocation *from,
                                       struct obj *job)
{
    struct placement *sibling = as_placement(st->placements.last);
    if (sibling && (sibling->held != job || !has_resources_of(sibling, from)))
        sibling = NULL;
    arena_reset(st->scratch);
    copy_parts(st->scratch, from, sibling);
    struct arena *a = next_arena(&st->placements, arena_used(st->scratch));
    const struct placement parts = copy_parts(a, from, sibling);
    struct placement *p = memcpy(arena_seal(a), &parts, sizeof(parts));
    obj_init(&p->obj, &placement_type);
    p->held = obj_ref(sibling ? &sibling->obj : job);
    st->bytes_written += p->bytes;
    if (!sibling) {
        obj_unref(st->placements.last);
        st->placements.last = obj_ref(&p->obj);
    }
    return p;
}

struct record *alloc_record_new(struct state *st, const struct allocation *given,
                                const struct allocation *old, const struct job *job)
{
    struct placement *p = old && old->job == job ? as_placement(record_of_data(old)->held) : NULL;
    if (has_resources_of(p, given) &&
        model_equal(&alloc_metric_schema, p->metrics, given->metrics, true))
        obj_ref(&p->obj);
    else
        p = placement_new(st, given, &record_of_data(job)->obj);
    struct allocation own = *given;
    own.resources = NULL;
    own.metrics = NULL;
    own.ns = streq(given->ns, job->ns) ? NULL : given->ns;
    own.job_id = streq(given->job_id, job->id) ? NULL : given->job_id;
    struct record *r = record_new_sealed(st->scratch, &allocation_schema, &own);
    struct allocation *a = r->data;
    r->held = &p->obj;
    a->job = (struct job *)(uintptr_t)job;
    a->resources = p->resources;
    a->metrics = p->metrics;
    a->ns = a->ns ?: job->ns;
    a->job_id = a->job_id ?: job->id;
    return r;
}

size_t record_placement_bytes(const struct record *r)
{
    const struct placement *p = as_placement(r->held);
    return p ? p->bytes : 0;
}

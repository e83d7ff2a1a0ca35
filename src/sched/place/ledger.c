// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "model/preemption.h"
#include "model/resize.h"
#include "sched/place/ledger_impl.h"
#include "sched/sched.h"

enum { JOB_KEY_SIZE = 512 };

struct claim {
    struct uuid id;       /* of the allocation */
    enum claim_kind kind; /* A growth has only `slot`, `use`, `planned` and `receipts`. */
    bool unstarted;
    uint32_t slot;
    struct members *job;
    uint16_t group;
    struct capacity use;
    struct allocated_resources *planned; /* It is a copy of resize_request.planned in `arena`. */
    struct arena *arena;
    int64_t priority;
    struct uuids awaited; /* The placement waits for these, which begin with its victims. */
    size_t n_victims;
    held_items items;
    void *receipts[N_COUNTABLES];
};

struct ledger *ledger_new(void)
{
    return calloc(1, sizeof(struct ledger));
}

static void claim_free(struct claim *c)
{
    if (!c)
        return;
    vec_free(&c->items);
    free(c->awaited.items);
    arena_free(c->arena);
    for (size_t i = 0; i < N_COUNTABLES; i++)
        free(c->receipts[i]);
    free(c);
}

static void slot_drop_sets(struct ledger *l, size_t slot)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->clear_slot)
            countables[i]->clear_slot(l, (uint32_t)slot);
}

struct ledger *ledger_free(struct ledger *l)
{
    if (!l)
        return NULL;
    for (size_t i = 0; i < l->n; i++)
        slot_drop_sets(l, i);
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->jobs, &i));)
        members_free(s->value);
    for (size_t i = 0; (s = map_next(&l->claims, &i));)
        claim_free(s->value);
    for (size_t i = 0; (s = map_next(&l->holds, &i));) {
        claim_free(((struct hold *)s->value)->parts[0]);
        claim_free(((struct hold *)s->value)->parts[1]);
    }
    map_free_with_values(&l->by_id);
    map_free_with_values(&l->classes);
    map_free_with_values(&l->holds);
    map_free(&l->jobs);
    map_free(&l->claims);
    map_free(&l->used_holds);
    for (size_t i = 0; i < N_COUNTABLES; i++) {
        if (countables[i]->clear)
            countables[i]->clear(l);
        free(l->rows[i]);
    }
    vec_free(&l->scratch_items);
    residents_untrack(&l->residents);
    map_free_with_values(&l->residents.promised);
    vec_free(&l->free_slots);
    vec_free(&l->class_list);
    void *arrays[] = {l->cap_cpu,    l->cap_mem,  l->cap_disk, l->used_cpu,  l->used_mem,
                      l->used_disk,  l->rcpu,     l->rmem,     l->unstarted, l->class_id,
                      l->ready,      l->refs,     l->ids,      l->nodes,     l->allocs,
                      l->max_allocs, l->stopping, l->pressured};
    for (size_t i = 0; i < ARRAY_LEN(arrays); i++)
        free(arrays[i]);
    free(l);
    return NULL;
}

int ledger_widen(void *pp, size_t n, size_t cap, size_t size)
{
    void *old, *fresh = aligned_alloc(64, (cap * size + 63) & ~(size_t)63);
    memcpy(&old, pp, sizeof(old));
    if (!fresh)
        return -ENOMEM;
    memset(fresh, 0, cap * size);
    if (n)
        memcpy(fresh, old, n * size);
    free(old);
    memcpy(pp, &fresh, sizeof(fresh));
    return 0; // cppcheck-suppress memleak ; *pp owns it now
}

static void set_allocs(struct ledger *l, size_t i, int32_t n, int32_t max)
{
    size_t was = ledger_is_crowded(l, (uint32_t)i, 0);
    l->allocs[i] = n;
    l->max_allocs[i] = max;
    l->n_exhausted[COUNTABLE_ALLOCS] += ledger_is_crowded(l, (uint32_t)i, 0) - was;
}

static void slot_clear(struct ledger *l, size_t i)
{
    set_allocs(l, i, l->allocs[i], 0);
    l->cap_cpu[i] = l->cap_mem[i] = l->cap_disk[i] = -1;
    l->rcpu[i] = l->rmem[i] = 0;
    l->ready[i] = 0;
    l->nodes[i] = NULL;
}

static int ledger_grow(struct ledger *l)
{
    /* The placer's loops run over all slots, so few of them are spare. */
    const size_t n = l->n, cap = l->cap + (l->cap / 16 | 63) + 1;
#define WIDEN(array) ledger_widen(&l->array, n, cap, sizeof(*l->array))
    if (WIDEN(cap_cpu) < 0 || WIDEN(cap_mem) < 0 || WIDEN(cap_disk) < 0 || WIDEN(used_cpu) < 0 ||
        WIDEN(used_mem) < 0 || WIDEN(used_disk) < 0 || WIDEN(rcpu) < 0 || WIDEN(rmem) < 0 ||
        WIDEN(unstarted) < 0 || WIDEN(class_id) < 0 || WIDEN(ready) < 0 || WIDEN(refs) < 0 ||
        WIDEN(ids) < 0 || WIDEN(nodes) < 0 || WIDEN(allocs) < 0 || WIDEN(max_allocs) < 0 ||
        WIDEN(stopping) < 0 || WIDEN(pressured) < 0)
        return -ENOMEM;
#undef WIDEN
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->slot_size &&
            ledger_widen(&l->rows[i], n, cap, countables[i]->slot_size) < 0)
            return -ENOMEM;
    l->cap = cap;
    for (size_t i = n; i < cap; i++)
        slot_clear(l, i);
    return 0;
}

/* Returns the node's slot, which may be a new one, or SLOT_NONE if memory is short. */
static uint32_t slot_make(struct ledger *l, const struct uuid *id)
{
    const uint32_t known = ledger_slot(l, id);
    if (known != SLOT_NONE)
        return known;
    uint32_t *slot = !l->free_slots.n && l->n == l->cap && ledger_grow(l) < 0
                         ? NULL
                         : map_get_or_create_str(&l->by_id, uuid_key(id), sizeof(*slot));
    if (!slot)
        return SLOT_NONE;
    *slot = l->free_slots.n ? l->free_slots.items[--l->free_slots.n] : (uint32_t)l->n++;
    l->ids[*slot] = *id;
    l->n_absent[id->b[0]]++;
    return *slot;
}

/* A slot goes when neither node nor allocation needs it. */
static int slot_release(struct ledger *l, uint32_t slot)
{
    if (l->nodes[slot] || l->refs[slot])
        return 0;
    if (vec_push(&l->free_slots, slot) < 0)
        return -ENOMEM;
    free(map_del(&l->by_id, uuid_key(&l->ids[slot])));
    l->n_absent[l->ids[slot].b[0]]--;
    slot_drop_sets(l, slot);
    l->used_cpu[slot] = l->used_mem[slot] = l->used_disk[slot] = 0;
    l->unstarted[slot] = 0;
    slot_clear(l, slot);
    return 0;
}

static struct node_class *class_new(struct ledger *l, const char *text, struct str digest)
{
    cleanup_free struct node_class *c = malloc(sizeof(*c) + strlen(text) + 1);
    size_t i = l->class_list.n;
    if (!c || vec_reserve(&l->class_list, i + 1) < 0 ||
        map_put(&l->classes, str_n(memcpy(c->digest, digest.p, digest.n), digest.n), c, NULL) < 0)
        return NULL;
    strcpy(c->text, text);
    c->id = (uint32_t)l->class_list.n++;
    for (; i > 0 && strcmp(l->class_list.items[i - 1]->text, text) > 0; i--)
        l->class_list.items[i] = l->class_list.items[i - 1];
    return l->class_list.items[i] = take_ptr(c);
}

/* Frees the classes that no node has, and renumbers the others, once most classes are unused. */
static void prune_classes(struct ledger *l)
{
    enum { SPARE_CLASSES = 16 };
    const size_t n_classes = l->class_list.n;
    if (n_classes <= 2 * l->n_nodes + SPARE_CLASSES)
        return;
    /* This maps an old ID to the new ID plus one, or to zero if the class is unused. */
    cleanup_free uint32_t *new_ids = calloc(n_classes, sizeof(*new_ids));
    if (!new_ids)
        return;
    uint32_t used = 0;
    for (size_t slot = 0; slot < l->n; slot++) {
        uint32_t *id = &l->class_id[slot];
        if (l->nodes[slot] && !new_ids[*id])
            new_ids[*id] = ++used;
        *id = l->nodes[slot] ? new_ids[*id] - 1 : 0;
    }
    l->class_list.n = 0;
    for (size_t i = 0; i < n_classes; i++) {
        struct node_class *c = l->class_list.items[i];
        if (new_ids[c->id]) {
            c->id = new_ids[c->id] - 1;
            l->class_list.items[l->class_list.n++] = c;
        } else {
            free(map_del(&l->classes, str_n((const char *)c->digest, sizeof(c->digest))));
        }
    }
    l->class_epoch++;
}

/* Returns NULL if memory is short. */
static const struct node_class *class_of(struct ledger *l, const struct node *n)
{
    cleanup_arena struct arena *scratch = NULL;
    const char *text = n->computed_class;
    if (isempty(text) && (!(scratch = arena_new(0)) || !(text = node_computed_class(scratch, n))))
        return NULL;
    cleanup_buf struct buf description = {0};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    node_describe_class(n, &description);
    if (description.failed || !SHA256((const unsigned char *)description.p, description.n, digest))
        return NULL;
    const struct str key = str_n((const char *)digest, sizeof(digest));
    return map_get(&l->classes, key) ?: class_new(l, text, key);
}

/* Lists what an allocation has on the slot that no other may have. `r` may be NULL. */
static int list_items(struct ledger *l, uint32_t slot, const struct allocated_resources *r,
                      held_items *out)
{
    out->n = 0;
    for (size_t i = 0; r && i < N_COUNTABLES; i++)
        if (countables[i]->list_items && countables[i]->list_items(l, slot, r, out) < 0)
            return -ENOMEM;
    return 0;
}

/* Counts the items as taken (1) or as given back (-1). Counting what was given back cannot fail. */
static int count_items(struct ledger *l, uint32_t slot, const struct held_item *items, size_t n,
                       int sign)
{
    for (size_t i = 0; i < n; i++)
        if (countables[items[i].row]->count_item(l, slot, items[i], sign) < 0)
            return -ENOMEM;
    return 0;
}

static void set_capacity(struct ledger *l, uint32_t slot, const struct node *n)
{
    struct capacity c = node_capacity(n);
    l->cap_cpu[slot] = ledger_clamp(c.cpu);
    l->cap_mem[slot] = ledger_clamp(c.memory_mb);
    l->cap_disk[slot] = ledger_clamp(c.disk_mb);
    l->rcpu[slot] = c.cpu > 0 ? 1.0f / (float)l->cap_cpu[slot] : 0;
    l->rmem[slot] = c.memory_mb > 0 ? 1.0f / (float)l->cap_mem[slot] : 0;
    l->ready[slot] = node_is_ready(n);
    set_allocs(l, slot, l->allocs[slot], ledger_clamp(n->max_allocs));
}

const struct node *ledger_get_node(const struct ledger *l, const struct uuid *id)
{
    const uint32_t slot = ledger_slot(l, id);
    return slot == SLOT_NONE ? NULL : l->nodes[slot];
}

bool ledger_may_be_absent(const struct ledger *l, const struct uuid *node_id)
{
    return l->n_absent[node_id->b[0]];
}

int ledger_node(struct ledger *l, const struct uuid *id, const struct node *node)
{
    const uint32_t slot = node ? slot_make(l, id) : ledger_slot(l, id);
    const struct node_class *class = NULL;
    if (slot == SLOT_NONE)
        return node ? -ENOMEM : 0;
    prune_classes(l);
    if (node && !l->has_one_class && !(class = class_of(l, node)))
        return -ENOMEM;
    const struct node *old = l->nodes[slot];
    l->n_pressured -= l->pressured[slot];
    l->pressured[slot] = node && smap_get(&node->attributes, NODE_PRESSURE_ATTRIBUTE);
    l->n_pressured += l->pressured[slot];
    l->n_absent[id->b[0]] += (old && !node_is_away(old)) - (node && !node_is_away(node));
    l->n_nodes += (node != NULL) - (size_t)(old != NULL);
    if (node) {
        l->nodes[slot] = node;
        l->class_id[slot] = class ? class->id : 0;
        set_capacity(l, slot, node);
    } else {
        slot_clear(l, slot);
    }
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->set_node && countables[i]->set_node(l, slot, old) < 0)
            return -ENOMEM;
    return slot_release(l, slot);
}

static void use_room(struct ledger *l, uint32_t slot, struct capacity u, int sign)
{
    l->used_cpu[slot] += sign * ledger_clamp(u.cpu);
    l->used_mem[slot] += sign * ledger_clamp(u.memory_mb);
    l->used_disk[slot] += sign * ledger_clamp(u.disk_mb);
    set_allocs(l, slot, l->allocs[slot] + sign, l->max_allocs[slot]);
}

static void count_stopping(struct ledger *l, uint32_t slot, struct capacity u, int sign)
{
    l->stopping[slot].cpu += sign * u.cpu;
    l->stopping[slot].memory_mb += sign * u.memory_mb;
    l->stopping[slot].disk_mb += sign * u.disk_mb;
}

/* Returns an empty key if the names are longer than any valid ones. */
static struct str job_key(char key[static JOB_KEY_SIZE], const char *ns, const char *job)
{
    const size_t a = strlen(nonull(ns)) + 1, b = strlen(nonull(job)) + 1;
    if (a + b <= JOB_KEY_SIZE)
        memcpy(mempcpy(key, nonull(ns), a), nonull(job), b);
    return str_n(key, a + b <= JOB_KEY_SIZE ? a + b : 0);
}

struct members *ledger_members(const struct ledger *l, const char *ns, const char *job)
{
    return map_get(&l->jobs, job_key((char[JOB_KEY_SIZE]){}, ns, job));
}

static struct members *job_make(struct ledger *l, const struct allocation *x)
{
    char text[JOB_KEY_SIZE];
    const struct str key = job_key(text, x->ns, x->job_id);
    struct members *m = map_get_or_create_str(&l->jobs, key, offsetof(struct members, name));
    if (m)
        m->name_len = key.n;
    return m;
}

static void job_release(struct ledger *l, struct members *m)
{
    if (!m->total && !m->claims)
        members_free(map_del(&l->jobs, str_n(m->name, m->name_len)));
}

int ledger_add_member(struct ledger *l, const struct allocation *x, uint32_t slot, int sign)
{
    struct members *m = job_make(l, x);
    const int group = m ? members_group(m, x->task_group) : -ENOMEM;
    if (group < 0 || members_add(m, slot, (uint16_t)group, sign) < 0)
        return -ENOMEM;
    l->unstarted[slot] += x->client_status == ALLOC_PENDING ? (float)sign : 0;
    job_release(l, m);
    return 0;
}

/* An allocation that has ended counts too, because its successor may have inherited the items. */
static int count_promises(struct ledger *l, const struct allocation *x, int sign)
{
    if (!x || !alloc_takes_others_resources(x))
        return 0;
    const struct uuids victims = x->preempted_allocations;
    return residents_count_promises(&l->residents, victims, victims.n, sign)
               ?: residents_count_promises(&l->residents, alloc_awaited(x), 0, sign);
}

void ledger_set_snapshot(struct ledger *l, const struct snap *snap)
{
    l->snap = snap;
}

static int add_resident(struct ledger *l, const struct allocation *x)
{
    const uint32_t slot = ledger_slot(l, &x->node_id);
    const struct claim *c = map_get(&l->claims, uuid_key(&x->id));
    if (slot == SLOT_NONE || !alloc_holds_resources(x))
        return 0;
    if (list_items(l, slot, x->resources, &l->scratch_items) < 0 ||
        residents_add(&l->residents, slot, x, ledger_members(l, x->ns, x->job_id),
                      &l->scratch_items) < 0)
        return -ENOMEM;
    if (c && c->kind == CLAIM_STOP)
        residents_set_stop_claimed(&l->residents, &x->id, true);
    return 0;
}

int ledger_track_residents(struct ledger *l, bool on)
{
    struct state_iter it;
    int e = 0;
    if (on == l->residents.are_tracked)
        return 0;
    residents_untrack(&l->residents);
    l->residents.are_tracked = on;
    state_iter_all(&it, l->snap, TABLE_ALLOCS);
    for (const struct allocation *x; on && e == 0 && (x = state_next(&it));)
        e = add_resident(l, x);
    return e;
}

void ledger_count_resident(struct ledger *l, const struct resident *x, int sign)
{
    use_room(l, x->slot, x->use, sign);
    count_items(l, x->slot, x->items, x->n_items, sign);
}

bool ledger_has_claim_up_to(const struct ledger *l, int64_t priority)
{
    struct map_slot *slot;
    for (size_t i = 0; l->claims.n && (slot = map_next(&l->claims, &i));) {
        const struct claim *c = slot->value;
        if (c->kind == CLAIM_PLACEMENT && c->priority <= priority)
            return true;
    }
    return false;
}

static int count_alloc(struct ledger *l, uint32_t slot, const struct allocation *x, int sign)
{
    const struct capacity use = alloc_usage(x->resources);
    held_items *held = &l->scratch_items;
    l->refs[slot] += sign;
    use_room(l, slot, use, sign);
    if (!alloc_is_member(x))
        count_stopping(l, slot, use, sign);
    if (list_items(l, slot, x->resources, held) < 0 ||
        count_items(l, slot, held->items, held->n, sign) < 0)
        return -ENOMEM;
    return alloc_is_member(x) ? ledger_add_member(l, x, slot, sign) : 0;
}

static int add_alloc(struct ledger *l, const struct allocation *x)
{
    if (!alloc_holds_resources(x))
        return 0;
    const uint32_t slot = slot_make(l, &x->node_id);
    if (slot == SLOT_NONE || count_alloc(l, slot, x, 1) < 0)
        return -ENOMEM;
    return l->residents.are_tracked ? add_resident(l, x) : 0;
}

static int drop_alloc(struct ledger *l, const struct allocation *x)
{
    uint32_t slot = ledger_slot(l, &x->node_id);
    if (!alloc_holds_resources(x) || slot == SLOT_NONE)
        return 0;
    residents_remove(&l->residents, &x->id);
    assert(l->refs[slot]);
    return count_alloc(l, slot, x, -1) ?: slot_release(l, slot);
}

static int claim_rows(struct ledger *l, struct claim *c, struct claim_terms terms)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->claim && countables[i]->claim(l, &terms, &c->receipts[i]) < 0)
            return -ENOMEM;
    return 0;
}

static int count_claim(struct ledger *l, const struct claim *c, int sign)
{
    const int joining = c->kind == CLAIM_STOP ? -sign : sign;
    l->refs[c->slot] += sign;
    if (c->kind == CLAIM_GROWTH) {
        l->used_cpu[c->slot] += sign * ledger_clamp(c->use.cpu);
        l->used_mem[c->slot] += sign * ledger_clamp(c->use.memory_mb);
        return 0;
    }
    if (c->kind == CLAIM_STOP)
        count_stopping(l, c->slot, c->use, sign);
    else
        use_room(l, c->slot, c->use, sign);
    l->unstarted[c->slot] += c->unstarted ? (float)joining : 0;
    c->job->claims += sign;
    if (count_items(l, c->slot, c->items.items, c->items.n, sign) < 0)
        return -ENOMEM;
    return c->kind == CLAIM_ROOM ? 0 : members_add(c->job, c->slot, c->group, joining);
}

void ledger_undo_part(struct ledger *l, struct claim *c)
{
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (c->receipts[i])
            countables[i]->unclaim(l, &c->id, c->receipts[i]);
    count_claim(l, c, -1);
    if (c->kind == CLAIM_STOP)
        residents_set_stop_claimed(&l->residents, &c->id, false);
    residents_count_promises(&l->residents, c->awaited, c->n_victims, -1);
    if (c->job)
        job_release(l, c->job);
    slot_release(l, c->slot);
    claim_free(c);
}

static void rebase_growth(struct ledger *l, struct claim *c, const struct allocation *fresh)
{
    if (!c->planned)
        return;
    count_claim(l, c, -1);
    c->use = resources_rebase_resize(c->planned, fresh->resources);
    count_claim(l, c, 1);
}

int ledger_alloc(struct ledger *l, const struct allocation *old, const struct allocation *fresh)
{
    assert(old || fresh);
    const struct uuid *id = &(fresh ?: old)->id;
    struct claim *c = map_get(&l->claims, uuid_key(id));
    const bool stop_again = c && c->kind == CLAIM_STOP && fresh && alloc_is_member(fresh);
    /* A client's report may arrive before the resize, and must not end the claim of its growth. */
    if (c && c->kind == CLAIM_GROWTH && old && fresh && old->job_version == fresh->job_version)
        rebase_growth(l, c, fresh);
    else if (c)
        ledger_release(l, id);
    if (count_promises(l, old, -1) < 0 || (old && drop_alloc(l, old) < 0) ||
        count_promises(l, fresh, 1) < 0 || (fresh && add_alloc(l, fresh) < 0))
        return -ENOMEM;
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (countables[i]->update && countables[i]->update(l, old, fresh) < 0)
            return -ENOMEM;
    int e = stop_again ? ledger_claim_stop(l, fresh) : 0;
    return MIN(e, 0);
}

struct claim *ledger_claim_part(struct ledger *l, const struct allocation *x, enum claim_kind kind)
{
    const uint32_t slot = slot_make(l, &x->node_id);
    struct members *job = job_make(l, x);
    const int group = job ? members_group(job, x->task_group) : -ENOMEM;
    struct claim *c = slot == SLOT_NONE || group < 0 ? NULL : malloc(sizeof(*c));
    if (!c)
        return NULL;
    *c = (struct claim){x->id, kind, x->client_status == ALLOC_PENDING, slot, job, (uint16_t)group};
    if (kind != CLAIM_STOP) {
        c->use = alloc_usage(x->resources);
        if (list_items(l, slot, x->resources, &c->items) < 0) {
            claim_free(c);
            return NULL;
        }
    }
    if (count_claim(l, c, 1) == 0 &&
        (kind == CLAIM_ROOM || claim_rows(l, c, (struct claim_terms){kind, x}) == 0))
        return c;
    ledger_undo_part(l, c);
    return NULL;
}

static struct claim *claim_by_id(struct ledger *l, const struct allocation *x, enum claim_kind kind)
{
    struct claim *c = ledger_claim_part(l, x, kind);
    if (c && map_put(&l->claims, uuid_key(&c->id), c, NULL) < 0)
        ledger_undo_part(l, take_ptr(c));
    return c;
}

static int claim_awaited(struct ledger *l, struct claim *c, const struct allocation *placed)
{
    const struct uuids victims = placed->preempted_allocations, others = alloc_awaited(placed);
    if (!(c->awaited.items = calloc(victims.n + others.n + 1, sizeof(struct uuid))))
        return -ENOMEM;
    for (size_t i = 0; i < victims.n + others.n; i++)
        c->awaited.items[c->awaited.n++] =
            i < victims.n ? victims.items[i] : others.items[i - victims.n];
    c->n_victims = victims.n;
    return residents_count_promises(&l->residents, c->awaited, c->n_victims, 1);
}

int ledger_claim(struct ledger *l, const struct allocation *placed)
{
    if (map_get(&l->claims, uuid_key(&placed->id)))
        return -EEXIST;
    struct claim *c = claim_by_id(l, placed, CLAIM_PLACEMENT);
    if (!c)
        return -ENOMEM;
    c->priority = placed->job->priority;
    return alloc_takes_others_resources(placed) ? claim_awaited(l, c, placed) : 0;
}

int ledger_claim_stop(struct ledger *l, const struct allocation *stopped)
{
    if (!alloc_is_member(stopped) || map_get(&l->claims, uuid_key(&stopped->id)))
        return 0;
    const struct claim *c = claim_by_id(l, stopped, CLAIM_STOP);
    if (!c)
        return -ENOMEM;
    c->job->stops++;
    residents_set_stop_claimed(&l->residents, &stopped->id, true);
    return 1;
}

int ledger_claim_growth(struct ledger *l, const struct resize_request *q)
{
    const uint32_t slot = ledger_slot(l, &q->alloc->node_id);
    if (slot == SLOT_NONE || map_get(&l->claims, uuid_key(&q->alloc->id)))
        return 0;
    struct claim *c = malloc(sizeof(*c));
    if (!c)
        return -ENOMEM;
    *c = (struct claim){.id = q->alloc->id, .kind = CLAIM_GROWTH, .slot = slot, .use = q->growth};
    if (q->planned && (c->arena = arena_new(0)))
        c->planned = model_copy(&allocated_resources_schema, c->arena, q->planned);
    if ((q->planned && !c->planned) || map_put(&l->claims, uuid_key(&c->id), c, NULL) < 0) {
        claim_free(c);
        return -ENOMEM;
    }
    count_claim(l, c, 1);
    return claim_rows(l, c, (struct claim_terms){CLAIM_GROWTH, q->alloc, &q->quota_growth}) ?: 1;
}

void ledger_release(struct ledger *l, const struct uuid *alloc_id)
{
    struct claim *c = map_del(&l->claims, uuid_key(alloc_id));
    if (!c)
        return;
    if (c->kind == CLAIM_STOP)
        c->job->stops--;
    ledger_undo_part(l, c);
    if (l->used_holds.n)
        l->on_claim_released(l, alloc_id);
}

void ledger_release_stops(struct ledger *l, const char *ns, const char *job_id)
{
    const struct members *m = ledger_members(l, ns, job_id);
    struct map_slot *slot;
    /* Releasing its last claim may free `m`, so the loop keeps a count of its own. */
    for (size_t i = 0, left = m ? m->stops : 0; left && (slot = map_next(&l->claims, &i));) {
        const struct claim *c = slot->value;
        const struct uuid id = c->id;
        const bool is_own = c->kind == CLAIM_STOP && c->job == m;
        left -= is_own;
        if (is_own)
            ledger_release(l, &id);
    }
}

void ledger_note_exchange(struct ledger *l, const struct allocation *replaced)
{
    struct claim *c = map_get(&l->claims, uuid_key(&replaced->id));
    const struct resident *x = map_get(&l->residents.by_id, uuid_key(&replaced->id));
    /* It may have been preempted since its evaluation read it, and is then counted already. */
    if (!c || c->kind != CLAIM_STOP || (l->residents.are_tracked && (!x || x->is_stopping)))
        return;
    count_stopping(l, c->slot, c->use, -1);
    c->use = alloc_usage(replaced->resources);
    count_stopping(l, c->slot, c->use, 1);
}

size_t ledger_claims(const struct ledger *l)
{
    return l->claims.n;
}

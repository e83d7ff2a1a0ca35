// SPDX-License-Identifier: Apache-2.0
#include "client/service/alloc_services.h"

#include <errno.h>

#include "base/hash.h"
#include "base/log.h"
#include "client/task/attempt.h"
#include "model/job_services.h"

/* ---- who runs ---- */

static bool answers(const struct task_runner *tr)
{
    return tr && tr->fsm.state == TFS_RUNNING && !tr->fsm.killed && !tr->fsm.triggered;
}

/* A group's service begins once all its main tasks have, and ends with the last of them: a helper
 * that restarts takes nobody away. */
static bool group_answers(const struct alloc_runner *ar)
{
    bool any = false;
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        if (alloc_task_role(tr->task) != ROLE_MAIN)
            continue;
        if (!tr->status.head.started_at)
            return false;
        any |= answers(tr);
    }
    return any;
}

/* `task` is NULL for the services of the group. */
static bool owner_answers(const struct alloc_runner *ar, const char *task)
{
    return !ar->removed && (task ? answers(task_home_find(&ar->home, task)) : group_answers(ar));
}

/* ---- the book of an allocation ---- */

struct service_home service_home_of(const struct alloc_runner *ar, const struct task *task,
                                    const struct task_env *env)
{
    return (struct service_home){
        .alloc = ar->home.alloc,
        .node = ar->home.env->node,
        .task = task,
        .env = env,
        .network = ar->home.network ? &ar->home.network->status : NULL,
    };
}

/* An update in place can make the references of a running task exceed their limit. */
static int add_as_problems(struct arena *a, const struct service_home *h, struct objs *ret)
{
    struct err err;
    const size_t first = ret->n;
    (void)task_env_explain(-E2BIG, &err);
    const char *problem = arena_strdup(a, err.text);
    const int r = problem ? service_instances(a, h, ret) : -ENOMEM;
    for (size_t i = first; i < ret->n; i++)
        ((struct service_instance *)ret->items[i])->problem = problem;
    return r;
}

/* Of the group with NULL. */
static int add_of(struct arena *a, struct alloc_runner *ar, struct task_runner *tr,
                  struct objs *ret)
{
    struct task_env env = {0};
    if (!(tr ? tr->task->services.n : ar->home.group->services.n))
        return 0;
    struct service_home h = service_home_of(ar, tr ? tr->task : NULL, &env);
    int r = task_home_env(&ar->home, tr, a, &env);
    if (r == -E2BIG)
        return add_as_problems(a, &h, ret);
    if (r < 0 && r != -ENOMEM) /* nor can the task start */
        return 0;
    return r < 0 ? r : service_instances(a, &h, ret);
}

static int find_instances(struct arena *a, struct alloc_runner *ar, struct objs *ret)
{
    int r = add_of(a, ar, NULL, ret);
    for (size_t i = 0; r == 0 && i < ar->home.n_tasks; i++)
        r = add_of(a, ar, &ar->home.tasks[i], ret);
    return r;
}

static struct service_entry *find(const struct service_book *b, const char *id)
{
    return b ? map_get(&b->by_id, str_of(id)) : NULL;
}

static int add_entry(struct service_book *b, struct service_entry entry)
{
    struct service_entry *e = &b->entries[b->n++];
    *e = entry;
    return map_put(&b->by_id, str_of(e->is->id), e, NULL);
}

static void say_problem(struct alloc_runner *ar, const struct service_instance *is, size_t others)
{
    cleanup_buf struct buf text = {0};
    buf_printf(&text, "service \"%.200s\" is not registered: %s", is->name, is->problem);
    if (others)
        buf_printf(&text, " (%zu more services are not registered either)", others);
    log_warn("client", "allocation %s: %s", UUID_Z(&ar->home.id), nonull(text.p));
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (!is->task || streq(is->task, ar->home.tasks[i].task->name))
            task_runner_note(&ar->home.tasks[i],
                             &(struct task_note){.type = NOTE_HOOK_FAILED, .text = nonull(text.p)});
}

/* Only the first few are named, because each can add an event to every task. */
static void say_problems(struct alloc_runner *ar, const struct objs *instances)
{
    enum { NAMED_MAX = 3 };
    const size_t named = MIN(instances->n, (size_t)NAMED_MAX);
    for (size_t i = 0; i < named; i++)
        say_problem(ar, instances->items[i], i + 1 == named ? instances->n - named : 0);
    if (named)
        alloc_runner_changed(ar);
}

/* What a provider knows of, and the allocation has no more: it is to be told. */
static int keep_lost(struct service_book *to, const struct service_book *old)
{
    for (size_t i = 0; old && i < old->n; i++) {
        const struct service_entry *e = &old->entries[i];
        struct service_instance *is;
        if ((!e->known && !e->busy) || find(to, e->is->id))
            continue;
        if (!(is = arena_new_of(to->arena, struct service_instance)))
            return -ENOMEM;
        *is = (struct service_instance){.id = arena_strdup(to->arena, e->is->id),
                                        .name = arena_strdup(to->arena, e->is->name),
                                        .provider = arena_strdup(to->arena, e->is->provider),
                                        .problem = "the job has it no more"};
        const struct service_entry lost = {.is = is, .wrong = true, .known = true, .busy = e->busy};
        if (!is->id || !is->name || !is->provider || add_entry(to, lost) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int fill(struct service_book *b, const struct service_book *old)
{
    struct objs found = {0}, new_problems = {0};
    int r = find_instances(b->arena, b->ar, &found);
    b->entries = arena_array(b->arena, struct service_entry, found.n + (old ? old->n : 0) + 1);
    if (r < 0 || !b->entries)
        return r < 0 ? r : -ENOMEM;
    OBJS_FOR (struct service_instance, is, found) {
        const struct service_entry *before = find(old, is->id);
        if (find(b, is->id)) /* twice the same: one instance */
            continue;
        const struct service_entry entry = {
            .is = is,
            .status = before ? before->status : NULL,
            .wrong = true,
            .known = before ? before->known : b->ar->found,
            .busy = before && before->busy,
        };
        if (add_entry(b, entry) < 0)
            return -ENOMEM;
        if (is->problem && !(before && before->is->problem) &&
            objs_add(b->arena, &new_problems, is) < 0)
            return -ENOMEM;
    }
    say_problems(b->ar, &new_problems);
    return keep_lost(b, old);
}

static void book_free(struct service_book *b)
{
    if (!b)
        return;
    list_del(&b->node);
    map_free(&b->by_id);
    arena_free(b->arena);
    free(b);
}

/* Before a task runs, its user may not be there to tell its environment. */
static bool has_begun(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++)
        if (ar->home.tasks[i].status.head.started_at)
            return true;
    return false;
}

/* ---- the books of a node ---- */

static uint64_t made_from(const struct alloc_runner *ar)
{
    const struct alloc_network_status *n = ar->home.network ? &ar->home.network->status : NULL;
    const char *const addresses[] = {
        smap_get(&ar->home.env->node->attributes, "unique.network.ip-address"),
        n ? n->address : NULL, n ? n->address_ipv6 : NULL};
    uint64_t h = ar->home.alloc->alloc_modify_index;
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++)
        h = hash_bytes(nonull(addresses[i]), strlen(nonull(addresses[i])) + 1, h);
    return h;
}

static int write_book(struct service_books *all, struct alloc_runner *ar)
{
    struct service_book *b = calloc(1, sizeof(*b));
    if (!b)
        return -ENOMEM;
    list_init(&b->node);
    b->ar = ar;
    b->made_from = made_from(ar);
    b->arena = arena_new(0);
    int r = b->arena ? fill(b, ar->services) : -ENOMEM;
    if (r < 0) {
        book_free(b);
        return r;
    }
    book_free(ar->services);
    ar->services = b;
    list_add_tail(&all->all, &b->node);
    return 0;
}

static void look_at(struct service_books *all, const struct alloc_runner *ar,
                    struct service_entry *e, bool up)
{
    const char *status = all->status(ar, e->is);
    if (up != e->up || !streq(e->status, status)) {
        e->wrong = true;
        e->refused = false;
    }
    e->up = up;
    e->status = status;
}

void service_books_look(struct service_books *all, struct alloc_runner *ar)
{
    struct service_book *b = ar->services;
    bool wrong = false, owner_is_up = false;
    if (!b && (!ar->home.group || !group_has_services(ar->home.group) || !has_begun(ar)))
        return;
    if (!b || b->made_from != made_from(ar)) {
        int r = write_book(all, ar);
        if (r < 0)
            log_error("client", "services of allocation %s: %s", UUID_Z(&ar->home.id),
                      strerror(-r));
    }
    b = ar->services;
    for (size_t i = 0; b && i < b->n; i++) {
        const struct service_instance *is = b->entries[i].is;
        if (i == 0 || is->task != b->entries[i - 1].is->task) /* They are ordered by owner. */
            owner_is_up = owner_answers(ar, is->task);
        look_at(all, ar, &b->entries[i], owner_is_up && !is->problem);
        wrong |= b->entries[i].wrong;
    }
    if (wrong)
        all->news(all);
}

void service_books_init(struct service_books *all, void (*news)(struct service_books *b),
                        service_status_cb status)
{
    list_init(&all->all);
    all->news = news;
    all->status = status;
}

void service_books_forget(struct alloc_runner *ar)
{
    book_free(ar->services);
    ar->services = NULL;
}

void service_entry_doubt(struct service_entry *e)
{
    e->wrong = e->known = true;
    e->refused = false;
}

void service_books_doubt(struct service_books *all)
{
    list_for_each (it, &all->all) {
        struct service_book *b = list_item(it, struct service_book, node);
        for (size_t i = 0; i < b->n; i++)
            service_entry_doubt(&b->entries[i]);
    }
    if (!list_empty(&all->all))
        all->news(all);
}

struct service_entry *service_entry_find(const struct alloc_runner *ar, const char *id)
{
    return ar ? find(ar->services, id) : NULL;
}

struct service_registration *service_registration_of(struct arena *a, const struct service_book *b,
                                                     const struct service_entry *e)
{
    const struct allocation *al = b->ar->home.alloc;
    const struct client_env *env = b->ar->home.env;
    const struct service_registration r = {
        .id = e->is->id,
        .name = e->is->name,
        .ns = al->ns,
        .node_id = env->node_id,
        .alloc_id = al->id,
        .datacenter = env->node->datacenter,
        .job_id = al->job_id,
        .tags = e->is->tags,
        .address = e->is->address,
        .port = e->is->port,
        .status = e->status,
        .meta = e->is->meta,
        .tagged_addresses = e->is->tagged_addresses,
    };
    return model_copy(&service_registration_schema, a, &r);
}

// SPDX-License-Identifier: Apache-2.0
/* The services of the allocations on this node: what they are, whether they run, and what their
 * provider knows of that. Loop thread. */
#pragma once
#include "client/alloc/alloc_runner.h"
#include "client/service/instance.h"
#include "model/registration.h"

struct service_entry {
    const struct service_instance *is; /* of the book's arena */
    bool up;                           /* who answers for it runs */
    const char *status;                /* REGISTRATION_..., lasting text; NULL: it has no checks */
    bool wrong;                        /* its provider may know something else */
    bool known;                        /* its provider may know of it */
    bool busy;                         /* it is being told */
    bool refused;                      /* It is not sent again until it changes or is doubted. */
};

/* Of one allocation that has services, from the start of its first task. */
struct service_book {
    struct list node; /* service_books.all */
    struct alloc_runner *ar;
    struct arena *arena;
    uint64_t made_from; /* a hash: the allocation may be another now, or elsewhere */
    struct service_entry *entries;
    size_t n;
    struct map by_id; /* service_instance.id -> service_entry */
};

struct service_books;
/* What its checks say: REGISTRATION_PASSING, _CRITICAL; NULL: it has none. */
typedef const char *(*service_status_cb)(const struct alloc_runner *ar,
                                         const struct service_instance *is);

struct service_books {
    struct list all;
    void (*news)(struct service_books *b); /* an entry is wrong */
    service_status_cb status;
};

void service_books_init(struct service_books *b, void (*news)(struct service_books *b),
                        service_status_cb status);
/* Something about the allocation has changed. */
void service_books_look(struct service_books *b, struct alloc_runner *ar);
/* It is about to be freed. */
void service_books_forget(struct alloc_runner *ar);
/* Providers may have lost what they knew, or know what was long ago. */
void service_books_doubt(struct service_books *b);
void service_entry_doubt(struct service_entry *e);
/* Whose services these are, for instance.h; task and env: NULL and the group's. */
struct service_home service_home_of(const struct alloc_runner *ar, const struct task *task,
                                    const struct task_env *env);
/* By service_instance.id. NULL: there is none. */
struct service_entry *service_entry_find(const struct alloc_runner *ar, const char *id);
/* For its servers, in `a`. NULL: memory. */
struct service_registration *service_registration_of(struct arena *a, const struct service_book *b,
                                                     const struct service_entry *e);

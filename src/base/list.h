// SPDX-License-Identifier: Apache-2.0
/* Intrusive doubly linked list; the head is a node that points to itself when empty. */
#pragma once
#include "base/macros.h"

struct list {
    struct list *prev, *next;
};

static inline void list_init(struct list *l)
{
    l->prev = l->next = l;
}
static inline bool list_empty(const struct list *l)
{
    return l->next == l;
}
static inline void list_add_tail(struct list *head, struct list *n)
{
    n->prev = head->prev;
    n->next = head;
    head->prev->next = n;
    head->prev = n;
}
static inline void list_add_head(struct list *head, struct list *n)
{
    list_add_tail(head->next, n);
}
/* Leaves the node pointing to itself, so deleting twice is harmless. */
static inline void list_del(struct list *n)
{
    n->prev->next = n->next;
    n->next->prev = n->prev;
    list_init(n);
}
/* Moves the first node of a list that is not empty to its end, and returns that node. */
static inline struct list *list_rotate(struct list *head)
{
    struct list *first = head->next;
    list_del(first);
    list_add_tail(head, first);
    return first;
}
#define list_item(n, type, member) container_of(n, type, member)
#define list_for_each(it, head) for (struct list *it = (head)->next; it != (head); it = it->next)
/* The body may delete `it`. */
#define list_for_each_safe(it, head)                                                               \
    for (struct list *it = (head)->next, *it##_next = it->next; it != (head);                      \
         it = it##_next, it##_next = it->next)

// SPDX-License-Identifier: Apache-2.0
/* Owns the timers of the client's components, so that they are stopped and freed together. */
#include "client/node/client_internal.h"

struct client_timers {
    struct client_timers *next;
    struct client_timer *timer;
    enum timer_lifetime lifetime;
};

struct client_timer *client_timer_new(struct client *c, enum timer_lifetime lifetime)
{
    struct client_timers *entry = arena_new_of(c->arena, struct client_timers);
    if (!entry)
        return NULL;
    *entry = (struct client_timers){c->timers, env_timer_new(&c->env, c), lifetime};
    c->timers = entry;
    return entry->timer;
}

void client_timers_end(struct client *c, enum timer_lifetime ended)
{
    for (struct client_timers *entry = c->timers; entry; entry = entry->next)
        if (ended == TIMER_UNTIL_FREE)
            env_timer_free(entry->timer);
        else if (entry->lifetime == ended)
            env_timer_stop(entry->timer);
}

// SPDX-License-Identifier: Apache-2.0
#include "net/sync_set.h"

#include <errno.h>

/* Finding the due items takes a pass over all that have failed, so their retries share a timer. */
#define RETRY_GRID (250 * NSEC_MSEC)

static void timer_cb(void *user);

static void wake_within(struct sync_set *set, nsec_t delay)
{
    const nsec_t at = now_mono() + delay;
    if (set->is_paused || (loop_timer_is_set(set->timer) && set->timer_at <= at))
        return;
    set->timer_at = at;
    loop_timer_start(set->timer, timer_cb, (uint64_t)((delay + NSEC_MSEC - 1) / NSEC_MSEC));
}

static void back_off(struct sync_set *set, struct sync_item *item)
{
    const nsec_t delay = retry_delay(&set->ops->retry, &item->failures);
    item->state = SYNC_BACKOFF;
    item->retry_at = now_mono() + delay;
    list_add_tail(&set->backoff, &item->node);
    wake_within(set, delay);
}

static void enqueue(struct sync_set *set, struct sync_item *item)
{
    if (item->state == SYNC_BACKOFF)
        list_del(&item->node);
    item->state = SYNC_QUEUED;
    if (fair_queue_push(&set->queue, item->owner, item->flow, &item->node) < 0)
        back_off(set, item);
}

static void enqueue_due(struct sync_set *set, nsec_t now)
{
    nsec_t next = INT64_MAX;
    list_for_each_safe (it, &set->backoff) {
        struct sync_item *item = list_item(it, struct sync_item, node);
        if (item->retry_at <= now)
            enqueue(set, item);
        else
            next = MIN(next, item->retry_at);
    }
    if (next < INT64_MAX)
        wake_within(set, MAX(next - now, RETRY_GRID));
}

static void timer_cb(void *user)
{
    struct sync_set *set = user;
    enqueue_due(set, now_mono());
    while (!set->is_paused && set->sending < set->ops->max_sending &&
           !fair_queue_is_empty(&set->queue) && !(set->ops->is_full && set->ops->is_full(set))) {
        struct sync_item *item = list_item(fair_queue_pop(&set->queue), struct sync_item, node);
        item->state = SYNC_SENDING;
        set->sending++;
        set->ops->send(set, item);
    }
    if (set->ops->flush)
        set->ops->flush(set);
}

int sync_set_init(struct sync_set *set, uv_loop_t *loop, const struct sync_ops *ops)
{
    *set = (struct sync_set){.ops = ops, .timer = loop_timer_new(loop, set)};
    fair_queue_init(&set->queue);
    list_init(&set->backoff);
    return set->timer ? 0 : -ENOMEM;
}

void sync_set_clear(struct sync_set *set)
{
    while (set->ops && fair_queue_pop(&set->queue))
        continue;
    loop_timer_free(set->timer);
    *set = (struct sync_set){0};
}

void sync_set_pause(struct sync_set *set, bool is_paused)
{
    if (set->is_paused == is_paused)
        return;
    set->is_paused = is_paused;
    loop_timer_stop(set->timer);
    list_for_each (it, &set->backoff)
        list_item(it, struct sync_item, node)->retry_at = 0;
    wake_within(set, 0);
}

void sync_item_change(struct sync_set *set, struct sync_item *item)
{
    if (item->state == SYNC_SENDING)
        item->state = SYNC_OUTDATED;
    if (item->state != SYNC_DONE && item->state != SYNC_BACKOFF)
        return;
    enqueue(set, item);
    wake_within(set, (nsec_t)set->ops->gather_ms * NSEC_MSEC);
}

bool sync_item_finish(struct sync_set *set, struct sync_item *item, const char *error)
{
    const bool is_outdated = item->state == SYNC_OUTDATED;
    const bool differs = !error != !item->error || !streq(error, item->error);
    assert(is_outdated || item->state == SYNC_SENDING);
    set->sending--;
    item->state = SYNC_DONE;
    if (differs) {
        free(item->error);
        item->error = error ? strdup(error) : NULL;
    }
    if (!error)
        item->failures = 0;
    if (is_outdated)
        enqueue(set, item);
    else if (error)
        back_off(set, item);
    if (!fair_queue_is_empty(&set->queue))
        wake_within(set, 0);
    return differs;
}

// SPDX-License-Identifier: Apache-2.0
#include "client/task/usage_history.h"

/* The counters are too coarse for an average over a shorter time. */
#define INTERVAL_MIN (200 * NSEC_MSEC)

static size_t slot_of(const struct usage_history *h, size_t i)
{
    return (h->oldest + i) % USAGE_HISTORY_MAX;
}

void usage_history_reset_counter(struct usage_history *h, nsec_t at)
{
    h->previous = (struct usage_reading){.at = at};
}

void usage_history_add(struct usage_history *h, struct usage_reading now, double core_mhz)
{
    const nsec_t elapsed = now.at - h->previous.at;
    const double used = ((double)now.cpu_usec - (double)h->previous.cpu_usec) * NSEC_USEC;
    const bool has_average = h->previous.at && elapsed >= INTERVAL_MIN && used >= 0;
    h->previous = now;
    /* The samples stay in order if the clock is set back. */
    while (h->n && h->samples[slot_of(h, h->n - 1)].at > now.at)
        h->n--;
    if (!has_average)
        return;
    h->samples[slot_of(h, h->n)] =
        (struct usage_sample){.at = now.at,
                              .cpu_mhz = (int64_t)(used / (double)elapsed * core_mhz + 0.5),
                              .memory_bytes = now.memory_bytes};
    if (h->n < USAGE_HISTORY_MAX)
        h->n++;
    else
        h->oldest = slot_of(h, 1);
}

struct val usage_history_to_val(const struct usage_history *h, struct arena *a)
{
    struct val *items = arena_array(a, struct val, h->n + 1);
    if (!items)
        return val_null();
    for (size_t i = 0; i < h->n; i++) {
        const struct usage_sample *s = &h->samples[slot_of(h, i)];
        const struct val_entry members[] = {
            {str_of("Timestamp"), val_int(s->at)},
            {str_of("CPU"), val_int(s->cpu_mhz)},
            {str_of("Memory"), val_int(s->memory_bytes)},
        };
        struct val_entry *copy = arena_memdup(a, members, sizeof(members));
        if (!copy)
            return val_null();
        items[i] = val_map_of(copy, ARRAY_LEN(members));
    }
    return (struct val){.type = VAL_LIST, .list = {items, h->n}};
}

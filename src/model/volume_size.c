// SPDX-License-Identifier: Apache-2.0
#include "model/volume_size.h"

#include <stdio.h>

#include "model/migration.h"

/* Returns -1 if the attribute is missing or invalid. */
static int64_t read_number(const struct node *n, const char *key)
{
    int64_t value;
    const char *text = smap_get(&n->attributes, key);
    return text && parse_i64(str_of(text), &value) == 0 && value >= 0 ? value : -1;
}

bool volume_plugin_is_measured(const char *plugin_id)
{
    return streq(plugin_id, "mkdir") || streq(plugin_id, "quota") || streq(plugin_id, "btrfs");
}

int64_t volume_size_round(int64_t bytes)
{
    if (bytes < 1 << 20)
        return 0;
    int shift = 0;
    while (bytes >> shift >= 16)
        shift++;
    return bytes >> shift << shift;
}

int64_t volume_size_on(const struct node *n, const struct uuid *volume_id)
{
    char key[sizeof(VOLUME_SIZE_ATTRIBUTE) + UUID_TEXT_LEN];
    snprintf(key, sizeof(key), VOLUME_SIZE_ATTRIBUTE "%s", UUID_Z(volume_id));
    const int64_t bytes = n ? read_number(n, key) : 0;
    return bytes < 0 ? 0 : MIN(bytes, VOLUME_CAPACITY_MAX);
}

int64_t volume_space_on(const struct node *n)
{
    return streq(smap_get(&n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE), "true")
               ? read_number(n, "unique.storage.bytesfree")
               : -1;
}

/* An agent that has restarted becomes ready again, and has to measure again. */
nsec_t volume_measurement_deadline(const struct node *n)
{
    return n->drain ? MAX(n->drain->started_at, n->status_updated_at * NSEC_SEC) +
                          VOLUME_MEASUREMENT_TIMEOUT
                    : 0;
}

/* A node that is shutting down does not register again, so it cannot report. */
bool volume_awaits_measurement(const struct node *n, const struct volume *v, nsec_t now)
{
    return drain_has_time(n, now) && !n->drain->until_start &&
           now < volume_measurement_deadline(n) && volume_plugin_is_measured(v->plugin_id) &&
           smap_get(&n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE) &&
           read_number(n, VOLUMES_MEASURED_ATTRIBUTE) != n->drain->started_at;
}

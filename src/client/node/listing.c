// SPDX-License-Identifier: Apache-2.0
#include "client/node/listing.h"

static uint64_t known_index(const struct listing_past *past, const struct ikv *item,
                            struct uuid *ret_id)
{
    return uuid_parse(str_of(item->key), ret_id) < 0 ? UINT64_MAX : past->known(past->ctx, ret_id);
}

static bool is_older_list(const struct client_allocs_reply *list, const struct listing_past *past)
{
    struct uuid id;
    if (list->m.index < past->seen)
        return true;
    for (size_t i = 0; i < list->allocs.n; i++) {
        uint64_t known = known_index(past, &list->allocs.items[i], &id);
        if (known != UINT64_MAX && known > (uint64_t)list->allocs.items[i].value)
            return true;
    }
    return false;
}

int listing_evaluate(struct arena *a, const struct client_allocs_reply *list, bool consistent,
                     const struct listing_past *past, struct listing *ret)
{
    uint64_t highest = 0;
    bool less = is_older_list(list, past);
    *ret = (struct listing){.is_stale = less && !consistent, .other_state = less && consistent};
    for (size_t i = 0; !ret->is_stale && i < list->allocs.n; i++) {
        struct uuid id;
        uint64_t index = (uint64_t)list->allocs.items[i].value;
        uint64_t known = known_index(past, &list->allocs.items[i], &id);
        if (known == UINT64_MAX || (known >= index && !ret->other_state))
            continue;
        if (uuids_add(a, &ret->fetch, &id) < 0)
            return -ENOMEM;
        highest = MAX(highest, index);
    }
    ret->min_index = highest ? highest - 1 : 0;
    return 0;
}

bool listing_is_blank_state(const struct client_allocs_reply *list, const struct listing *l)
{
    return l->other_state && list->allocs.n == 0;
}

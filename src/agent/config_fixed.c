// SPDX-License-Identifier: Apache-2.0
/* Compares the value of a setting with behaviour that cannot be changed here. */
#include "agent/config_parts.h"
#include "model/json.h"

/* Further items do not count, such as Nomad's internal scheduler "_core". */
static bool list_covers(struct val list, const char *words)
{
    for (const char *p = words; *p; p += strspn(p, ",")) {
        const struct str word = str_n(p, strcspn(p, ","));
        bool found = false;
        for (size_t i = 0; i < list.list.n; i++)
            found |= list.list.items[i].type == VAL_STR && str_eq(list.list.items[i].s, word);
        if (!found)
            return false;
        p += word.n;
    }
    return *words || list.list.n == 0;
}

bool setting_matches_fixed(const struct setting *s, struct val value)
{
    cleanup_buf struct buf json = {0};
    bool booleans[2];
    nsec_t durations[2];
    if (!s->fixed)
        return false;
    if (value.type == VAL_LIST)
        return list_covers(value, s->fixed);
    val_to_json(value, &json, 0);
    const struct str given = value.type == VAL_STR ? value.s : buf_str(&json);
    const struct str fixed = str_of(s->fixed);
    if (parse_bool(given, &booleans[0]) == 0 && parse_bool(fixed, &booleans[1]) == 0)
        return booleans[0] == booleans[1];
    if (duration_parse(given, &durations[0]) == 0 && duration_parse(fixed, &durations[1]) == 0)
        return durations[0] == durations[1];
    return str_eq(given, fixed);
}

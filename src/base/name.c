// SPDX-License-Identifier: Apache-2.0
#include "base/name.h"

bool name_has_only(struct str name, const char *punctuation)
{
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        bool letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
        if (!letter && (c < '0' || c > '9') && (!c || !strchr(punctuation, c)))
            return false;
    }
    return name.n;
}

bool name_is_valid(struct str name, const char *punctuation)
{
    return name.n <= NAME_MAX_LENGTH && name_has_only(name, punctuation);
}

bool glob_matches(const char *pattern, const char *text)
{
    const char *p = nonull(pattern), *t = nonull(text), *star = NULL, *resume = NULL;
    while (*t) {
        if (*p == '*') {
            star = p++;
            resume = t;
        } else if (*p == *t || *p == '?') {
            p++;
            t++;
        } else if (star) {
            p = star + 1;
            t = ++resume;
        } else {
            return false;
        }
    }
    while (*p == '*')
        p++;
    return !*p;
}

bool glob_matches_any(const struct strs *patterns, const char *text)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (glob_matches(patterns->items[i], text))
            return true;
    return false;
}

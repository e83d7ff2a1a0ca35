// SPDX-License-Identifier: Apache-2.0
/* Records every credential that the simulated server, Vault and Consul issue. */
#include <stdio.h>

#include "tests/sim/tasks/tasks.h"

#define PREFIX "cred-"

static VEC(struct issued *) all;

static struct issued *find_earlier(const struct issued *c)
{
    for (size_t i = all.n; i-- > 0;)
        if (all.items[i]->type == c->type && uuid_eq(&all.items[i]->owner, &c->owner))
            return all.items[i];
    return NULL;
}

struct issued *ledger_issue(enum credential_type type, const struct uuid *owner,
                            struct issued *parent, nsec_t life, nsec_t max_life)
{
    struct issued *c = malloc(sizeof(*c));
    const nsec_t now = scene_now();
    *c = (struct issued){.type = type,
                         .owner = *owner,
                         .parent = parent,
                         .since = now,
                         .until = life ? now + life : INT64_MAX,
                         .max_until = now + max_life};
    c->earlier = find_earlier(c);
    if (c->earlier)
        c->earlier->is_replaced = true;
    snprintf(c->id, sizeof(c->id), PREFIX "%zu.", all.n);
    if (vec_push(&all, c) < 0)
        abort();
    scene.issued++;
    digest_history((uint64_t)now, &type, sizeof(type));
    rule_replacement_is_due(c);
    return c;
}

struct issued *ledger_next(const char **text)
{
    const char *at = strstr(nonull(*text), PREFIX);
    if (!at)
        return NULL;
    *text = at + strlen(PREFIX);
    return all.items[strtoul(*text, NULL, 10)];
}

const struct issued *ledger_end(const struct issued *c, nsec_t *ret)
{
    const struct issued *first = c;
    for (*ret = INT64_MAX; c; c = c->parent)
        if ((c->revoked_at ?: c->until) < *ret) {
            *ret = c->revoked_at ?: c->until;
            first = c;
        }
    return first;
}

static bool is_valid(const struct issued *c)
{
    nsec_t end;
    ledger_end(c, &end);
    return end > scene_now();
}

struct issued *ledger_valid(const char *text, enum credential_type type)
{
    struct issued *c = ledger_next(&text);
    return c && c->type == type && is_valid(c) ? c : NULL;
}

void ledger_revoke(enum credential_type type, uint64_t one_in)
{
    for (size_t i = 0; i < all.n; i++)
        if (all.items[i]->type == type && is_valid(all.items[i]) &&
            random_stream_below(&scene.delays, one_in) == 0)
            all.items[i]->revoked_at = scene_now();
}

void ledger_clear(void)
{
    for (size_t i = 0; i < all.n; i++)
        free(all.items[i]);
    vec_free(&all);
}

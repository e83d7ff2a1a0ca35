// SPDX-License-Identifier: Apache-2.0
#include "base/uuid.h"
#include "client/names/names_parts.h"

void names_reply(struct names *n, struct names_ask *a, const struct objs *services, int rcode)
{
    struct uuid dice;
    uint64_t number;
    cleanup_free unsigned char *p = malloc(a->max);
    uuid_random(&dice);
    memcpy(&number, dice.b, sizeof(number));
    if (!a->q.rcode)
        a->q.rcode = rcode;
    a->answer(a, p, p ? names_answer(&a->q, &a->m, n->domain, services, number, p, a->max) : 0);
}

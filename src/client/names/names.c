// SPDX-License-Identifier: Apache-2.0
#include "client/names/names_parts.h"

struct names *names_new(const struct names_options *o)
{
    struct names *n = calloc(1, sizeof(*n));
    if (!n)
        return NULL;
    *n = (struct names){.env = o->env,
                        .watches = o->watches,
                        .domain = strdup(o->domain),
                        .upstream = strdup(o->upstream),
                        .net = net_new(o->env->loop, 0)};
    list_init(&n->by_age);
    list_init(&n->forwarded);
    list_init(&n->listeners);
    return n->domain && n->upstream && n->net ? n : names_free(n);
}

struct names *names_free(struct names *n)
{
    if (!n)
        return NULL;
    names_forget_all(n);
    names_forward_end(n);
    names_close_all(n);
    map_free(&n->lookups);
    net_free(n->net);
    free(n->domain);
    free(n->upstream);
    free(n);
    return NULL;
}

// SPDX-License-Identifier: Apache-2.0
/* Who knows the answer to a question. */
#include "client/names/names_parts.h"

void names_take(struct names *n, struct names_ask *a)
{
    a->m = name_parse(a->q.name, n->domain);
    if (a->q.rcode == ns_r_noerror && a->m.kind == NAME_SERVICE)
        names_look_up(n, a);
    else if (a->q.rcode == ns_r_noerror && a->m.kind == NAME_ELSEWHERE && a->forwards)
        names_forward(n, a);
    else
        names_reply(n, a, NULL, ns_r_noerror);
}

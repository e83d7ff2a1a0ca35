// SPDX-License-Identifier: Apache-2.0
/* Any bytes as a question to the responder, the first one as the answer's size: what it says is a
 * DNS message within that size. */
#include "client/names/answer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void add(struct arena *a, struct objs *to, const char *address, const char *tag)
{
    struct service_registration *r = model_new(&service_registration_schema, a);
    r->address = address;
    r->port = 80;
    strs_add(a, &r->tags, tag);
    objs_add(a, to, r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned char out[DNS_UDP_MAX + 255];
    struct dns_question q;
    ns_msg m;
    ns_rr rr;
    if (size < 1 || dns_read(data + 1, size - 1, &q) < 0)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct objs services = {0};
    add(a, &services, "10.0.0.1", "v1");
    add(a, &services, "fd00::1", "v2");
    add(a, &services, "a.example.com", "v2");
    struct name_meaning what = name_parse(q.name, "nomad");
    size_t max = q.max + data[0];
    size_t n = names_answer(&q, &what, "nomad", &services, data[0], out, max);
    if (n > max || ns_initparse(out, (int)n, &m) < 0)
        abort();
    for (int s = ns_s_an; s < ns_s_max; s++)
        for (int i = 0; i < ns_msg_count(m, s); i++)
            if (ns_parserr(&m, s, i, &rr) < 0)
                abort();
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parsers of Consul's responses (agent, services, checks, template queries and logins),
 * and of the arguments of template queries. */
#include "consul/consul.h"
#include "consul/login.h"
#include "consul/query.h"
#include "consul/service.h"
#include "model/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_query(struct arena *a, const char *function, const char *text, struct str body)
{
    const char *words[] = {function, text};
    struct consul_query q;
    struct err err;
    cleanup_buf struct buf path = {0}, result = {0};
    if (consul_query_parse(a, &(struct strs){words, 2}, &q, &err) < 0)
        return;
    if (consul_query_path(&q, "self", 1, NSEC_SEC, &path) < 0 || strpbrk(path.p, " \r\n"))
        abort();
    (void)consul_query_result(&q, 200, body, &result, &err);
}

static void fuzz_all_queries(struct arena *a, struct str data)
{
    const char *text = arena_strndup(a, data.p, data.n), *token;
    nsec_t until;
    struct err err;
    for (const char *const *f = consul_query_functions; text && *f; f++) {
        fuzz_query(a, *f, text, data);
        fuzz_query(a, *f, "web", data);
        fuzz_query(a, *f, "", data);
    }
    (void)consul_login_read(a, 200, data, &token, &until, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char ours[] = "{\"Name\":\"a\",\"Tags\":[\"b\"],\"Meta\":{\"c\":\"d\"},\"Port\":1,"
                               "\"TaggedAddresses\":{\"wan\":{\"Address\":\"e\"}},"
                               "\"Checks\":[{\"CheckID\":\"f\"}]}";
    cleanup_arena struct arena *a = arena_new(0);
    struct smap attributes = {0};
    struct val v, body;
    struct err err;
    if (a)
        fuzz_all_queries(a, str_n((const char *)data, size));
    if (!a || val_from_json(a, str_n((const char *)data, size), &v, &err) < 0)
        return 0;
    (void)consul_attributes(a, v, &attributes);
    for (size_t i = 0; i < attributes.n; i++)
        if (isempty(attributes.items[i].value))
            abort();
    if (val_from_json(a, str_of(ours), &body, &err) < 0)
        abort();
    (void)consul_service_matches(body, v, v);
    (void)consul_service_matches(v, v, v);
    return 0;
}

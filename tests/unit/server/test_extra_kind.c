// SPDX-License-Identifier: Apache-2.0
/* Checks that a struct, its schema and a row of kinds.def are all that a new kind of object needs.
 */
#include "http/router.h"
#include "model/table.h"
#include "server/endpoints.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/extra_kind/memo.h"
#include "tests/unit/server/served.h"

#define S struct memo
MESSAGE(memo_schema, "Memo", F(1, name, "Name", NULL, FT_STR, CHG_NONE),
        F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE), F(3, text, "Text", NULL, FT_STR, CHG_NONE),
        F(4, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),
        F(5, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE));
#undef S

#define SECRET "11111111-2222-3333-4444-555555555555"
#define EXPECT(status, part, method, path, body)                                                   \
    do {                                                                                           \
        assert_int_equal(request(x, HTTP_##method, path, body), status);                           \
        assert_non_null(strstr(x->text, part));                                                    \
    } while (0)

static void mark_done(struct rpc_call *call)
{
    *(bool *)call->ctx = true;
}

/* Returns the HTTP status, and leaves the response's body in x->text. */
static int request(struct srv *x, unsigned method, const char *path, const char *body)
{
    const struct http_api api = {.rpc = x->rpc, .routes = http_routes};
    struct http_request req = {method, .body = str_of(body), .token = SECRET, .arena = x->f->a,
                               .api = &api};
    struct http_response resp = {0};
    bool done = false;
    assert_int_equal(uri_parse(req.arena, str_of(path), &req.uri), 0);
    const struct http_route *route = http_route(&req, &resp);
    assert_non_null(route);
    struct rpc_call *call = http_prepare(route, &req, &resp);
    assert_non_null(call);
    call->done = mark_done;
    call->ctx = &done;
    rpc_invoke(x->rpc, call);
    venv_settle(&x->v);
    assert_true(done);
    http_answer(route, &req, call, &resp);
    snprintf(x->text, sizeof(x->text), "%.*s", (int)resp.body.n, nonull(resp.body.p));
    buf_free(&resp.body);
    rpc_call_free(call);
    return resp.status;
}

static int setup(void **state)
{
    struct srv *x = *state = srv_open();
    rpc_register_endpoint(x->rpc, &object_endpoint, &x->s);
    rpc_register_endpoint(x->rpc, &search_endpoint, &x->s);
    EXPECT(200, "", WRITE, "/v1/namespace/team", "{\"Name\":\"team\"}");
    EXPECT(200, "", WRITE, "/v1/memo/plan", "{\"Name\":\"plan\",\"Text\":\"public\"}");
    EXPECT(200, "", WRITE, "/v1/memo/plan?namespace=team",
           "{\"Name\":\"plan\",\"Text\":\"private\"}");
    return 0;
}

static void each_namespace_has_its_own_objects(void **state)
{
    struct srv *x = *state;
    EXPECT(200, "private", GET, "/v1/memo/plan?namespace=team", "");
    EXPECT(200, "private", GET, "/v1/memos?namespace=*", "");
    EXPECT(200, "public", GET, "/v1/memos", "");
    assert_null(strstr(x->text, "private"));
    EXPECT(200, "\"memos\":[\"plan\"]", WRITE, "/v1/search",
           "{\"Prefix\":\"p\",\"Context\":\"memos\"}");
    EXPECT(400, "does not exist", WRITE, "/v1/memo/a?namespace=none", "{\"Name\":\"a\"}");
    EXPECT(409, "at least one memo", DELETE, "/v1/namespace/team", "");
    EXPECT(200, "", DELETE, "/v1/memo/plan?namespace=team", "");
    EXPECT(404, "memo not found", GET, "/v1/memo/plan?namespace=team", "");
    EXPECT(200, "public", GET, "/v1/memo/plan", "");
    EXPECT(200, "", DELETE, "/v1/namespace/team", "");
}

static void a_token_reaches_only_the_objects_of_its_namespace(void **state)
{
    static struct rpc_authorizer gate;
    struct srv *x = *state;
    OPTIONS(x->s)->acl = true;
    EXPECT(200, "", WRITE, "/v1/acl/policy/p",
           "{\"Name\":\"p\",\"Rules\":\"namespace \\\"default\\\" { policy = \\\"write\\\" }\"}");
    EXPECT(200, "", WRITE, "/v1/acl/token",
           "{\"AccessorID\":\"" SECRET "\",\"SecretID\":\"" SECRET
           "\",\"Type\":\"client\",\"Policies\":[\"p\"]}");
    fx_guard(&x->s, &gate);
    EXPECT(200, "public", GET, "/v1/memos?namespace=*", "");
    assert_null(strstr(x->text, "private"));
    EXPECT(403, "", GET, "/v1/memo/plan?namespace=team", "");
    EXPECT(403, "", DELETE, "/v1/memo/plan?namespace=team", "");
    EXPECT(403, "", WRITE, "/v1/memo/a?namespace=team", "{\"Name\":\"a\"}");
    EXPECT(400, "request's namespace", WRITE, "/v1/memo/a",
           "{\"Name\":\"a\",\"Namespace\":\"team\"}");
    EXPECT(200, "", WRITE, "/v1/memo/a", "{\"Name\":\"a\"}");
    server_components_free(&x->s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_namespace_has_its_own_objects, setup, srv_close),
        cmocka_unit_test_setup_teardown(a_token_reaches_only_the_objects_of_its_namespace, setup,
                                        srv_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

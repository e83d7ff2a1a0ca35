// SPDX-License-Identifier: Apache-2.0
/* Follows a template through its requests to Vault or Consul and their responses to the output.
 * The responses are shortened ones of Vault 2.0 and Consul 1.7. The expected outputs are those of
 * consul-template 0.42. */
#include "tests/unit/cmocka_all.h"

#include "client/render/render.h"
#include "client/template/source.h"
#include "consul/query.h"
#include "vault/api.h"

/* A template that sends one request. In `body`, a single quote stands for a double quote. */
struct row {
    const char *template, *request, *body, *output;
};

static struct str response_body(struct arena *a, const struct row *row)
{
    char *body = arena_strdup(a, row->body);
    for (char *p = body; (p = strchr(p, '\''));)
        *p = '"';
    return str_of(body);
}

static void query_vault(struct arena *a, const struct row *row, const struct strs *words,
                        struct buf *ret)
{
    const struct strs pairs = {words->items + 2, words->n - 2};
    const bool is_list = streq(words->items[0], "secrets");
    const bool is_certificate = streq(words->items[0], "pkiCert");
    const enum vault_verb verb = is_list                     ? VAULT_LIST
                                 : is_certificate || pairs.n ? VAULT_WRITE
                                                             : VAULT_READ;
    const struct vault_mount mount = {"kv/", true};
    struct vault_request q;
    struct vault_response answer;
    const bool in_kv = has_prefix(words->items[1], "kv/");
    assert_int_equal(vault_request_secret(a, verb, words->items[1],
                                          in_kv ? &mount : &(struct vault_mount){0}, &pairs, &q,
                                          NULL),
                     0);
    assert_string_equal(arena_printf(a, "%s %s " STR_FMT, q.method, q.path, STR_ARG(q.body)),
                        row->request);
    assert_int_equal(
        vault_response_parse(a, *row->body ? 200 : 204, response_body(a, row), &answer, NULL), 0);
    if (is_list)
        vault_format_names(&answer, ret);
    else if (is_certificate)
        vault_format_certificate(&answer, ret);
    else
        vault_format_secret(&answer, ret);
}

static void query_consul(struct arena *a, const struct row *row, const struct strs *words,
                         struct buf *ret)
{
    struct consul_query q;
    struct err err = {0};
    if (consul_query_parse(a, words, &q, &err) < 0 ||
        consul_query_result(&q, 200, response_body(a, row), ret, &err) < 0)
        fail_msg("%s: %s", row->template, err.text);
    assert_string_equal(q.path, row->request);
}

static const struct render_result *render(struct arena *a, struct render_template *t)
{
    struct render_request order = {0};
    struct render_reply reply = {0};
    assert_int_equal(objs_add(a, &order.templates, t), 0);
    assert_int_equal(render_all(a, &order, &reply), 0);
    return reply.results.items[0];
}

/* An output that begins with "!" is part of an error. */
static void check_row(void **state)
{
    const struct row *row = *state;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf json = {0};
    struct render_template t = {.text = str_of(row->template)};
    struct render_value answer = {0};
    const struct render_result *result = render(a, &t);
    if (row->request) {
        struct strs words = {0};
        assert_int_equal(result->missing.n, 1);
        answer.key = result->missing.items[0];
        assert_int_equal(template_key_args(a, answer.key, &words), 0);
        (*row->request == '/' ? query_consul : query_vault)(a, row, &words, &json);
        answer.text = buf_str(&json);
        assert_int_equal(objs_add(a, &t.values, &answer), 0);
        result = render(a, &t);
    }
    if (*row->output == '!') {
        assert_non_null(strstr(nonull(result->error), row->output + 1));
        return;
    }
    assert_string_equal(nonull(result->error), "");
    assert_string_equal(arena_strndup(a, nonull(result->output.p), result->output.n), row->output);
}

#define TOKEN                                                                                      \
    "{'data':null,'warnings':null,'auth':{'client_token':'hvs.new','accessor':'acc',"              \
    "'policies':['default'],'metadata':null,'lease_duration':30,'renewable':true}}"
#define WRAPPED                                                                                    \
    "{'data':null,'wrap_info':{'token':'hvs.wrap','ttl':300,"                                      \
    "'creation_time':'2026-02-03T04:05:06.7Z','wrapped_accessor':'acc'}}"
#define QUOTE_IN_ERROR(VALUE) "{{sprig_dict " VALUE " 1 (print " VALUE " `/a`) 2 | explodeMap}}"
#define PEM(TYPE, TEXT) "-----BEGIN " TYPE "-----\\n" TEXT "\\n-----END " TYPE "-----"
#define KEY PEM("EC PRIVATE KEY", "K")
#define LEAF PEM("CERTIFICATE", "L")
#define CA PEM("CERTIFICATE", "A")
#define KEYS "[{'Key':'app/sub/x','Value':'MQ=='},{'Key':'top','Value':'Mg=='}]"
#define WEB                                                                                        \
    "[{'Node':{'Node':'n'},'Service':{'ID':'w','Weights':{'Passing':3,'Warning':1},"               \
    "'TaggedAddresses':{'wan':{'Address':'1.2.3.4','Port':8}}},"                                   \
    "'Checks':[{'CheckID':'c','Status':'warning','Output':'a\\u0000b'}]}]"

static const struct row rows[] = {
    {"{{with secret `auth/token/create` `ttl=30s`}}{{.Auth.ClientToken}} {{.Auth | toJSON}} "
     "{{.WrapInfo}} {{.Data}} {{.Data.x}} {{.Warnings | toJSON}}{{end}}",
     "POST /v1/auth/token/create {\"ttl\":\"30s\"}", TOKEN,
     "hvs.new {\"ClientToken\":\"hvs.new\",\"Accessor\":\"acc\",\"Policies\":[\"default\"],"
     "\"Metadata\":null,\"LeaseDuration\":30,\"Renewable\":true} <nil> map[] <no value> null"},
    {"{{with secret `sys/wrapping/wrap` `a=b`}}{{with .WrapInfo}}{{.Token}} {{.TTL}} "
     "{{.CreationTime.Unix}} {{.WrappedAccessor}}{{end}}{{end}}",
     "POST /v1/sys/wrapping/wrap {\"a\":\"b\"}", WRAPPED, "hvs.wrap 300 1770091506 acc"},
    {"{{with secret `auth/token/create` ``}}" QUOTE_IN_ERROR(".Auth.ClientToken") "{{end}}",
     "POST /v1/auth/token/create {}", TOKEN, "!\"[redacted]\" already"},
    {"{{with secret `sys/wrapping/wrap` `a=b`}}" QUOTE_IN_ERROR(".WrapInfo.Token") "{{end}}",
     "POST /v1/sys/wrapping/wrap {\"a\":\"b\"}", WRAPPED, "!\"[redacted]\" already"},
    {"{{(secret `auth/approle/role/r/secret-id` ``).Data.secret_id}}",
     "POST /v1/auth/approle/role/r/secret-id {}", "{'data':{'secret_id':'s'}}", "s"},
    {"{{(secret `p` `b=2` `a=1`).Data.v}}{{(secret \" /p/\\n\" `b=0` \"a = 1\\n\" `` "
     "`b=2`).Data.v}}",
     "POST /v1/p {\"a\":\"1\",\"b\":\"2\"}", "{'data':{'v':'x'}}", "xx"},
    {"{{with secret `v1/x` `=b`}}some{{else}}none{{end}} {{secret `v1/x` `=b`}}",
     "POST /v1/v1/x {\"\":\"b\"}", "", "none <nil>"},
    {"{{with secret `v1/x`}}{{.Data.n.Int64}} {{.Data.n.Float64}} {{.Data.n.String}}{{end}}",
     "GET /v1/v1/x ", "{'data':{'n':5}}", "5 5 5"},
    {"{{(secret `kv//app//db`).Data.data.v}}", "GET /v1/kv/data/app/db ",
     "{'data':{'data':{'v':'x'}}}", "x"},
    {"{{secrets `kv/data`}}", "LIST /v1/kv/metadata/data ", "{'data':{'keys':['x']}}", "[x]"},
    {"{{secrets `kv/100%25?x` | toJSON}}", "LIST /v1/kv/metadata/100%2525%3Fx ", "{}", "null"},
    {"{{secrets `/`}}", NULL, NULL, "!vault.list: invalid format"},
    {"{{(pkiCert `pki/issue/web` ``).CA}}{{(pkiCert `pki/issue/web`).CA}}",
     "POST /v1/pki/issue/web {}", "{'data':{'issuing_ca':'A'}}", "A\nA\n"},
    {"{{with pkiCert `pki/issue/web` `format=pem_bundle`}}{{.Cert}}{{.CaChainContains .CA}}{{end}}",
     "POST /v1/pki/issue/web {\"format\":\"pem_bundle\"}",
     "{'data':{'certificate':'" KEY "\\n" LEAF "\\n" CA "','private_key':'" KEY "',"
     "'issuing_ca':'" CA "','ca_chain':['" CA "']}}",
     "-----BEGIN CERTIFICATE-----\nL\n-----END CERTIFICATE-----\ntrue"},

    {"{{key `//app//a`}}", "/v1/kv/app/a?stale=", "[{'Value':'MQ=='}]", "1"},
    {"{{range ls `/`}}{{.Key}}={{.Value}} {{end}}", "/v1/kv/?stale=&recurse=", KEYS, "top=2 "},
    {"{{range safeTree `/@dc2`}}{{.Key}} {{end}}", "/v1/kv/?stale=&recurse=&dc=dc2", KEYS,
     "app/sub/x top "},
    {"{{key `a` | base64Encode}}", "/v1/kv/a?stale=", "[{'Value':'YQBi'}]", "YQBi"},
    {"{{key `b` | base64Encode}}", "/v1/kv/b?stale=", "[{'Value':'//4B'}]", "//4B"},
    {"{{range ls `f`}}{{.Flags}} {{.Value | base64Encode}}{{end}}", "/v1/kv/f?stale=&recurse=",
     "[{'Key':'f/x','Flags':18446744073709551615,'Value':'//4B'}]", "18446744073709551615 //4B"},
    {"{{$m := tree `app` | byKey}}{{$m.sub.none}} {{$m.none}}", "/v1/kv/app?stale=&recurse=", KEYS,
     "<nil> map[]"},
    {"{{range service `web` `any`}}{{.Weights}} {{.ServiceTaggedAddresses}} "
     "{{.ServiceTaggedAddresses.none.Port}} {{.Checks.AggregatedStatus}}"
     "{{range .Checks}} {{len .Output}} [{{.Namespace}}]{{end}}{{end}}",
     "/v1/health/service/web?stale=", WEB, "{3 1} map[wan:{1.2.3.4 8}] 0 warning 3 []"},
    {"{{service `web` `passing` `warning`}}", NULL, NULL, "!health.service: invalid format"},
    {"{{range nodes `@dc2` `~b`}}{{.Node}}{{end}}", "/v1/catalog/nodes?stale=&dc=dc2&near=b",
     "[{'Node':'b'},{'Node':'a'}]", "ba"},
    {"{{node `db` `@dc2` | toJSON}}", "/v1/catalog/node/db?stale=&dc=dc2", "null",
     "{\"Node\":null,\"Services\":null}"},
    {"{{services `` `@dc2` | toJSON}}", "/v1/catalog/services?stale=&dc=dc2", "{}", "null"},
};

int main(void)
{
    struct CMUnitTest tests[ARRAY_LEN(rows)];
    char names[ARRAY_LEN(rows)][32]; /* cmocka does not escape names in its XML report. */
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        snprintf(names[i], sizeof(names[i]), "row_%zu", i + 1);
        tests[i] = (struct CMUnitTest){
            .name = names[i], .test_func = check_row, .initial_state = (void *)&rows[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}

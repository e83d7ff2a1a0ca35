// SPDX-License-Identifier: Apache-2.0
/* What services' names mean, and what the answers say: read back by libresolv. */
#include <arpa/inet.h>
#include <errno.h>

#include "client/names/names_parts.h"
#include "tests/unit/cmocka_all.h"

static void a_name_says_service_tag_and_namespace(void **state)
{
    static const struct {
        const char *name;
        enum name_kind kind;
        const char *service, *tag, *ns;
    } rows[] = {
        {"api.service.nomad", NAME_SERVICE, "api", "", "default"},
        {"v2.api.service.nomad", NAME_SERVICE, "api", "v2", "default"},
        {"api.service.team-a.ns.nomad", NAME_SERVICE, "api", "", "team-a"},
        {"v2.api.service.team-a.ns.nomad", NAME_SERVICE, "api", "v2", "team-a"},
        {"api.service.*.ns.nomad", NAME_MISSING, "", "", ""},
        {"_api._tcp.service.nomad", NAME_SERVICE, "api", "", "default"},
        {"_api._v2.service.nomad", NAME_SERVICE, "api", "v2", "default"},
        {"api._tcp.service.nomad", NAME_MISSING, "", "", "default"},
        {"a.b.api.service.nomad", NAME_MISSING, "", "", "default"},
        {"a.b.c.d.e.f.g.h.i.nomad", NAME_MISSING, "", "", ""},
        {"api.nomad", NAME_MISSING, "", "", "default"},
        {"service.nomad", NAME_DOMAIN, "", "", "default"},
        {"service.team-a.ns.nomad", NAME_DOMAIN, "", "", "team-a"},
        {"nomad", NAME_DOMAIN, "", "", ""},
        {"0a000001.addr.nomad", NAME_ADDRESS, "", "", "default"},
        {"0a0000.addr.nomad", NAME_MISSING, "", "", "default"},
        {"0x000001.addr.nomad", NAME_MISSING, "", "", "default"},
        {"service.notnomad", NAME_ELSEWHERE, "", "", ""},
        {"debian.org", NAME_ELSEWHERE, "", "", ""},
        {".", NAME_ELSEWHERE, "", "", ""},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct name_meaning m = name_parse(rows[i].name, "nomad");
        assert_int_equal(m.kind, rows[i].kind);
        if (m.kind != NAME_SERVICE)
            continue;
        assert_string_equal(m.service, rows[i].service);
        assert_string_equal(m.tag, rows[i].tag);
        assert_string_equal(m.ns, rows[i].ns);
    }
    assert_int_equal(name_parse("api.service.own.lan", "own.lan").kind, NAME_SERVICE);
}

/* ---- answers ---- */

static size_t question(const char *name, int type, bool edns, unsigned char p[512])
{
    static const unsigned char opt[11] = {0, 0, ns_t_opt, 0x10, 0};
    memset(p, 0, 512);
    p[1] = 42;
    p[2] = 1;
    p[5] = 1;
    p[11] = edns;
    int n = ns_name_compress(name, p + 12, 480, NULL, NULL);
    assert_true(n > 0);
    ns_put16((unsigned)type, p + 12 + n);
    ns_put16(ns_c_in, p + 14 + n);
    memcpy(p + 16 + n, opt, edns ? sizeof(opt) : 0);
    return 16 + (size_t)n + (edns ? sizeof(opt) : 0);
}

static void print_record(const ns_msg *m, const ns_rr *rr, struct buf *out)
{
    char text[NS_MAXDNAME];
    const unsigned char *d = ns_rr_rdata(*rr);
    switch (ns_rr_type(*rr)) {
    case ns_t_a:
    case ns_t_aaaa:
        inet_ntop(ns_rr_type(*rr) == ns_t_a ? AF_INET : AF_INET6, d, text, sizeof(text));
        break;
    case ns_t_srv:
        ns_name_uncompress(ns_msg_base(*m), ns_msg_end(*m), d + 6, text, sizeof(text));
        buf_printf(out, "%u@", ns_get16(d + 4));
        break;
    case ns_t_cname:
        ns_name_uncompress(ns_msg_base(*m), ns_msg_end(*m), d, text, sizeof(text));
        break;
    default:
        snprintf(text, sizeof(text), "type%u", ns_rr_type(*rr));
    }
    buf_printf(out, "%s ", text);
}

/* "rcode | answer | authority | additional" as text; the addresses sorted by nobody. */
static const char *ask(struct arena *a, const char *name, int type, bool edns, size_t max,
                       const struct objs *services)
{
    unsigned char p[512], out[DNS_TCP_MAX];
    struct dns_question q;
    ns_msg m;
    ns_rr rr;
    struct buf text = {0};
    assert_int_equal(dns_read(p, question(name, type, edns, p), &q), 0);
    struct name_meaning what = name_parse(q.name, "nomad");
    size_t n = names_answer(&q, &what, "nomad", services, 7, out, max ? max : q.max);
    assert_true(n <= (max ? max : q.max));
    assert_int_equal(ns_initparse(out, (int)n, &m), 0);
    assert_int_equal(ns_msg_id(m), 42);
    buf_printf(&text, "%d%s", ns_msg_getflag(m, ns_f_rcode), ns_msg_getflag(m, ns_f_tc) ? "+" : "");
    for (int s = ns_s_an; s < ns_s_max; s++) {
        buf_addz(&text, " | ");
        for (int i = 0; i < ns_msg_count(m, s); i++) {
            assert_int_equal(ns_parserr(&m, s, i, &rr), 0);
            print_record(&m, &rr, &text);
        }
    }
    const char *ret = arena_strdup(a, text.p);
    buf_free(&text);
    return ret;
}

static struct service_registration *add(struct arena *a, struct objs *to, const char *address,
                                        int port, const char *tag, const char *status)
{
    struct service_registration *r = model_new(&service_registration_schema, a);
    r->address = address;
    r->port = port;
    r->status = status;
    if (tag)
        strs_add(a, &r->tags, tag);
    objs_add(a, to, r);
    return r;
}

static void only_instances_that_may_be_called_are_named(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs one = {0}, mixed = {0}, far = {0}, none = {0};
    add(a, &one, "10.0.0.1", 80, NULL, "");
    add(a, &mixed, "10.0.0.1", 80, NULL, REGISTRATION_CRITICAL);
    add(a, &mixed, "10.0.0.2", 8080, "v2", REGISTRATION_PASSING);
    add(a, &mixed, "10.0.0.2", 8081, "v2", REGISTRATION_PASSING);
    add(a, &mixed, "fd00::1", 80, "v1", REGISTRATION_PASSING);
    add(a, &far, "db.example.com", 5432, NULL, "");
#define ASK(NAME, TYPE, SERVICES) ask(a, NAME, TYPE, false, 0, SERVICES)
    assert_string_equal(ASK("API.Service.nomad", ns_t_a, &one), "0 | 10.0.0.1  |  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_a, &mixed), "0 | 10.0.0.2  |  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_aaaa, &mixed), "0 | fd00::1  |  | ");
    assert_string_equal(ASK("v1.api.service.nomad", ns_t_srv, &mixed),
                        "0 | 80@fd000000000000000000000000000001.addr.nomad  |  | fd00::1 ");
    /* HAProxy finds only as many instances as there are addresses. */
    const char *same = ASK("v2.api.service.nomad", ns_t_srv, &mixed);
    assert_string_equal(strrchr(same, '|'), "| 10.0.0.2 10.0.0.2 ");
    assert_string_equal(ASK("_api._tcp.service.nomad", ns_t_srv, &one),
                        "0 | 80@0a000001.addr.nomad  |  | 10.0.0.1 ");
    assert_string_equal(ASK("0a000001.addr.nomad", ns_t_a, NULL), "0 | 10.0.0.1  |  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_a, &far), "0 | db.example.com  |  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_srv, &far), "0 | 5432@db.example.com  |  | ");
    /* What is not there may be believed as long as what is. */
    assert_string_equal(ASK("api.service.nomad", ns_t_aaaa, &one), "0 |  | type6  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_a, &none), "3 |  | type6  | ");
    assert_string_equal(ASK("v3.api.service.nomad", ns_t_a, &mixed), "3 |  | type6  | ");
    assert_string_equal(ASK("api.nomad", ns_t_a, NULL), "3 |  | type6  | ");
    assert_string_equal(ASK("api.service.nomad", ns_t_a, NULL), "2 |  |  | ");
    assert_string_equal(ASK("debian.org", ns_t_a, NULL), "5 |  |  | ");
    assert_string_equal(ask(a, "api.service.nomad", ns_t_a, true, 0, &one),
                        "0 | 10.0.0.1  |  | type41 ");
}

static void many_instances_fit_any_message(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs many = {0};
    for (int i = 0; i < 500; i++)
        add(a, &many, arena_printf(a, "10.0.%d.%d", i / 250, i % 250), 8000, NULL, "");
    const char *some = ask(a, "api.service.nomad", ns_t_a, false, 0, &many);
    assert_memory_equal(some, "0 | 10.0.", 9); /* any of them will do */
    const char *ports = ask(a, "api.service.nomad", ns_t_srv, true, 0, &many);
    assert_memory_equal(ports, "0+ | 8000@", 10); /* all of them over TCP */
    assert_memory_equal(ask(a, "api.service.nomad", ns_t_srv, false, DNS_TCP_MAX, &many),
                        "0 | 8000@", 9);
}

static void bad_questions_get_an_error_or_nothing(void **state)
{
    unsigned char p[512], out[512];
    struct dns_question q;
    size_t n = question("api.service.nomad", ns_t_a, false, p);
    for (size_t cut = 0; cut < n; cut++) {
        int r = dns_read(p, cut, &q);
        assert_true(r < 0 || q.rcode == ns_r_formerr);
        if (r == 0)
            assert_true(names_answer(&q, &(struct name_meaning){0}, "nomad", NULL, 0, out, 512));
    }
    p[2] |= 0x80;
    assert_int_equal(dns_read(p, n, &q), -EBADMSG); /* an answer gets none */
    p[2] = 5 << 3;
    assert_int_equal(dns_read(p, n, &q), 0);
    assert_int_equal(q.rcode, ns_r_notimpl);
}

/* A comparison of every pair would not end within the test's time limit. */
static void a_service_of_any_size_fills_one_answer(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs all = {0};
    for (int i = 0; i < 300000; i++)
        add(a, &all, arena_printf(a, "10.%d.%d.%d", i >> 16, i >> 8 & 255, i & 255), 80, NULL, "");
    const char *text = ask(a, "api.service.nomad", ns_t_a, false, 0, &all);
    size_t records = 0;
    for (; (text = strstr(text, " 10.")); text++)
        records++;
    assert_int_equal(records, 29); /* These fit into 512 bytes. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_service_of_any_size_fills_one_answer),
        cmocka_unit_test(a_name_says_service_tag_and_namespace),
        cmocka_unit_test(only_instances_that_may_be_called_are_named),
        cmocka_unit_test(many_instances_fit_any_message),
        cmocka_unit_test(bad_questions_get_an_error_or_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

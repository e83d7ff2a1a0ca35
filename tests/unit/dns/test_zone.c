// SPDX-License-Identifier: Apache-2.0
/* The meaning of names, and the responses to queries as they are read back from the wire. */
#include "dns/zone.h"
#include "tests/unit/cmocka_all.h"

static struct dns_name parse(const char *text, const char *domain_text)
{
    ldns_rdf *name = ldns_dname_new_frm_str(text), *domain = ldns_dname_new_frm_str(domain_text);
    const struct dns_name ret = dns_name_parse(name, domain);
    ldns_rdf_deep_free(name);
    ldns_rdf_deep_free(domain);
    return ret;
}

static void a_name_says_service_tag_and_namespace(void **state)
{
    static const struct {
        const char *name;
        enum dns_name_kind kind;
        const char *service, *tag, *ns;
    } rows[] = {
        {"api.service.nomad", DNS_NAME_SERVICE, "api", "", "default"},
        {"V2.Api.SERVICE.nomaD", DNS_NAME_SERVICE, "api", "v2", "default"},
        {"api.service.team-a.ns.nomad", DNS_NAME_SERVICE, "api", "", "team-a"},
        {"v2.api.service.team-a.ns.nomad", DNS_NAME_SERVICE, "api", "v2", "team-a"},
        {"_api._tcp.service.nomad", DNS_NAME_SERVICE, "api", "", "default"},
        {"_api._v2.service.nomad", DNS_NAME_SERVICE, "api", "v2", "default"},
        {"api.service.*.ns.nomad", DNS_NAME_MISSING},
        {"api._tcp.service.nomad", DNS_NAME_MISSING},
        {"api\\000x.service.nomad", DNS_NAME_MISSING},
        {"a.b.api.service.nomad", DNS_NAME_MISSING},
        {"a.b.c.d.e.f.g.h.i.nomad", DNS_NAME_MISSING},
        {"api.nomad", DNS_NAME_MISSING},
        {"service.nomad", DNS_NAME_INTERIOR},
        {"_tcp.service.nomad", DNS_NAME_INTERIOR},
        {"service.team-a.ns.nomad", DNS_NAME_INTERIOR},
        {"ns.nomad", DNS_NAME_INTERIOR},
        {"nomad", DNS_NAME_APEX},
        {"0a000001.addr.nomad", DNS_NAME_ADDRESS},
        {"0a0000.addr.nomad", DNS_NAME_MISSING},
        {"0x000001.addr.nomad", DNS_NAME_MISSING},
        {"service.notnomad", DNS_NAME_FOREIGN},
        {"service\\.nomad", DNS_NAME_FOREIGN},
        {".", DNS_NAME_FOREIGN},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct dns_name m = parse(rows[i].name, "nomad");
        if (m.kind != rows[i].kind)
            fail_msg("%s is of kind %d", rows[i].name, (int)m.kind);
        if (m.kind != DNS_NAME_SERVICE)
            continue;
        assert_string_equal(m.service, rows[i].service);
        assert_string_equal(m.tag, rows[i].tag);
        assert_string_equal(m.ns, rows[i].ns);
    }
    assert_int_equal(parse("api.service.own.lan", "Own.lan.").kind, DNS_NAME_SERVICE);
}

/* ---- responses ---- */

static struct arena *a;

static struct str encode(ldns_pkt *message, size_t max)
{
    ldns_buffer *wire = ldns_buffer_new(DNS_UDP_MIN);
    assert_int_equal(dns_message_encode(message, max, wire), 0);
    const size_t n = ldns_buffer_position(wire);
    const struct str ret = str_n(arena_memdup(a, ldns_buffer_begin(wire), n), n);
    assert_true(n <= max);
    ldns_buffer_free(wire);
    ldns_pkt_free(message);
    return ret;
}

static ldns_pkt *query_new(const char *name, ldns_rr_type type)
{
    return ldns_pkt_query_new(ldns_dname_new_frm_str(name), type, LDNS_RR_CLASS_IN, LDNS_RD);
}

/* `max` is 0 for UDP. */
static struct str respond(struct str query, size_t max, const struct objs *instances)
{
    const struct dns_address server = dns_address_parse("127.0.0.46");
    size_t udp_max;
    ldns_pkt *response = dns_response_new(query, &udp_max);
    assert_non_null(response);
    if (dns_has_error(response))
        return encode(response, udp_max);
    ldns_rdf *domain = ldns_dname_new_frm_str("nomad");
    const ldns_rdf *owner = ldns_rr_owner(dns_question(response));
    const struct dns_name name = dns_name_parse(owner, domain);
    const struct dns_zone_query q = {
        domain,        &server, owner, &name, instances ? dns_service_new(instances, 7) : NULL,
        max ?: udp_max};
    (void)dns_zone_answer(&q, response);
    dns_service_free(q.service);
    ldns_rdf_deep_free(domain);
    return encode(response, q.max);
}

static void print_section(const ldns_rr_list *records, struct buf *out)
{
    buf_addz(out, " |");
    for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
        const ldns_rr *rr = ldns_rr_list_rr(records, i);
        const ldns_rr_type type = ldns_rr_get_type(rr);
        cleanup_free char *last = ldns_rdf2str(ldns_rr_rdf(rr, ldns_rr_rd_count(rr) - 1));
        if (type == LDNS_RR_TYPE_SRV)
            buf_printf(out, " %d@%s", ldns_rdf2native_int16(ldns_rr_rdf(rr, 2)), last);
        else
            buf_printf(out, " %s", type == LDNS_RR_TYPE_SOA ? "SOA" : last);
    }
}

/* Returns "RCODE | answer | authority | additional". A "+" after the RCODE stands for TC. */
static const char *describe(struct str wire)
{
    cleanup_buf struct buf text = {0};
    ldns_pkt *m;
    assert_int_equal(ldns_wire2pkt(&m, (const uint8_t *)wire.p, wire.n), LDNS_STATUS_OK);
    buf_printf(&text, "%d%s", ldns_pkt_edns_extended_rcode(m) << 4 | (int)ldns_pkt_get_rcode(m),
               ldns_pkt_tc(m) ? "+" : "");
    print_section(ldns_pkt_answer(m), &text);
    print_section(ldns_pkt_authority(m), &text);
    print_section(ldns_pkt_additional(m), &text);
    ldns_pkt_free(m);
    return arena_strdup(a, text.p);
}

static struct str exchange(const char *name, ldns_rr_type type, size_t max,
                           const struct objs *instances)
{
    return respond(encode(query_new(name, type), DNS_UDP_MIN), max, instances);
}

#define ASK(NAME, TYPE, INSTANCES) describe(exchange(NAME, LDNS_RR_TYPE_##TYPE, 0, INSTANCES))
#define API "api.service.nomad"

static void add(struct objs *to, const char *address, int port, const char *tag)
{
    struct dns_instance *i = arena_new_of(a, struct dns_instance);
    *i = (struct dns_instance){address, port};
    if (tag)
        strs_add(a, &i->tags, tag);
    objs_add(a, to, i);
}

static size_t count(const char *text, const char *word)
{
    size_t n = 0;
    for (; (text = strstr(text, word)); text++)
        n++;
    return n;
}

static void records_name_the_instances(void **state)
{
    struct objs one = {0}, mixed = {0}, none = {0};
    add(&one, "10.0.0.1", 80, NULL);
    add(&one, "10.0.0.1", 80, NULL);
    add(&one, "not..a.name", 80, NULL);
    add(&mixed, "10.0.0.2", 8080, "v2");
    add(&mixed, "10.0.0.2", 8081, "V2");
    add(&mixed, "fd00::1", 80, "v1");
    assert_string_equal(ASK(API, A, &one), "0 | 10.0.0.1 | |");
    assert_string_equal(ASK(API, A, &mixed), "0 | 10.0.0.2 | |");
    assert_string_equal(ASK(API, AAAA, &mixed), "0 | fd00::1 | |");
    assert_string_equal(ASK("v1." API, SRV, &mixed),
                        "0 | 80@fd000000000000000000000000000001.addr.nomad. | | fd00::1");
    /* HAProxy finds only as many instances as there are addresses. */
    assert_string_equal(strrchr(ASK("v2." API, SRV, &mixed), '|'), "| 10.0.0.2 10.0.0.2");
    assert_string_equal(ASK("_api._tcp.service.nomad", SRV, &one),
                        "0 | 80@0a000001.addr.nomad. | | 10.0.0.1");
    assert_string_equal(ASK("0a000001.addr.nomad", A, NULL), "0 | 10.0.0.1 | |");
    assert_string_equal(ASK(API, AAAA, &one), "0 | | SOA |");
    assert_string_equal(ASK(API, A, &none), "3 | | SOA |");
    assert_string_equal(ASK("v3." API, A, &mixed), "3 | | SOA |");
    assert_string_equal(ASK("api.nomad", A, NULL), "3 | | SOA |");
    assert_string_equal(ASK(API, A, NULL), "2 | | |");
}

static void the_zone_has_an_apex_and_interior_names(void **state)
{
    assert_string_equal(ASK("nomad", SOA, NULL), "0 | SOA | |");
    assert_string_equal(ASK("nomad", NS, NULL), "0 | 7f00002e.addr.nomad. | |");
    assert_string_equal(ASK("nomad", A, NULL), "0 | | SOA |");
    assert_string_equal(ASK("_tcp.service.nomad", A, NULL), "0 | | SOA |");
}

static void a_service_is_an_alias_only_if_it_has_no_address(void **state)
{
    struct objs named = {0};
    add(&named, "db.example", 5432, NULL);
    assert_string_equal(ASK(API, A, &named), "0 | db.example. | |");
    assert_string_equal(ASK(API, CNAME, &named), "0 | db.example. | |");
    assert_string_equal(ASK(API, SRV, &named), "0 | 5432@db.example. | |");
    add(&named, "10.0.0.1", 5432, NULL);
    assert_string_equal(ASK(API, AAAA, &named), "0 | | SOA |");
}

static void the_question_keeps_its_case_and_srv_targets_are_not_compressed(void **state)
{
    static const char question[] = "\3aPi\7sErvice\5Nomad", target[] = "\0100a000001\4addr\5nomad";
    struct objs one = {0};
    add(&one, "10.0.0.1", 80, NULL);
    const struct str wire = exchange("aPi.sErvice.Nomad", LDNS_RR_TYPE_SRV, 0, &one);
    assert_memory_equal(wire.p + LDNS_HEADER_SIZE, question, sizeof(question));
    assert_non_null(memmem(wire.p, wire.n, target, sizeof(target)));
}

/* A comparison of every pair would not end within the test's time limit. */
static void a_response_that_lacks_instances_is_marked_as_truncated(void **state)
{
    struct objs all = {0};
    for (int i = 0; i < 300000; i++)
        add(&all, arena_printf(a, "10.%d.%d.%d", i >> 16, i >> 8 & 255, i & 255), 80, NULL);
    const char *text = ASK(API, A, &all);
    assert_memory_equal(text, "0+ |", 4);
    assert_int_equal(count(text, " 10."), 29); /* These fit into 512 bytes. */
    text = describe(exchange(API, LDNS_RR_TYPE_A, DNS_TCP_MAX, &all));
    assert_memory_equal(text, "0 |", 3);
    assert_int_equal(count(text, " 10."), 4093);
    all.n = 29;
    assert_memory_equal(ASK(API, A, &all), "0 |", 3);
    assert_memory_equal(ASK(API, SRV, &all), "0+ |", 4);
    all.n = 10; /* Only additional records are missing. */
    assert_memory_equal(ASK(API, SRV, &all), "0 |", 3);
    assert_int_equal(count(ASK(API, SRV, &all), "@"), 10);
}

static const char *describe_changed(size_t at, char value)
{
    const struct str query = encode(query_new("nomad", LDNS_RR_TYPE_A), DNS_UDP_MIN);
    ((char *)query.p)[at] = value;
    return describe(respond(query, 0, NULL));
}

static void bad_queries_get_an_error_or_nothing(void **state)
{
    ldns_pkt *edns = query_new(API, LDNS_RR_TYPE_A);
    ldns_pkt_set_edns_udp_size(edns, 4096);
    ldns_pkt_set_edns_version(edns, 1);
    const struct str query = encode(edns, DNS_UDP_MIN);
    size_t max;
    assert_string_equal(describe(respond(query, 0, NULL)), "16 | | |");
    for (size_t n = 0; n < query.n; n++)
        if (n < LDNS_HEADER_SIZE)
            assert_null(dns_response_new(str_n(query.p, n), &max));
        else
            assert_string_equal(describe(respond(str_n(query.p, n), 0, NULL)), "1 | | |");
    assert_string_equal(describe_changed(2, LDNS_PACKET_UPDATE << 3), "4 | | |");
    assert_string_equal(describe_changed(5, 0), "1 | | |"); /* It has no question. */
    assert_string_equal(ASK("nomad", AXFR, NULL), "5 | | |");
    assert_null(dns_response_new(exchange(API, LDNS_RR_TYPE_A, 0, NULL), &max));
}

static void a_control_message_is_read_only_when_it_is_whole(void **state)
{
    cleanup_buf struct buf frames = {0};
    struct dns_control sent = {.verb = DNS_UPDATE, .ns = "default", .service = "api"}, *m;
    add(&sent.instances, "10.0.0.1", 80, "v2");
    dns_control_encode(&sent, &frames);
    struct str in = str_n(frames.p, frames.n - 1);
    assert_int_equal(dns_control_decode(a, &in, frames.n, &m), 0);
    assert_true(dns_control_decode(a, &in, 8, &m) < 0);
    in = buf_str(&frames);
    assert_int_equal(dns_control_decode(a, &in, frames.n, &m), 1);
    assert_int_equal(in.n, 0);
    assert_string_equal(ASK("v2." API, A, &m->instances), "0 | 10.0.0.1 | |");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_says_service_tag_and_namespace),
        cmocka_unit_test(records_name_the_instances),
        cmocka_unit_test(the_zone_has_an_apex_and_interior_names),
        cmocka_unit_test(a_service_is_an_alias_only_if_it_has_no_address),
        cmocka_unit_test(the_question_keeps_its_case_and_srv_targets_are_not_compressed),
        cmocka_unit_test(a_response_that_lacks_instances_is_marked_as_truncated),
        cmocka_unit_test(bad_queries_get_an_error_or_nothing),
        cmocka_unit_test(a_control_message_is_read_only_when_it_is_whole),
    };
    a = arena_new(0);
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(a);
    return failures;
}

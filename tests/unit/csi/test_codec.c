// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/hex.h"
#include "csi/codec.h"
#include "csi/error_text.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/csi/groups.h"
#include "tests/unit/csi/samples.h"

static struct arena *arena;

static void *parse_json(const struct schema *schema, const char *json)
{
    char *text = arena_strdup(arena, json);
    for (char *p = text; (p = strchr(p, '\''));)
        *p = '"';
    struct strs unknown = {0};
    void *object;
    assert_int_equal(
        model_from_json_noting(schema, arena, str_of(text), "", 0, &unknown, &object, NULL), 0);
    assert_int_equal(unknown.n, 0);
    return object;
}

static struct str parse_hex(const char *hex)
{
    const size_t n = strlen(hex) / 2;
    char *bytes = arena_alloc(arena, n);
    for (size_t i = 0; i < n; i++)
        bytes[i] = (char)(hex_digit_value(hex[2 * i]) * 16 + hex_digit_value(hex[2 * i + 1]));
    return str_n(bytes, n);
}

static void check_request(int method, const char *json, const char *hex)
{
    struct csi_request *request = parse_json(&csi_request_schema, json);
    cleanup_buf struct buf actual = {0};
    struct str bytes;
    request->method = method;
    assert_int_equal(csi_encode_request(arena, request, &bytes), 0);
    hex_encode(&actual, bytes.p, bytes.n);
    assert_string_equal(nonull(actual.p), nonull(hex));
}

static void check_response(enum csi_method method, const char *hex, const char *json)
{
    cleanup_buf struct buf actual = {0}, expected = {0};
    struct csi_response response;
    assert_int_equal(csi_decode_response(arena, method, parse_hex(hex), &response, NULL), 0);
    model_json(&csi_response_schema, &response, &actual, 0);
    model_json(&csi_response_schema, parse_json(&csi_response_schema, json), &expected, 0);
    assert_string_equal(actual.p, expected.p);
}

static void check_refusal(enum csi_method method, const char *hex, const char *suffix)
{
    struct csi_response response;
    struct err err;
    assert_int_equal(csi_decode_response(arena, method, parse_hex(hex), &response, &err), -EBADMSG);
    assert_true(has_suffix(err.text, suffix));
}

static void requests_have_the_bytes_that_protoc_writes(void **state)
{
    for (int method = 0; method < CSI_METHODS; method++)
        check_request(method, full_request, request_samples[method]);
    check_request(CSI_CREATE_VOLUME, "{'CloneID': 'old'}", clone_sample);
}

static void empty_members_are_not_sent(void **state)
{
    for (int method = 0; method < CSI_METHODS; method++)
        check_request(method, "{'Name': '', 'Topologies': {}, 'MountOptions': {}}", "");
}

static void the_page_size_is_limited_to_31_bits(void **state)
{
    check_request(CSI_LIST_VOLUMES, "{'MaxEntries': 4294967297}", "08ffffffff07");
    check_request(CSI_LIST_VOLUMES, "{'MaxEntries': -1}", "");
}

static void each_method_belongs_to_its_service(void **state)
{
    for (enum csi_method method = 0; method < CSI_METHODS; method++) {
        const char *name = csi_method_texts.texts[method];
        const char *service = has_prefix(name, "Node") ? "Node" : "Controller";
        if (streq(name, "Probe") || has_prefix(name, "GetPlugin"))
            service = "Identity";
        assert_string_equal(csi_method_path(arena, method),
                            arena_printf(arena, "/csi.v1.%s/%s", service, name));
    }
}

static void responses_from_protoc_are_decoded(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(response_samples); i++)
        check_response(response_samples[i].method, response_samples[i].hex,
                       response_samples[i].json);
}

static void maps_are_repaired_and_sorted(void **state)
{
    /* The entries are b=1, \xff=2, \xfe=3, and one with neither a key nor a value. */
    check_response(CSI_CONTROLLER_PUBLISH, "0a060a01621201310a060a01ff1201320a060a01fe1201330a00",
                   "{'PublishContext': {'': '', '?': '3', 'b': '1'}}");
}

static void incomplete_responses_are_refused(void **state)
{
    check_refusal(CSI_GET_PLUGIN_INFO, "", "field name");
    check_refusal(CSI_NODE_GET_INFO, "0a00", "field node_id");
    check_refusal(CSI_CREATE_VOLUME, "", "field volume");
    check_refusal(CSI_CREATE_VOLUME, "0a00", "field volume_id");
    check_refusal(CSI_CREATE_SNAPSHOT, "", "field snapshot");
    check_refusal(CSI_CREATE_SNAPSHOT, "0a00", "field snapshot_id");
    check_refusal(CSI_NODE_STAGE, "0a05", "not a valid CSI message");
}

static void the_memory_for_a_response_is_limited(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf message = {0};
    struct csi_response response;
    /* Each repetition of the volume adds a topology, and protobuf-c copies all earlier ones. */
    for (int i = 0; i < 5000; i++)
        buf_add(&message, "\x0a\x02\x2a\x00", 4);
    assert_int_equal(csi_decode_response(a, CSI_CREATE_VOLUME, buf_str(&message), &response, NULL),
                     -ENOMEM);
}

static void an_error_text_has_no_secrets(void **state)
{
    const struct csi_request *request = parse_json(
        &csi_request_schema, "{'Secrets': {'a': 'open', 'b': 'opensesame\\n', 'c': ''},"
                             "'MountOptions': {'MountFlags': ['noatime', 'vers=3,pass=x=yz']}}");
    cleanup_buf struct buf text = {0};
    struct strs secrets;
    assert_int_equal(csi_collect_secrets(arena, request, &secrets), 0);
    csi_format_error_text(&text, str_of("opensesame: noatime,vers=3,pass=x=yz"), &secrets);
    assert_string_equal(text.p, "[REDACTED]: noatime,vers=3,pass=[REDACTED]");
}

static void an_error_text_is_cut_between_characters(void **state)
{
    cleanup_buf struct buf whole = {0}, text = {0};
    for (int i = 0; i < 1000; i++)
        buf_addz(&whole, "€");
    csi_format_error_text(&text, buf_str(&whole), &(struct strs){0});
    assert_in_range(text.n, CSI_ERROR_TEXT_MAX, CSI_ERROR_TEXT_MAX + 6);
    assert_true(has_suffix(text.p, "€..."));
}

int run_codec_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_have_the_bytes_that_protoc_writes),
        cmocka_unit_test(empty_members_are_not_sent),
        cmocka_unit_test(the_page_size_is_limited_to_31_bits),
        cmocka_unit_test(each_method_belongs_to_its_service),
        cmocka_unit_test(responses_from_protoc_are_decoded),
        cmocka_unit_test(maps_are_repaired_and_sorted),
        cmocka_unit_test(incomplete_responses_are_refused),
        cmocka_unit_test(the_memory_for_a_response_is_limited),
        cmocka_unit_test(an_error_text_has_no_secrets),
        cmocka_unit_test(an_error_text_is_cut_between_characters),
    };
    cleanup_arena struct arena *a = arena_new(0);
    arena = a;
    return cmocka_run_group_tests_name("codec", tests, NULL, NULL);
}

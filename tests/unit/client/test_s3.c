// SPDX-License-Identifier: Apache-2.0
/* S3 sources and responses. No test here opens a connection. */
#include <errno.h>

#include "client/fetch/s3.h"
#include "model/job.h"
#include "tests/unit/cmocka_all.h"

#define OBJECT "s3::http://h/b/k"
#define LISTING(body) "<ListBucketResult xmlns=\"urn:s3\">" body "</ListBucketResult>"
#define LAST_PAGE "<IsTruncated>false</IsTruncated>"
#define ENCODED "<EncodingType>url</EncodingType>"
#define KEY(text) "<Contents><Key>" text "</Key></Contents>"

static struct fetch_spec spec_of(struct arena *a, const char *source)
{
    struct fetch_spec s;
    struct err err = {0};
    if (fetch_spec_of(a, &(struct artifact){.source = source}, &s, &err) < 0)
        fail_msg("%s: %s", source, err.text);
    return s;
}

static void every_spelling_gives_a_url_and_a_region(void **state)
{
    static const char *const rows[][3] = {
        {"s3::http://h:9/b/d/k?region=r1&version=2", "http://h:9/b/d/k", "r1"},
        {"s3://h.example/b/a b+%2Bü", "https://h.example/b/a%20b%2B%2B%C3%BC", "us-east-1"},
        {"s3::https://h/b/x/%2Fy//part", "https://h/b/x//y", "us-east-1"},
        {"s3.amazonaws.com/b/k", "https://s3.amazonaws.com/b/k", "us-east-1"},
        {"b.s3.amazonaws.com/k?region=r1", "https://b.s3.amazonaws.com/k", "r1"},
        {"s3-eu-2.amazonaws.com/b/k?region=r1", "https://s3.eu-2.amazonaws.com/b/k", "eu-2"},
        {"s3://b.s3-eu-2.amazonaws.com/k", "https://b.s3.eu-2.amazonaws.com/k", "eu-2"},
        {"s3::http://s3.eu-2.amazonaws.com/b/k", "https://s3.eu-2.amazonaws.com/b/k", "eu-2"},
        {"s3::s3-b.s3.eu-2.amazonaws.com/k", "https://s3-b.s3.eu-2.amazonaws.com/k", "eu-2"},
        {"b.c.s3.cn-1.amazonaws.com.cn/k", "https://s3.cn-1.amazonaws.com.cn/b.c/k", "cn-1"},
        {"b.s3.dualstack.r1.amazonaws.com/", "https://b.s3.dualstack.r1.amazonaws.com/", "r1"},
        {"s3::http://x.r1.elb.amazonaws.com/b/k", "http://x.r1.elb.amazonaws.com/b/k", "us-east-1"},
        {"https://b.s3.amazonaws.com/k?version=1", "https://b.s3.amazonaws.com/k?version=1", ""},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct fetch_spec s = spec_of(a, rows[i][0]);
        assert_string_equal(s.url, rows[i][1]);
        assert_string_equal(nonull(s.s3.region), rows[i][2]);
        assert_int_equal(fetch_is_s3(&s), !isempty(rows[i][2]));
    }
    assert_string_equal(s3_list_url(a, "http://h/b", "a b/", "x+="),
                        "http://h/b/?continuation-token=x%2B%3D&encoding-type=url&list-type=2"
                        "&prefix=a%20b%2F");
}

static void a_bad_source_is_refused_without_its_secret(void **state)
{
    static const char *const rows[][2] = {
        {"s3://bucket/dir/key", "without an HTTP server's name"},
        {"s3::file:///etc/x", "without an HTTP server's name"},
        {"s3::https://h/bucket", "not a valid S3 URL"},
        {"b.s3.amazonaws.com", "not a valid S3 URL"},
        {"s3.amazonaws.com.example/b/k?aws_access_key_secret=HIDDEN", "not supported"},
        {"s3::https://id:HIDDEN@h/b/k", "credentials go in the options"},
        {OBJECT "/%2E%2E/x", "the segment \"..\""},
        {OBJECT "%00x", "NUL"},
        {OBJECT "?aws_profile=p", "not supported: artifact option \"aws_profile\""},
        {OBJECT "?aws_access_token=HIDDEN", "lack aws_access_key_id"},
        {OBJECT "?aws_access_key_id=&aws_access_key_secret=", "is empty"},
        {OBJECT "?aws_access_key_id=i&aws_access_key_secret=HIDDEN%0Ax", "line break"},
        {OBJECT "?region=r:sts", "S3 region"},
        {OBJECT "/?version=1", "version cannot be specified"},
        {OBJECT "/?checksum=file:http://h/sums", "checksum cannot be specified"},
        {OBJECT "/?archive=zip", "needs an object"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_spec s;
        struct err err = {0};
        int r = fetch_spec_of(a, &(struct artifact){.source = rows[i][0]}, &s, &err);
        if (r == 0 || !strstr(err.text, rows[i][1]) || strstr(err.text, "HIDDEN"))
            fail_msg("%s: %s", rows[i][0], err.text);
    }
}

static void the_jobs_key_is_not_mixed_with_the_agents(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct fetch_spec s = spec_of(a, OBJECT "?aws_access_key_id=i&aws_access_key_secret=s");
    assert_int_equal(smap_set(a, &s.env, "AWS_SESSION_TOKEN", "t"), 0);
    assert_true(isempty(s3_credentials_of(&s).token));
    s.s3.credentials = (struct s3_credentials){0};
    assert_int_equal(s3_check_credentials(&s, NULL), -EINVAL);
}

static void no_request_begins_after_the_deadline(void **state)
{
    const struct fetch_spec s = {.timeout = NSEC_MIN};
    cleanup_with(s3_session_close) struct s3_session session = {0};
    struct err err = {0};
    assert_int_equal(s3_session_open(&s, &session, &err), 0);
    session.deadline -= NSEC_MIN;
    assert_int_equal(fetch_download_s3(&session, "", -1, 0, 0, NULL, NULL, &err), -EHOSTUNREACH);
    assert_non_null(strstr(err.text, "s3_timeout"));
}

static void a_listing_is_read_completely_or_refused(void **state)
{
    static const char *const rows[][2] = {
        {LISTING(LAST_PAGE KEY("a+%2B&amp;")), "a+%2B&"},
        {LISTING(LAST_PAGE KEY("a+%2B&amp;") ENCODED), "a +&"},
        {LISTING(LAST_PAGE KEY("a%00b") ENCODED), NULL},
        {LISTING("<IsTruncated>true</IsTruncated>" KEY("a")), NULL},
        {"<!DOCTYPE x [<!ENTITY e \"a\">]>" LISTING(LAST_PAGE KEY("&e;")), NULL},
        {"<ListBucketResult>" LAST_PAGE KEY("a"), NULL},
        {"<html/>", NULL},
        {"", NULL},
    };
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct s3_page page;
        int r = s3_parse_page(a, str_of(rows[i][0]), &page, NULL);
        assert_int_equal(r, rows[i][1] ? 0 : -EREMOTEIO);
        if (r == 0)
            assert_string_equal(page.keys.items[0], rows[i][1]);
    }
}

static void an_error_message_that_repeats_a_credential_is_left_out(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct str xml = str_of("<Error><Code>Bad</Code><Message>not xyz</Message></Error>");
    assert_string_equal(s3_error_text(a, xml, &(struct s3_credentials){0}), "Bad: not xyz");
    assert_string_equal(s3_error_text(a, xml, &(struct s3_credentials){.token = "xyz"}), "Bad");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_spelling_gives_a_url_and_a_region),
        cmocka_unit_test(a_bad_source_is_refused_without_its_secret),
        cmocka_unit_test(the_jobs_key_is_not_mixed_with_the_agents),
        cmocka_unit_test(no_request_begins_after_the_deadline),
        cmocka_unit_test(a_listing_is_read_completely_or_refused),
        cmocka_unit_test(an_error_message_that_repeats_a_credential_is_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

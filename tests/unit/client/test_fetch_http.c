// SPDX-License-Identifier: Apache-2.0
/* Tests what the fetcher sends, and what it makes of particular responses. */
#include <errno.h>
#include <stdio.h>

#include "model/job.h"
#include "tests/unit/client/raw_server.h"
#include "tests/unit/cmocka_all.h"

#define RESPONSE(status, fields, length, body)                                                     \
    "HTTP/1.1 " #status " X\r\nConnection: close\r\n" fields "Content-Length: " #length            \
    "\r\n\r\n" body
#define HELLO RESPONSE(200, "", 5, "hello")
#define HELLO_SHA256 "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"
#define HELLO_MD5 "5d41402abc4b2a76b9719d911017c592"
#define DIGEST_FIELD "X-Checksum-Sha256: " HELLO_SHA256 "\r\n"

/* The server sends the responses in order, and repeats the last one. */
static struct {
    struct raw_server server;
    struct arena *a;
    struct str responses[5];
    char requests[16][1024];
    size_t n_responses, n_requests;
    struct buf got;
} fx;

static void respond(void *user, const char *request, struct buf *out)
{
    snprintf(fx.requests[fx.n_requests % ARRAY_LEN(fx.requests)], sizeof(*fx.requests), "%s",
             request);
    buf_add_str(out, fx.responses[MIN(fx.n_requests, fx.n_responses - 1)]);
    fx.n_requests++;
}

static int set_up(void **state)
{
    fx.a = arena_new(0);
    fx.server.respond = respond;
    raw_server_start(&fx.server);
    return 0;
}

static int tear_down(void **state)
{
    raw_server_stop(&fx.server);
    arena_free(fx.a);
    buf_free(&fx.got);
    return 0;
}

static void set_responses(const char *const *texts)
{
    for (fx.n_requests = fx.n_responses = 0; *texts; texts++)
        fx.responses[fx.n_responses++] = str_of(*texts);
}
#define SERVE(...) set_responses((const char *const[]){__VA_ARGS__, NULL})

/* A source that begins with a slash is on the test's server. */
static struct fetch_spec spec_of(const char *source, const char *header, const char *value)
{
    struct artifact x = {
        .source = arena_printf(fx.a, "%s%s", *source == '/' ? fx.server.origin : "", source)};
    struct fetch_spec s;
    struct err err = {0};
    if (header)
        smap_set(fx.a, &x.headers, header, value);
    if (fetch_spec_of(fx.a, &x, &s, &err) < 0)
        fail_msg("%s: %s", source, err.text);
    return s;
}

static void assert_contains(const char *text, const char *part)
{
    if (!strstr(nonull(text), part))
        fail_msg("no \"%s\" in: %s", part, nonull(text));
}

static void assert_downloads(struct fetch_spec s, struct str content)
{
    if (raw_fetch(s, &fx.got) < 0 || !str_eq(buf_str(&fx.got), content))
        fail_msg("%s: %s", s.url, nonull(fx.got.p));
}

static void assert_hello(struct fetch_spec s)
{
    assert_downloads(s, str_of("hello"));
}

static void assert_fails(struct fetch_spec s, int error, const char *message)
{
    assert_int_equal(raw_fetch(s, &fx.got), error);
    assert_contains(fx.got.p, message);
}

static void only_a_whole_file_counts_as_the_artifact(void **state)
{
    static const int statuses[] = {201, 202, 204, 205, 300, 302, 304, 416};
    for (size_t i = 0; i < ARRAY_LEN(statuses); i++) {
        SERVE(arena_printf(fx.a, "HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n", statuses[i]));
        assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO,
                     arena_printf(fx.a, "bad response code: %d", statuses[i]));
    }
    SERVE(RESPONSE(203, "", 5, "hello"));
    assert_hello(spec_of("/f", NULL, NULL));
    SERVE(RESPONSE(206, "Content-Range: bytes 3-4/5\r\n", 2, "lo"));
    assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO, "only a part");
    assert_downloads(spec_of("/f", "Range", "bytes=3-"), str_of("lo"));
    SERVE(RESPONSE(206, "Content-Range: bytes 0-4/5\r\n", 5, "hello"));
    assert_hello(spec_of("/f", NULL, NULL));
    SERVE(RESPONSE(200, "Content-Length: 5\r\n", 3, "hello"));
    assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO, "");
    SERVE(RESPONSE(302, "Location: /f\r\n", 0, ""));
    assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO, "redirects");
}

static void a_broken_tls_handshake_is_retried(void **state)
{
    SERVE("");
    const char *source = arena_printf(fx.a, "https%s/f", fx.server.origin + strlen("http"));
    assert_fails(spec_of(source, NULL, NULL), -EHOSTUNREACH, "");
}

static void the_rest_of_another_version_is_not_appended(void **state)
{
    SERVE(RESPONSE(200, "ETag: \"a\"\r\n", 5, "HEL"),
          RESPONSE(206, "ETag: \"b\"\r\nContent-Range: bytes 3-4/5\r\n", 2, "lo"), HELLO);
    assert_hello(spec_of("/f", NULL, NULL));
    assert_contains(fx.requests[1], "Range: bytes=3-\r\n");
    assert_contains(fx.requests[1], "If-Range: \"a\"\r\n");
    assert_null(raw_header(fx.requests[2], "Range").p);
}

#define UNFRAMED(fields, body) "HTTP/1.1 200 X\r\n" fields "\r\n" body
#define ETAG "ETag: \"a\"\r\n"
#define MODIFIED "Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT\r\n"

static void an_unframed_body_counts_once_it_is_confirmed(void **state)
{
    /* These are the responses to a request for the end of a cut file, and the next ones. */
    static const char *const corrections[] = {
        RESPONSE(200, "ETag: \"b\"\r\n", 5, "hello"),
        RESPONSE(200, "ETag: W/\"a\"\r\n", 5, "hello"),
        RESPONSE(206, "ETag: \"b\"\r\nContent-Range: bytes 1-4/5\r\n", 4, "ello"),
        RESPONSE(206, "Content-Range: bytes 1-4/5\r\n", 4, "ello"),
        RESPONSE(416, "", 0, ""),
        RESPONSE(501, "", 0, ""),
        UNFRAMED(ETAG, "h")};
    for (size_t i = 0; i < ARRAY_LEN(corrections); i++) {
        SERVE(UNFRAMED(ETAG, "he"), corrections[i], UNFRAMED(ETAG, "hello"));
        assert_hello(spec_of("/f", NULL, NULL));
    }
    static const char *const silences[] = {RESPONSE(200, "", 7, "expired"),
                                           RESPONSE(503, "", 0, ""), ""};
    for (size_t i = 0; i < ARRAY_LEN(silences); i++) {
        SERVE(UNFRAMED(ETAG MODIFIED, "he"), silences[i]);
        assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "where the file ends");
    }
    SERVE(UNFRAMED(ETAG, "hello"), RESPONSE(403, "", 0, "")); /* The URL was for one request. */
    assert_hello(spec_of("/f", NULL, NULL));
    SERVE(UNFRAMED(ETAG, "h"), UNFRAMED(ETAG, "he"), RESPONSE(403, "", 0, ""));
    assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO, "403");
    SERVE(UNFRAMED(ETAG, "h"), UNFRAMED(ETAG, "he"), UNFRAMED(ETAG, "hel"), UNFRAMED(ETAG, "hell"),
          "");
    assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
    SERVE(RESPONSE(302, "Location: /blob?token=1\r\n", 0, ""), UNFRAMED(ETAG, "he"),
          RESPONSE(302, "Location: /blob?token=2\r\n", 0, ""), RESPONSE(200, ETAG, 5, "hello"));
    assert_hello(spec_of("/f", NULL, NULL));
    SERVE(UNFRAMED(ETAG, "hello"));
    assert_hello(spec_of("/f?checksum=" HELLO_MD5, NULL, NULL));
    assert_int_equal(fx.n_requests, 1);
    SERVE(UNFRAMED(ETAG, "he"), UNFRAMED(ETAG, "hello"));
    assert_hello(spec_of("/f", NULL, NULL));
    SERVE(UNFRAMED(ETAG, "he"), RESPONSE(206, ETAG "Content-Range: bytes 1-4/5\r\n", 4, "e"), "");
    assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
}

#define CHUNKED(status, fields, length, body)                                                      \
    "HTTP/1.1 " #status " X\r\n" fields "Transfer-Encoding: chunked\r\n\r\n" #length "\r\n" body   \
    "\r\n0\r\n\r\n"

static void a_body_is_never_shorter_than_the_file_is_known_to_be(void **state)
{
    static const char *const validators[] = {MODIFIED, "ETag: a\r\n", "ETag: W/\"a\"\r\n", ""};
    for (size_t i = 0; i < ARRAY_LEN(validators); i++) {
        const char *cut = arena_printf(fx.a, RESPONSE(200, "%s", 5, "hel"), validators[i]);
        const char *shorter = arena_printf(fx.a, CHUNKED(200, "%s", 2, "he"), validators[i]);
        SERVE(cut, shorter);
        assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
        SERVE(cut, RESPONSE(200, "ETag: b\r\nLast-Modified: Tue, 02 Jan 2024 00:00:00 GMT\r\n", 2,
                            "hi"));
        assert_downloads(spec_of("/f", NULL, NULL), str_of("hi"));
        if (!*validators[i])
            continue;
        SERVE(cut, RESPONSE(200, "", 7, "expired"));
        assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
        /* The first response has no length, but has delivered more. */
        cut = arena_printf(fx.a, UNFRAMED("%sTransfer-Encoding: chunked\r\n", "3\r\nhel\r\n"),
                           validators[i]);
        SERVE(cut, shorter);
        assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
        SERVE(cut, arena_printf(fx.a, RESPONSE(200, "%s", 2, "he"), validators[i]));
        assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
    }
    SERVE(CHUNKED(200, "Content-Range: bytes 0-4/5\r\n", 2, "he"));
    assert_fails(spec_of("/f", NULL, NULL), -EHOSTUNREACH, "");
    SERVE(CHUNKED(206, "Content-Range: bytes 1-3/5\r\n", 2, "el"));
    assert_fails(spec_of("/f", "Range", "bytes=1-3"), -EHOSTUNREACH, "");
    SERVE("HTTP/1.1 206 X\r\nContent-Range: bytes 1-3/5\r\n\r\nel",
          CHUNKED(206, "Content-Range: bytes 1-3/5\r\n", 3, "ell"));
    assert_downloads(spec_of("/f", "Range", "bytes=1-3"), str_of("ell"));
}

static void a_server_that_refuses_ranges_is_asked_for_the_whole_file(void **state)
{
    SERVE(RESPONSE(200, ETAG, 5, "he"), RESPONSE(400, "", 0, ""), RESPONSE(200, ETAG, 5, "hel"),
          HELLO);
    assert_hello(spec_of("/f", NULL, NULL));
    assert_null(raw_header(fx.requests[3], "Range").p);
}

static void only_one_layer_of_compression_is_removed(void **state)
{
    cleanup_buf struct buf once = {0}, response = {0};
    raw_gzip(&once, str_of("hello"));
    buf_addz(&response, UNFRAMED("", ""));
    raw_gzip(&response, buf_str(&once));
    SERVE("");
    fx.responses[0] = buf_str(&response);
    struct fetch_spec s = spec_of("/f.gz", NULL, NULL);
    s.mode = FETCH_FILE;
    assert_downloads(s, buf_str(&once));
}

static void evidence_outlasts_the_attempt_that_brought_it(void **state)
{
    static const char *const pairs[][2] = {
        {RESPONSE(200, "", 5, "hel"), UNFRAMED("", "hell")},
        {RESPONSE(200, DIGEST_FIELD, 5, "hel"), RESPONSE(200, "", 5, "jello")},
        {RESPONSE(200, ETAG, 5, "hel"), UNFRAMED("", "")},
        {RESPONSE(200, ETAG, 5, "hel"), UNFRAMED("ETag: W/\"a\"\r\n", "hell")},
        {RESPONSE(200, ETAG MODIFIED, 5, "hel"), UNFRAMED(MODIFIED, "hell")},
        {RESPONSE(200, ETAG, 5, "hel"), RESPONSE(200, "", 2, "lo")},
        {RESPONSE(200, ETAG, 5, "hel"), UNFRAMED(ETAG, "lo")},
    };
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        SERVE(pairs[i][0], pairs[i][1], HELLO);
        assert_hello(spec_of("/f", NULL, NULL));
        SERVE(pairs[i][0], pairs[i][1], "");
        assert_int_not_equal(raw_fetch(spec_of("/f", NULL, NULL), &fx.got), 0);
    }
    SERVE(RESPONSE(200, ETAG, 9, "old"), UNFRAMED("ETag: \"b\"\r\n", "hello"));
    assert_hello(spec_of("/f", NULL, NULL));
}

static void a_redirects_digest_overrules_that_of_the_storage(void **state)
{
    SERVE(RESPONSE(302, "X-Checksum-Md5: 00000000000000000000000000000000\r\nLocation: /b\r\n", 0,
                   ""),
          RESPONSE(200, DIGEST_FIELD, 5, "hello"));
    assert_fails(spec_of("/f", NULL, NULL), -EBADMSG, "X-Checksum");
}

static void a_long_retry_after_is_not_cut_short(void **state)
{
    struct fetch_spec s = spec_of("/f", NULL, NULL);
    s.timeout = NSEC_MIN;
    SERVE(RESPONSE(429, "Retry-After: 120\r\n", 0, ""));
    assert_fails(s, -EHOSTUNREACH, "429 (the server asks to retry after 120 s)");
    assert_int_equal(fx.n_requests, 1);
    SERVE(RESPONSE(503,
                   "Date: Mon, 01 Jan 2024 00:00:00 GMT\r\n"
                   "Retry-After: Monday, 01-Jan-24 00:03:00 GMT\r\n",
                   0, ""));
    assert_fails(s, -EHOSTUNREACH, "after 180 s");
    SERVE(RESPONSE(503, "Retry-After: 99999999999999999999\r\n", 0, ""));
    assert_fails(s, -EHOSTUNREACH, "retry after");
    SERVE(RESPONSE(503, "Retry-After: soon\r\n", 0, ""), RESPONSE(429, "Retry-After: 1\r\n", 0, ""),
          HELLO);
    const nsec_t start = now_mono();
    assert_hello(s);
    assert_true(now_mono() - start >= NSEC_SEC);
}

static void a_body_must_match_the_checksum_header(void **state)
{
    const struct fetch_spec s = spec_of("/f", NULL, NULL);
    SERVE(RESPONSE(200, DIGEST_FIELD, 5, "jello"));
    assert_fails(s, -EBADMSG, "X-Checksum");
    SERVE(RESPONSE(200, "x-checksum-md5: " HELLO_MD5 "\r\n", 5, "jello"));
    assert_fails(s, -EBADMSG, "X-Checksum");
    SERVE(RESPONSE(302, DIGEST_FIELD "Location: /blob\r\n", 0, ""), RESPONSE(200, "", 5, "jello"),
          RESPONSE(302, DIGEST_FIELD "Location: /blob\r\n", 0, ""), HELLO);
    assert_hello(s);
    SERVE(
        RESPONSE(200, "X-Checksum-Sha256: none\r\nX-Checksum-Sha1: " HELLO_MD5 "\r\n", 5, "hello"));
    assert_hello(s);
}

static struct str encoded_response(const char *fields, struct str body)
{
    cleanup_buf struct buf out = {0};
    buf_printf(&out, "HTTP/1.1 200 X\r\nContent-Encoding: gzip\r\n%sContent-Length: %zu\r\n\r\n",
               fields, body.n);
    buf_add_str(&out, body);
    return str_n(arena_memdup(fx.a, out.p, out.n), out.n);
}

static void a_content_coding_is_removed_unless_it_is_the_file(void **state)
{
    cleanup_buf struct buf once = {0}, twice = {0}, list = {0};
    raw_gzip(&once, str_of("hello"));
    raw_gzip(&twice, buf_str(&once));
    raw_gzip(&list, str_of(HELLO_MD5 "  f\n"));
    SERVE("");
    fx.responses[0] = encoded_response(DIGEST_FIELD, buf_str(&once));
    assert_hello(spec_of("/conf.json", NULL, NULL));
    assert_hello(spec_of("/conf.json?checksum=" HELLO_MD5, NULL, NULL));
    assert_downloads(spec_of("/f", "Accept-Encoding", "gzip"), buf_str(&once));
    fx.responses[0] = encoded_response("", buf_str(&once));
    assert_downloads(spec_of("/f.gz?archive=false", NULL, NULL), buf_str(&once));
    fx.responses[0] = encoded_response(DIGEST_FIELD, buf_str(&twice));
    assert_fails(spec_of("/f", NULL, NULL), -EBADMSG, "X-Checksum");
    fx.responses[0] = encoded_response("", buf_str(&twice));
    assert_downloads(spec_of("/f.gz?archive=false", NULL, NULL), buf_str(&once));
    struct fetch_spec limited = spec_of("/f", NULL, NULL);
    limited.max_bytes = 4;
    assert_fails(limited, -EFBIG, "larger than 4 B");
    fx.responses[0] = encoded_response("", str_n(once.p, once.n - 1));
    assert_fails(spec_of("/f", NULL, NULL), -EBADMSG, "Content-Encoding");
    SERVE(RESPONSE(200, "Content-Encoding: br\r\n", 5, "hello"));
    assert_fails(spec_of("/f", NULL, NULL), -EREMOTEIO, "Content-Encoding");
    assert_hello(spec_of("/f?checksum=" HELLO_MD5, NULL, NULL));
    SERVE(HELLO, "");
    fx.responses[1] = encoded_response("", buf_str(&list));
    assert_hello(
        spec_of(arena_printf(fx.a, "/f?checksum=file:%s/S", fx.server.origin), NULL, NULL));
}

static void the_checksum_of_the_options_replaces_that_of_the_source(void **state)
{
    struct artifact x = {.source = arena_printf(fx.a, "%s/f?checksum=file:%s/S", fx.server.origin,
                                                fx.server.origin)};
    struct fetch_spec s;
    struct err err = {0};
    smap_set(fx.a, &x.options, "checksum", "md5:00000000000000000000000000000000");
    assert_int_equal(fetch_spec_of(fx.a, &x, &s, &err), 0);
    SERVE(HELLO, RESPONSE(200, "", 35, "5d41402abc4b2a76b9719d911017c592  f"));
    assert_fails(s, -EBADMSG, "did not match");
}

static void a_whole_file_is_verified_although_the_job_asks_for_a_range(void **state)
{
#define WRONG_MD5 "X-Checksum-Md5: 00000000000000000000000000000000\r\n"
    struct fetch_spec s = spec_of("/f", "Range", "bytes=3-");
    s.tries = 1;
    SERVE(RESPONSE(206, WRONG_MD5 "Content-Range: bytes 3-4/5\r\n", 2, "lo"));
    assert_downloads(s, str_of("lo"));
    SERVE(RESPONSE(200, WRONG_MD5, 5, "hello"));
    assert_fails(s, -EBADMSG, "00000000000000000000000000000000");
}

static void a_gzip_file_is_known_by_any_of_its_names(void **state)
{
    cleanup_buf struct buf packed = {0};
    raw_gzip(&packed, str_of("hello"));
    SERVE(RESPONSE(302, "Location: /app.tgz?v=1\r\n", 0, ""), "");
    fx.responses[1] = encoded_response("", buf_str(&packed));
    assert_downloads(spec_of("/latest", NULL, NULL), buf_str(&packed));
    assert_downloads(spec_of("/latest?filename=app.tgz", NULL, NULL), buf_str(&packed));
}

static void a_body_that_stays_encoded_must_match_the_checksum_header(void **state)
{
    cleanup_buf struct buf packed = {0};
    raw_gzip(&packed, str_of("jello"));
    SERVE("");
    fx.responses[0] = encoded_response(DIGEST_FIELD, buf_str(&packed));
    assert_fails(spec_of("/f", "Accept-Encoding", "gzip"), -EBADMSG, "X-Checksum");
}

static void a_header_is_trimmed_or_refused_by_name(void **state)
{
    struct artifact x = {.source = "http://x/f"};
    struct fetch_spec s;
    struct err err = {0};
    SERVE(HELLO);
    assert_hello(spec_of("/f", "Authorization", "Bearer tok\r\n"));
    assert_contains(fx.requests[0], "\r\nAuthorization: Bearer tok\r\n");
    smap_set(fx.a, &x.headers, "X-Key", "secret\nX-Other: 1");
    assert_int_equal(fetch_spec_of(fx.a, &x, &s, &err), -EINVAL);
    assert_contains(err.text, "\"X-Key\"");
    assert_null(strstr(err.text, "secret"));
}

static void a_url_may_have_spaces_and_an_email_address(void **state)
{
    const char *host = fx.server.origin + strlen("http://");
    SERVE(RESPONSE(302, "Location: ../b c/d\r\n", 0, ""), HELLO);
    assert_hello(spec_of(
        arena_printf(fx.a, "http://me@corp.example:p%%77@%s/My App/a 1?q=a b", host), NULL, NULL));
    assert_contains(fx.requests[0], "GET /My%20App/a%201?q=a%20b HTTP");
    assert_contains(fx.requests[1], "GET /b%20c/d HTTP");
    assert_contains(fx.requests[1], "Authorization: Basic bWVAY29ycC5leGFtcGxlOnB3\r\n");
    assert_fails(spec_of("/app-1\n.bin", NULL, NULL), -EINVAL, "line break");
}

/* The test's server is the proxy, so the other hosts are never contacted. */
static void credentials_do_not_follow_a_redirect_to_another_server(void **state)
{
    static const char *const targets[] = {"http://b.invalid/f", "http://a.invalid:81/f",
                                          "http://x.a.invalid/f", "//b.invalid/f"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(targets); i++) {
        struct fetch_spec s = i % 2 ? spec_of("http://a.invalid/f", "authorization", "x")
                                    : spec_of("http://u:p@a.invalid/f", "Cookie", "x");
        smap_set(fx.a, &s.env, "http_proxy", fx.server.origin);
        SERVE(arena_printf(fx.a, RESPONSE(307, "Location: %s\r\n", 0, ""), targets[i / 2]), HELLO);
        assert_hello(s);
        assert_non_null(raw_header(fx.requests[0], "Authorization").p);
        assert_null(raw_header(fx.requests[1], "Authorization").p);
        assert_null(raw_header(fx.requests[1], "Cookie").p);
    }
    unsetenv("http_proxy");
}

static void a_checksum_list_prefers_the_files_own_directory(void **state)
{
#define WRONG "00000000000000000000000000000000  "
    static const char *const lists[] = {
        WRONG "./arm64/app\n" HELLO_MD5 "  ./amd64/app\n",
        WRONG "app\n" HELLO_MD5 " *amd64/app\n",
        WRONG "dist/arm64/app\nMD5 (dist/amd64/app) = " HELLO_MD5 "\n",
        WRONG "old/rel/amd64/app\n" HELLO_MD5 "  amd64/app \n",
        WRONG "arm64/app\n" HELLO_MD5 " ?app\n",
        "\xef\xbb\xbf" HELLO_MD5 "  app\r\n",
        HELLO_MD5 "  -\n",
    };
    const char *source =
        arena_printf(fx.a, "/rel/amd64/app?checksum=file:%s/rel/SUMS", fx.server.origin);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        SERVE(HELLO, arena_printf(fx.a, "HTTP/1.0 200 OK\r\n\r\n%s", lists[i]));
        assert_hello(spec_of(source, NULL, NULL));
    }
    SERVE(HELLO, UNFRAMED("", HELLO_MD5 "  ./arm64/app\n"));
    assert_fails(spec_of(source, NULL, NULL), -ENOENT, "has no checksum");
    SERVE(HELLO, UNFRAMED("", HELLO_MD5 "  dist/app\n"));
    assert_hello(spec_of(arena_printf(fx.a, "/rel/app?checksum=file:%s/rel/SUMS", fx.server.origin),
                         NULL, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_whole_file_counts_as_the_artifact),
        cmocka_unit_test(a_broken_tls_handshake_is_retried),
        cmocka_unit_test(the_rest_of_another_version_is_not_appended),
        cmocka_unit_test(an_unframed_body_counts_once_it_is_confirmed),
        cmocka_unit_test(a_server_that_refuses_ranges_is_asked_for_the_whole_file),
        cmocka_unit_test(only_one_layer_of_compression_is_removed),
        cmocka_unit_test(evidence_outlasts_the_attempt_that_brought_it),
        cmocka_unit_test(a_redirects_digest_overrules_that_of_the_storage),
        cmocka_unit_test(the_checksum_of_the_options_replaces_that_of_the_source),
        cmocka_unit_test(a_whole_file_is_verified_although_the_job_asks_for_a_range),
        cmocka_unit_test(a_body_is_never_shorter_than_the_file_is_known_to_be),
        cmocka_unit_test(a_gzip_file_is_known_by_any_of_its_names),
        cmocka_unit_test(a_body_that_stays_encoded_must_match_the_checksum_header),
        cmocka_unit_test(a_long_retry_after_is_not_cut_short),
        cmocka_unit_test(a_body_must_match_the_checksum_header),
        cmocka_unit_test(a_content_coding_is_removed_unless_it_is_the_file),
        cmocka_unit_test(a_header_is_trimmed_or_refused_by_name),
        cmocka_unit_test(a_url_may_have_spaces_and_an_email_address),
        cmocka_unit_test(credentials_do_not_follow_a_redirect_to_another_server),
        cmocka_unit_test(a_checksum_list_prefers_the_files_own_directory),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

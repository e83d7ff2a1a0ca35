// SPDX-License-Identifier: Apache-2.0
/* What dockerd says: answers, output, progress; and what registries are told. */
#include <errno.h>
#include <signal.h>

#include "base/base64.h"
#include "drivers/docker/container.h"
#include "drivers/docker/dial.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/http.h"
#include "drivers/docker/log_frames.h"
#include "drivers/docker/pull_status.h"
#include "drivers/docker/registry_auth.h"
#include "tests/unit/cmocka_all.h"

/* The body, `step` bytes at a time; "!" if it is no answer, "..." behind one that is not complete.
 */
static char *body_of(struct arena *a, const char *text, size_t step, int *ret_status)
{
    struct http_answer h = {0};
    cleanup_buf struct buf b = {0};
    int r = 0;
    for (size_t at = 0, all = strlen(text); at < all && r >= 0; at += step) {
        struct str in = str_n(text + at, MIN(step, all - at)), piece;
        while ((r = http_feed(&h, &in, &piece)) > 0)
            buf_add_str(&b, piece);
    }
    *ret_status = h.status;
    return arena_printf(a, "%s%s", r < 0 ? "!" : nonull(b.p),
                        r < 0 || http_is_done(&h) || h.state == HTTP_UNTIL_END ? "" : "...");
}

static void an_answer_may_come_in_any_pieces(void **state)
{
    static const struct {
        const char *text, *body;
        int status;
    } rows[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", "hello", 200},
        {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhel", "hel...", 200},
        {"HTTP/1.1 200 OK\r\ntransfer-encoding: Chunked\r\n\r\n3\r\nabc\r\n1;x=y\r\nd\r\n0\r\n\r\n",
         "abcd", 200},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabcd\r\n", "!", 200},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n", "!", 200},
        {"HTTP/1.0 200 OK\r\n\r\nuntil the end", "until the end", 200},
        {"HTTP/1.1 204 No Content\r\nX: y\r\n\r\n", "", 204},
        {"HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\n\r\nraw", "raw", 101},
        {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n", "",
         404},
        {"SSH-2.0-OpenSSH\r\n", "!", 0},
        {"HTTP/1.1 200 OK\r\nContent-Length: many\r\n\r\n", "!", 200},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        for (size_t step = 1; step < 20; step++) {
            cleanup_arena struct arena *a = arena_new(0);
            int status;
            assert_string_equal(body_of(a, rows[i].text, step, &status), rows[i].body);
            assert_int_equal(status, rows[i].status);
        }
}

static void dockerd_is_found_by_its_endpoint(void **state)
{
    static const struct {
        const char *endpoint, *ca, *cert, *address, *error;
    } rows[] = {
        {NULL, NULL, NULL, DIAL_SOCKET, NULL},
        {"unix:///run/x.sock", "", "", "/run/x.sock", NULL},
        {"/run/x.sock", NULL, NULL, "/run/x.sock", NULL},
        {"tcp://[::1]:2375", NULL, NULL, "tcp://[::1]:2375", NULL},
        {"tcp://box:2376", "ca", "", "/p-tls\nbox:2376\nca\n\n", NULL},
        {"tcp://box:2376", "ca", "cert", NULL, "belong together"},
        {"tcp://box", NULL, NULL, NULL, "has no port"},
        {"ssh://box", NULL, NULL, NULL, "no dockerd on this host"},
        {"/run/x.sock", "ca", NULL, NULL, "tls is for an endpoint like"},
    };
    cleanup_arena struct arena *a = arena_new(0);
    char name[99];
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {0};
        const char *address = NULL;
        const struct dial_target t = {rows[i].endpoint, rows[i].ca, rows[i].cert, NULL, "/p"};
        int r = dial_address(&t, a, &address, &err);
        assert_int_equal(r, rows[i].error ? -EINVAL : 0);
        if (rows[i].error)
            assert_non_null(strstr(err.text, rows[i].error));
        else
            assert_string_equal(address, rows[i].address);
    }
    assert_string_equal(dial_name("/p-tls\nbox:2376\nca\n\n", name, sizeof(name)),
                        "tcp://box:2376");
}

#define T(N) "2026-12-17T12:37:48.00000000" N "Z "

static void add_frame(struct buf *b, char stream, const char *text)
{
    const char head[4] = {stream};
    buf_add(b, head, 4);
    buf_add_be32(b, (uint32_t)strlen(text));
    buf_addz(b, text);
}

/* What is new, with the stream's number before each piece. */
static void read_log(struct log_frames *f, struct str log, size_t step, struct buf *out)
{
    log_frames_begin(f);
    for (size_t at = 0; at < log.n; at += step) {
        struct str in = str_n(log.p + at, MIN(step, log.n - at)), piece;
        int stream, r, last = 0;
        while ((r = log_frames_feed(f, &in, &stream, &piece)) > 0) {
            if (step >= log.n || stream != last)
                buf_printf(out, "%d", stream);
            buf_add_str(out, piece);
            last = stream;
        }
        assert_int_equal(r, 0);
    }
}

static void output_is_neither_lost_nor_repeated(void **state)
{
    cleanup_buf struct buf log = {0}, more = {0}, out = {0};
    struct log_frames f = {0};
    char since[40];
    add_frame(&log, 1, T("1") "one\n");
    add_frame(&log, 2, T("2") "two ");
    add_frame(&log, 2, T("2") "parts\n"); /* a long line: each piece with its time */
    read_log(&f, buf_str(&log), SIZE_MAX / 2, &out);
    assert_string_equal(out.p, "1one\n2two 2parts\n");
    log_frames_since(&f, since);
    assert_string_equal(since, "1797511068.000000002");
    /* Again since then: both pieces of that time come once more. */
    add_frame(&more, 2, T("2") "two ");
    add_frame(&more, 2, T("2") "parts\n");
    add_frame(&more, 1, T("2") "three\n");
    add_frame(&more, 1, T("4") "four\n");
    buf_reset(&out);
    read_log(&f, buf_str(&more), SIZE_MAX / 2, &out);
    assert_string_equal(out.p, "1three\n1four\n");
    buf_reset(&out);
    read_log(&f, (struct str){0}, 1, &out);
    assert_int_equal(out.n, 0);
}

static void the_log_comes_in_any_pieces(void **state)
{
    for (size_t step = 1; step < 50; step++) {
        cleanup_buf struct buf log = {0}, out = {0};
        struct log_frames f = {0};
        add_frame(&log, 1, T("1") "one\n");
        add_frame(&log, 1, T("2")); /* the end of a line cut before it */
        add_frame(&log, 1, T("3") "two\n");
        read_log(&f, buf_str(&log), step, &out);
        for (char *p = out.p; *p; p++) /* the streams' numbers */
            if (*p == '1')
                memmove(p, p + 1, strlen(p)), p--;
        assert_string_equal(out.p, "one\ntwo\n");
    }
}

static void a_clock_that_is_set_back_stops_no_output(void **state)
{
    cleanup_buf struct buf log = {0}, out = {0};
    struct log_frames f = {0};
    char since[40];
    add_frame(&log, 1, "2026-12-17T12:00:00.000000005Z a\n");
    add_frame(&log, 2, "2026-12-17T12:00:00.000000004Z b\n"); /* two writers */
    read_log(&f, buf_str(&log), SIZE_MAX / 2, &out);
    log_frames_since(&f, since);
    assert_string_equal(since + 10, ".000000005");
    buf_reset(&log);
    add_frame(&log, 1, "2026-12-17T11:00:00.000000001Z c\n");
    read_log(&f, buf_str(&log), SIZE_MAX / 2, &out);
    assert_string_equal(out.p, "1a\n2b\n1c\n");
    log_frames_since(&f, since);
    assert_string_equal(since + 10, ".000000001");
}

static void the_log_goes_on_behind_the_last_words(void **state)
{
    static const struct {
        const char *text, *tail, *rest;
        size_t near;
    } rows[] = {
        {"one\ntwo\nthree\n", "one\ntwo\n", "three\n", 14},
        {"two\nthree\n", "one\ntwo\n", "three\n", 10}, /* the log's window begins later */
        {"two\nthree\n", "one\n", "two\nthree\n", 10},
        {"tick\ntick\ntick\n", "tick\ntick\n", "tick\n", 10}, /* the last one is too new */
        {"two\n", "", "two\n", 4},
        {"two\n", "one\ntw", "o\n", 4},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct str rest = log_after_tail(str_of(rows[i].text), rows[i].near, str_of(rows[i].tail));
        assert_true(str_eqz(rest, rows[i].rest));
    }
}

static void a_terminals_output_has_no_frames(void **state)
{
    cleanup_buf struct buf log = {0}, out = {0};
    struct log_frames f = {.tty = true};
    char line[16385] = {0};
    memset(line, 'x', 16384);
    buf_printf(&log, T("1") "one\r\n" T("2") "%s" T("2") "\r\n" T("3") "$ ", line);
    read_log(&f, buf_str(&log), 1000000, &out);
    assert_int_equal(out.n, 5 + 16384 + 2 + 2 + 4); /* 4: streams' numbers */
    assert_true(has_suffix(out.p, "x1\r\n1$ "));
}

static void images_have_names(void **state)
{
    static const struct {
        const char *text, *name, *registry;
        bool latest;
    } rows[] = {
        {"redis", "redis:latest", "docker.io", true},
        {"redis:latest", "redis:latest", "docker.io", true},
        {"team/redis:7", "team/redis:7", "docker.io", false},
        {"https://r.example.com:5000/a/b", "r.example.com:5000/a/b:latest", "r.example.com:5000",
         true},
        {"localhost/a@sha256:00ff", "localhost/a@sha256:00ff", "localhost", false},
        {"localHost/a:1", "localHost/a:1", "localHost", false},
        {"index.docker.io/a/b:1", "index.docker.io/a/b:1", "docker.io", false},
        {"redis:RC1", "redis:RC1", "docker.io", false},
        {"", NULL},
        {"a b", NULL},
        {"a?x=1", NULL},
        {"a/../b", NULL},
        {"-a", NULL},
        {"containers-storage:nomad.invalid/image-0d:b", NULL},
        {"containers-storage:0d0d0d", NULL},
        {"dir:srv/image", NULL},
        {"docker-daemon:redis:7", NULL},
        {"docker:24", "docker:24", "docker.io", false},
        {"r:5000/a:1@sha256:00ff", "r:5000/a:1@sha256:00ff", "r:5000", false},
        {"a\r\nX: y", NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct image_ref ref;
        struct err err;
        int r = image_ref_parse(a, rows[i].text, &ref, &err);
        assert_int_equal(r, rows[i].name ? 0 : -EINVAL);
        if (r < 0)
            continue;
        assert_string_equal(ref.name, rows[i].name);
        assert_string_equal(ref.registry, rows[i].registry);
        assert_int_equal(ref.latest, rows[i].latest);
    }
}

static void a_download_tells_its_size_and_its_failure(void **state)
{
    static const char text[] = "{\"status\":\"Pulling from a\",\"id\":\"1\"}\r\n"
                               "{\"status\":\"Downloading\",\"progressDetail\":{\"current\":10,"
                               "\"total\":100},\"id\":\"x\"}\r\n"
                               "{\"status\":\"Downloading\",\"progressDetail\":{\"current\":5,"
                               "\"total\":50},\"id\":\"y\"}\r\n"
                               "{\"status\":\"Downloading\",\"progressDetail\":{\"current\":90,"
                               "\"total\":100},\"id\":\"x\"}\r\n"
                               "{\"status\":\"Extracting\",\"progressDetail\":{\"current\":1,"
                               "\"total\":100},\"id\":\"x\"}\r\n"
                               "no json\r\n";
    static struct pull_status s;
    struct err err = {0};
    for (size_t i = 0; i < sizeof(text) - 1; i++)
        assert_int_equal(pull_status_feed(&s, str_n(text + i, 1), &err), 0);
    assert_int_equal(s.done, 95);
    assert_int_equal(s.total, 150);
    assert_int_equal(
        pull_status_feed(&s, str_of("{\"error\":\"manifest unknown\",\"errorDetail\":{}}\n"), &err),
        -EIO);
    assert_string_equal(err.text, "manifest unknown");
    assert_true(pull_error_is_final(err.text));
    assert_false(pull_error_is_final("dial tcp: i/o timeout"));
    buf_free(&s.line);
}

static void credentials_are_found_by_registry(void **state)
{
    static const char file[] =
        "{\"auths\":{\"https://index.docker.io/v1/\":{\"auth\":\"bWU6c2U6Y3JldA==\"},"
        "\"r.example.com:5000\":{\"identitytoken\":\"abc\"},\"bad\":{\"auth\":\"!\"}},"
        "\"credHelpers\":{\"aws.example.com\":\"ecr-login\"}}";
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf header = {0};
    struct registry_auth auth;
    const char *helper;
    struct err err;
    struct str decoded;
    assert_int_equal(registry_auth_of_file(a, str_of(file), "docker.io", &auth, &helper, &err), 1);
    assert_string_equal(auth.username, "me");
    assert_string_equal(auth.password, "se:cret");
    registry_auth_header(&auth, &header);
    assert_int_equal(base64_decode(a, buf_str(&header), &decoded), 0);
    assert_non_null(strstr(decoded.p, "\"password\":\"se:cret\""));
    assert_int_equal(
        registry_auth_of_file(a, str_of(file), "r.example.com:5000", &auth, &helper, &err), 1);
    assert_string_equal(auth.token, "abc");
    assert_int_equal(registry_auth_of_file(a, str_of(file), "other", &auth, &helper, &err), 0);
    assert_null(helper);
    assert_int_equal(registry_auth_of_file(a, str_of(file), "bad", &auth, &helper, &err), -EBADMSG);
    assert_int_equal(
        registry_auth_of_file(a, str_of(file), "aws.example.com", &auth, &helper, &err), 0);
    assert_string_equal(helper, "ecr-login");
    assert_int_equal(registry_auth_of_helper(
                         a, str_of("{\"Username\":\"<token>\",\"Secret\":\"t\"}"), &auth, &err),
                     1);
    assert_string_equal(auth.token, "t");
    assert_null(auth.username);
    assert_int_equal(registry_auth_of_helper(a, str_of("{\"Username\":\"\"}"), &auth, &err), 0);
}

#define EVENT(action, attributes)                                                                  \
    "{\"Action\":\"" action "\",\"Actor\":{\"Attributes\":{" attributes "}}}\n"
#define KILL(number) EVENT("kill", "\"signal\":\"" #number "\"")

static void only_a_stop_of_the_last_run_interrupts_a_container(void **state)
{
    static const struct {
        const char *events;
        bool was_stopped;
    } cases[] = {
        {"", false},
        {EVENT("start", "") EVENT("die", ""), false},
        {EVENT("start", "") KILL(3) EVENT("die", ""), true}, /* "stop" has yet to come. */
        {KILL(9) EVENT("die", ""), true},
        {KILL(1) EVENT("die", ""), false},
        {KILL(1) EVENT("die", "") EVENT("stop", ""), true}, /* docker stop --signal */
        {KILL(3) EVENT("stop", "") EVENT("start", "") EVENT("die", ""), false},
        {EVENT("die", "\"Action\":\"stop\""), false}, /* A job chooses its labels. */
        {"[]\n{\n" EVENT("stop", "") "{\"Action\":", true},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (container_parse_events(str_of(cases[i].events), SIGQUIT).was_stopped !=
            cases[i].was_stopped)
            fail_msg("%s", cases[i].events);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_may_come_in_any_pieces),
        cmocka_unit_test(dockerd_is_found_by_its_endpoint),
        cmocka_unit_test(output_is_neither_lost_nor_repeated),
        cmocka_unit_test(the_log_comes_in_any_pieces),
        cmocka_unit_test(a_clock_that_is_set_back_stops_no_output),
        cmocka_unit_test(the_log_goes_on_behind_the_last_words),
        cmocka_unit_test(a_terminals_output_has_no_frames),
        cmocka_unit_test(images_have_names),
        cmocka_unit_test(a_download_tells_its_size_and_its_failure),
        cmocka_unit_test(credentials_are_found_by_registry),
        cmocka_unit_test(only_a_stop_of_the_last_run_interrupts_a_container),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

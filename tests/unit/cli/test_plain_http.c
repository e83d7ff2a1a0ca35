// SPDX-License-Identifier: Apache-2.0
/* Tests the commands' own HTTP client against a server that sends fixed bytes. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/plain_http.h"
#include "tests/unit/cmocka_all.h"

#define OK "HTTP/1.1 200 OK\r\n"

struct agent {
    const char *response; /* With NULL, it stays silent until the command gives up. */
    int listener;
    char request[512], body[64];
    long status;
};

static void *serve(void *arg)
{
    struct agent *a = arg;
    cleanup_fd int fd = accept(a->listener, NULL, NULL);
    char byte;
    if (fd < 0 || recv(fd, a->request, sizeof(a->request) - 1, 0) <= 0)
        return NULL;
    for (const char *p = a->response; p && *p; p++)
        send(fd, p, 1, MSG_NOSIGNAL);
    while (!a->response && recv(fd, &byte, 1, 0) > 0)
        ;
    return NULL;
}

static int send_to(struct agent *a, struct plain_request q)
{
    struct sockaddr_un address = {AF_UNIX};
    struct plain_response response = {0};
    char dir[] = "/tmp/nomad-test-XXXXXX";
    pthread_t thread;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/api", mkdtemp(dir));
    a->listener = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(bind(a->listener, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(listen(a->listener, 1), 0);
    assert_int_equal(pthread_create(&thread, NULL, serve, a), 0);
    q.socket_path = address.sun_path;
    const int r = plain_http_send(&q, &response);
    shutdown(a->listener, SHUT_RDWR);
    pthread_join(thread, NULL);
    close(a->listener);
    unlink(address.sun_path);
    rmdir(dir);
    a->status = response.status;
    snprintf(a->body, sizeof(a->body), "%s", nonull(response.body.p));
    buf_free(&response.head);
    buf_free(&response.body);
    return r;
}

static void a_request_has_its_token_and_its_body(void **state)
{
    struct agent a = {"HTTP/1.1 204 No Content\r\n\r\n"};
    const struct plain_request q = {
        "PUT", "http://agent/v1/var/a?cas=1", NULL, "secret", {"{}", 2}};
    assert_int_equal(send_to(&a, q), 0);
    assert_int_equal(a.status, 204);
    assert_string_equal(a.request, "PUT /v1/var/a?cas=1 HTTP/1.1\r\nHost: agent\r\nAccept: */*\r\n"
                                   "X-Nomad-Token: secret\r\nContent-Length: 2\r\n"
                                   "Content-Type: application/x-www-form-urlencoded\r\n\r\n{}");
}

static void only_a_whole_response_is_accepted(void **state)
{
    static const struct {
        const char *response;
        int result;
    } cases[] = {
        {OK "content-length: 3\r\n\r\n[1]", 0},
        {OK "Transfer-Encoding: chunked\r\n\r\n1\r\n[\r\n2;x=y\r\n1]\r\n0\r\nA: b\r\n\r\n", 0},
        {OK "Content-Length:\t3 \r\n\r\n[1]", 0},
        {OK "Transfer-Encoding: chunked\t\r\n\r\n3\r\n[1]\r\n0\r\n\r\n", 0},
        {"HTTP/1.0 200 OK\r\n\r\n[1]", 0},
        {"HTTP/1.1 100 Continue\r\n\r\n" OK "Content-Length: 3\r\n\r\n[1]", 0},
        {OK "Content-Length: 4\r\n\r\n[1]", -ENODATA},
        {OK "Transfer-Encoding: chunked\r\n\r\n3\r\n[1]\r\n", -ENODATA},
        {OK, -ENODATA},
        {"SSH-2.0-OpenSSH", -EBADMSG},
        {"", -ECONNRESET},
        {NULL, -ETIMEDOUT},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct agent a = {cases[i].response};
        const struct plain_request q = {"GET", "http://agent/", .timeout_ms = a.response ? 0 : 20};
        assert_int_equal(send_to(&a, q), cases[i].result);
        assert_int_equal(a.status, cases[i].result ? 0 : 200);
        if (!cases[i].result)
            assert_string_equal(a.body, "[1]");
    }
}

static void an_unusual_request_is_left_to_libcurl(void **state)
{
    static const struct plain_request requests[] = {
        {"GET", "https://agent/"},
        {"GET", "http://agent/a b"},
        {"GET", "http://agent/a#b"},
        {"GET", "http://agent/a/../b"},
        {"GET", "http://agent/", .token = "a\r\nX-Other: b"},
    };
    for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
        struct agent a = {OK "\r\n"};
        assert_int_equal(send_to(&a, requests[i]), -ENOTSUP);
        assert_string_equal(a.request, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_has_its_token_and_its_body),
        cmocka_unit_test(only_a_whole_response_is_accepted),
        cmocka_unit_test(an_unusual_request_is_left_to_libcurl),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

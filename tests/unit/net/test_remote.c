// SPDX-License-Identifier: Apache-2.0
/* The HTTP client and its outbox, against servers on loopback. */
#include <arpa/inet.h>
#include <microhttpd.h>
#include <dlfcn.h>
#include <netdb.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/outbox.h"
#include "tests/support/net/rig.h"
#include "tests/unit/cmocka_all.h"

enum { PLAIN, OTHER, SECURE, SERVERS };

static struct world {
    struct rig rig;
    struct MHD_Daemon *servers[SERVERS];
    char urls[SERVERS][40], pem[2][4096];
    _Atomic unsigned refusals, failures, acceptances;
    _Atomic unsigned hanging_lookups;
    sem_t name_server;
    int status;
    char body[300];
} w;

/* libcurl's resolver thread calls this. "slow.test" is loopback, once the test releases it. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
                struct addrinfo **pai)
{
    __typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (!streq(name, "slow.test"))
        return real(name, service, req, pai);
    w.hanging_lookups++;
    sem_wait(&w.name_server);
    const int r = real("127.0.0.1", service, req, pai);
    w.hanging_lookups--;
    return r;
}

static enum MHD_Result reply(struct MHD_Connection *c, unsigned status, const char *body,
                             const char *location)
{
    struct MHD_Response *r = MHD_create_response_from_buffer(strlen(body), (void *)(uintptr_t)body,
                                                             MHD_RESPMEM_MUST_COPY);
    if (location)
        MHD_add_response_header(r, "Location", location);
    const enum MHD_Result result = MHD_queue_response(c, status, r);
    MHD_destroy_response(r);
    return result;
}

/* "?to=URL" redirects. Anything else is answered with the method, the token and the body. */
static enum MHD_Result serve(void *user, struct MHD_Connection *c, const char *url,
                             const char *method, const char *version, const char *upload,
                             size_t *n_upload, void **body)
{
    char text[200];
    if (!*body)
        return (*body = calloc(1, 100)) ? MHD_YES : MHD_NO;
    if (*n_upload) {
        memcpy(*body, upload, MIN(*n_upload, (size_t)99));
        *n_upload = 0;
        return MHD_YES;
    }
    const char *to = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "to");
    snprintf(text, sizeof(text), "%s %s %s", method,
             nonull(MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Token")), (char *)*body);
    free(take_ptr(*body));
    w.refusals += streq(url, "/refuses");
    w.failures += streq(url, "/fails");
    w.acceptances += streq(url, "/accepts");
    return reply(c,
                 to                       ? 307
                 : streq(url, "/refuses") ? 403
                 : streq(url, "/fails")   ? 503
                                          : 200,
                 text, to);
}

static void read_pem(const char *path, char ret[4096])
{
    FILE *f = fopen(path, "re");
    assert_true(f && fread(ret, 1, 4095, f) > 0);
    fclose(f);
}

static int set_up(void **state)
{
    rig_start(&w.rig);
    rig_new_ca(&w.rig, "ca");
    rig_new_ca(&w.rig, "stranger");
    rig_new_cert(&w.rig, "ca", "vault.test");
    const struct tls_options files = rig_tls_options(&w.rig, "ca", "vault.test");
    read_pem(files.cert_file, w.pem[0]);
    read_pem(files.key_file, w.pem[1]);
    for (int i = 0; i < SERVERS; i++) {
        struct sockaddr_in here = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        w.servers[i] =
            MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD | (i == SECURE ? MHD_USE_TLS : 0), 0,
                             NULL, NULL, serve, NULL, MHD_OPTION_SOCK_ADDR, &here,
                             i == SECURE ? MHD_OPTION_HTTPS_MEM_CERT : MHD_OPTION_END, w.pem[0],
                             MHD_OPTION_HTTPS_MEM_KEY, w.pem[1], MHD_OPTION_END);
        assert_non_null(w.servers[i]);
        snprintf(w.urls[i], sizeof(w.urls[i]), "http%s://127.0.0.1:%u", i == SECURE ? "s" : "",
                 MHD_get_daemon_info(w.servers[i], MHD_DAEMON_INFO_BIND_PORT)->port);
    }
    return 0;
}

static int tear_down(void **state)
{
    rig_stop(&w.rig);
    for (int i = 0; i < SERVERS; i++)
        MHD_stop_daemon(w.servers[i]);
    return 0;
}

static void response_cb(void *user, int status, struct str body)
{
    w.status = status;
    snprintf(w.body, sizeof(w.body), STR_FMT, STR_ARG(body));
}

/* Sends a request that the server redirects to `to`, unless that is NULL, and returns the status.
 */
static int send_request(struct remote_config cf, const char *method, const char *to)
{
    char path[200];
    snprintf(path, sizeof(path), "/%s%s", to ? "?to=" : "", nonull(to));
    struct remote *r = remote_new(&w.rig.loop, &cf);
    const struct remote_request q = {method, path, str_of("{}"), {{"Token", "t"}}};
    w.status = -1;
    assert_int_equal(remote_send(r, &q, response_cb, NULL, NULL), 0);
    rig_wait(&w.rig, w.status >= 0);
    remote_free(r);
    return w.status;
}

static struct remote_config secure(const char *ca)
{
    return (struct remote_config){.address = w.urls[SECURE],
                                  .server_name = "vault.test",
                                  .ca_file = ca ? rig_tls_options(&w.rig, ca, NULL).ca_file : NULL,
                                  .redirects = REDIRECT_ONCE};
}

static void a_standby_redirects_once_with_method_token_and_body(void **state)
{
    const struct remote_config vault = {.address = w.urls[PLAIN], .redirects = REDIRECT_ONCE};
    assert_int_equal(send_request(vault, "POST", w.urls[OTHER]), 200);
    assert_string_equal(w.body, "POST t {}");
    assert_int_equal(send_request(vault, "POST", "/%3Fto=/"), 307);
    assert_int_equal(send_request(secure("ca"), "POST", w.urls[SECURE]), 200);
    assert_int_equal(send_request(secure("ca"), "POST", w.urls[PLAIN]), 307);
}

static void other_tokens_stay_with_their_server(void **state)
{
    const struct remote_config consul = {.address = w.urls[PLAIN]};
    assert_int_equal(send_request(consul, "GET", "/cleaned"), 200);
    assert_string_equal(w.body, "GET t ");
    assert_int_equal(send_request(consul, "GET", w.urls[OTHER]), 307);
    assert_int_equal(send_request(consul, "PUT", "/cleaned"), 307);
    assert_int_equal(
        send_request((struct remote_config){.address = w.urls[PLAIN], .redirects = REDIRECT_PUBLIC},
                     "GET", w.urls[OTHER]),
        307);
}

static void a_directory_of_authorities_needs_no_hashed_names(void **state)
{
    char directory[100], file[200];
    struct remote_config cf = secure(NULL);
    snprintf(directory, sizeof(directory), "%s/authorities", w.rig.dir);
    snprintf(file, sizeof(file), "%s/any.name", directory);
    assert_int_equal(mkdir(directory, 0700), 0);
    cf.ca_path = directory;
    assert_int_equal(send_request(cf, "GET", NULL), 0);
    assert_int_equal(symlink(rig_tls_options(&w.rig, "ca", NULL).ca_file, file), 0);
    assert_int_equal(send_request(cf, "GET", NULL), 200);
    assert_int_equal(unlink(file) + rmdir(directory), 0);
    assert_int_equal(send_request(secure("stranger"), "GET", NULL), 0);
    assert_non_null(strstr(w.body, "certificate"));
}

static int get_with_ca(struct remote *r, const char *ca)
{
    char pem[4096] = "";
    if (ca)
        read_pem(rig_tls_options(&w.rig, ca, NULL).ca_file, pem);
    w.status = -1;
    assert_int_equal(
        remote_send(r, &(struct remote_request){"GET", "/", .ca = pem}, response_cb, NULL, NULL),
        0);
    rig_wait(&w.rig, w.status >= 0);
    return w.status;
}

static void a_connection_is_not_reused_with_another_authority(void **state)
{
    const struct remote_config cf = secure(NULL);
    struct remote *r = remote_new(&w.rig.loop, &cf);
    assert_int_equal(get_with_ca(r, "ca"), 200);
    assert_int_equal(get_with_ca(r, "stranger"), 0);
    assert_int_equal(get_with_ca(r, NULL), 0);
    assert_int_equal(get_with_ca(r, "ca"), 200);
    remote_free(r);
}

static struct remote *start_slow_lookup(nsec_t timeout, struct remote_call **ret)
{
    char address[64];
    const unsigned before = w.hanging_lookups;
    snprintf(address, sizeof(address), "slow.test%s", strrchr(w.urls[PLAIN], ':'));
    struct remote *r =
        remote_new(&w.rig.loop, &(struct remote_config){.address = address, .timeout = timeout});
    w.status = -1;
    assert_int_equal(
        remote_send(r, &(struct remote_request){"GET", "/accepts"}, response_cb, NULL, ret), 0);
    rig_wait(&w.rig, w.hanging_lookups > before || w.status >= 0);
    return r;
}

static void wake_cb(uv_timer_t *timer)
{
}

static void a_hanging_lookup_blocks_neither_a_timeout_nor_a_cancellation(void **state)
{
    struct remote_call *call;
    const unsigned acceptances = w.acceptances;
    static uv_timer_t wake; /* The resolver threads do not wake the loop. */
    uv_timer_init(&w.rig.loop, &wake);
    uv_timer_start(&wake, wake_cb, 1, 1);
    sem_init(&w.name_server, 0, 0);
    struct remote *r = start_slow_lookup(100 * NSEC_MSEC, &call);
    rig_wait(&w.rig, w.status == 0);
    assert_non_null(strstr(w.body, "timed out"));
    remote_free(r);
    r = start_slow_lookup(NSEC_HOUR, &call);
    remote_cancel(call);
    for (int i = 0; i < 3; i++)
        sem_post(&w.name_server);
    rig_wait(&w.rig, w.hanging_lookups == 0);
    assert_int_equal(get_with_ca(r, NULL), 200);
    assert_int_equal(w.acceptances, acceptances);
    uv_close((uv_handle_t *)&wake, NULL);
    remote_free(r);
}

static void a_failure_has_the_same_text_each_time_and_no_password(void **state)
{
    assert_int_equal(send_request((struct remote_config){.address = "http://me:secret@127.0.0.1:1"},
                                  "GET", NULL),
                     0);
    assert_string_equal(w.body, "cannot connect to 127.0.0.1:1: Connection refused");
}

static void the_outbox_repeats_only_what_may_succeed_later(void **state)
{
    static const char *const paths[] = {"/fails", "/refuses", "/accepts"};
    struct remote *r = remote_new(&w.rig.loop, &(struct remote_config){.address = w.urls[PLAIN]});
    struct outbox *o = outbox_new(&w.rig.loop, r);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        assert_int_equal(
            outbox_put(o, paths[i], &(struct remote_request){"POST", paths[i]}, NULL, INT64_MAX),
            0);
    rig_wait(&w.rig, w.failures >= 2);
    assert_int_equal(w.refusals, 1);
    assert_int_equal(w.acceptances, 1);
    outbox_free(o);
    remote_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standby_redirects_once_with_method_token_and_body),
        cmocka_unit_test(other_tokens_stay_with_their_server),
        cmocka_unit_test(a_directory_of_authorities_needs_no_hashed_names),
        cmocka_unit_test(a_failure_has_the_same_text_each_time_and_no_password),
        cmocka_unit_test(the_outbox_repeats_only_what_may_succeed_later),
        cmocka_unit_test(a_connection_is_not_reused_with_another_authority),
        cmocka_unit_test(a_hanging_lookup_blocks_neither_a_timeout_nor_a_cancellation),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

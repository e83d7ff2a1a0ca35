// SPDX-License-Identifier: Apache-2.0
/* Tests how health check results are evaluated, and runs checks against an in-process server. */
#include "tests/unit/cmocka_all.h"

#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdio.h>

#include "client/check/internal.h"
#include "client/check/grpc_health.h"
#include "client/check/probe.h"
#include "net/owner.h"
#include "model/json.h"
#include "tests/support/net/rig.h"

/* ---- rules ---- */

static enum check_status after(const struct service_check *c, const char *results)
{
    struct check_state s = check_state_begin(c);
    for (; *results; results++)
        check_state_add(&s, c,
                        *results == '+'   ? CHECK_PASSING
                        : *results == 'w' ? CHECK_WARNING
                                          : CHECK_CRITICAL);
    return s.status;
}

static void a_check_is_what_its_last_results_say(void **state)
{
    const struct service_check plain = {0},
                               slow = {.success_before_passing = 3, .failures_before_critical = 2},
                               warns = {.failures_before_warning = 1,
                                        .failures_before_critical = 3},
                               starts = {.initial_status = "passing",
                                         .failures_before_critical = 2};
    assert_int_equal(after(&plain, ""), CHECK_PENDING);
    assert_int_equal(after(&plain, "+"), CHECK_PASSING);
    assert_int_equal(after(&plain, "+-"), CHECK_CRITICAL);
    assert_int_equal(after(&plain, "-w"), CHECK_WARNING);
    assert_int_equal(after(&slow, "++"), CHECK_PENDING);
    assert_int_equal(after(&slow, "++-+"), CHECK_PENDING);
    assert_int_equal(after(&slow, "+w+"), CHECK_PASSING);
    assert_int_equal(after(&slow, "+++-"), CHECK_PASSING);
    assert_int_equal(after(&slow, "+++--"), CHECK_CRITICAL);
    assert_int_equal(after(&slow, "+++--++"), CHECK_CRITICAL);
    assert_int_equal(after(&warns, "+-"), CHECK_WARNING);
    assert_int_equal(after(&warns, "+---"), CHECK_CRITICAL);
    assert_int_equal(after(&starts, ""), CHECK_PASSING);
    assert_int_equal(after(&starts, "-"), CHECK_PASSING);
    assert_int_equal(after(&starts, "--"), CHECK_CRITICAL);
}

static void checks_that_begin_together_run_spread_out(void **state)
{
    const nsec_t interval = 10 * NSEC_SEC, start = 1000 * NSEC_SEC;
    size_t each[5] = {0};
    for (uint64_t i = 0; i < 1000; i++) {
        nsec_t due = check_first_due(start, interval, i * UINT64_C(0x9e3779b97f4a7c15));
        assert_in_range(due - start, interval / 4, interval * 3 / 4 - 1);
        each[(due - start - interval / 4) / NSEC_SEC]++;
    }
    for (size_t i = 0; i < ARRAY_LEN(each); i++)
        assert_in_range(each[i], 150, 250);
}

static void a_check_keeps_its_beat_however_long_a_run_takes(void **state)
{
    assert_int_equal(check_next_due(100, 10, 101), 110);
    assert_int_equal(check_next_due(100, 10, 109), 110);
    assert_int_equal(check_next_due(100, 10, 110), 120);
    assert_int_equal(check_next_due(100, 10, 125), 130);
    assert_int_equal(check_next_due(100, 10, 1000000), 1000010);
}

static void a_script_is_excused_while_its_engine_may_be_away(void **state)
{
    struct check_restarts r = {0};
    assert_false(check_restarts_excuse_run(&r, 2, false, NSEC_SEC));
    assert_true(check_restarts_excuse_run(&r, 255, true, 2 * NSEC_SEC));
    assert_true(check_restarts_excuse_run(&r, -1, false, 60 * NSEC_SEC));
    assert_true(check_restarts_excuse_run(&r, -1, true, 61 * NSEC_SEC));
    assert_true(check_restarts_excuse_run(&r, -1, true, 70 * NSEC_SEC));
    assert_false(check_restarts_excuse_run(&r, -1, true, 71 * NSEC_SEC));
}

static void a_task_restarts_after_so_many_bad_results_in_a_row(void **state)
{
    struct check_restart p = {.limit = 2, .grace = 100};
    const struct service_check c = {.check_restart = &p}, none = {0};
    struct check_restarts r = check_restarts_begin(&c, 1000);
    assert_false(check_restarts_due(&r, &c, CHECK_CRITICAL, 1050));
    assert_false(check_restarts_due(&r, &c, CHECK_CRITICAL, 1099));
    assert_false(check_restarts_due(&r, &c, CHECK_CRITICAL, 1100));
    assert_false(check_restarts_due(&r, &c, CHECK_PASSING, 1110));
    assert_false(check_restarts_due(&r, &c, CHECK_WARNING, 1120));
    assert_false(check_restarts_due(&r, &c, CHECK_PENDING, 1120));
    assert_true(check_restarts_due(&r, &c, CHECK_CRITICAL, 1130));
    p.ignore_warnings = true;
    r = check_restarts_begin(&c, 0);
    for (int i = 0; i < 5; i++)
        assert_false(check_restarts_due(&r, &c, CHECK_WARNING, 1000 + i));
    p.limit = 0;
    assert_false(check_restarts_due(&r, &c, CHECK_CRITICAL, 2000));
    assert_false(check_restarts_due(&r, &none, CHECK_CRITICAL, 2000));
}

static void on_update_says_what_a_deployment_overlooks(void **state)
{
    const struct service_check strict = {.on_update = "require_healthy"},
                               lax = {.on_update = "ignore_warnings"},
                               blind = {.on_update = "ignore"};
    const struct service_check *const all[] = {&strict, &lax, &blind};
    static const char *const want[CHECK_STATUS_MAX] = {[CHECK_PENDING] = "000",
                                                       [CHECK_CRITICAL] = "001",
                                                       [CHECK_WARNING] = "011",
                                                       [CHECK_PASSING] = "111"};
    for (int s = 0; s < CHECK_STATUS_MAX; s++)
        for (size_t i = 0; i < ARRAY_LEN(all); i++)
            assert_int_equal(check_is_acceptable(all[i], (enum check_status)s), want[s][i] == '1');
}

/* The manager of Consul's services is freed before its first poll, so it sends no request. */
static void no_check_counts_as_passing_while_consul_is_unavailable(void **state)
{
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    struct checks node = {.consul = consul_sync_new(&loop, &(struct consul_sync_options){0}),
                          .has_consul = true};
    struct alloc_checks checks = {.all = &node};
    const struct alloc_runner runner = {.checks = &checks};
    struct check check = {.parent = &checks,
                          .instance = &(struct service_instance){.id = "web"},
                          .check = &(struct service_check){0},
                          .in_consul = true,
                          .state.status = CHECK_CRITICAL};
    list_init(&checks.list);
    list_init(&check.poll_node);
    list_add_tail(&checks.list, &check.node);
    assert_int_equal(checks_passing_since(&runner), 0);
    check.state.status = CHECK_PASSING;
    check.passing_since = NSEC_HOUR;
    assert_int_equal(checks_passing_since(&runner), CHECKS_UNKNOWN);
    consul_sync_free(node.consul);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static enum check_status recall(const char *record, const char *id)
{
    struct map index = {0};
    assert_int_equal(checks_index_record(record, &index), 0);
    enum check_status status = checks_saved_status(&index, id);
    map_free(&index);
    return status;
}

static void a_record_says_how_checks_stood(void **state)
{
    static const char record[] = "aa passing\nab critical\nac what\n";
    assert_int_equal(recall(record, "aa"), CHECK_PASSING);
    assert_int_equal(recall(record, "ab"), CHECK_CRITICAL);
    assert_int_equal(recall(record, "ac"), CHECK_PENDING);
    assert_int_equal(recall(record, "a"), CHECK_PENDING);
    assert_int_equal(recall("aa", "aa"), CHECK_PENDING);
    assert_int_equal(recall(NULL, "aa"), CHECK_PENDING);
}

/* ---- gRPC's messages ---- */

#define GRPC(bytes) grpc_health_parse(str_n(bytes, sizeof(bytes) - 1))

static void health_messages_of_grpc_are_written_and_read(void **state)
{
    cleanup_buf struct buf b = {0};
    grpc_health_request(&b, "");
    assert_true(str_eq(buf_str(&b), str_n("\0\0\0\0\0", 5)));
    buf_reset(&b);
    grpc_health_request(&b, "app");
    assert_true(str_eq(buf_str(&b), str_n("\0\0\0\0\5\n\3app", 10)));
    assert_int_equal(GRPC("\0\0\0\0\2\10\1"), GRPC_SERVING);
    assert_int_equal(GRPC("\0\0\0\0\2\10\2"), GRPC_NOT_SERVING);
    assert_int_equal(GRPC("\0\0\0\0\0"), GRPC_HEALTH_UNKNOWN);
    /* Fields of later versions. */
    assert_int_equal(GRPC("\0\0\0\0\7\22\3abc\10\1"), GRPC_SERVING);
    assert_int_equal(GRPC("\0\0\0\0\7\22\11abc\10\1"), -EBADMSG);
    assert_int_equal(GRPC("\0\0\0\0\11\10\1"), -EBADMSG);
    assert_int_equal(GRPC("\1\0\0\0\2\10\1"), -EBADMSG);
    assert_int_equal(GRPC(""), -EBADMSG);
}

/* ---- running checks ---- */

struct world {
    struct rig rig;
    struct curl_loop *curl;
    struct MHD_Daemon *server;
    int64_t port;
    struct check_target target;
    struct lookup_quota lookups;
    uid_t caller; /* the owner of the last request's socket */
    bool found;
    enum check_status status;
    int http_status;
    char text[4096], heard[256];
};

static enum MHD_Result note_header(void *user, enum MHD_ValueKind kind, const char *key,
                                   const char *value)
{
    struct world *w = user;
    size_t n = strlen(w->heard);
    if (streq(key, "X-Two") || streq(key, "Host"))
        snprintf(w->heard + n, sizeof(w->heard) - n, " %s=%s", key, value);
    return MHD_YES;
}

static uid_t owner_of_caller(struct MHD_Connection *c)
{
    struct sockaddr_storage ours;
    socklen_t n = sizeof(ours);
    struct net_owner owner;
    getsockname(MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                (void *)&ours, &n);
    net_owner_of_tcp(&(struct cgroup_tree){"/nonexistent", ""},
                     MHD_get_connection_info(c, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr,
                     (void *)&ours, &owner);
    return owner.uid;
}

static enum MHD_Result answer(void *user, struct MHD_Connection *c, const char *url,
                              const char *method, const char *version, const char *upload,
                              size_t *n_upload, void **con)
{
    static int seen;
    struct world *w = user;
    if (!*con) { /* Only the headers have arrived. */
        *con = &seen;
        w->caller = owner_of_caller(c);
        snprintf(w->heard, sizeof(w->heard), "%s %s", method, url);
        MHD_get_connection_values(c, MHD_HEADER_KIND, note_header, w);
        return MHD_YES;
    }
    if (*n_upload) {
        size_t n = strlen(w->heard);
        snprintf(w->heard + n, sizeof(w->heard) - n, " <%.*s>", (int)*n_upload, upload);
        *n_upload = 0;
        return MHD_YES;
    }
    const char *to = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "to");
    if (streq(url, "/loop"))
        to = url;
    bool moved = to || streq(url, "/moved");
    unsigned status = moved ? 302 : streq(url, "/busy") ? 503 : streq(url, "/none") ? 204 : 200;
    static char large[100000];
    memset(large, 'x', sizeof(large));
    struct MHD_Response *r = MHD_create_response_from_buffer(
        streq(url, "/none") ? 0 : sizeof(large), large, MHD_RESPMEM_PERSISTENT);
    if (moved)
        MHD_add_response_header(r, "Location", to ? to : "/busy");
    enum MHD_Result ok = MHD_queue_response(c, status, r);
    MHD_destroy_response(r);
    return ok;
}

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    rig_start(&w->rig);
    w->curl = curl_loop_new(&w->rig.loop);
    struct sockaddr_in here = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    w->server = MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, answer, w,
                                 MHD_OPTION_SOCK_ADDR, &here, MHD_OPTION_END);
    w->port = w->server ? MHD_get_daemon_info(w->server, MHD_DAEMON_INFO_BIND_PORT)->port : 0;
    static const struct check_reach any = {.scope = CHECK_SCOPE_ANY};
    w->target = (struct check_target){"127.0.0.1", w->port, &any, &w->lookups};
    *state = w;
    return !w->curl || !w->port;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    curl_loop_free(w->curl);
    rig_stop(&w->rig);
    MHD_stop_daemon(w->server);
    free(w);
    return 0;
}

static void on_found(void *user, const struct check_outcome *f)
{
    struct world *w = user;
    w->found = true;
    w->status = f->status;
    w->http_status = f->http_status;
    snprintf(w->text, sizeof(w->text), "%s", f->text);
}

static enum check_status run(struct world *w, const struct service_check *c)
{
    struct check_probe *p;
    w->found = false;
    assert_int_equal(check_probe_start(w->curl, c, &w->target, on_found, w, &p), 0);
    rig_wait(&w->rig, w->found);
    return w->status;
}

static struct service_check http_check(const char *path)
{
    return (struct service_check){.type = "http", .path = path, .timeout = 10 * NSEC_SEC};
}

static void an_answer_below_400_is_a_success(void **state)
{
    struct world *w = *state;
    struct service_check c = http_check("/fine?a=b");
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_string_equal(w->text, "nomad: http ok");
    assert_int_equal(w->http_status, 200);
    c.path = "none"; /* without its slash */
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_int_equal(w->http_status, 204);
    assert_string_equal(w->text, "");
    c.path = "/moved";
    assert_int_equal(run(w, &c), CHECK_CRITICAL);
    assert_int_equal(w->http_status, 503);
    assert_int_equal(strlen(w->text), 3 * 1024);
}

static void a_request_is_as_the_job_says(void **state)
{
    struct world *w = *state;
    struct service_check c = http_check("/fine");
    cleanup_arena struct arena *a = arena_new(0);
    struct err err;
    char want[256];
    c.method = "PUT";
    c.body = "hello";
    assert_int_equal(val_from_json(a,
                                   str_of("{\"X-Two\":[\"1\",\"2\"],\"Host\":[\"app\"],"
                                          "\"X-Bad\":[\"a\\r\\nX-Two: 3\"]}"),
                                   &c.headers, &err),
                     0);
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_true(strstr(w->heard, "PUT /fine") && strstr(w->heard, " X-Two=1 X-Two=2"));
    assert_true(strstr(w->heard, " Host=app") && strstr(w->heard, " <hello>"));
    assert_null(strstr(w->heard, "X-Two=3"));
    c = http_check("/fine");
    c.method = "HEAD";
    assert_int_equal(run(w, &c), CHECK_PASSING);
    snprintf(want, sizeof(want), "HEAD /fine Host=127.0.0.1:%lld", (long long)w->port);
    assert_string_equal(w->heard, want);
    c = http_check("/a b/\xc3\xa4%21?c=d e");
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_true(has_prefix(w->heard, "GET /a b/\xc3\xa4! "));
}

/* Validation does not know their values if they are references. */
static void an_invalid_method_or_protocol_is_refused(void **state)
{
    struct world *w = *state;
    struct check_probe *p;
    struct service_check c = http_check("/fine");
    c.method = "GET /other HTTP/1.1\r\nX:";
    assert_int_equal(check_probe_start(w->curl, &c, &w->target, on_found, w, &p), -EINVAL);
    c.method = "GET";
    c.protocol = "${meta.scheme}";
    assert_int_equal(check_probe_start(w->curl, &c, &w->target, on_found, w, &p), -EPROTONOSUPPORT);
}

static void a_connection_is_enough_for_tcp(void **state)
{
    struct world *w = *state;
    const struct service_check c = {.type = "tcp", .timeout = 10 * NSEC_SEC};
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_string_equal(w->text, "nomad: tcp ok");
    MHD_stop_daemon(w->server);
    w->server = NULL;
    assert_int_equal(run(w, &c), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "connect"));
}

static void a_check_does_not_call_as_root(void **state)
{
    struct world *w = *state;
    const struct service_check c = http_check("/moved?to=/fine");
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_int_equal(w->caller, geteuid() == 0 ? OWNER_UID_HEALTH_CHECK : geteuid());
}

static void no_spelling_or_redirect_leads_out_of_a_checks_reach(void **state)
{
    static const char *const spellings[] = {"127.0.0.1",     "localhost", "2130706433",
                                            "0x7f.1",        "0",         "::ffff:127.0.0.1",
                                            "user@127.0.0.1"};
    static const char *const types[] = {"tcp", "http", "grpc"};
    struct world *w = *state;
    struct check_reach reach = {.scope = CHECK_SCOPE_ROUTED};
    struct service_check c = http_check("/fine");
    w->target.reach = &reach;
    for (size_t i = 0; i < ARRAY_LEN(spellings) * ARRAY_LEN(types); i++) {
        w->target.address = spellings[i / ARRAY_LEN(types)];
        c.type = types[i % ARRAY_LEN(types)];
        assert_int_equal(run(w, &c), CHECK_CRITICAL);
        assert_non_null(strstr(w->text, "client.unrestricted_checks"));
    }
    assert_string_equal(w->heard, "");

    void *own[] = {&(struct port_mapping){.host_ip = "127.0.0.1", .value = w->port}};
    reach.ports = (struct objs){own, 1};
    w->target.address = "localhost";
    c = http_check("/moved?to=/fine");
    assert_int_equal(run(w, &c), CHECK_PASSING);
    c.path = "/moved?to=http://127.0.0.1:1/";
    assert_int_equal(run(w, &c), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "127.0.0.1 port 1, because"));
}

/* The allocation has port 25000 of 192.0.2.7. Nothing connects to these addresses. */
static const struct check_reach *reach_in(struct arena *a, const char *mode, const char *driver,
                                          const struct client_config *config)
{
    struct port_mapping port = {.host_ip = "192.0.2.7", .value = 25000};
    struct allocated_shared shared = {0};
    struct allocated_resources resources = {.shared = &shared};
    struct network_resource network = {.mode = mode};
    struct val_entry unplugged = {str_of("network_mode"), val_str(str_of("none"))};
    struct task task = {.driver = driver};
    if (streq(driver, "unplugged docker"))
        task = (struct task){.driver = "docker", .config = val_map_of(&unplugged, 1)};
    struct task_group group = {0};
    struct client_env env = {.config = *config};
    struct allocation alloc = {.resources = &resources};
    struct task_network own = {.address = streq(mode, "none") ? "" : "172.26.64.2", .address6 = ""};
    const struct alloc_context home = {.env = &env,
                                       .alloc = &alloc,
                                       .group = &group,
                                       .network = streq(mode, "host") ? NULL : &own};
    objs_add(a, &shared.ports, &port);
    objs_add(a, &group.networks, &network);
    objs_add(a, &group.tasks, &task);
    return check_reach_of(a, &home, NULL);
}

static void the_reach_of_a_check_follows_from_the_tasks_network(void **state)
{
    static const struct {
        const char *mode, *driver, *address;
        int64_t port;
        bool allowed;
    } rows[] = {
        {"host", "exec", "127.0.0.1", 8200, true},
        {"host", "docker", "127.0.0.1", 8200, false},
        {"host", "docker", "127.0.0.1", 25000, false},
        {"host", "docker", "192.0.2.7", 25000, true},
        {"host", "unplugged docker", "192.0.2.7", 25000, false},
        {"bridge", "exec", "127.0.0.1", 25000, true},
        {"bridge", "exec", "::1", 25000, false},
        {"bridge", "exec", "127.0.0.53", 53, false},
        {"bridge", "exec", "::", 8200, false},
        {"bridge", "exec", "169.254.1.1", 80, false},
        {"bridge", "exec", "fe80::1", 80, false},
        {"bridge", "exec", "198.51.100.1", 80, true},
        {"bridge", "exec", "2001:db8::1", 80, true},
        {"cni/unmapped", "exec", "172.26.64.2", 80, true},
        {"cni/unmapped", "exec", "192.0.2.7", 25000, false},
        {"cni/unmapped", "exec", "198.51.100.1", 80, false},
        {"none", "exec", "192.0.2.7", 25000, false},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct client_settings settings = {0};
    const struct client_config config = {.settings = &settings};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (check_reach_allows_text(reach_in(a, rows[i].mode, rows[i].driver, &config),
                                    rows[i].address, rows[i].port) != rows[i].allowed)
            fail_msg("row %zu", i);
    /* With host networks, the port is mapped on one address only. */
    omap_set(a, &settings.host_network, "lan", &settings);
    assert_false(
        check_reach_allows_text(reach_in(a, "bridge", "exec", &config), "127.0.0.1", 25000));
    settings.unrestricted_checks = true;
    assert_true(check_reach_allows_text(reach_in(a, "none", "exec", &config), "localhost", 8200));
}

/* Opens a listener that accepts connections and never responds. */
static int listen_mutely(int64_t *ret_port)
{
    struct sockaddr_in here = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t n = sizeof(here);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0 && bind(fd, (struct sockaddr *)&here, n) == 0 && listen(fd, 16) == 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&here, &n), 0);
    *ret_port = ntohs(here.sin_port);
    return fd;
}

static void a_run_that_hangs_ends_in_time_and_holds_no_other_up(void **state)
{
    struct world *w = *state, other = {0};
    int64_t port;
    int fd = listen_mutely(&port);
    const struct check_target mute = {"127.0.0.1", port, w->target.reach, &w->lookups};
    struct service_check hangs = http_check("/"), fine = http_check("/fine");
    struct check_probe *p;
    hangs.timeout = 300 * NSEC_MSEC;
    assert_int_equal(check_probe_start(w->curl, &hangs, &mute, on_found, &other, &p), 0);
    for (int i = 0; i < 5; i++)
        assert_int_equal(run(w, &fine), CHECK_PASSING);
    assert_false(other.found);
    rig_wait(&w->rig, other.found);
    assert_int_equal(other.status, CHECK_CRITICAL);
    assert_non_null(strstr(other.text, "timed out"));
    hangs.type = "grpc";
    assert_int_equal(check_probe_start(w->curl, &hangs, &mute, on_found, &other, &p), 0);
    uv_run(&w->rig.loop, UV_RUN_ONCE);
    check_probe_cancel(p);
    assert_int_equal(check_probe_start(w->curl, &(struct service_check){.type = "script"}, &mute,
                                       on_found, w, &p),
                     -EINVAL);
    close(fd);
}

/* Sends the bytes as the response to a check, and then the end of the stream. */
static enum check_status run_with_response(struct world *w, const char *protocol, struct str bytes)
{
    cleanup_fd int listener = listen_mutely(&w->target.port), peer = -1;
    struct service_check c = http_check("/");
    struct check_probe *p;
    c.protocol = protocol;
    w->found = false;
    assert_int_equal(check_probe_start(w->curl, &c, &w->target, on_found, w, &p), 0);
    rig_wait(&w->rig, poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 0) == 1);
    peer = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    assert_int_equal(setsockopt(peer, SOL_SOCKET, SO_SNDBUF, &(int){1 << 18}, sizeof(int)), 0);
    assert_int_equal(send(peer, bytes.p, bytes.n, MSG_DONTWAIT), bytes.n);
    assert_int_equal(shutdown(peer, SHUT_WR), 0);
    rig_wait(&w->rig, w->found);
    return w->status;
}

static void only_a_final_response_counts(void **state)
{
    static const struct {
        const char *response;
        enum check_status status;
    } rows[] = {
        {"HTTP/1.1 103 Early Hints\r\n\r\n", CHECK_CRITICAL},
        {"HTTP/1.1 302 Found\r\nLocation: http://[\r\nContent-Length: 0\r\n\r\n", CHECK_CRITICAL},
        {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nX: y\r\n", CHECK_CRITICAL},
        {"HTTP/1.1 304 Not Modified\r\n\r\n", CHECK_PASSING},
        {"HTTP/1.1 200 OK\nContent-Length: 2\n\nok", CHECK_PASSING},
        {"HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\nok", CHECK_PASSING},
    };
    struct world *w = *state;
    const struct service_check loop = http_check("/loop");
    assert_int_equal(run(w, &loop), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "redirects"));
    /* The server does not listen on the other address, and it does not speak TLS. */
    static const char *const dead_ends[] = {"http://127.0.0.2", "https://127.0.0.1"};
    for (size_t i = 0; i < ARRAY_LEN(dead_ends); i++) {
        char path[64];
        snprintf(path, sizeof(path), "/?to=%s:%lld/", dead_ends[i], (long long)w->port);
        struct service_check c = http_check(path);
        c.timeout = NSEC_SEC / 4;
        assert_int_equal(run(w, &c), CHECK_CRITICAL);
    }
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(run_with_response(w, "http", str_of(rows[i].response)), rows[i].status);
        assert_string_not_equal(w->text, "No error");
    }
}

/* OpenSSL discards any number of HelloRequest messages, which are zeros, without returning. */
static void a_tls_connection_reads_a_limited_number_of_bytes(void **state)
{
    static const char record[5 + 0x4000] = {0x16, 3, 3, 0x40, 0};
    struct world *w = *state;
    cleanup_buf struct buf flood = {0};
    for (int i = 0; i < 10; i++)
        buf_add(&flood, record, sizeof(record));
    assert_int_equal(run_with_response(w, "https", buf_str(&flood)), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "excessive message size"));
}

/* libcurl passes these bytes to no callback. */
static void a_plain_connection_reads_a_limited_number_of_bytes(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf flood = {0};
    buf_printf(&flood,
               "HTTP/1.1 302 Found\r\nLocation: /\r\nTransfer-Encoding: chunked\r\n\r\n1;%0200000d",
               0);
    assert_int_equal(run_with_response(w, "http", buf_str(&flood)), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "(the limit is 128 KiB)"));
}

/* Responds to a check with `count` header lines of `width` bytes. */
static enum check_status run_with_headers(struct world *w, int count, int width)
{
    cleanup_buf struct buf head = {0};
    buf_addz(&head, "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n");
    for (int i = 0; i < count; i++)
        buf_printf(&head, "X:%0*d\r\n", width - 4, 0);
    buf_addz(&head, "\r\n");
    return run_with_response(w, "http", buf_str(&head));
}

static void the_headers_of_a_response_are_limited(void **state)
{
    struct world *w = *state;
    assert_int_equal(run_with_headers(w, 15, 4000), CHECK_PASSING);
    assert_int_equal(run_with_headers(w, 17, 4000), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "headers are too large (the limit is 64 KiB)"));
    assert_int_equal(run_with_headers(w, 1000, 5), CHECK_CRITICAL);
}

static void a_post_becomes_a_get_after_a_redirect(void **state)
{
    struct world *w = *state;
    struct service_check c = http_check("/moved?to=/fine");
    c.method = "POST";
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_true(has_prefix(w->heard, "GET /fine"));
}

/* The agent's loop does not run until the first check has connected. */
static void probes_run_on_their_own_thread_and_can_be_cancelled_at_any_time(void **state)
{
    struct world *w = *state, never = {0};
    struct check_target mute = w->target;
    cleanup_fd int listener = listen_mutely(&mute.port);
    const struct service_check c = http_check("/fine");
    struct probe_thread *t = probe_thread_new(&w->rig.loop);
    struct probe_request *hangs, *q;
    assert_int_equal(probe_thread_submit(t, &c, &mute, on_found, &never, &hangs), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 60000), 1);
    probe_request_cancel(hangs);
    for (int i = 0; i < 50; i++) {
        w->found = false;
        assert_int_equal(probe_thread_submit(t, &c, &w->target, on_found, &never, &hangs), 0);
        assert_int_equal(probe_thread_submit(t, &c, &w->target, on_found, w, &q), 0);
        probe_request_cancel(hangs);
        rig_wait(&w->rig, w->found);
        assert_string_equal(w->text, "nomad: http ok");
    }
    assert_int_equal(probe_thread_submit(t, &c, &mute, on_found, &never, &hangs), 0);
    probe_request_cancel(hangs);
    probe_thread_free(t);
    assert_false(never.found);
}

static void abandoned_lookups_give_their_places_back_slowly(void **state)
{
    struct lookup_quota q = {0};
    const nsec_t now = 100 * NSEC_SEC;
    for (int i = 0; i < LOOKUP_QUOTA_MAX; i++)
        assert_true(lookup_quota_acquire(&q, now));
    assert_false(lookup_quota_acquire(&q, now));
    lookup_quota_release(&q, false, now);
    assert_true(lookup_quota_acquire(&q, now));
    for (int i = 0; i < LOOKUP_QUOTA_MAX; i++)
        lookup_quota_release(&q, true, now);
    assert_false(lookup_quota_acquire(&q, now));
    for (int i = 0; i < 4; i++)
        assert_true(lookup_quota_acquire(&q, now + NSEC_SEC));
    assert_false(lookup_quota_acquire(&q, now + NSEC_SEC));
}

static void only_names_need_a_place_for_a_lookup(void **state)
{
    struct world *w = *state;
    const struct service_check c = http_check("/fine");
    w->lookups.running = LOOKUP_QUOTA_MAX;
    assert_int_equal(run(w, &c), CHECK_PASSING);
    w->target.address = "localhost";
    assert_int_equal(run(w, &c), CHECK_CRITICAL);
    assert_non_null(strstr(w->text, "too many lookups of host names (the limit is 256)"));
    w->lookups.running--;
    assert_int_equal(run(w, &c), CHECK_PASSING);
    assert_int_equal(w->lookups.running, LOOKUP_QUOTA_MAX - 1);
    assert_int_equal(w->lookups.abandoned_until, 0);
}

int main(void)
{
#define RUN(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(abandoned_lookups_give_their_places_back_slowly),
        RUN(only_names_need_a_place_for_a_lookup),
        RUN(only_a_final_response_counts),
        RUN(a_tls_connection_reads_a_limited_number_of_bytes),
        RUN(a_plain_connection_reads_a_limited_number_of_bytes),
        RUN(an_invalid_method_or_protocol_is_refused),
        RUN(a_post_becomes_a_get_after_a_redirect),
        RUN(probes_run_on_their_own_thread_and_can_be_cancelled_at_any_time),
        RUN(the_headers_of_a_response_are_limited),
        cmocka_unit_test(a_check_is_what_its_last_results_say),
        cmocka_unit_test(checks_that_begin_together_run_spread_out),
        cmocka_unit_test(a_check_keeps_its_beat_however_long_a_run_takes),
        cmocka_unit_test(a_task_restarts_after_so_many_bad_results_in_a_row),
        cmocka_unit_test(a_script_is_excused_while_its_engine_may_be_away),
        cmocka_unit_test(on_update_says_what_a_deployment_overlooks),
        cmocka_unit_test(no_check_counts_as_passing_while_consul_is_unavailable),
        cmocka_unit_test(a_record_says_how_checks_stood),
        cmocka_unit_test(health_messages_of_grpc_are_written_and_read),
        RUN(an_answer_below_400_is_a_success),
        RUN(a_request_is_as_the_job_says),
        RUN(a_connection_is_enough_for_tcp),
        RUN(a_check_does_not_call_as_root),
        RUN(no_spelling_or_redirect_leads_out_of_a_checks_reach),
        cmocka_unit_test(the_reach_of_a_check_follows_from_the_tasks_network),
        RUN(a_run_that_hangs_ends_in_time_and_holds_no_other_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

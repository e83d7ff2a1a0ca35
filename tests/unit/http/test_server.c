// SPDX-License-Identifier: Apache-2.0
/* Real sockets on loopback: the main thread is the loop, a second one the client. */
#include "rpc/messages_client.h"
#include "rpc/messages_job.h"
#include "rpc/messages_operator.h"
#include "rpc/messages_stub.h"
#include "tests/unit/cmocka_all.h"

#include <microhttpd.h>
#include <arpa/inet.h>
#include <curl/curl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "http/server.h"
#include "rpc/messages.h"
#include "tests/support/net/rig.h"

struct producer {
    struct rpc_stream *stream;
    size_t written, total; /* total 0: endless */
    bool paused, cancelled, ended, by_hand;
};

struct fixture {
    uv_loop_t loop;
    uv_async_t keep; /* keeps the loop waiting instead of returning */
    struct rpc_table *rpc;
    struct http_server *server;
    struct rpc_call *waiting; /* Job.GetJob waits until somebody finishes it */
    bool given_up;            /* it was told that nobody waits any more */
    struct producer producer;
    int clients;      /* still running */
    struct rig files; /* certificates */
    struct tls_config *tls;
};

static void handle_list(void *impl, struct rpc_call *call)
{
    while (streq(rpc_common_of(call)->prefix, "endless") && !rpc_is_abandoned(call))
        poll(NULL, 0, 1);
    struct job_list_reply *r = rpc_reply(call);
    struct job_stub *b = model_new(&job_stub_schema, call->arena);
    b->id = "one-of-many";
    for (int i = 0; streq(rpc_common_of(call)->prefix, "many") && i < 100; i++)
        objs_add(call->arena, &r->jobs, b);
    r->m = (struct rpc_meta){.index = 42, .last_contact = 3 * NSEC_MSEC, .known_leader = true};
    rpc_finish(call);
}

static void give_up(struct rpc_call *call)
{
    struct fixture *f = call->waiter;
    f->waiting = NULL;
    f->given_up = true;
    rpc_fail(call, 503, "given up");
}

static void handle_get(void *impl, struct rpc_call *call)
{
    struct fixture *f = impl;
    f->waiting = call;
    call->cancel = give_up;
    call->waiter = f;
}

/* A write that lets the waiting read go. */
static void handle_register(void *impl, struct rpc_call *call)
{
    struct fixture *f = impl;
    struct job_register_args *args = call->args;
    struct job_register_reply *mine = rpc_reply(call);
    mine->m.index = 43;
    if (f->waiting) {
        struct rpc_call *other = take_ptr(f->waiting);
        struct job_reply *r = rpc_reply(other);
        r->m.index = 43;
        r->job = model_copy(&job_schema, other->arena, args->job);
        rpc_finish(other);
    }
    rpc_finish(call);
}

/* What large_upload() sends, and from a file: none of it may cost memory. */
static void handle_restore(void *impl, struct rpc_call *call)
{
    struct str data = ((struct snapshot_restore_args *)call->args)->data;
    for (size_t i = 0; i < data.n; i++)
        if (data.p[i] != (char)('a' + i % 26)) {
            rpc_fail(call, 400, "byte %zu is wrong", i);
            return;
        }
    ((struct index_reply *)rpc_reply(call))->m.index = data.n;
    rpc_finish(call);
}

static void produce(struct producer *p)
{
    char chunk[8192];
    while (!p->paused && !p->ended && !p->cancelled) {
        size_t n = p->total ? MIN(sizeof(chunk), p->total - p->written) : sizeof(chunk);
        for (size_t i = 0; i < n; i++)
            chunk[i] = (char)('a' + (p->written + i) % 26);
        p->written += n;
        p->paused = p->stream->write(p->stream, chunk, n) == 0;
        if (p->total && p->written == p->total) {
            p->ended = true;
            p->stream->end(p->stream, NULL);
        }
    }
}

static void on_resume(struct rpc_stream *s)
{
    struct producer *p = s->producer;
    p->paused = false;
    produce(p);
}

static void on_cancel(struct rpc_stream *s)
{
    ((struct producer *)s->producer)->cancelled = true;
}

static void open_logs(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct fixture *f = impl;
    struct fs_logs_args *args = call->args;
    if (streq(args->task, "none")) {
        rpc_fail(call, 404, "unknown task name \"none\"");
        return;
    }
    f->producer.stream = stream;
    stream->producer = &f->producer;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    rpc_finish(call);
    if (!f->producer.by_hand)
        produce(&f->producer);
}

static const struct rpc_method methods[] = {
    {"Job.List", &empty_args_schema, &job_list_reply_schema, RPC_ANY_THREAD, .handle = handle_list},
    {"Job.GetJob", &job_args_schema, &job_reply_schema, RPC_BLOCKING, .handle = handle_get},
    {"Job.Register", &job_register_args_schema, &job_register_reply_schema, RPC_WRITE,
     .handle = handle_register},
    {"FileSystem.Logs", &fs_logs_args_schema, NULL, RPC_STREAM, .open = open_logs},
    {"Operator.SnapshotRestore", &snapshot_restore_args_schema, &index_reply_schema, 0,
     .handle = handle_restore},
};

static const char *local[] = {"127.0.0.1", NULL};
static char socket_path[64];

static void nothing(uv_async_t *h)
{
}

static int start_server(void **state, bool secured, bool verify_client)
{
    struct fixture *f = calloc(1, sizeof(*f));
    struct err err = {{0}};
    rig_start_dir(&f->files);
    if (secured) {
        rig_new_ca(&f->files, "ca");
        rig_new_cert(&f->files, "ca", "server.global.nomad");
        f->tls = rig_tls(&f->files, "ca", "server.global.nomad");
    }
    uv_loop_init(&f->loop);
    uv_async_init(&f->loop, &f->keep, nothing);
    f->rpc = rpc_table_new(&f->loop);
    rpc_register(f->rpc, methods, ARRAY_LEN(methods), f);
    snprintf(socket_path, sizeof(socket_path), "unix:///tmp/nomad-http-%d.sock", (int)getpid());
    local[1] = socket_path;
    struct http_config c = {.addresses = {local, 2},
                            .threads = 2,
                            .max_body = 100000,
                            .upload_dir = f->files.dir,
                            .socket_mode = 0600,
                            .tls = f->tls,
                            .verify_client = verify_client};
    c.api = (struct http_api){.rpc = f->rpc, .region = "global", .routes = http_routes};
    f->server = http_server_start(&f->loop, &c, &err);
    if (!f->server)
        fail_msg("%s", err.text);
    *state = f;
    return 0;
}

static int setup(void **state)
{
    return start_server(state, false, false);
}

static int setup_tls(void **state)
{
    return start_server(state, true, false);
}

static int setup_mutual_tls(void **state)
{
    return start_server(state, true, true);
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    http_server_free(f->server);
    if (f->waiting)
        rpc_fail(f->waiting, 500, "end of the test");
    rpc_table_free(f->rpc);
    uv_close((uv_handle_t *)&f->keep, NULL);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    tls_config_free(f->tls);
    rig_stop_dir(&f->files);
    free(f);
    return 0;
}

/* ---- the client's thread ---- */
struct reply {
    long status;
    char head[2048], *body;
    size_t n;
};
struct client {
    struct fixture *f;
    void (*run)(struct client *c);
    struct reply reply, second;
    bool by_socket, packed, shows_certificate;
    bool twice; /* the second time on a connection of its own, with what TLS remembers */
    long timeout_ms;
    pthread_t thread;
    int fd;
};

static size_t on_body(char *p, size_t size, size_t n, void *arg)
{
    struct reply *r = arg;
    r->body = realloc(r->body, r->n + n + 1);
    memcpy(r->body + r->n, p, n);
    r->n += n;
    r->body[r->n] = '\0';
    return n;
}

static size_t on_head(char *p, size_t size, size_t n, void *arg)
{
    struct reply *r = arg;
    size_t have = strlen(r->head);
    snprintf(r->head + have, sizeof(r->head) - have, "%.*s", (int)n, p);
    return n;
}

static void fetch(struct client *c, const char *method, const char *path, const char *body,
                  struct reply *r)
{
    char url[512];
    CURL *curl = curl_easy_init();
    struct tls_options o = rig_tls_options(&c->f->files, "ca", "server.global.nomad");
    bool secured = c->f->tls && !c->by_socket;
    snprintf(url, sizeof(url), "http%s://127.0.0.1:%u%s", secured ? "s" : "",
             http_server_port(c->f->server), path);
    curl_easy_setopt(curl, CURLOPT_CAINFO, o.ca_file);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, c->timeout_ms);
    if (c->shows_certificate) {
        curl_easy_setopt(curl, CURLOPT_SSLCERT, o.cert_file);
        curl_easy_setopt(curl, CURLOPT_SSLKEY, o.key_file);
    }
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, r);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_head);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, r);
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    if (body)
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
    if (c->by_socket)
        curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, socket_path + strlen("unix://"));
    if (c->packed)
        curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "gzip");
    curl_easy_setopt(curl, CURLOPT_FORBID_REUSE, 1L);
    if (c->twice)
        curl_easy_perform(curl);
    curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &r->status);
    curl_easy_cleanup(curl);
}

static int dial(struct client *c, int receive_buffer)
{
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_port = htons(http_server_port(c->f->server)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (receive_buffer)
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof(receive_buffer));
    if (connect(fd, (void *)&sa, sizeof(sa)) < 0)
        abort();
    return fd;
}

static void say(int fd, const char *z)
{
    if (send(fd, z, strlen(z), MSG_NOSIGNAL) != (ssize_t)strlen(z))
        abort();
}

static void client_finished(void *arg)
{
    ((struct fixture *)arg)->clients--;
}

static void *client_thread(void *arg)
{
    struct client *c = arg;
    c->run(c);
    rpc_post(c->f->rpc, client_finished, c->f);
    return NULL;
}

#define RUN_UNTIL(f, condition)                                                                    \
    while (!(condition))                                                                           \
    uv_run(&(f)->loop, UV_RUN_ONCE)

static void start(struct client *c, struct fixture *f, void (*fn)(struct client *c))
{
    c->f = f;
    c->run = fn;
    f->clients++;
    pthread_create(&c->thread, NULL, client_thread, c);
}

static void run(struct client *c, struct fixture *f, void (*fn)(struct client *c))
{
    start(c, f, fn);
    RUN_UNTIL(f, f->clients == 0);
    pthread_join(c->thread, NULL);
}

/* ---- tests ---- */
static void get_list(struct client *c)
{
    fetch(c, "GET", "/v1/jobs?pretty", NULL, &c->reply);
}

static void reads_are_answered_with_nomads_headers(void **state)
{
    struct client c = {0};
    run(&c, *state, get_list);
    assert_int_equal(c.reply.status, 200);
    assert_string_equal(c.reply.body, "[]\n");
    assert_non_null(strstr(c.reply.head, "X-Nomad-Index: 42\r\n"));
    assert_non_null(strstr(c.reply.head, "X-Nomad-LastContact: 3\r\n"));
    assert_non_null(strstr(c.reply.head, "X-Nomad-KnownLeader: true\r\n"));
    assert_non_null(strstr(c.reply.head, "Content-Type: application/json\r\n"));
    free(c.reply.body);
}

static void a_socket_answers_as_the_port_does(void **state)
{
    struct fixture *f = *state;
    const char *path = socket_path + strlen("unix://");
    struct client c = {.by_socket = true};
    struct stat st;
    struct err err = {{0}};
    struct http_config again = {.addresses = {&local[1], 1}};
    run(&c, f, get_list);
    assert_int_equal(c.reply.status, 200);
    assert_string_equal(c.reply.body, "[]\n");
    free(c.reply.body);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    assert_null(http_server_start(&f->loop, &again, &err));
    assert_non_null(strstr(err.text, "another program listens on"));
    again.socket_group = "no-such-group";
    again.addresses.items = (const char *[]){"unix:///tmp/nomad-http-other.sock"};
    assert_null(http_server_start(&f->loop, &again, &err));
    assert_non_null(strstr(err.text, "there is no group \"no-such-group\""));
    http_server_stop(f->server);
    assert_int_equal(stat(path, &st), -1);
}

/* Left by an agent that was killed. */
static void a_dead_socket_is_taken_over_and_other_files_are_not(void **state)
{
    struct fixture *f = *state;
    const char *address = "unix:///tmp/nomad-http-dead.sock", *path = address + strlen("unix://");
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    struct http_config c = {.addresses = {&address, 1}, .threads = 1};
    struct err err = {{0}};
    unlink(path);
    memcpy(sa.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (void *)&sa, sizeof(sa)), 0);
    close(fd);
    struct http_server *s = http_server_start(&f->loop, &c, &err);
    if (!s)
        fail_msg("%s", err.text);
    http_server_free(s);
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    close(fd);
    assert_null(http_server_start(&f->loop, &c, &err));
    assert_non_null(strstr(err.text, "exists and is no socket"));
    assert_int_equal(unlink(path), 0);
}

/* The third is closed at once; the first two are served. */
static void one_address_holds_so_many_connections(void **state)
{
    struct fixture *f = *state;
    struct http_config c = {.addresses = {local, 1}, .threads = 4, .max_per_ip = 2};
    struct err err = {{0}};
    c.api = (struct http_api){.rpc = f->rpc, .region = "global", .routes = http_routes};
    struct fixture other = {.server = http_server_start(&f->loop, &c, &err)};
    struct client client = {.f = &other};
    char z[256] = "";
    int fds[3];
    assert_non_null(other.server);
    /* The threads accept connections in any order, so each one is answered before the next. */
    for (size_t i = 0; i < 2; i++) {
        fds[i] = dial(&client, 0);
        say(fds[i], "GET /v1/operator/utilization HTTP/1.1\r\nHost: x\r\n\r\n");
        assert_true(recv(fds[i], z, sizeof(z) - 1, 0) > 0);
        assert_non_null(strstr(z, "501 "));
    }
    fds[2] = dial(&client, 0);
    struct pollfd refused = {.fd = fds[2], .events = POLLIN};
    assert_int_equal(poll(&refused, 1, 30000), 1);
    assert_true(recv(fds[2], z, sizeof(z), 0) <= 0);
    for (size_t i = 0; i < 3; i++)
        close(fds[i]);
    http_server_free(other.server);
}

enum { CROWD = 1100 }; /* more than the library takes unless told to */

static void join_a_crowd(struct client *c)
{
    int fds[CROWD];
    for (size_t i = 0; i < CROWD; i++)
        fds[i] = dial(c, 0);
    c->timeout_ms = 20000;
    fetch(c, "GET", "/v1/jobs", NULL, &c->reply);
    for (size_t i = 0; i < CROWD; i++)
        close(fds[i]);
}

static void a_crowd_keeps_nobody_from_being_served(void **state)
{
    struct client c = {0};
    struct rlimit most;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &most), 0);
    most.rlim_cur = most.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &most), 0);
    run(&c, *state, join_a_crowd);
    assert_int_equal(c.reply.status, 200);
    free(c.reply.body);
}

static void get_many(struct client *c)
{
    fetch(c, "GET", "/v1/jobs?prefix=many", NULL, &c->reply);
    c->packed = true;
    fetch(c, "GET", "/v1/jobs?prefix=many", NULL, &c->second);
}

static void a_long_answer_is_packed_for_who_reads_that(void **state)
{
    struct client c = {0};
    run(&c, *state, get_many);
    assert_null(strstr(c.reply.head, "Content-Encoding"));
    assert_non_null(strstr(c.second.head, "Content-Encoding: gzip"));
    assert_non_null(strstr(c.reply.body, "one-of-many"));
    assert_string_equal(c.reply.body, c.second.body);
    free(c.reply.body);
    free(c.second.body);
}

static void configured_headers_are_in_every_answer(void **state)
{
    struct fixture *f = *state;
    struct skv one = {"X-Frame-Options", "DENY"}, other = {"X-Other", "1"};
    struct client c = {0}, d = {0};
    assert_int_equal(http_server_set_headers(f->server, &(struct smap){&one, 1}), 0);
    run(&c, f, get_list);
    assert_non_null(strstr(c.reply.head, "X-Frame-Options: DENY\r\n"));
    assert_int_equal(http_server_set_headers(f->server, &(struct smap){&other, 1}), 0);
    run(&d, f, get_list);
    assert_null(strstr(d.reply.head, "X-Frame-Options"));
    assert_non_null(strstr(d.reply.head, "X-Other: 1\r\n"));
    free(c.reply.body);
    free(d.reply.body);
}

static void get_waiting(struct client *c)
{
    fetch(c, "GET", "/v1/job/a%2Fb?index=1", NULL, &c->reply);
}

static void post_job(struct client *c)
{
    fetch(c, "POST", "/v1/jobs", "{\"Job\":{\"ID\":\"a/b\",\"Priority\":77}}", &c->reply);
}

static void a_waiting_read_is_answered_when_a_write_lets_it_go(void **state)
{
    struct fixture *f = *state;
    struct client reader = {0}, writer = {0};
    start(&reader, f, get_waiting);
    RUN_UNTIL(f, f->waiting);
    run(&writer, f, post_job); /* until both are done */
    pthread_join(reader.thread, NULL);
    assert_int_equal(writer.reply.status, 200);
    assert_non_null(strstr(writer.reply.head, "X-Nomad-Index: 43\r\n"));
    assert_int_equal(reader.reply.status, 200);
    assert_non_null(strstr(reader.reply.body, "\"Priority\":77"));
    free(writer.reply.body);
    free(reader.reply.body);
}

static void large_post(struct client *c)
{
    char *body = malloc(200001);
    memset(body, ' ', 200000);
    body[200000] = '\0';
    fetch(c, "PUT", "/v1/jobs", body, &c->reply);
    fetch(c, "PUT", "/v1/jobs", "{\"Job\":", &c->second);
    free(body);
}

static void bodies_too_large_or_broken_are_refused(void **state)
{
    struct client c = {0};
    run(&c, *state, large_post);
    assert_int_equal(c.reply.status, 413);
    assert_string_equal(c.reply.body, "request body is larger than 98 KiB");
    assert_int_equal(c.second.status, 400);
    assert_non_null(strstr(c.second.body, "line 1"));
    free(c.reply.body);
    free(c.second.body);
}

/* Sends all of it before it reads a word, as simple clients do. */
static void talk(struct client *c, const char *head, size_t n_filler, const char *tail)
{
    char *text = malloc(strlen(head) + n_filler + strlen(tail) + 1), answer[512] = "";
    char *end = stpcpy(text, head);
    memset(end, 'a', n_filler);
    strcpy(end + n_filler, tail);
    int fd = dial(c, 0);
    for (size_t n = 0, all = strlen(text); n < all;) {
        ssize_t k = send(fd, text + n, all - n, MSG_NOSIGNAL);
        if (k <= 0)
            break;
        n += (size_t)k;
    }
    recv(fd, answer, sizeof(answer) - 1, 0);
    close(fd);
    free(text);
    if (sscanf(answer, "HTTP/1.1 %ld", &c->reply.status) != 1)
        c->reply.status = 0;
}

static void write_before_reading(struct client *c)
{
    talk(c, "PUT /v1/jobs HTTP/1.1\r\nHost: a\r\nContent-Length: 9000000\r\n\r\n", 9000000, "");
}

static void who_reads_late_sees_that_the_body_was_too_large(void **state)
{
    struct client c = {0};
    run(&c, *state, write_before_reading);
    assert_int_equal(c.reply.status, 413);
}

static void send_long_heads(struct client *c)
{
    for (size_t n = 15000; n < 24000; n += 100) {
        /* This version hangs up before it calls the server if the head just fills its memory. */
        if (streq(MHD_get_version(), "0.9.72") && (n == 20300 || n == 20400))
            continue;
        talk(c, "GET /v1/jobs HTTP/1.1\r\nHost: a\r\nX-Long: ", n, "\r\n\r\n");
        bool wrong = c->reply.status != (n < 16340 ? 200 : 431);
        talk(c, "PUT /v1/jobs HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\nX-Long: ", n,
             "\r\n\r\n0123456789");
        if (wrong || c->reply.status != (n < 16320 ? 400 : 431))
            c->second.status = c->second.status ? c->second.status : (long)n;
    }
}

static void a_head_of_any_length_is_answered(void **state)
{
    struct client c = {0};
    run(&c, *state, send_long_heads);
    assert_int_equal(c.second.status, 0); /* the length that had another answer */
}

static void large_upload(struct client *c)
{
    char *body = malloc(3000001);
    for (size_t i = 0; i < 3000000; i++)
        body[i] = (char)('a' + i % 26);
    body[3000000] = '\0';
    fetch(c, "PUT", "/v1/operator/snapshot", body, &c->reply);
    free(body);
}

static void an_upload_has_any_size_and_is_kept_on_disk(void **state)
{
    struct client c = {0}, nowhere = {0};
    struct fixture *f = *state;
    run(&c, f, large_upload);
    assert_int_equal(c.reply.status, 200);
    assert_non_null(strstr(c.reply.head, "X-Nomad-Index: 3000000"));
    free(c.reply.body);
    rig_stop_dir(&f->files);
    run(&nowhere, f, large_upload);
    assert_int_equal(nowhere.reply.status, 500);
    assert_non_null(strstr(nowhere.reply.body, "No such file or directory"));
    free(nowhere.reply.body);
    rig_start_dir(&f->files);
}

static void ask_for_job(struct client *c)
{
    c->fd = dial(c, 0);
    say(c->fd, "GET /v1/job/x?index=5 HTTP/1.1\r\nHost: h\r\n\r\n");
}

static void a_client_that_leaves_cancels_its_waiting_call(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, ask_for_job);
    RUN_UNTIL(f, f->waiting);
    assert_false(f->given_up);
    close(c.fd);
    RUN_UNTIL(f, f->given_up);
}

/* Connections get the descriptors of those before them, and every second one waits twice. */
static void leaving_is_noticed_of_each_wait_and_of_no_other(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    char answer[512];
    for (int i = 0; i < 20; i++) {
        f->given_up = false;
        run(&c, f, ask_for_job);
        RUN_UNTIL(f, f->waiting);
        rpc_fail(take_ptr(f->waiting), 404, "no");
        uv_run(&f->loop, UV_RUN_NOWAIT);
        assert_true(recv(c.fd, answer, sizeof(answer), 0) > 0);
        assert_false(f->given_up);
        if (i % 2) {
            say(c.fd, "GET /v1/job/x?index=5 HTTP/1.1\r\nHost: h\r\n\r\n");
            RUN_UNTIL(f, f->waiting);
        }
        close(c.fd);
        RUN_UNTIL(f, f->given_up == i % 2);
    }
}

static long status_at(int fd, const char *head)
{
    char answer[512] = "";
    long status = 0;
    say(fd, head);
    recv(fd, answer, sizeof(answer) - 1, 0);
    sscanf(answer, "HTTP/1.1 %ld", &status);
    return status;
}

static const char *shown; /* by a task: a header */

static void ask_as_a_task(struct client *c)
{
    char head[200];
    snprintf(head, sizeof(head), "GET /v1/jobs HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n", shown);
    c->reply.status = status_at(c->fd, head);
}

static void a_task_is_served_if_it_shows_a_token(void **state)
{
    static const struct {
        const char *header;
        int status;
    } cases[] = {
        {"Accept: *", 401},
        {"Authorization: Bearer x", 200},
        {"authorization: bearer   x ", 200},
        {"X-Nomad-Token: x", 200},
        {"Authorization: Basic x", 401},
        {"Authorization: Bearer", 401},
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct client c = {0};
        int ends[2];
        assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
        http_server_take(f->server, ends[0], 1);
        c.fd = ends[1];
        shown = cases[i].header;
        run(&c, f, ask_as_a_task);
        assert_int_equal(c.reply.status, cases[i].status);
        close(ends[1]);
    }
}

static void half_a_request(struct client *c)
{
    c->fd = dial(c, 0);
    say(c->fd, "PUT /v1/jobs HTTP/1.1\r\nHost: h\r\nContent-Length: 50\r\n\r\n{\"Jo");
    fetch(c, "GET", "/v1/jobs", NULL, &c->reply);
}

static void half_a_request_keeps_nobody_from_being_served(void **state)
{
    struct client c = {0};
    run(&c, *state, half_a_request);
    assert_int_equal(c.reply.status, 200);
    close(c.fd);
    free(c.reply.body);
}

#define LOGS "/v1/client/fs/logs/01234567-89ab-cdef-0123-456789abcdef?type=stdout&plain=true&task="

static void get_logs(struct client *c)
{
    fetch(c, "GET", LOGS "web", NULL, &c->reply);
    fetch(c, "GET", LOGS "none", NULL, &c->second);
}

static void a_stream_arrives_whole_and_its_errors_have_a_code(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    f->producer.total = 3 << 20;
    run(&c, f, get_logs);
    assert_int_equal(c.reply.status, 200);
    assert_int_equal(c.reply.n, 3 << 20);
    for (size_t i = 0; i < c.reply.n; i++)
        if (c.reply.body[i] != (char)('a' + i % 26))
            fail_msg("byte %zu differs", i);
    assert_non_null(strstr(c.reply.head, "Content-Type: text/plain"));
    assert_int_equal(c.second.status, 404);
    assert_string_equal(c.second.body, "unknown task name \"none\"");
    free(c.reply.body);
    free(c.second.body);
}

static void ask_for_logs(struct client *c)
{
    c->fd = dial(c, 4096);
    say(c->fd, "GET " LOGS "web HTTP/1.1\r\nHost: h\r\n\r\n");
}

/* Nobody reads: the producer must stop after what fits the buffers, whatever those are. */
static void a_slow_reader_pauses_the_producer_and_leaving_cancels_it(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, ask_for_logs);
    RUN_UNTIL(f, f->producer.stream);
    for (size_t before = 0; !f->producer.paused || before != f->producer.written;) {
        before = f->producer.written;
        poll(NULL, 0, 20); /* the server's thread moves what still fits */
        uv_run(&f->loop, UV_RUN_NOWAIT);
    }
    assert_true(f->producer.written < (32 << 20));
    close(c.fd);
    RUN_UNTIL(f, f->producer.cancelled);
}

static void a_stream_with_nothing_to_say_waits_and_notices_the_end(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    f->producer.by_hand = true;
    run(&c, f, ask_for_logs);
    RUN_UNTIL(f, f->producer.stream);
    assert_int_equal(f->producer.stream->write(f->producer.stream, "hello", 5), 1);
    char z[4096] = "";
    for (size_t n = 0; !strstr(z, "hello");) {
        ssize_t got = recv(c.fd, z + n, sizeof(z) - 1 - n, 0);
        assert_true(got > 0);
        n += (size_t)got;
        z[n] = '\0';
    }
    close(c.fd);
    RUN_UNTIL(f, f->producer.cancelled);
}

static void stopping_ends_waiting_requests_and_streams(void **state)
{
    struct fixture *f = *state;
    struct client one = {0}, two = {0};
    f->producer.by_hand = true;
    run(&one, f, ask_for_job);
    run(&two, f, ask_for_logs);
    RUN_UNTIL(f, f->waiting && f->producer.stream);
    http_server_stop(f->server);
    http_server_stop(f->server);
    RUN_UNTIL(f, f->given_up && f->producer.cancelled);
    char z[4096] = "";
    assert_true(recv(one.fd, z, sizeof(z) - 1, 0) > 0);
    assert_non_null(strstr(z, " 503 "));
    close(one.fd);
    close(two.fd);
}

static void a_port_in_use_is_said_so(void **state)
{
    struct fixture *f = *state;
    struct err err = {{0}};
    const char *name = "localhost";
    struct http_config c = {.addresses = {local, 1}, .port = http_server_port(f->server)};
    c.api = (struct http_api){.rpc = f->rpc, .routes = http_routes};
    assert_null(http_server_start(&f->loop, &c, &err));
    assert_non_null(strstr(err.text, "Address already in use"));
    c.addresses.items = &name;
    assert_null(http_server_start(&f->loop, &c, &err));
    assert_string_equal(err.text, "http address \"localhost\" is no IP address");
}

/* ---- HTTPS ---- */

static void a_port_with_tls_serves_nobody_without(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    struct tls_config *tls = take_ptr(f->tls); /* the client does not know */
    run(&c, f, get_list);
    assert_int_equal(c.reply.status, 0);
    c.by_socket = true;
    run(&c, f, get_list);
    assert_int_equal(c.reply.status, 200);
    free(c.reply.body);
    f->tls = tls;
}

static void who_shows_no_certificate_is_refused_where_one_is_wanted(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, get_list);
    assert_int_equal(c.reply.status, 0);
    c.shows_certificate = true;
    run(&c, f, get_list);
    assert_int_equal(c.reply.status, 200);
    free(c.reply.body);
}

/* nginx does so for every request but its first. */
static void who_comes_again_is_served_again(void **state)
{
    struct client c = {.shows_certificate = true, .twice = true};
    run(&c, *state, get_list);
    assert_int_equal(c.reply.status, 200);
    free(c.reply.body);
}

static void ask_for_endless_work(struct client *c)
{
    fetch(c, "GET", "/v1/jobs?prefix=endless", NULL, &c->reply);
}

/* Each request would otherwise keep one of the server's two threads for ever. */
static void work_stops_when_its_caller_hangs_up(void **state)
{
    struct client patient = {.timeout_ms = 60000};
    for (int i = 0; i < 3; i++)
        run(&(struct client){.timeout_ms = 200}, *state, ask_for_endless_work);
    run(&patient, *state, get_list);
    assert_int_equal(patient.reply.status, 200);
    free(patient.reply.body);
}

static void leaving_and_stopping_are_noticed_through_tls(void **state)
{
    struct fixture *f = *state;
    struct client impatient = {.timeout_ms = 300}, waits = {0};
    run(&impatient, f, get_waiting);
    RUN_UNTIL(f, f->given_up);
    assert_int_equal(impatient.reply.status, 0);
    f->given_up = false;
    start(&waits, f, get_waiting);
    RUN_UNTIL(f, f->waiting);
    http_server_stop(f->server);
    RUN_UNTIL(f, f->given_up && f->clients == 0);
    pthread_join(waits.thread, NULL);
    assert_int_equal(waits.reply.status, 503);
    free(waits.reply.body);
}

#define TLS_TEST(fn) cmocka_unit_test_setup_teardown(fn, setup_tls, teardown)
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reads_are_answered_with_nomads_headers),
        TEST(a_socket_answers_as_the_port_does),
        TEST(a_dead_socket_is_taken_over_and_other_files_are_not),
        TEST(one_address_holds_so_many_connections),
        TEST(a_crowd_keeps_nobody_from_being_served),
        TEST(a_long_answer_is_packed_for_who_reads_that),
        TEST(configured_headers_are_in_every_answer),
        TEST(a_waiting_read_is_answered_when_a_write_lets_it_go),
        TEST(bodies_too_large_or_broken_are_refused),
        TEST(who_reads_late_sees_that_the_body_was_too_large),
        TEST(a_head_of_any_length_is_answered),
        TEST(an_upload_has_any_size_and_is_kept_on_disk),
        TEST(a_task_is_served_if_it_shows_a_token),
        TEST(a_client_that_leaves_cancels_its_waiting_call),
        TEST(leaving_is_noticed_of_each_wait_and_of_no_other),
        TEST(half_a_request_keeps_nobody_from_being_served),
        TEST(a_stream_arrives_whole_and_its_errors_have_a_code),
        TEST(a_slow_reader_pauses_the_producer_and_leaving_cancels_it),
        TEST(a_stream_with_nothing_to_say_waits_and_notices_the_end),
        TEST(stopping_ends_waiting_requests_and_streams),
        TEST(a_port_in_use_is_said_so),
        TLS_TEST(reads_are_answered_with_nomads_headers),
        TLS_TEST(a_long_answer_is_packed_for_who_reads_that),
        TLS_TEST(a_waiting_read_is_answered_when_a_write_lets_it_go),
        TLS_TEST(bodies_too_large_or_broken_are_refused),
        TLS_TEST(a_stream_arrives_whole_and_its_errors_have_a_code),
        TLS_TEST(a_port_with_tls_serves_nobody_without),
        cmocka_unit_test_setup_teardown(work_stops_when_its_caller_hangs_up, setup, teardown),
        TLS_TEST(work_stops_when_its_caller_hangs_up),
        TLS_TEST(leaving_and_stopping_are_noticed_through_tls),
        cmocka_unit_test_setup_teardown(who_shows_no_certificate_is_refused_where_one_is_wanted,
                                        setup_mutual_tls, teardown),
        cmocka_unit_test_setup_teardown(who_comes_again_is_served_again, setup_mutual_tls,
                                        teardown),
    };
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int r = cmocka_run_group_tests(tests, NULL, NULL);
    curl_global_cleanup();
    return r;
}

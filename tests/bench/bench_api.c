// SPDX-License-Identifier: Apache-2.0
/* Reads over HTTP from a large state, alone and while jobs are registered as fast as it goes,
 * against bare libmicrohttpd answering as many bytes. A whole server in memory, its fleet made up,
 * its allocations placed by its own scheduler. Usage: bench-api [allocations [seconds]] */
#include <arpa/inet.h>
#include <microhttpd.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "http/server.h"
#include "load.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/server.h"

enum { NODES = 1000, PER_JOB = 500, READERS = 4, ROUNDS = 5 };

static uv_loop_t loop;
static struct rpc_table *rpc;
static struct http_server *http;
static size_t allocs = 100000;
static double seconds = 5;
static uint16_t port;
static atomic_bool stop;
static atomic_size_t done;

static void check(bool ok, const char *what)
{
    if (ok)
        return;
    fprintf(stderr, "bench-api: %s\n", what);
    exit(1);
}

static struct rpc_call *call_new(const char *method)
{
    struct rpc_call *call = rpc_call_new(rpc, method);
    check(call, method);
    return call;
}

static void call_done(struct rpc_call *call)
{
    int code = rpc_invoke_sync(rpc, call);
    if (code)
        fprintf(stderr, "%s: %d %s\n", call->method->name, code, call->err.text);
    check(code == 0, "a call failed");
    rpc_call_free(call);
}

static void add_node(size_t i)
{
    struct rpc_call *call = call_new("Node.Register");
    ((struct node_register_args *)call->args)->node = load_node(call->arena, i);
    call_done(call);
}

static void add_job(const char *id, int64_t count)
{
    struct rpc_call *call = call_new("Job.Register");
    ((struct job_register_args *)call->args)->job = load_job(call->arena, id, count);
    call_done(call);
}

static void wait_placed(const char *id, int64_t count)
{
    for (int64_t there = 0; there < count; usleep(5000)) {
        struct rpc_call *call = call_new("Job.Summary");
        ((struct job_args *)call->args)->job_id = id;
        check(rpc_invoke_sync(rpc, call) == 0, "no summary");
        const struct job_summary *s = ((struct job_summary_reply *)call->reply)->summary;
        const struct group_summary *g = s ? omap_get(&s->summary, "app") : NULL;
        there = g ? g->starting : 0;
        rpc_call_free(call);
    }
}

/* ---- readers ---- */

struct reading {
    uint16_t port;
    const char *path; /* "%zu" is a job's number */
    size_t bytes;     /* of the last answer */
};

static int connect_to(uint16_t to)
{
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_port = htons(to), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    check(fd >= 0 && connect(fd, (struct sockaddr *)&a, sizeof(a)) == 0, "cannot connect");
    return fd;
}

static size_t read_answer(int fd)
{
    static __thread char b[1 << 20];
    size_t n = 0, body = 0;
    const char *end = NULL;
    while (!end || n < (size_t)(end + 4 - b) + body) {
        ssize_t r = read(fd, b + n, sizeof(b) - 1 - n);
        check(r > 0, "the connection ended");
        n += (size_t)r;
        b[n] = '\0';
        if (!end && (end = strstr(b, "\r\n\r\n"))) {
            const char *length = strcasestr(b, "Content-Length:");
            check(has_prefix(b, "HTTP/1.1 200") && length, b);
            body = strtoul(length + 15, NULL, 10);
        }
    }
    return body;
}

static void *reader(void *ctx)
{
    struct reading *l = ctx;
    int fd = connect_to(l->port);
    char path[256], request[512];
    for (size_t i = (size_t)fd * 7919; !stop; i++) {
        snprintf(path, sizeof(path), l->path, i % (allocs / PER_JOB));
        int n = snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", path);
        check(write(fd, request, (size_t)n) == n, "write");
        l->bytes = read_answer(fd);
        done++;
    }
    close(fd);
    return NULL;
}

static double measure(struct reading *l)
{
    pthread_t t[READERS];
    stop = false;
    done = 0;
    nsec_t began = now_mono();
    for (size_t i = 0; i < READERS; i++)
        pthread_create(&t[i], NULL, reader, l);
    usleep((useconds_t)(seconds * 1e6 / ROUNDS));
    size_t n = done;
    double spent = (double)(now_mono() - began) / 1e9;
    stop = true;
    for (size_t i = 0; i < READERS; i++)
        pthread_join(t[i], NULL);
    return (double)n / spent;
}

/* ---- what a read costs without us ---- */

static enum MHD_Result bare_answer(void *ctx, struct MHD_Connection *c, const char *url,
                                   const char *method, const char *version, const char *data,
                                   size_t *size, void **seen)
{
    if (!*seen) {
        *seen = c;
        return MHD_YES;
    }
    return MHD_queue_response(c, 200, ctx);
}

static struct MHD_Daemon *bare_start(size_t bytes, struct reading *ret)
{
    char *body = calloc(1, bytes + 1);
    memset(body, 'x', bytes);
    struct MHD_Response *r = MHD_create_response_from_buffer(bytes, body, MHD_RESPMEM_MUST_FREE);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_Daemon *d =
        MHD_start_daemon(MHD_USE_EPOLL_INTERNAL_THREAD, 0, NULL, NULL, bare_answer, r,
                         MHD_OPTION_THREAD_POOL_SIZE, 4, MHD_OPTION_SOCK_ADDR, &a, MHD_OPTION_END);
    check(d, "bare libmicrohttpd");
    *ret = (struct reading){MHD_get_daemon_info(d, MHD_DAEMON_INFO_BIND_PORT)->port, "/%zu", 0};
    return d;
}

/* ---- writers ---- */

static atomic_bool writing;
static atomic_size_t written;

static void *writer(void *ctx unused_arg)
{
    char id[32];
    while (writing) {
        snprintf(id, sizeof(id), "write-%zu", (size_t)written % 1000);
        add_job(id, 0);
        written++;
    }
    return NULL;
}

static double while_writing(struct reading *l)
{
    pthread_t w;
    writing = true;
    pthread_create(&w, NULL, writer, NULL);
    double rate = measure(l);
    writing = false;
    pthread_join(w, NULL);
    return rate;
}

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double median(double v[ROUNDS])
{
    qsort(v, ROUNDS, sizeof(*v), by_value);
    return v[ROUNDS / 2];
}

/* Rounds take turns, so that ratios hold on a machine that others use too. */
static void compare(const char *name, const char *path)
{
    struct reading ours = {port, path, 0}, theirs;
    double alone[ROUNDS], of_bare[ROUNDS], of_alone[ROUNDS];
    measure(&ours);
    struct MHD_Daemon *d = bare_start(ours.bytes, &theirs);
    written = 0;
    for (size_t i = 0; i < ROUNDS; i++) {
        alone[i] = measure(&ours);
        of_bare[i] = alone[i] / measure(&theirs);
        of_alone[i] = while_writing(&ours) / alone[i];
    }
    MHD_stop_daemon(d);
    printf("%-26s %7zu B %8.0f/s  %5.2f of bare; beside %5.0f writes/s %5.2f of alone\n", name,
           ours.bytes, median(alone), median(of_bare), (double)written / seconds, median(of_alone));
}

static void drive(void *ctx unused_arg)
{
    char id[32];
    size_t jobs = allocs / PER_JOB;
    nsec_t began = now_mono();
    for (size_t i = 0; i < NODES; i++)
        add_node(i);
    for (size_t i = 0; i < jobs; i++) {
        snprintf(id, sizeof(id), "service-%zu", i);
        add_job(id, PER_JOB);
    }
    for (size_t i = 0; i < jobs; i++) {
        snprintf(id, sizeof(id), "service-%zu", i);
        wait_placed(id, PER_JOB);
    }
    printf("%zu allocations of %zu jobs on %d nodes, registered and placed in %.1f s\n",
           jobs * PER_JOB, jobs, NODES, (double)(now_mono() - began) / 1e9);
    compare("the leader", "/v1/status/leader?%zu");
    compare("a job", "/v1/job/service-%zu");
    compare("a job's summary", "/v1/job/service-%zu/summary");
    compare("a job's allocations (500)", "/v1/job/service-%zu/allocations");
    compare("jobs by prefix", "/v1/jobs?prefix=service-%zu");
    fflush(stdout);
    _exit(0);
}

static void *driver(void *ctx)
{
    drive(ctx);
    return NULL;
}

int main(int argc, char **argv)
{
    struct err err = {0};
    struct server *server;
    const char *address = "127.0.0.1";
    static const struct server_settings settings = {.min_heartbeat_ttl = NSEC_HOUR};
    static const struct server_options o = {.region = "global",
                                            .datacenter = "dc1",
                                            .name = "bench",
                                            .rpc_addr = "127.0.0.1:4647",
                                            .settings = &settings,
                                            .version = "0"};
    if (argc > 1)
        allocs = strtoul(argv[1], NULL, 10);
    if (argc > 2)
        seconds = strtod(argv[2], NULL);
    check(allocs >= PER_JOB && seconds > 0, "usage: bench-api [allocations [seconds]]");
    uv_loop_init(&loop);
    rpc = rpc_table_new(&loop);
    check(server_new(&loop, rpc, &o, &server, &err) == 0, err.text);
    struct http_config hc = {.addresses = {&address, 1},
                             .api = {.rpc = rpc, .region = "global", .routes = http_routes}};
    http = http_server_start(&loop, &hc, &err);
    check(http, err.text);
    port = http_server_port(http);
    while (!server_is_leader(server))
        uv_run(&loop, UV_RUN_ONCE);
    pthread_t t;
    pthread_create(&t, NULL, driver, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    return 0;
}

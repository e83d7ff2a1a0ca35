// SPDX-License-Identifier: Apache-2.0
/* Durable servers as processes, connected over loopback, killed with SIGKILL at random moments
 * under load and started again on their directories. Whatever any of them acknowledged must be in
 * the state of each later leader. The seed chooses the victims and the delays; the processes
 * run in real time, so it does not determine the history.
 *   raft_killer [--seed FIRST] [--seeds N] [--failures N] [--servers N] [--kills N] */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "base/log.h"
#include "raft-io/raft_net.h"
#include "tests/sim/seed_range.h"

#define SERVERS_MAX 5
#define IDS_MAX (UINT64_C(16) << 20)
#define IDS_PER_LIFE 8000
#define OUTSTANDING 64
#define READY UINT64_MAX
#define EXHAUSTED (UINT64_MAX - 1) /* The server has used all its ids and proposes no more. */
#define ELECTION (200 * NSEC_MSEC)

struct report { /* from a server: an id was acknowledged, or READY: it leads, see `present` */
    uint64_t term, id;
};
/* What a server's state held when it began to lead. */
struct shared {
    uint64_t snapshot_index;
    uint8_t present[IDS_MAX / 8];
};
struct place { /* of one server */
    struct uuid id;
    char dir[64], address[32];
    uint16_t port;
    struct shared *shared;
};

static void set_bit(uint8_t *bits, uint64_t id)
{
    bits[id / 8] |= (uint8_t)(1u << id % 8);
}
static bool get_bit(const uint8_t *bits, uint64_t id)
{
    return bits[id / 8] >> id % 8 & 1;
}
static uint64_t roll(uint64_t *rng, uint64_t n)
{
    *rng = *rng * 6364136223846793005u + 1442695040888963407u;
    return (*rng >> 33) % n;
}

/* ---- a server ---- */

struct child {
    uv_loop_t loop;
    struct net *net;
    struct raft_net *raft_net;
    struct raft_host *host;
    struct shared *shared;
    uint8_t *state;
    uint64_t max, next, end, rng;
    bool leads;
    int report_fd;
};
struct pin {
    size_t n;
    uint8_t bits[];
};

static void report(struct child *c, uint64_t term, uint64_t id)
{
    struct report r = {term, id};
    if (write(c->report_fd, &r, sizeof(r)) != sizeof(r))
        _exit(3);
}

static void on_apply(void *ctx, uint64_t index, uint64_t term, const void *p, size_t n, void **res)
{
    struct child *c = ctx;
    uint64_t id;
    memcpy(&id, p, sizeof(id));
    set_bit(c->state, id);
    c->max = MAX(c->max, id);
}

static void propose_more(struct child *c);

static void on_proposed(void *ctx, int r, uint64_t index, void *result)
{
    struct child *c = ((void **)ctx)[0];
    uint64_t id = (uint64_t)(uintptr_t)((void **)ctx)[1];
    free(ctx);
    if (r == 0)
        report(c, raft_host_term(c->host), id);
    propose_more(c);
}

static void propose_more(struct child *c)
{
    static uint8_t data[20000];
    if (c->next >= c->end || !c->leads)
        return;
    size_t n = 8 + roll(&c->rng, roll(&c->rng, 16) ? 300 : 19000);
    void **ctx = malloc(2 * sizeof(void *));
    ctx[0] = c;
    ctx[1] = (void *)(uintptr_t)c->next;
    memcpy(data, &c->next, sizeof(c->next));
    if (++c->next == c->end)
        report(c, raft_host_term(c->host), EXHAUSTED);
    int r = raft_host_propose(c->host, data, n, on_proposed, ctx);
    if (r < 0)
        free(ctx);
    if (r < 0 && r != -ENOTCONN)
        _exit(4);
}

static void on_leader(void *ctx, bool leader, uint64_t term)
{
    struct child *c = ctx;
    c->leads = leader;
    if (!leader)
        return;
    struct raft_host_stats s;
    raft_host_stats(c->host, &s);
    memcpy(c->shared->present, c->state, c->max / 8 + 1);
    c->shared->snapshot_index = s.last_snapshot_index;
    report(c, term, READY);
    for (int i = 0; i < OUTSTANDING; i++)
        propose_more(c);
}

static void *on_pin(void *ctx, uint64_t index, uint64_t term)
{
    struct child *c = ctx;
    struct pin *p = malloc(sizeof(*p) + c->max / 8 + 1);
    p->n = c->max / 8 + 1;
    memcpy(p->bits, c->state, p->n);
    return p;
}
static int on_write(void *pin, struct raft_sink *sink, struct err *err)
{
    struct pin *p = pin;
    return raft_sink_write(sink, p->bits, p->n);
}
static void on_unpin(void *ctx, void *pin)
{
    free(pin);
}
static void *on_image_read(struct raft_source *s, struct err *err)
{
    struct pin *p = malloc(sizeof(*p) + IDS_MAX / 8);
    ssize_t n = raft_source_read(s, p->bits, IDS_MAX / 8, err);
    p->n = (size_t)MAX(n, 0);
    if (n < 0)
        free(p);
    return n < 0 ? NULL : p;
}
static void on_image_install(void *ctx, uint64_t index, uint64_t term, void *image)
{
    struct child *c = ctx;
    struct pin *p = image;
    memset(c->state, 0, c->max / 8 + 1);
    memcpy(c->state, p->bits, p->n);
    c->max = p->n ? p->n * 8 - 1 : 0;
    free(p);
}
static struct net_stream *on_dial(void *ctx, const char *address)
{
    return net_dial(ctx, address);
}
static void on_accepted(void *ctx, struct net_stream *s)
{
    raft_net_take(((struct child *)ctx)->raft_net, s, NULL, 0);
}

static struct raft_transport connect_child(struct child *c, const struct place *me)
{
    struct err err = {{0}};
    struct net_listener *listener;
    struct net_listen_options lo = {
        .address = "127.0.0.1", .port = me->port, .accepted = on_accepted, .ctx = c};
    c->net = net_new(&c->loop, 100);
    struct raft_net_options no = {
        .net = c->net, .address = me->address, .dial = on_dial, .ctx = c->net};
    c->raft_net = raft_net_new(&no);
    if (net_listen(c->net, &lo, &listener, &err) < 0) {
        fprintf(stderr, "%s\n", err.text);
        _exit(7);
    }
    return raft_net_transport(c->raft_net);
}

static void run_child(const struct place *places, size_t n, size_t me, uint64_t first,
                      int report_fd)
{
    struct child c = {.shared = places[me].shared,
                      .next = first,
                      .end = first + IDS_PER_LIFE,
                      .rng = first,
                      .report_fd = report_fd};
    static const struct raft_host_callbacks cb = {.apply = on_apply,
                                                  .leader_changed = on_leader,
                                                  .snapshot_pin = on_pin,
                                                  .snapshot_write = on_write,
                                                  .snapshot_unpin = on_unpin,
                                                  .image_read = on_image_read,
                                                  .image_install = on_image_install,
                                                  .image_free = free};
    struct raft_host_options o = {.dir = places[me].dir,
                                  .id = places[me].id,
                                  .bootstrap = {.n = n},
                                  .election_timeout = ELECTION,
                                  .heartbeat = ELECTION / 10,
                                  .snapshot_entries = 500,
                                  .trailing_entries = 100,
                                  .segment_bytes = 1 << 20};
    struct err err = {{0}};
    log_set_level(LOGL_ERROR);
    for (size_t i = 0; i < n; i++) {
        struct raft_server *s = &o.bootstrap.servers[i];
        *s = (struct raft_server){.id = places[i].id, .voter = true};
        memcpy(s->address, places[i].address, sizeof(places[i].address));
    }
    c.state = mmap(NULL, IDS_MAX / 8, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    uv_loop_init(&c.loop);
    struct raft_transport t = connect_child(&c, &places[me]);
    o.transport = &t;
    if (raft_host_open(&c.loop, &o, &cb, &c, &c.host, &err) < 0) {
        fprintf(stderr, "open: %s\n", err.text);
        _exit(6);
    }
    raft_net_bind(c.raft_net, c.host);
    uv_run(&c.loop, UV_RUN_DEFAULT);
    _exit(0);
}

/* ---- who kills them ---- */

struct life {
    pid_t pid; /* 0: dead */
    int fd;
    bool exhausted;
};
struct killer {
    size_t n;
    struct place places[SERVERS_MAX];
    struct life lives[SERVERS_MAX];
    uint8_t *acked;
    uint64_t n_acked, next_id, rng, term, leaderships, from_snapshot, lost;
    size_t leader;
};

static void start(struct killer *k, size_t i)
{
    int fds[2];
    if (pipe(fds) < 0)
        abort();
    pid_t pid = fork();
    if (pid == 0) {
        close(fds[0]);
        run_child(k->places, k->n, i, k->next_id, fds[1]);
    }
    close(fds[1]);
    k->next_id += IDS_PER_LIFE;
    k->lives[i] = (struct life){pid, fds[0]};
}

static void check_leader(struct killer *k, size_t i)
{
    const uint8_t *present = k->places[i].shared->present;
    k->leaderships++;
    k->from_snapshot += k->places[i].shared->snapshot_index > 0;
    for (uint64_t id = 0; id < k->next_id; id++)
        if (get_bit(k->acked, id) && !get_bit(present, id) && k->lost++ < 10)
            fprintf(stderr, "acknowledged %" PRIu64 " is lost to server %zu\n", id, i);
}

/* A later leader's word may be read first: it knows more. */
static void take_report(struct killer *k, size_t i, const struct report *r)
{
    if (r->id == READY && r->term >= k->term) {
        k->leader = i;
        check_leader(k, i);
    } else if (r->id == EXHAUSTED) {
        k->lives[i].exhausted = true;
    } else if (r->id != READY) {
        set_bit(k->acked, r->id);
        k->n_acked++;
    }
    k->term = MAX(k->term, r->term);
}

/* False: it is dead, and has said all it had to say. */
static bool read_reports(struct killer *k, size_t i)
{
    struct report all[256];
    ssize_t n = read(k->lives[i].fd, all, sizeof(all));
    for (size_t r = 0; n > 0 && r < (size_t)n / sizeof(all[0]); r++)
        take_report(k, i, &all[r]);
    return n > 0;
}

/* -EIO: a server ended by itself. */
static int listen_for(struct killer *k, int ms)
{
    struct pollfd fds[SERVERS_MAX];
    nsec_t end = now_mono() + ms * NSEC_MSEC;
    for (nsec_t left = 1; left > 0; left = end - now_mono()) {
        for (size_t i = 0; i < k->n; i++)
            fds[i] = (struct pollfd){.fd = k->lives[i].pid ? k->lives[i].fd : -1, .events = POLLIN};
        poll(fds, k->n, (int)(left / NSEC_MSEC) + 1);
        for (size_t i = 0; i < k->n; i++)
            if (fds[i].revents && !read_reports(k, i))
                return -EIO;
    }
    return 0;
}

static int kill_one(struct killer *k, size_t i)
{
    int status;
    struct life *l = &k->lives[i];
    if (!l->pid)
        return 0;
    kill(l->pid, SIGKILL);
    while (read_reports(k, i))
        ;
    close(l->fd);
    waitpid(l->pid, &status, 0);
    l->pid = 0;
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
        return 0;
    fprintf(stderr, "server %zu ended by itself, status %d\n", i, status);
    return -EIO;
}

/* A leader that survives many rounds runs out of ids, the sooner the faster the machine is. */
static bool any_is_exhausted(const struct killer *k)
{
    for (size_t i = 0; i < k->n; i++)
        if (k->lives[i].exhausted)
            return true;
    return false;
}

/* The leader, anybody, or all of them; one time in eight while they still start. */
static int one_round(struct killer *k)
{
    uint64_t before = k->n_acked;
    int waited = 0, r = 0;
    for (size_t i = 0; i < k->n; i++)
        if (!k->lives[i].pid)
            start(k, i);
    for (bool early = roll(&k->rng, 8) == 0;
         !early && k->n_acked < before + 100 && !any_is_exhausted(k) && r >= 0;)
        if ((r = listen_for(k, 10)) >= 0 && ++waited > 6000)
            r = err_set(NULL, -ETIMEDOUT, "no progress");
    if (r >= 0)
        r = listen_for(k, (int)roll(&k->rng, 120));
    if (r < 0)
        fprintf(stderr, "%s\n", r == -EIO ? "a server ended by itself" : "no progress in a minute");
    uint64_t whom = roll(&k->rng, 8);
    for (size_t i = 0; i < k->n && r >= 0; i++)
        if (whom == 0 || k->lives[i].exhausted || (whom < 5 ? i == k->leader : i == whom % k->n))
            r = kill_one(k, i);
    return r < 0 || k->lost ? -EIO : 0;
}

static void prepare(struct killer *k, const char *dir)
{
    for (size_t i = 0; i < k->n; i++) {
        struct place *p = &k->places[i];
        uv_loop_t loop;
        struct net_listener *l;
        struct net_listen_options lo = {.address = "127.0.0.1"};
        struct err err;
        uv_loop_init(&loop);
        struct net *net = net_new(&loop, 0);
        if (net_listen(net, &lo, &l, &err) < 0)
            abort();
        p->port = net_listener_port(l); /* free again in a moment, and nobody else's for a while */
        net_listener_free(l);
        net_free(net);
        uv_run(&loop, UV_RUN_DEFAULT);
        uv_loop_close(&loop);
        p->id.b[0] = (uint8_t)(i + 1);
        snprintf(p->dir, sizeof(p->dir), "%s/%zu", dir, i);
        snprintf(p->address, sizeof(p->address), "127.0.0.1:%u", p->port);
        p->shared = mmap(NULL, sizeof(struct shared), PROT_READ | PROT_WRITE,
                         MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    }
}

struct options {
    uint64_t kills, servers;
};

static bool run_seed(struct seed seeds, void *ctx)
{
    const uint64_t seed = seeds.scenario;
    const struct options *o = ctx;
    char dir[] = "/tmp/raft-killer-XXXXXX", cmd[64];
    struct killer k = {.n = o->servers, .acked = calloc(1, IDS_MAX / 8)};
    int r = 0;
    if (!k.acked || !mkdtemp(dir))
        abort();
    k.rng = seed * 2 + 1;
    prepare(&k, dir);
    for (uint64_t i = 0; i < o->kills && r >= 0 && k.next_id + k.n * IDS_PER_LIFE < IDS_MAX; i++)
        r = one_round(&k);
    for (size_t i = 0; i < k.n; i++)
        r = MIN(kill_one(&k, i), r);
    printf("%s: %zu servers, %" PRIu64 " kills, %" PRIu64 " acknowledged, %" PRIu64
           " leaderships, %" PRIu64 " of them from a snapshot, seed %" PRIu64 "\n",
           r < 0 ? "FAILED" : "ok", k.n, o->kills, k.n_acked, k.leaderships, k.from_snapshot, seed);
    if (r < 0)
        printf("seed %" PRIu64 ": %s; the directories are kept in %s\n", seed,
               k.lost ? "an acknowledged write was lost" : "a server ended or made no progress",
               dir);
    snprintf(cmd, sizeof(cmd), "rm -rf %s", dir);
    if (r >= 0 && system(cmd) != 0)
        abort();
    free(k.acked);
    return r >= 0;
}

int main(int argc, char **argv)
{
    const char *kills = "30", *servers = "1";
    const struct seed_flag flags[] = {
        {"--kills", .value = &kills}, {"--servers", .value = &servers}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct options o = {seed_range_number(kills), seed_range_number(servers)};
    o.servers = MIN(MAX(o.servers, (uint64_t)1), (uint64_t)SERVERS_MAX);
    signal(SIGPIPE, SIG_IGN); /* The agent ignores it too. */
    seed_range_run(&range, run_seed, &o);
    return !seed_range_report("acknowledged_writes_survive_killed_processes", !range.failed);
}

// SPDX-License-Identifier: Apache-2.0
/* Beside every container runs one of these, as the main process of the task's unit: what happens to
 * it happens to the container, and the other way round. It watches the container's own process, so
 * neither signals nor the end depend on a dockerd that answers. */
#include "drivers/docker/attendant.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/read.h"
#include "base/signal_probe.h"
#include "base/signals.h"
#include "drivers/docker/backend.h"
#include "drivers/docker/mounts.h"
#include "drivers/docker/output.h"
#include "drivers/docker/scope.h"
#include "drivers/driver.h"
#include "base/pidfd.h"
#include "drivers/podman/image_files.h"
#include "drivers/docker/shutdown.h"

#define CALL_TIMEOUT (5 * NSEC_MIN) /* of a dockerd that is busy */
#define PING_TIMEOUT (10 * NSEC_SEC)
#define REMOVE_TIMEOUT (2 * NSEC_MIN) /* many at once take long */
#define GRACE (2 * NSEC_MIN)          /* for one that went away */
/* While dockerd is awaited, a container that has ended counts as running and keeps its services. */
#define SHORT_GRACE (10 * NSEC_SEC)
/* An engine that hangs must not hide the end of a service for longer. */
#define END_TIMEOUT NSEC_MIN
#define RETRY_MS 250
#define REFUSALS_MAX 20

struct attendant {
    struct engine e;
    const struct docker_order *order;
    struct arena *image_arena;
    struct image_choice image;
    char id[80];
    pid_t pid;
    int pidfd;
    struct output out;
    char events[512];      /* memory.events of the allocation's cgroup */
    char cgroup[512];      /* of the container, once it is known */
    bool was_spared;       /* Its own cgroup has counted no OOM kill. */
    long kills, ooms;      /* its oom_kill and oom before the container started */
    nsec_t ended;          /* when its process was seen to have ended */
    nsec_t noticed_end;    /* when podman first reported a process that is gone */
    bool lacks_conmon;     /* conmon had exited before podman was last queried. */
    bool open;             /* the output was still connected as from the start */
    bool had_live_restore; /* dockerd had that option when the container started. */
};

/* ---- signals ---- */

static volatile sig_atomic_t process = -1, stop_signal = SIGTERM, stopping, asked_to_end;
static volatile sig_atomic_t proc_dir = -1; /* This is the directory of `process` in /proc. */
static volatile sig_atomic_t has_passed_stop_signal; /* It came as a signal, not as a stop. */
static struct signal_probe probe_at_stop;

static void on_signal(int sig)
{
    int saved = errno;
    has_passed_stop_signal |= sig == stop_signal;
    if (sig == DOCKER_STOP_SIGNAL) {
        if (!asked_to_end) {
            signal_probe_take(proc_dir, &probe_at_stop);
            stopping = 1;
        }
        asked_to_end = 1;
        sig = stop_signal;
    }
    (void)pidfd_send_signal(process, sig, NULL, 0);
    errno = saved;
}

static bool is_own(int sig)
{
    static const int own[] = {SIGKILL, SIGSTOP, SIGCHLD, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP};
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (sig == own[i])
            return true;
    return false;
}

/* From the request to start until its process is known, a stop must wait for the container. */
static void mask_stop_signal(int how)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, DOCKER_STOP_SIGNAL);
    (void)sigprocmask(how, &set, NULL);
}

static void forward_signals(void)
{
    const struct sigaction s = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    for (int sig = 1; sig <= SIGRTMAX; sig++)
        if (!is_own(sig))
            (void)sigaction(sig, &s, NULL);
    mask_stop_signal(SIG_UNBLOCK);
}

/* The kernel keeps the signal from process 1 of a container, and nobody else is in it who could end
 * in good order: waiting for the kill timeout would be for nothing. */
static void end_the_deaf(const struct attendant *t)
{
    char path[64], text[4096];
    if (!stopping)
        return;
    stopping = 0;
    snprintf(path, sizeof(path), "/proc/%d/task/%d/children", (int)t->pid, (int)t->pid);
    if (access(path, R_OK) < 0 || read_start(AT_FDCWD, path, text, sizeof(text)) > 0)
        return;
    if (signal_probe_judge(&probe_at_stop, stop_signal) == SIGNAL_IS_DROPPED)
        (void)pidfd_send_signal(t->pidfd, SIGKILL, NULL, 0);
}

/* The container's own counter goes with it; that of the allocation has it, too. */
static long count(const struct attendant *t, const char *event)
{
    char text[1024];
    const char *line =
        read_start(AT_FDCWD, t->events, text, sizeof(text)) ? strstr(text, event) : NULL;
    return line ? atol(line + strlen(event)) : 0;
}

static long count_kills(const struct attendant *t)
{
    return count(t, "\noom_kill ");
}

/* How often a limit was met; the kernel also kills when the machine is out of memory. */
static long count_ooms(const struct attendant *t)
{
    return count(t, "\noom ");
}

/* A container may end before anybody looks at it. */
static void begin_to_count(struct attendant *t)
{
    char cgroup[4096];
    if (!scope_of_allocation(t->e.user, cgroup))
        return;
    snprintf(t->events, sizeof(t->events), "/sys/fs/cgroup%s/memory.events", cgroup);
    t->kills = count_kills(t);
    t->ooms = count_ooms(t);
}

/* ---- the start ---- */

/* True after a pause: dockerd went away, and may come back until `end`. */
static bool comes_back(int r, nsec_t end)
{
    if (!engine_is_away(r) || now_mono() > end)
        return false;
    poll(NULL, 0, RETRY_MS);
    return true;
}

/* Who has the name: this attempt, if its request was carried out and the answer got lost; one
 * before it, which goes; or a stranger. 1: create again. */
static int take_over(struct attendant *t, struct err *err)
{
    const struct docker_order *o = t->order;
    struct container *c = NULL;
    cleanup_arena struct arena *a = arena_new(0);
    int r = a ? container_get(&t->e, a, o->name, &c, err) : -ENOMEM;
    if (r < 0)
        return r == -ENOENT ? 1 : r;
    if (streq(smap_get(&c->config->labels, LABEL_UNIT), o->unit)) {
        snprintf(t->id, sizeof(t->id), "%s", c->id);
        return 0;
    }
    if (!streq(smap_get(&c->config->labels, LABEL_ALLOC), o->alloc))
        return err_set(err, -EEXIST,
                       "there is a container \"%s\" already, and it is not this task's", o->name);
    r = backend_of(&t->e)->discard(&t->e, c->id, o, err);
    return r == -EBUSY ? -EAGAIN : r < 0 ? r : 1;
}

static int take_id(struct attendant *t, struct buf *answer, struct err *err)
{
    const char *id = answer->n ? strstr(answer->p, "\"Id\":\"") : NULL;
    if (!id || sscanf(id + 6, "%79[0-9a-f]", t->id) != 1)
        return err_set(err, -EBADMSG, "%s's answer names no container", engine_name(&t->e));
    return 0;
}

static int try_create(struct attendant *t, struct err *err)
{
    cleanup_buf struct buf answer = {0};
    int r = t->image.id ? 0 : image_choose(&t->e, t->order, t->image_arena, &t->image, err);
    if (r == 0)
        r = backend_of(&t->e)->create(&t->e, t->order, &t->image, &answer, err);
    if (r == 201)
        return take_id(t, &answer, err);
    if (r == 409)
        return take_over(t, err);
    /* An image that is not there was there a moment ago: another try fetches it. */
    return r < 0 ? r : err_wrap(err, r == 400 ? -EINVAL : -EIO, "%s", engine_name(&t->e));
}

/* Returns 1 if the container has to be created again. */
static int start(struct attendant *t, struct err *err)
{
    mask_stop_signal(SIG_BLOCK);
    int r = image_confirm(&t->e, t->order, &t->image, t->image_arena, t->id, err);
    if (r == 1) {
        r = container_remove(&t->e, t->id, err);
        return r < 0 ? r : 1;
    }
    if (r == 0)
        r = backend_of(&t->e)->start(&t->out, err);
    if (r < 0 || r == 204 || r == 304)
        return MIN(r, 0);
    /* 400, 404: its command, or what it mounts. A holder that has just ended is replaced. */
    const bool is_final = (r == 400 || r == 404) && !strstr(err->text, DOCKER_HOLDER_PREFIX);
    return err_wrap(err, is_final ? -ENOENT : -EIO, "%s", engine_name(&t->e));
}

/* dockerd went away during the start, and what it had begun is in the way of another. 1: that is
 * gone, and it had not run. */
static int start_over(struct attendant *t, struct err *err)
{
    struct err unused;
    /* podman may have got the request to start, and removes the evidence with the container. */
    const bool may_have_run = engine_is_podman(&t->e) && t->out.attached;
    (void)container_remove(&t->e, t->id, &unused);
    if (!scope_kill_half_started(t->e.user, backend_of(&t->e)->scope_prefix, t->id) &&
        !may_have_run)
        return 1;
    return err_set(err, -EIO, "%s went away while the container started, which was ended",
                   engine_name(&t->e));
}

static int try_all(struct attendant *t, nsec_t end, struct err *err)
{
    bool broken = false;
    int r;
    do
        r = try_create(t, err);
    while (r == 1 || comes_back(r, end));
    while (r == 0 && (r = start(t, err)) < 0 && comes_back(r, end)) {
        broken = true;
        r = 0;
    }
    return r < 0 && broken && !engine_is_away(r) ? start_over(t, err) : r;
}

static bool has_conmon_in_slice(const struct engine *e)
{
    return engine_is_podman(e) && e->user == 0;
}

static void begin(struct attendant *t)
{
    struct err err = {0};
    nsec_t end = now_mono() + GRACE;
    int r;
    do
        r = engine_greet(&t->e, &err);
    while (comes_back(r, end));
    if (r < 0)
        report_never_ran(engine_is_away(r) ? -EHOSTDOWN : r, err.text);
    if (!engine_is_podman(&t->e))
        (void)container_get_live_restore(&t->e, &t->had_live_restore);
    begin_to_count(t);
    r = mounts_make(t->order, t->e.user, &err);
    if (r < 0)
        report_never_ran(r, err.text);
    if (!(t->image_arena = arena_new(0)))
        report_never_ran(-ENOMEM, strerror(ENOMEM));
    do
        r = try_all(t, end, &err);
    while (r == 1);
    if (*t->id && has_conmon_in_slice(&t->e))
        shutdown_order_conmon(t->order->unit, t->id);
    else if (*t->id && t->order->is_csi_plugin && !engine_is_podman(&t->e))
        shutdown_order_docker_plugin(t->id);
    if (r < 0)
        report_never_ran(engine_is_away(r) ? -EHOSTDOWN : r, err.text);
    mounts_drop(t->order);
    image_record_use(t->order, &t->image);
    t->image = (struct image_choice){0};
    arena_free(take_ptr(t->image_arena));
}

/* ---- its process ---- */

static void link_path(const struct docker_order *o, const char *dir, char ret[4096])
{
    docker_link_path(o->run_dir, dir, o->unit, ret);
}

static void publish_address(const struct attendant *t, const struct container *c)
{
    char link[4096], text[80];
    bool is_advertised;
    const char *address = container_address(c, t->order->advertise_ipv6, &is_advertised);
    is_advertised |= t->order->is_native && *address; /* Nomad's podman driver always does. */
    snprintf(text, sizeof(text), "%c%s",
             is_advertised ? DRIVER_ADDRESS_ADVERTISED : DRIVER_ADDRESS_PRIVATE, address);
    link_path(t->order, DRIVER_ADDRESSES, link);
    (void)!symlink(text, link);
}

static void publish_hostname(const struct attendant *t, const struct container *c)
{
    char link[4096];
    link_path(t->order, DRIVER_HOSTNAMES, link);
    (void)!symlink(nonull(c->config->hostname), link);
}

/* nomad-pause drops its capabilities when it is in its final network namespace. */
static void await_namespace(const struct attendant *t)
{
    char path[64], status[4096];
    const nsec_t end = now_mono() + PING_TIMEOUT;
    snprintf(path, sizeof(path), "/proc/%d/status", (int)t->pid);
    while (read_start(AT_FDCWD, path, status, sizeof(status)) &&
           !strstr(status, "CapPrm:\t0000000000000000") && now_mono() < end)
        poll(NULL, 0, 1);
}

/* crun, and systemd in a container, put the process into a cgroup below the container's. */
static void find_cgroup(struct attendant *t, char *cgroup)
{
    char link[4096], *id = strstr(cgroup, t->id);
    cgroup[strcspn(cgroup, "\n")] = '\0';
    if (id)
        *strchrnul(id, '/') = '\0';
    snprintf(t->cgroup, sizeof(t->cgroup), "%s", cgroup);
    link_path(t->order, DRIVER_CGROUPS, link);
    (void)!symlink(cgroup, link);
}

/* A pid may be another's by now. Where the process is, the agent measures the task. */
static bool is_process_of(struct attendant *t, pid_t pid)
{
    char path[64], text[4096];
    snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
    if (read_start(AT_FDCWD, path, text, sizeof(text)) == 0 || !strstr(text, t->id))
        return false;
    char *cgroup = strstr(text, "0::/");
    char manager[SCOPE_MANAGER_MAX]; /* A rootless podman may name only its user's processes. */
    scope_of_manager(t->e.user, manager);
    if (t->e.user &&
        (!cgroup || !has_prefix(cgroup + strlen("0::"), manager) || strstr(manager, t->id)))
        return false;
    if (cgroup && strchr(cgroup + strlen("0::/"), '/'))
        find_cgroup(t, cgroup + strlen("0::/"));
    return true;
}

/* False: there is none any more. */
static bool find_process(struct attendant *t, const struct container *c)
{
    int sig;
    cleanup_fd int fd = -1;
    const char *wanted =
        isempty(t->order->stop_signal) ? c->config->stop_signal : t->order->stop_signal;
    if (signal_parse(wanted, &sig) == 0 && sig > 0)
        stop_signal = sig;
    if (c->state->running && c->state->pid > 0)
        fd = pidfd_open((pid_t)c->state->pid, 0);
    if (fd < 0 || !is_process_of(t, (pid_t)c->state->pid))
        return false;
    t->pid = (pid_t)c->state->pid;
    char path[32];
    snprintf(path, sizeof(path), "/proc/%d", (int)t->pid);
    const int previous_dir = proc_dir;
    proc_dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (previous_dir >= 0)
        close(previous_dir);
    int before = t->pidfd;
    process = t->pidfd = take_fd(&fd);
    if (before >= 0)
        close(before);
    return true;
}

/* The slice also counts the kills of other containers. The container's own cgroup usually outlasts
 * its process for a moment. */
static bool was_spared(const struct attendant *t)
{
    char path[600], text[1024];
    snprintf(path, sizeof(path), "/sys/fs/cgroup/%s/memory.events", t->cgroup);
    return *t->cgroup && read_start(AT_FDCWD, path, text, sizeof(text)) &&
           strstr(text, "\noom_kill 0\n");
}

/* Ends the task as failed, whatever its exit code. The unit's last step removes the container. */
static _Noreturn void abort_task(struct attendant *t, const char *text)
{
    output_finish(&t->out);
    report_why(-ECONNABORTED, text);
    _exit(EXIT_FAILURE);
}

/* A task that handles the manager's SIGTERM may exit with 0, which would pass for finished work. */
static void check_user_manager(struct attendant *t)
{
    char text[80];
    if (t->e.user == 0 || asked_to_end || !shutdown_of_user_has_begun(t->e.user))
        return;
    snprintf(text, sizeof(text), "user@%u.service was stopped, and has ended the container",
             t->e.user);
    output_drain(&t->out);
    abort_task(t, text);
}

/* Until the process has ended. */
static void follow(struct attendant *t)
{
    for (;;) {
        int wait = output_copy(&t->out);
        struct pollfd p[] = {{.fd = t->pidfd, .events = POLLIN},
                             {.fd = t->out.s.fd, .events = POLLIN},
                             {.fd = t->out.conmon, .events = POLLIN}};
        end_the_deaf(t);
        int n = poll(p, ARRAY_LEN(p), wait);
        if (n > 0 && p[2].revents && poll(p, 1, 0) == 0)
            abort_task(t, "conmon has died, which passes on the container's output and exit code");
        if (n > 0 && p[0].revents) {
            t->was_spared = was_spared(t);
            report_takes(GRACE); /* until dockerd says how */
            t->ended = now_mono();
            t->open = t->out.attached && t->out.s.fd >= 0;
            check_user_manager(t);
            output_drain(&t->out);
            return;
        }
    }
}

/* ---- the end ---- */

/* Linux 6.15 and newer tell it whoever has a descriptor of the process. -1: not known. */
static int ask_exit_code(int pidfd)
{
    struct {
        uint64_t mask, cgroup;
        uint32_t ids[11];
        int32_t status;
    } info = {.mask = 1 << 3}; /* struct pidfd_info, PIDFD_INFO_EXIT */
    if (ioctl(pidfd, _IOWR(0xff, 11, info), &info) < 0 || !(info.mask & 1 << 3))
        return -1;
    return WIFSIGNALED(info.status) ? 128 + WTERMSIG(info.status) : WEXITSTATUS(info.status);
}

/* A newer dockerd that was away when the process ended says 255, whatever it was. */
static void correct_exit_code(const struct attendant *t, const struct container *c)
{
    if (c->state->exit_code != 255 || !t->ended || t->open || engine_is_podman(&t->e))
        return;
    int code = ask_exit_code(t->pidfd);
    if (code < 0)
        report_why(-ENODATA, "dockerd was away when the container ended, and does not know how");
    else
        c->state->exit_code = code;
}

/* A dockerd that has been restarted knows nothing of the stops that its predecessor has made. An
 * end that it has not seen can be trusted only if both had live-restore. */
static bool was_ended_by_restart(struct attendant *t, const struct container_history *h)
{
    bool has_live_restore;
    if (!h->was_restarted || (h->has_end && !h->was_stopped))
        return false;
    (void)container_get_live_restore(&t->e, &has_live_restore);
    return !has_live_restore || (!h->was_stopped && !t->had_live_restore);
}

/* A program that handles the engine's stop signal may well exit with 0, which would pass for
 * finished work. */
static void exit_if_interrupted(struct attendant *t, const struct container *c)
{
    const bool may_have_finished = !t->order->restarts && !c->state->exit_code;
    const nsec_t until = now_mono() + GRACE;
    struct container_history h;
    int r;
    if (asked_to_end)
        return;
    /* The agent knows that SIGINT, SIGTERM and a job's kill_signal ask a task to end. */
    if (may_have_finished && has_passed_stop_signal && isempty(t->order->stop_signal) &&
        stop_signal != SIGINT && stop_signal != SIGTERM) {
        report_why(-ECANCELED, "the container was told to end with its image's stop signal");
        _exit(128 + stop_signal);
    }
    do
        r = backend_of(&t->e)->get_history(&t->e, c, &h);
    while (may_have_finished && comes_back(r, until));
    if (r < 0 && !(may_have_finished && engine_is_away(r)))
        return;
    if (r < 0)
        report_why(-ECONNABORTED, "the engine is away, and may have stopped the container");
    else if (was_ended_by_restart(t, &h))
        report_why(-ECONNABORTED, "dockerd was restarted and has ended the container, as it does "
                                  "without \"live-restore\" in its configuration");
    else if (h.was_stopped && !c->state->oom_killed)
        report_why(-ECANCELED, "the container was stopped from outside");
    else
        return;
    _exit(c->state->exit_code ? (int)c->state->exit_code : 128 + SIGTERM);
}

static long long find_memory_limit(const struct attendant *t, const struct container *c)
{
    char link[4096], text[24] = "";
    link_path(t->order, DOCKER_RESIZED, link);
    return readlink(link, text, sizeof(text) - 1) > 0 ? atoll(text) : c->host->memory;
}

/* dockerd hears of a lack of memory by an event that may come too late. */
static _Noreturn void end(struct attendant *t, const struct container *c)
{
    char text[64] = "OOM Killed";
    output_finish(&t->out);
    correct_exit_code(t, c);
    exit_if_interrupted(t, c);
    bool killed = c->state->exit_code == 128 + SIGKILL && !t->was_spared;
    const long long limit = find_memory_limit(t, c);
    if (*t->events && count_ooms(t) <= t->ooms)
        snprintf(text, sizeof(text), "OOM Killed: the machine was out of memory");
    else if (limit > 0)
        snprintf(text, sizeof(text), "OOM Killed: memory limit %lld MiB", limit >> 20);
    if (c->state->oom_killed || (killed && count_kills(t) > t->kills))
        report_why(-ENOMEM, text);
    _exit((int)c->state->exit_code);
}

/* What has become of the container, as soon as dockerd can say. */
static struct container *look(struct attendant *t, struct arena *a)
{
    struct err err = {0};
    struct container *c = NULL;
    /* During a shutdown of the host, podman may have stopped first. */
    const bool hurries = t->order->restarts || (asked_to_end && engine_is_podman(&t->e));
    nsec_t until = now_mono() + (t->ended && hurries ? SHORT_GRACE : GRACE);
    int r;
    if (t->ended && hurries)
        t->e.timeout = END_TIMEOUT;
    for (int refusals = 0;;) {
        r = container_get(&t->e, a, t->id, &c, &err);
        /* podman can respond with 500 while the container's process exits. */
        if (r == -EIO && ++refusals <= REFUSALS_MAX) {
            poll(NULL, 0, RETRY_MS);
            continue;
        }
        if (!comes_back(r, until))
            break;
        check_user_manager(t);
    }
    if (r < 0) {
        char text[ERR_TEXT_MAX];
        snprintf(text, sizeof(text), "%s is %s, how the container ended is not known: %.900s",
                 engine_is_away(r) ? engine_name(&t->e) : "the container",
                 engine_is_away(r) ? "away" : "gone", err.text);
        report_why(engine_is_away(r) ? -ECONNABORTED : r, text);
        _exit(EXIT_FAILURE);
    }
    return c;
}

/* Its process is gone, which dockerd has yet to notice. */
static void wait_end(struct attendant *t)
{
    output_drain(&t->out);
    if (!engine_is_podman(&t->e)) {
        (void)container_post(&t->e, "", t->id, "wait", NULL, NULL);
        return;
    }
    /* If conmon has died or hangs, podman never notices, and spins while a request waits. */
    if (!t->noticed_end)
        t->noticed_end = now_mono();
    if (t->lacks_conmon || now_mono() > t->noticed_end + END_TIMEOUT)
        abort_task(t, "the container has ended, but conmon has not reported its exit code");
    t->lacks_conmon =
        poll(&(struct pollfd){.fd = t->out.conmon, .events = POLLIN}, 1, RETRY_MS) > 0;
}

int attendant_run_image(const struct docker_order *o, const char *image_id)
{
    struct attendant t = {.e = {.socket = o->socket, .timeout = CALL_TIMEOUT},
                          .order = o,
                          .image = {image_id, image_id},
                          .pidfd = -1};
    t.out = (struct output){
        .e = &t.e, .id = t.id, .tty = o->tty, .none = o->no_logs, .s.fd = -1, .conmon = -1};
    bool ready = false;
    begin(&t);
    for (;;) {
        cleanup_arena struct arena *a = arena_new(0);
        const struct container *c = look(&t, a);
        bool runs = find_process(&t, c);
        if (runs)
            forward_signals();
        if (!ready && runs && isempty(o->image)) { /* It holds a network. */
            await_namespace(&t);
            publish_hostname(&t, c);
        }
        if (!ready) {
            publish_address(&t, c);
            report_ready();
        }
        ready = true;
        if (runs)
            follow(&t);
        else if (c->state->running)
            wait_end(&t);
        else
            end(&t, c);
    }
}

int attendant_run(const void *order)
{
    return attendant_run_image(order, NULL);
}

int attendant_remove(const void *order)
{
    const struct docker_order *o = order;
    struct err err;
    struct engine e = {.socket = o->socket, .timeout = PING_TIMEOUT};
    const char *id = NULL;
    cleanup_arena struct arena *a = arena_new(0);
    char link[4096], cgroup[4096] = "/";
    report_takes(2 * (PING_TIMEOUT + REMOVE_TIMEOUT));
    mounts_drop(o); /* where the start has failed */
    link_path(o, DRIVER_ADDRESSES, link);
    (void)unlink(link);
    link_path(o, DOCKER_RESIZED, link);
    (void)unlink(link);
    link_path(o, DRIVER_HOSTNAMES, link);
    (void)unlink(link);
    link_path(o, DRIVER_CGROUPS, link);
    ssize_t n = readlink(link, cgroup + 1, sizeof(cgroup) - 2);
    cgroup[MAX(n, 0) + 1] = '\0';
    (void)unlink(link);
    if (n > 0) /* The engine may be away or slow. */
        scope_kill(cgroup);
    image_record_use(o, NULL);
    int r = engine_call(&e, "GET", "/_ping", (struct str){0}, NULL, &err);
    e.timeout = REMOVE_TIMEOUT;
    if (r > 0)
        r = container_find_of_unit(&e, a, o->name, o->unit, &id, &err);
    if (r == -ENOENT && engine_is_podman(&e))
        podman_remove_probe(&e, o, a);
    if (r < 0)
        return 0;
    r = o->keep ? container_post(&e, "", id, "kill", NULL, &err)
                : backend_of(&e)->discard(&e, id, o, &err);
    if (has_conmon_in_slice(&e))
        shutdown_await_conmon(id);
    return r;
}

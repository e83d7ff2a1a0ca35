// SPDX-License-Identifier: Apache-2.0
/* What ends leaves nothing behind, also when something goes wrong on the way. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "rpc/messages_alloc.h"
#include "systemd/unit_name.h"
#include "tests/cluster/client_rig.h"

/* ---- making room ---- */

static bool is_there(struct client_rig *r, struct rig_alloc *a)
{
    return access(rig_path(r, a, ""), F_OK) == 0;
}

static int ask(struct client_rig *r, const char *method, const struct uuid *alloc)
{
    struct rpc_call *call = rpc_call_new(r->rpc, method);
    if (alloc)
        ((struct alloc_args *)call->args)->alloc_id = *alloc;
    int code = rig_invoke(r, call);
    rpc_call_free(call);
    return code;
}

static void ended_allocations_go_when_room_is_needed(struct client_rig *r)
{
    struct rig_alloc *ended[4], *runs = rig_alloc_new(r, JOB_SERVICE, "exec sleep 1000");
    CHECK(ask(r, "Allocations.GarbageCollectAll", NULL) == 0, "collect all");
    rig_put(r, runs);
    rig_wait_status(r, runs, ALLOC_RUNNING);
    for (size_t i = 0; i < ARRAY_LEN(ended); i++) {
        ended[i] = rig_alloc_new(r, JOB_BATCH, "true");
        rig_put(r, ended[i]);
        rig_wait_status(r, ended[i], ALLOC_COMPLETE);
    }
    for (int i = 0; i < 500 && client_n_allocs(r->client) > 5; i++)
        rig_linger(r, 10);
    rig_agent_stop(r);
    r->config.gc.max_allocs = 3; /* one that runs and two that have ended */
    rig_agent_start(r);
    rig_wait_gone(r, ended[0]);
    rig_wait_gone(r, ended[1]);
    CHECK(is_there(r, ended[2]) && is_there(r, ended[3]) && is_there(r, runs),
          "more than needed is gone");
    CHECK(ask(r, "Allocations.GarbageCollect", &runs->alloc->id) == 500, "one that runs");
    CHECK(ask(r, "Allocations.GarbageCollect", &ended[3]->alloc->id) == 0, "one that has ended");
    rig_wait_gone(r, ended[3]);
    CHECK(ask(r, "Allocations.GarbageCollectAll", NULL) == 0, "collect all");
    rig_wait_gone(r, ended[2]);
    CHECK(is_there(r, runs), "a running allocation was collected");
    rig_stop_alloc(r, runs);
    rig_wait_status(r, runs, ALLOC_COMPLETE);
    rig_agent_stop(r);
    r->config.gc.max_allocs = RIG_ALLOCS;
    rig_agent_start(r);
}

static struct rig_alloc *with_sticky_disk(struct client_rig *r, int32_t type, const char *script,
                                          struct rig_alloc *before, struct ephemeral_disk disk)
{
    struct rig_alloc *a = rig_alloc_new(r, type, script);
    struct ephemeral_disk *d = model_new(&ephemeral_disk_schema, a->arena);
    ((struct task_group *)a->alloc->job->task_groups.items[0])->ephemeral_disk = d;
    d->sticky = disk.sticky;
    d->migrate = disk.migrate;
    if (before)
        a->alloc->previous_allocation = before->alloc->id;
    return a;
}

static void a_sticky_disk_moves_to_the_replacement(struct client_rig *r)
{
    const char *script = "cat $NOMAD_ALLOC_DIR/data/n local/n 2>/dev/null; "
                         "echo x >>$NOMAD_ALLOC_DIR/data/n; echo y >>local/n; exec sleep 1000";
    static const struct ephemeral_disk disks[] = {{.sticky = true}, {.migrate = true}, {0}};
    struct rig_alloc *a[ARRAY_LEN(disks)];
    for (size_t i = 0; i < ARRAY_LEN(a); i++) {
        a[i] = with_sticky_disk(r, JOB_SERVICE, script, i ? a[i - 1] : NULL, disks[i]);
        rig_put(r, a[i]);
        if (i > 0)
            rig_forget(r, a[i - 1]);
        rig_wait_status(r, a[i], ALLOC_RUNNING);
        rig_wait_text(r, rig_path(r, a[i], "/web/local/n"), i == 1 ? "y\ny\n" : "y\n");
        if (i == 1)
            rig_wait_text(r, rig_path(r, a[i], "/alloc/logs/web.stdout.0"), "x\ny\n");
    }
    rig_stop_alloc(r, a[2]);
    rig_wait_status(r, a[2], ALLOC_COMPLETE);
}

static void a_sticky_disk_waits_for_a_replacement_that_cannot_start_yet(struct client_rig *r)
{
    const struct ephemeral_disk sticky = {.sticky = true};
    struct rig_alloc *a = with_sticky_disk(r, JOB_BATCH, "echo x >local/n", NULL, sticky);
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_shell("systemctl stop dbus.socket dbus.service");
    struct rig_alloc *b = with_sticky_disk(r, JOB_BATCH, "cat local/n", a, sticky);
    b->alloc->job->job_modify_index++; /* The same version would not repeat finished work. */
    rig_put(r, b);
    rig_forget(r, a);
    rig_wait_status(r, b, ALLOC_PENDING);
    rig_linger(r, 200);
    rig_shell("systemctl start dbus.socket dbus.service");
    rig_wait_status(r, b, ALLOC_COMPLETE);
    rig_wait_text(r, rig_path(r, b, "/alloc/logs/web.stdout.0"), "x\n");
    rig_wait_gone(r, a);
}

/* ---- what may grow ---- */

/* Everything that a start takes and its end must give back. The first is counted by us, each other
 * by a line of the script. */
static const char *const names[] = {
    "descriptors of the agent",
    "descriptors of the relay",
    "descriptors systemd keeps for it",
    "descriptors of systemd",
    "units",
    "unit files",
    "control groups",
    "FIFOs",
    "records",
    "allocation directories",
    "unfinished artifacts",
    "mounts",
    "processes",
};
/* The relay adds threads under load, and each may keep a pipe and /dev/null open (relay/peek.c). */
static const char script[] = "cd /proc/$(systemctl show -P MainPID nomad-relay)\n"
                             "own=$(readlink fd/* | grep -cE '^(pipe:|/dev/null)')\n"
                             "max=$((3 * $(ls task | wc -l)))\n"
                             "echo $(($(ls fd | wc -l) - (own < max ? own : max)))\n"
                             "systemctl show -P NFileDescriptorStore nomad-relay.service\n"
                             "ls /proc/1/fd | wc -l\n"
                             "systemctl list-units --all --no-legend 'nomad-*' | wc -l\n"
                             "ls /run/systemd/transient | wc -l\n"
                             "find /sys/fs/cgroup/nomad.slice -type d | wc -l\n"
                             "ls /run/nomad/fifo | wc -l\n"
                             "ls -A /var/lib/client-test/client/allocs | wc -l\n"
                             "ls -A /var/lib/client-test/alloc | wc -l\n"
                             "ls -A /var/lib/client-test/client/artifacts | wc -l\n"
                             "wc -l </proc/1/mounts\n"
                             "ls -d /proc/[0-9]* | wc -l\n";
#define N_COUNTS ARRAY_LEN(names)

struct counts {
    long n[N_COUNTS];
};

static struct counts count_all(void)
{
    struct counts c = {{0}};
    for (int fd = 0; fd < 4096; fd++)
        c.n[0] += fcntl(fd, F_GETFD) >= 0;
    FILE *f = popen(script, "re");
    for (size_t i = 1; i < N_COUNTS; i++)
        CHECK(f && fscanf(f, "%ld", &c.n[i]) == 1, "cannot count: %s", names[i]);
    if (f)
        pclose(f);
    return c;
}

static bool is_back(const struct counts *before, const struct counts *now)
{
    for (size_t i = 0; i < N_COUNTS; i++)
        if (now->n[i] > before->n[i])
            return false;
    return true;
}

/* Ends of every kind: by itself, killed, failed at the start, with an artifact, restarted. */
static struct rig_alloc *one_of_many(struct client_rig *r, unsigned i)
{
    static const char *const scripts[] = {"echo done", "exec sleep 1000", "exit 3",
                                          "cat local/hostname", "sleep 1000 & exit 0"};
    unsigned kind = i % ARRAY_LEN(scripts);
    struct rig_alloc *a = rig_alloc_new(r, kind == 1 ? JOB_SERVICE : JOB_BATCH, scripts[kind]);
    if (kind == 2)
        rig_task(a)->restart->attempts = 1;
    if (kind == 3)
        rig_artifact(a, "file:///etc/hostname");
    return a;
}

static void start_and_stop(struct client_rig *r, unsigned n)
{
    struct rig_alloc *a[20];
    assert(n <= ARRAY_LEN(a));
    for (unsigned i = 0; i < n; i++)
        rig_put(r, a[i] = one_of_many(r, i));
    for (unsigned i = 0; i < n; i++)
        rig_wait_status(r, a[i],
                        i % 5 == 1   ? ALLOC_RUNNING
                        : i % 5 == 2 ? ALLOC_FAILED
                                     : ALLOC_COMPLETE);
    for (unsigned i = 0; i < n; i++)
        rig_forget(r, a[i]);
    for (unsigned i = 0; i < n; i++)
        rig_wait_gone(r, a[i]);
    rig_drop(r, n);
}

static void many_starts_and_stops_leave_nothing(struct client_rig *r)
{
    start_and_stop(r, 20); /* makes what stays: sockets, slices, memory */
    struct counts before = count_all(), now = before;
    for (int i = 0; i < 50; i++) { /* until the last of it has been tidied up */
        rig_linger(r, 50);
        now = count_all();
        if (memcmp(&now, &before, sizeof(now)) == 0)
            break;
        before = now;
    }
    for (unsigned done = 0; done < r->cycles; done += 20)
        start_and_stop(r, 20);
    now = count_all();
    for (int i = 0; i < 100 && !is_back(&before, &now); i++) {
        rig_linger(r, 100);
        now = count_all();
    }
    for (size_t i = 0; i < N_COUNTS; i++)
        CHECK(now.n[i] <= before.n[i], "%s: %ld before, %ld after %u starts and stops", names[i],
              before.n[i], now.n[i], r->cycles);
}

/* ---- steps that fail ---- */

static bool slice_is_there(struct rig_alloc *a)
{
    char cmd[200];
    struct unit_name slice = unit_name_slice(&a->alloc->id);
    snprintf(cmd, sizeof(cmd), "systemctl is-active -q %s", slice.z);
    return rig_ask(cmd) == 0;
}

static void wait_unknown(struct client_rig *r, struct rig_alloc *a)
{
    struct rpc_call *call;
    int code = 0;
    for (int i = 0; i < 500 && code != 404; i++) {
        call = rpc_call_new(r->rpc, "Allocations.Stats");
        ((struct alloc_args *)call->args)->alloc_id = a->alloc->id;
        code = rig_invoke(r, call);
        rpc_call_free(call);
        rig_linger(r, 10);
    }
    CHECK(code == 404, "the client still knows the allocation");
}

static void a_directory_that_cannot_be_removed_stops_no_other_step(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "mkdir local/m; exec sleep 1000");
    rig_put(r, a);
    rig_wait_file(r, rig_path(r, a, "/web/local/m"), true);
    rig_shell(arena_printf(a->arena, "mount -t tmpfs x %s", rig_path(r, a, "/web/local/m")));
    rig_forget(r, a);
    wait_unknown(r, a);
    CHECK(!slice_is_there(a), "its slice is left");
    CHECK(access(rig_path(r, a, "/alloc"), F_OK) < 0, "what could be removed is left");
    rig_shell(arena_printf(a->arena, "umount %s", rig_path(r, a, "/web/local/m")));
    rig_agent_stop(r);
    rig_agent_start(r); /* finds the record, and finishes */
    rig_wait_gone(r, a);
}

static void a_record_that_cannot_be_removed_stops_no_other_step(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "true");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    const char *record =
        arena_printf(a->arena, "%s/client/allocs/%s", r->config.data_dir, UUID_Z(&a->alloc->id));
    rig_wait_file(r, record, true);
    rig_shell(arena_printf(a->arena, "mount --bind %s %s", record, record));
    rig_forget(r, a);
    wait_unknown(r, a);
    CHECK(!slice_is_there(a), "its slice is left");
    CHECK(access(rig_path(r, a, ""), F_OK) < 0, "its directory is left");
    rig_shell(arena_printf(a->arena, "umount %s && rm %s", record, record));
}

static void without_the_bus_a_slice_is_not_forgotten(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "true");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_shell("systemctl stop dbus.socket dbus.service");
    rig_shell(arena_printf(a->arena, "systemctl start %s", unit_name_slice(&a->alloc->id).z));
    rig_forget(r, a);
    rig_linger(r, 300);
    CHECK(slice_is_there(a), "the test has no slice to look for");
    rig_shell("systemctl start dbus.socket dbus.service");
    rig_wait_gone(r, a);
    CHECK(!slice_is_there(a), "its slice is left");
}

void run_clean_tests(struct client_rig *rig)
{
    RUN(rig, ended_allocations_go_when_room_is_needed);
    RUN(rig, a_sticky_disk_moves_to_the_replacement);
    RUN(rig, a_sticky_disk_waits_for_a_replacement_that_cannot_start_yet);
    RUN(rig, a_directory_that_cannot_be_removed_stops_no_other_step);
    RUN(rig, a_record_that_cannot_be_removed_stops_no_other_step);
    RUN(rig, without_the_bus_a_slice_is_not_forgotten);
    RUN(rig, many_starts_and_stops_leave_nothing);
}

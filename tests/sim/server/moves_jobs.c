// SPDX-License-Identifier: Apache-2.0
/* The jobs of server_moves. Each seed runs a random selection of them, with random needs. */
#include "jobspec/jobspec.h"
#include "rpc/messages_job.h"
#include "tests/sim/server/moves.h"

#define MIGRATE(more) "migrate {\nmin_healthy_time = \"1s\"\n" more "\n}\n"

static const struct kind {
    const char *id, *in_job, *in_group;
    int count;
    const char *volumes[2];
    bool spreads_volumes;
    size_t namesakes; /* So many further hosts have volumes of the same names. */
} kinds[] = {
    {"db", "", MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "sticky = true"), 1, {"db"}},
    {"pair", "", MOUNT("left", "") MOUNT("right", ""), 1, {"left", "right"}},
    {"reader", "", MOUNT("right", ""), 1},
    {"shipper", "type = \"system\"", MOUNT("left", ""), 1},
    {"shard", "", MOUNT("shard", "per_alloc = true"), 2, {"shard[0]", "shard[1]"}, true},
    {"twins", "", MOUNT("twins", "") MIGRATE("max_parallel = 2"), 2, {"twins"}},
    {"ring",
     "",
     MOUNT_AS(VOLUME_SINGLE_WRITER, "ring", "sticky = true"),
     2,
     {"ring"},
     .namesakes = 1},
    {"pool", "", MOUNT_AS(VOLUME_SINGLE_WRITER, "pool", ""), 2, {"pool"}, .namesakes = 1},
    {"logger", "type = \"system\"", MOUNT("logs", ""), 1, {"logs"}, .namesakes = 2},
    {"indexer", "", MOUNT("logs", ""), 1},
    {"web", "", "", 3},
    {"edge", "", "disconnect { lost_after = \"2m\" }\n", 2},
    {"front", "", MIGRATE("start_first = true"), 2},
    {"cache", "", MIGRATING_DISK, 2},
    {"queue", "", MOUNT("queue", "") MIGRATING_DISK, 1, {"queue"}},
    {"worker", "", MOUNT("queue", ""), 1},
    {"tailer", "type = \"system\"", MOUNT("queue", ""), 1},
    {"agent", "type = \"system\"", "", 1},
};

/* A group gets one of these at most. */
static const char *const needs[] = {
    "",
    "",
    "network {\nport \"p\" { static = 80 }\n}\n",
    "network {\nport \"a\" {}\nport \"b\" {}\n}\n",
    "constraint { distinct_hosts = true }\n",
    "constraint {\ndistinct_property = \"${node.class}\"\nvalue = \"2\"\n}\n",
    "constraint {\nattribute = \"${node.unique.name}\"\noperator = \"!=\"\nvalue = \"host-3\"\n}\n",
    "ephemeral_disk { size = 6000 }\n",
};

#define TASK                                                                                       \
    "task \"main\" {\ndriver = \"raw_exec\"\nconfig { command = \"/bin/true\" }\n"                 \
    "resources {\ncpu = %d\nmemory = %d\n}\n}\n"

static void send_job(struct world *w, struct rpc_call *call, const char *id, const char *text)
{
    struct err err;
    if (jobspec_parse_hcl(call->arena, id, str_of(text), &(struct hcl_options){0},
                          &((struct job_register_args *)call->args)->job, &err) < 0)
        world_fail(w, "%s", err.text);
    world_send(w, call);
}

void moves_submit_job(struct world *w, const char *id, const char *in_job, const char *in_group,
                      int memory)
{
    struct rpc_call *call = world_call("Job.Register");
    send_job(w, call, id,
             arena_printf(call->arena, "job \"%s\" {\n%s\ngroup \"g\" {\n%s" TASK "}\n}", id,
                          in_job, in_group, HOST_CORE_MHZ, memory));
}

static void submit(struct world *w, const struct kind *k)
{
    struct rpc_call *call = world_call("Job.Register");
    const char *need = needs[venv_roll(&w->v, ARRAY_LEN(needs))];
    const int memory = 100 * (1 + (int)venv_roll(&w->v, 7));
    const int priority = w->quiet ? 50 : 20 + 30 * (int)venv_roll(&w->v, 3);
    const int canaries = !w->quiet && !*k->in_job && !k->spreads_volumes && !venv_roll(&w->v, 4);
    const char *text = arena_printf(
        call->arena,
        "job \"%s\" {\n%s\npriority = %d\ngroup \"g\" {\ncount = %d\n%s%s%s"
        "update {\ncanary = %d\nauto_promote = %s\nmin_healthy_time = \"1s\"\n}\n" TASK "}\n}",
        k->id, k->in_job, priority, k->count, k->in_group,
        has_prefix(need, "ephemeral") && strstr(k->in_group, "ephemeral") ? ""
        : *k->in_job                                                      ? ""
                                                                          : need,
        *k->in_job ? "" : "reschedule {\ndelay = \"5s\"\nmax_delay = \"5s\"\nunlimited = true\n}\n",
        canaries, canaries ? "true" : "false", HOST_CORE_MHZ, *k->in_job ? 100 : memory);
    send_job(w, call, k->id, text);
}

static void create_volumes(struct world *w, const struct kind *k, size_t host)
{
    for (size_t i = 0; i < ARRAY_LEN(k->volumes) && k->volumes[i]; i++)
        people_create_volume(w, k->volumes[i],
                             &w->hosts[(host + i * k->spreads_volumes) % MOVING_HOSTS]);
}

/* Some volumes get one namesake more than their job needs. */
void moves_submit_jobs(struct world *w)
{
    for (const struct kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++) {
        if (world_decide(w, k->id, 5) < 2)
            continue;
        const size_t first = world_decide(w, "host of a volume", MOVING_HOSTS);
        const size_t stride = 1 + world_decide(w, "distance of namesakes", MOVING_HOSTS - 1);
        const size_t namesakes = k->namesakes + !world_decide(w, "unused namesake", 3);
        for (size_t i = 0; i <= namesakes; i++)
            create_volumes(w, k, first + i * stride);
        world_run(w, 2 * NSEC_SEC);
        submit(w, k);
    }
}

void moves_submit_rival(struct world *w)
{
    static const char *const ids[] = {"rival-a", "rival-b", "rival-c"};
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct kind k = {ids[world_decide(w, "rival", ARRAY_LEN(ids))], "", "", 2};
    if (!state_get_job(snap, "default", k.id))
        submit(w, &k);
}

/* --- changes --- */

static void deregister_job(struct world *w, const struct kind *k, bool purges)
{
    struct rpc_call *call = world_call("Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->job_id = k->id;
    args->purge = purges;
    world_trace_event(w, "a user %s %s", purges ? "purges" : "stops", k->id);
    world_send(w, call);
}

static void stop_job(struct world *w, const struct kind *k)
{
    deregister_job(w, k, venv_roll(&w->v, 2));
}

static void replace_job(struct world *w, const struct kind *k)
{
    deregister_job(w, k, true);
    world_run(w, (nsec_t)venv_roll(&w->v, 3000) * NSEC_MSEC);
    submit(w, k);
}

static void scale_job(struct world *w, const struct kind *k)
{
    struct rpc_call *call = world_call("Job.Scale");
    struct job_scale_args *args = call->args;
    args->job_id = k->id;
    args->count = (int64_t)venv_roll(&w->v, (uint64_t)k->count + 2);
    smap_set(call->arena, &args->target, "Group", "g");
    world_trace_event(w, "a user scales %s to %lld", k->id, (long long)args->count);
    world_send(w, call);
}

void moves_edit_job(struct world *w, const char *id,
                    void (*edit)(struct world *w, struct arena *a, struct task_group *g))
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct job *old = state_get_job(snap, "default", id);
    if (!old)
        return;
    struct rpc_call *call = world_call("Job.Register");
    struct job *j = ((struct job_register_args *)call->args)->job =
        model_copy(&job_schema, call->arena, old);
    j->stop = false;
    edit(w, call->arena, j->task_groups.items[0]);
    world_send(w, call);
}

static void add_memory(struct world *w, struct arena *a unused_arg, struct task_group *g)
{
    ((struct task *)g->tasks.items[0])->resources->memory_mb +=
        100 * (1 + (int64_t)venv_roll(&w->v, 8));
}

/* The volume may be on another node than the job's others, or may not exist. */
static void add_volume(struct world *w, struct arena *a, struct task_group *g)
{
    static const char *const names[] = {"left", "right", "twins", "logs"};
    struct volume_request *q = model_new(&volume_request_schema, a);
    q->name = q->source = names[venv_roll(&w->v, ARRAY_LEN(names))];
    q->type = "host";
    q->access_mode = VOLUME_MULTI_WRITER;
    q->attachment_mode = VOLUME_FILESYSTEM;
    omap_set(a, &g->volumes, q->name, q);
}

static void remove_volume(struct world *w unused_arg, struct arena *a unused_arg,
                          struct task_group *g)
{
    g->volumes.n -= g->volumes.n > 0;
}

static void grow_job(struct world *w, const struct kind *k)
{
    moves_edit_job(w, k->id, add_memory);
}

static void change_mounts(struct world *w, const struct kind *k)
{
    moves_edit_job(w, k->id, venv_roll(&w->v, 2) ? add_volume : remove_volume);
}

void moves_change_job(struct world *w, const char *id)
{
    static void (*const changes[])(struct world * w, const struct kind *k) = {
        submit,        submit,    submit,    grow_job, change_mounts,
        change_mounts, scale_job, scale_job, stop_job, replace_job};
    const size_t change = world_decide(w, "change", ARRAY_LEN(changes));
    const struct kind *k = &kinds[world_decide(w, "job", ARRAY_LEN(kinds))];
    for (size_t i = 0; id && i < ARRAY_LEN(kinds); i++)
        k = streq(kinds[i].id, id) ? &kinds[i] : k;
    changes[change](w, k);
}

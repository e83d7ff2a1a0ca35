// SPDX-License-Identifier: Apache-2.0
/* The jobs of server_moves. Each seed runs a random selection of them, with random needs. */
#include "jobspec/jobspec.h"
#include "rpc/messages_job.h"
#include "tests/sim/server/moves.h"

#define MOUNT_AS(mode, name, more)                                                                 \
    "volume \"" name "\" {\ntype = \"host\"\nsource = \"" name "\"\n" more                         \
    "\naccess_mode = \"" mode "\"\nattachment_mode = \"file-system\"\n}\n"
#define MOUNT(name, more) MOUNT_AS(VOLUME_MULTI_WRITER, name, more)
#define MIGRATE(more) "migrate {\nmin_healthy_time = \"1s\"\n" more "\n}\n"

static const struct kind {
    const char *id, *in_job, *in_group;
    int count;
    const char *volumes[2];
    bool spreads_volumes;
} kinds[] = {
    {"db", "", MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "sticky = true"), 1, {"db"}},
    {"pair", "", MOUNT("left", "") MOUNT("right", ""), 1, {"left", "right"}},
    {"reader", "", MOUNT("right", ""), 1},
    {"shipper", "type = \"system\"", MOUNT("left", ""), 1},
    {"shard", "", MOUNT("shard", "per_alloc = true"), 2, {"shard[0]", "shard[1]"}, true},
    {"twins", "", MOUNT("twins", "") MIGRATE("max_parallel = 2"), 2, {"twins"}},
    {"web", "", "", 3},
    {"front", "", MIGRATE("start_first = true"), 2},
    {"cache", "", "ephemeral_disk {\nmigrate = true\nsize = 500\n}\n", 2},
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

static void submit(struct world *w, const struct kind *k)
{
    struct rpc_call *call = world_call("Job.Register");
    struct err err;
    const char *need = needs[venv_roll(&w->v, ARRAY_LEN(needs))];
    const int memory = 100 * (1 + (int)venv_roll(&w->v, 7));
    const int priority = w->quiet ? 50 : 20 + 30 * (int)venv_roll(&w->v, 3);
    const int canaries = !w->quiet && !*k->in_job && !k->spreads_volumes && !venv_roll(&w->v, 4);
    const char *text = arena_printf(
        call->arena,
        "job \"%s\" {\n%s\npriority = %d\ngroup \"g\" {\ncount = %d\n%s%s%s"
        "update {\ncanary = %d\nauto_promote = %s\nmin_healthy_time = \"1s\"\n}\n"
        "task \"main\" {\ndriver = \"raw_exec\"\nconfig { command = \"/bin/true\" }\n"
        "resources {\ncpu = %d\nmemory = %d\n}\n}\n}\n}",
        k->id, k->in_job, priority, k->count, k->in_group,
        has_prefix(need, "ephemeral") && strstr(k->in_group, "ephemeral") ? ""
        : *k->in_job                                                      ? ""
                                                                          : need,
        *k->in_job ? "" : "reschedule {\ndelay = \"5s\"\nmax_delay = \"5s\"\nunlimited = true\n}\n",
        canaries, canaries ? "true" : "false", HOST_CORE_MHZ, *k->in_job ? 100 : memory);
    if (jobspec_parse_hcl(call->arena, k->id, str_of(text), &(struct hcl_options){0},
                          &((struct job_register_args *)call->args)->job, &err) < 0)
        world_fail(w, "%s", err.text);
    world_send(w, call);
}

void moves_submit_jobs(struct world *w)
{
    for (const struct kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++) {
        if (!world_decide(w, k->id, 4))
            continue;
        size_t host = world_decide(w, "host of a volume", MOVING_HOSTS);
        for (size_t i = 0; i < ARRAY_LEN(k->volumes) && k->volumes[i]; i++) {
            people_create_volume(w, k->volumes[i], &w->hosts[host % MOVING_HOSTS]);
            host += k->spreads_volumes;
        }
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

void moves_change_job(struct world *w)
{
    const struct kind *k = &kinds[world_decide(w, "job", ARRAY_LEN(kinds))];
    if (world_decide(w, "stop", 4)) {
        submit(w, k);
        return;
    }
    struct rpc_call *call = world_call("Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->job_id = k->id;
    args->purge = venv_roll(&w->v, 2);
    world_send(w, call);
}

// SPDX-License-Identifier: Apache-2.0
/* The world's one server, which leads whenever it is told to. */
#include "server/leader.h"
#include "tests/sim/server/world.h"

static struct server the_server;
static struct arena *components;

static void check_with_volumes(void *ctx, const struct command *c, const struct fsm_result *r)
{
    struct world *w = ctx;
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    check_after(w, c, r);
    if (w->memory)
        w->memory->check_entry(w, snap, c);
    else
        check_volume_data(w, snap);
}

void world_init(struct world *w, uint64_t seed, nsec_t now, struct state *state, uint64_t index)
{
    struct server *s = &the_server;
    *w = (struct world){.crowd = 1};
    venv_init(&w->v, seed, now, state ? state : state_new(), index);
    w->spoilers = random_stream_named(seed, "spoilers", 0);
    w->sampling = random_stream_named(seed, "sampling", 0);
    w->v.leading = false;
    w->v.delay_ms = 30;
    w->v.before = check_before;
    w->v.after = check_with_volumes;
    w->v.ctx = w;
    w->propose = w->v.env.propose;
    w->v.env.propose = people_propose;
    components = world_server_init(s, &w->v);
    volumes_register(w);
    w->whole = index == 0;
    check_start(w);
}

void world_lead(struct world *w)
{
    w->led_from = ++w->v.index;
    w->v.leading = the_server.leader = true;
    server_start_controllers(&the_server);
    w->leads++;
}

void world_depose(struct world *w)
{
    bool first = venv_roll(&w->v, 2);
    if (!the_server.leader)
        return;
    the_server.leader = false;
    if (first)
        venv_depose(&w->v);
    server_stop_controllers(&the_server);
    if (!first)
        venv_depose(&w->v);
}

static void freed(void *ctx)
{
    *(bool *)ctx = true;
}

void world_free(struct world *w)
{
    bool done = false;
    world_depose(w);
    w->v.before = NULL;
    w->v.after = NULL;
    for (size_t i = 0; i < w->n_hosts; i++)
        w->hosts[i].alive = false;
    server_free_controllers(&the_server, freed, &done);
    while (venv_step(&w->v))
        world_turn();
    if (!done)
        abort(); /* something is in flight for ever */
    server_components_free(&the_server);
    arena_free(components);
    check_versions(w);
    while (state_reclaim(w->v.state))
        ;
    state_free(w->v.state);
    venv_free(&w->v);
    check_end(w);
}

void world_run(struct world *w, nsec_t t)
{
    nsec_t until = w->v.now + t;
    size_t seen = w->v.seen;
    nsec_t last = w->v.now;
    while (venv_next(&w->v) <= until && !w->failure[0]) {
        if (w->v.now != last) {
            last = w->v.now;
            seen = w->v.seen;
        }
        if (w->v.seen - seen > 20000)
            world_fail(w, "the loop spins: 20000 events in no time");
        venv_step(&w->v);
        world_turn();
    }
    if (!w->failure[0])
        w->v.now = until;
}

void world_send(struct world *w, struct rpc_call *call)
{
    call->impl = &the_server;
    rpc_invoke(world_table(), call);
}

struct server *world_server(void)
{
    return &the_server;
}

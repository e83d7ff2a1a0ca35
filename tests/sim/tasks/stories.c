// SPDX-License-Identifier: Apache-2.0
/* Has the directed tests of --stories. Each waits for the state in which its fault strikes, so it
 * does not depend on the seed. */
#include "client/node/client_internal.h"
#include "client/template/internal.h"
#include "rpc/messages_resize.h"
#include "tests/sim/tasks/tasks.h"

/* Only this machine can resize tasks, and the story's job runs only there. */
static struct machine *const machine = &scene.machines[1];

static void expect(bool holds, const char *claim)
{
    if (!holds)
        world_fail(&scene.w, "expected that %s", claim);
}

static struct task_runner *first_task(void)
{
    assert(!list_empty(&machine->c->allocs.all));
    return list_item(machine->c->allocs.all.next, struct alloc_runner, node)->ctx.tasks;
}

static void run_job(const char *text)
{
    jobs_register_for_story(text, "");
    world_run(&scene.w, NSEC_MIN);
}

static void restart_agent(void)
{
    machine_kill_agent(machine);
    machine_start_agent(machine);
    world_run(&scene.w, NSEC_MIN);
}

static void set_word(uint64_t word)
{
    scene.word = word;
    peer_wake(&scene.consul);
}

static bool file_begins_with(const struct uuid *alloc, const char *text)
{
    return has_prefix(nonull(box_read_file(&machine->box, alloc, "main/local/word").p), text);
}

static void a_file_that_a_dying_agent_has_replaced_is_rendered_again(void)
{
    run_job("{{ key \"word\" }}");
    const struct uuid alloc = first_task()->ctx->id;
    const nsec_t until = scene_now() + NSEC_MIN;
    set_word(2);
    while (!templates_of(first_task())->round && scene_now() < until && venv_step(&scene.w.v))
        world_turn();
    machine_kill_agent(machine);
    world_run(&scene.w, NSEC_SEC);
    expect(file_begins_with(&alloc, "word-2"), "the agent's thread has replaced the file");
    set_word(1);
    machine_start_agent(machine);
    world_run(&scene.w, NSEC_MIN);
    expect(file_begins_with(&alloc, "word-1"), "the file has the current value");
}

static void a_new_agent_keeps_a_file_whose_replacement_was_recorded(void)
{
    run_job("{{ key \"word\" }} {{ timestamp }}");
    set_word(2);
    world_run(&scene.w, NSEC_MIN);
    const uint64_t starts = scene.starts;
    expect(starts == (uint64_t)2 * COUNT, "the change restarts each task");
    restart_agent();
    expect(scene.starts == starts, "the new agent restarts no task");
}

static void resize_job(void)
{
    box_enter(NULL);
    struct rpc_call *call = world_call("Job.Resize");
    struct job_resize_args *args = call->args;
    args->job_id = "db";
    args->group = "g";
    args->task = "main";
    args->memory_mb = 100;
    world_send(&scene.w, call);
    world_run(&scene.w, NSEC_MIN);
}

static void a_task_that_first_starts_after_a_reboot_can_be_resized(void)
{
    scene.is_key_deleted = true;
    run_job("{{ key \"extra\" }}");
    expect(scene.starts == 0, "the tasks wait for their key");
    machine_kill_agent(machine);
    box_forget_units(&machine->box); /* Unlike a power cut, a reboot keeps all records. */
    scene.outage_until = scene_now();
    scene.is_key_deleted = false;
    machine_start_agent(machine);
    world_run(&scene.w, NSEC_MIN);
    resize_job();
    expect(scene.starts == COUNT, "each task has started once");
    expect(first_task()->status.head.resize_index, "the task has been resized");
}

/* The token is replaced after 40 minutes, and the task's shutdown_delay is ten minutes. */
static void begin_delay_for_new_token(void)
{
    scene.life[VAULT_TOKEN] = scene.max_life[VAULT_TOKEN] = NSEC_HOUR;
    scene.tokens_are_renewable = false;
    jobs_register_for_story("text", "shutdown_delay = \"10m\"\nvault {\n env = false\n}\n");
    world_run(&scene.w, 41 * NSEC_MIN);
    expect(first_task()->fsm.state == TFS_KILL_DELAY, "the restart is being delayed");
}

static void the_revocation_of_a_replaced_token_ends_the_shutdown_delay(void)
{
    begin_delay_for_new_token();
    if (scene.w.failure[0])
        return;
    const char *files = machine->processes.items[0]->files.p;
    ledger_next(&files)->revoked_at = scene_now();
    world_run(&scene.w, 5 * NSEC_MIN);
    expect(scene.starts == COUNT + 1, "only the task with the revoked token has restarted");
}

#define STORY(name)                                                                                \
    {                                                                                              \
#name, name                                                                                \
    }
const struct story stories[] = {
    STORY(a_file_that_a_dying_agent_has_replaced_is_rendered_again),
    STORY(a_new_agent_keeps_a_file_whose_replacement_was_recorded),
    STORY(a_task_that_first_starts_after_a_reboot_can_be_resized),
    STORY(the_revocation_of_a_replaced_token_ends_the_shutdown_delay),
    {0},
};

// SPDX-License-Identifier: Apache-2.0
/* Restart policy, task events, the two state machines, deployment health. */
#include <errno.h>
#include <stdio.h>

#include "client/alloc/alloc_fsm.h"
#include "client/alloc/alloc_health.h"
#include "client/task/task_fsm.h"
#include "client/task/stats.h"
#include "client/task/task_runner.h"
#include "tests/unit/cmocka_all.h"
#include "model/migration.h"

static const struct restart_policy two_in_a_minute = {
    .attempts = 2, .interval = NSEC_MIN, .delay = 4 * NSEC_SEC, .mode = "fail"};

static struct restart_answer ask(struct restart_tracker *t, const struct restart_policy *p,
                                 bool on_success, struct restart_cause c, nsec_t now)
{
    struct restart_answer a;
    restart_decide(t, p, on_success, &c, now, 7, &a);
    return a;
}

static void restarts_stop_after_the_attempts_of_one_interval(void **state)
{
    struct restart_tracker t = {0};
    struct restart_cause fail = {0};
    struct restart_answer a = ask(&t, &two_in_a_minute, true, fail, 1000);
    assert_int_equal(a.verdict, RESTART_AGAIN);
    assert_in_range(a.delay, 4 * NSEC_SEC, 5 * NSEC_SEC);
    assert_string_equal(a.reason, "Restart within policy");
    assert_int_equal(ask(&t, &two_in_a_minute, true, fail, 2000).verdict, RESTART_AGAIN);
    a = ask(&t, &two_in_a_minute, true, fail, 3000);
    assert_int_equal(a.verdict, RESTART_NOT);
    assert_string_equal(a.reason,
                        "Exceeded allowed attempts 2 in interval 1m0s and mode is \"fail\"");
    assert_int_equal(ask(&t, &two_in_a_minute, true, fail, 2 * NSEC_MIN).verdict, RESTART_AGAIN);
}

static void mode_delay_waits_for_the_next_interval(void **state)
{
    struct restart_policy p = two_in_a_minute;
    struct restart_tracker t = {.count = 2, .interval_start = NSEC_MIN};
    p.mode = "delay";
    struct restart_answer a = ask(&t, &p, true, (struct restart_cause){0}, NSEC_MIN + NSEC_SEC);
    assert_int_equal(a.verdict, RESTART_AGAIN);
    assert_int_equal(a.delay, 59 * NSEC_SEC);
    assert_string_equal(a.reason, "Exceeded allowed attempts, applying a delay");
}

static void what_is_left_of_a_delay_outlives_the_agent(void **state)
{
    struct restart_policy p = two_in_a_minute;
    struct restart_tracker t = {0};
    nsec_t delay = ask(&t, &p, true, (struct restart_cause){0}, NSEC_HOUR).delay;
    assert_int_equal(restart_left(&t, &p, NSEC_HOUR + NSEC_SEC), delay - NSEC_SEC);
    assert_int_equal(restart_left(&t, &p, NSEC_HOUR + NSEC_MIN), 0);
    /* The clock was set back meanwhile, or the job says something shorter now. */
    assert_int_equal(restart_left(&t, &p, 1), 5 * NSEC_SEC);
    assert_int_equal(restart_left(&t, NULL, NSEC_HOUR), 0);
    p.mode = "delay";
    ask(&t, &p, true, (struct restart_cause){0}, NSEC_HOUR + 10 * NSEC_SEC);
    ask(&t, &p, true, (struct restart_cause){0}, NSEC_HOUR + 20 * NSEC_SEC);
    assert_int_equal(restart_left(&t, &p, NSEC_HOUR + 30 * NSEC_SEC), 30 * NSEC_SEC);
}

static void success_kill_and_hopeless_errors_end_a_task(void **state)
{
    struct restart_tracker t = {0};
    struct restart_cause ok = {.success = true}, killed = {.killed = true},
                         hopeless = {.start_error = true, .unrecoverable = true},
                         asked = {.triggered = true};
    assert_int_equal(ask(&t, &two_in_a_minute, false, ok, 1).verdict, RESTART_TERMINATED);
    assert_int_equal(ask(&t, &two_in_a_minute, true, ok, 1).verdict, RESTART_AGAIN);
    assert_int_equal(ask(&t, &two_in_a_minute, true, killed, 1).verdict, RESTART_KILLED);
    assert_int_equal(ask(&t, &two_in_a_minute, true, hopeless, 1).verdict, RESTART_NOT);
    assert_int_equal(ask(&t, NULL, true, asked, 1).verdict, RESTART_AGAIN);
    assert_int_equal(ask(&t, NULL, false, ok, 1).verdict, RESTART_TERMINATED);
    assert_int_equal(ask(&t, NULL, true, ok, 1).verdict, RESTART_NOT);
}

static void lifecycle_decides_whether_success_restarts(void **state)
{
    struct lifecycle pre = {.hook = "prestart"}, side = {.hook = "prestart", .sidecar = true},
                     stop = {.hook = "poststop", .sidecar = true};
    assert_true(restart_on_success(JOB_SERVICE, NULL));
    assert_true(restart_on_success(JOB_SYSTEM, NULL));
    assert_false(restart_on_success(JOB_BATCH, NULL));
    assert_false(restart_on_success(JOB_SYSBATCH, NULL));
    assert_false(restart_on_success(JOB_SERVICE, &pre));
    assert_true(restart_on_success(JOB_BATCH, &side));
    assert_false(restart_on_success(JOB_SERVICE, &stop));
}

static void events_say_what_nomad_says(void **state)
{
    static const struct {
        struct task_note n;
        const char *type, *shown;
    } rows[] = {
        {{.type = NOTE_RECEIVED}, "Received", "Task received by client"},
        {{.type = NOTE_SETUP, .text = "Building Task Directory"},
         "Task Setup",
         "Building Task Directory"},
        {{.type = NOTE_STARTED}, "Started", "Task started by client"},
        {{.type = NOTE_TERMINATED, .code = 137, .sig = 9},
         "Terminated",
         "Exit Code: 137, Signal: 9"},
        {{.type = NOTE_TERMINATED, .code = 1, .detail = "OOM Killed"},
         "Terminated",
         "Exit Code: 1, Exit Message: \"OOM Killed\""},
        {{.type = NOTE_RESTARTING, .delay = 15 * NSEC_SEC, .text = "Restart within policy"},
         "Restarting",
         "Task restarting in 15s"},
        {{.type = NOTE_RESTARTING, .text = "Because"},
         "Restarting",
         "Because - Task restarting in 0s"},
        {{.type = NOTE_KILLING, .delay = 5 * NSEC_SEC},
         "Killing",
         "Sent interrupt. Waiting 5s before force killing"},
        {{.type = NOTE_KILLED}, "Killed", "Task successfully killed"},
        {{.type = NOTE_SIBLING_FAILED, .text = "db"},
         "Sibling Task Failed",
         "Task's sibling \"db\" failed"},
        {{.type = NOTE_SIGNALING, .text = "why", .detail = "SIGHUP"},
         "Signaling",
         "Task being sent signal SIGHUP: why"},
        {{.type = NOTE_DRIVER_FAILURE, .text = "no such file"}, "Driver Failure", "no such file"},
        {{.type = NOTE_DOWNLOADING}, "Downloading Artifacts", "Client is downloading artifacts"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct task_event *e = task_event_new(a, &rows[i].n, 5);
        assert_string_equal(e->type, rows[i].type);
        assert_string_equal(e->display_message, rows[i].shown);
        assert_int_equal(e->time, 5);
    }
}

static void the_loss_of_a_disk_outlasts_later_events(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct task_status s;
    assert_int_equal(task_status_init(&s, NULL), 0);
    for (int i = 0; i < 30; i++)
        task_status_note(&s,
                         &(struct task_note){.type = NOTE_HOOK_MESSAGE,
                                             .text = i == 2 ? ALLOC_WITHOUT_DATA : "other"},
                         i);
    const struct objs events = task_status_copy(&s, a)->events;
    task_status_free(&s);
    assert_int_equal(events.n, 10);
    assert_int_equal(((struct task_event *)events.items[0])->time, 2);
    assert_int_equal(((struct task_event *)events.items[1])->time, 21);
}

static void the_last_ten_events_are_kept(void **state)
{
    struct task_status s;
    char text[16];
    assert_int_equal(task_status_init(&s, NULL), 0);
    for (int i = 0; i < 14; i++) {
        snprintf(text, sizeof(text), "m%d", i);
        struct task_note n = {.type = NOTE_SETUP, .text = text, .fails_task = i == 3};
        assert_int_equal(task_status_note(&s, &n, i), 0);
    }
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_state *st = task_status_copy(&s, a);
    assert_int_equal(st->events.n, TASK_EVENTS_MAX);
    assert_string_equal(((struct task_event *)st->events.items[0])->message, "m4");
    assert_string_equal(((struct task_event *)st->events.items[9])->message, "m13");
    assert_true(st->failed);
    task_status_free(&s);
}

static void what_a_task_waits_for_is_told_once(void **state)
{
    static const struct task_note notes[] = {
        {.type = NOTE_STARTED},
        {.type = NOTE_TEMPLATE, .text = "waits for a"},
        {.type = NOTE_TEMPLATE, .text = "waits for a"},
        {.type = NOTE_TEMPLATE, .text = "waits for b"},
        {.type = NOTE_TEMPLATE, .text = "waits for a"},
        {.type = NOTE_STARTED},
        {.type = NOTE_STARTED},
    };
    struct task_status s;
    assert_int_equal(task_status_init(&s, NULL), 0);
    for (size_t i = 0; i < ARRAY_LEN(notes); i++)
        assert_int_equal(task_status_note(&s, &notes[i], 1), 0);
    cleanup_arena struct arena *a = arena_new(0);
    assert_int_equal(task_status_copy(&s, a)->events.n, ARRAY_LEN(notes) - 1);
    task_status_free(&s);
}

/* ---- the task ---- */

static const struct task_fsm_config service = {.policy = &two_in_a_minute, .on_success = true};

static struct task_fsm_effects step(struct task_fsm *f, const struct task_fsm_config *c,
                                    struct task_fsm_event e)
{
    struct task_fsm_effects fx;
    e.now = e.now ? e.now : 1000;
    assert_int_equal(task_fsm_step(f, c, &e, &fx), 0);
    return fx;
}

static void go_to_running(struct task_fsm *f)
{
    assert_int_equal(step(f, &service, (struct task_fsm_event){.type = TFE_BEGIN}).what, TFX_SETUP);
    assert_int_equal(step(f, &service, (struct task_fsm_event){.type = TFE_SETUP_DONE}).what,
                     TFX_START);
    struct task_fsm_effects fx = step(f, &service, (struct task_fsm_event){.type = TFE_STARTED});
    assert_int_equal(fx.what, TFX_RUN_STATE);
    assert_int_equal(fx.run_state, TASK_RUNNING);
    assert_int_equal(f->state, TFS_RUNNING);
}

static void an_exit_is_told_and_the_policy_asked(void **state)
{
    struct task_fsm f = {0};
    go_to_running(&f);
    struct task_fsm_effects fx =
        step(&f, &service, (struct task_fsm_event){.type = TFE_EXITED, .code = 1});
    assert_int_equal(fx.n_notes, 2);
    assert_int_equal(fx.notes[0].type, NOTE_TERMINATED);
    assert_int_equal(fx.notes[1].type, NOTE_RESTARTING);
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_TIMER);
    assert_int_equal(fx.run_state, TASK_PENDING);
    assert_int_equal(step(&f, &service, (struct task_fsm_event){.type = TFE_TIMER}).what,
                     TFX_SETUP);
}

static void a_kill_stops_the_unit_once_and_then_the_task_is_dead(void **state)
{
    struct task_fsm f = {0};
    const struct task_note killing = {.type = NOTE_KILLING};
    go_to_running(&f);
    struct task_fsm_event kill = {.type = TFE_KILL, .note = &killing};
    struct task_fsm_effects fx = step(&f, &service, kill);
    assert_int_equal(fx.what, TFX_STOP);
    assert_int_equal(fx.n_notes, 1);
    fx = step(&f, &service, kill);
    assert_int_equal(fx.what, 0);
    assert_int_equal(fx.n_notes, 0);
    fx = step(&f, &service, (struct task_fsm_event){.type = TFE_EXITED, .code = 143, .sig = 15});
    assert_int_equal(fx.notes[1].type, NOTE_KILLED);
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_DEAD);
    assert_int_equal(f.state, TFS_DEAD);
}

static void a_kill_during_the_start_stops_what_started(void **state)
{
    struct task_fsm f = {0};
    step(&f, &service, (struct task_fsm_event){.type = TFE_BEGIN});
    step(&f, &service, (struct task_fsm_event){.type = TFE_SETUP_DONE});
    const struct task_note killing = {.type = NOTE_KILLING};
    struct task_fsm_event kill = {.type = TFE_KILL, .note = &killing};
    struct task_fsm_effects fx = step(&f, &service, kill);
    assert_int_equal(fx.what, 0);
    assert_int_equal(fx.n_notes, 0);
    fx = step(&f, &service, (struct task_fsm_event){.type = TFE_STARTED});
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_STOP);
    assert_int_equal(fx.n_notes, 2);
    assert_int_equal(fx.notes[0].type, NOTE_STARTED);
    assert_int_equal(fx.notes[1].type, NOTE_KILLING);
    assert_int_equal(f.state, TFS_STOPPING);
}

static void shutdown_delay_comes_before_the_stop(void **state)
{
    struct task_fsm f = {0};
    struct task_fsm_config c = service;
    c.shutdown_delay = 3 * NSEC_SEC;
    go_to_running(&f);
    struct task_fsm_effects fx = step(&f, &c, (struct task_fsm_event){.type = TFE_KILL});
    assert_int_equal(fx.what, TFX_TIMER);
    assert_int_equal(fx.delay, 3 * NSEC_SEC);
    assert_int_equal(fx.notes[0].type, NOTE_DELAYING);
    assert_int_equal(step(&f, &c, (struct task_fsm_event){.type = TFE_TIMER}).what, TFX_STOP);
    f = (struct task_fsm){0};
    go_to_running(&f);
    fx = step(&f, &c, (struct task_fsm_event){.type = TFE_KILL, .delay = 2 * NSEC_SEC});
    assert_int_equal(fx.delay, 5 * NSEC_SEC);
    f = (struct task_fsm){0};
    go_to_running(&f);
    fx = step(&f, &c, (struct task_fsm_event){.type = TFE_KILL, .no_delay = true});
    assert_int_equal(fx.what, TFX_STOP);
    assert_int_equal(fx.notes[0].type, NOTE_NOT_DELAYING);
}

static void a_requested_restart_needs_no_policy(void **state)
{
    struct task_fsm f = {0};
    struct task_fsm_config c = {.policy = NULL, .on_success = true};
    go_to_running(&f);
    assert_int_equal(step(&f, &c, (struct task_fsm_event){.type = TFE_RESTART}).what, TFX_STOP);
    struct task_fsm_effects fx =
        step(&f, &c, (struct task_fsm_event){.type = TFE_EXITED, .code = 143, .sig = 15});
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_TIMER);
    assert_int_equal(fx.delay, 0);
    assert_int_equal(f.state, TFS_BACKOFF);
}

static void shutdown_delay_comes_before_a_requested_restart(void **state)
{
    struct task_fsm_config c = service;
    struct task_fsm_effects fx;
    const struct task_fsm_event timer = {.type = TFE_TIMER}, exited = {.type = TFE_EXITED};
    c.shutdown_delay = 3 * NSEC_SEC;
    for (int rerun = 0; rerun < 2; rerun++) {
        struct task_fsm f = {0};
        go_to_running(&f);
        fx = step(&f, &c,
                  (struct task_fsm_event){.type = rerun ? TFE_RERUN : TFE_RESTART,
                                          .delay = 2 * NSEC_SEC});
        assert_int_equal(fx.what, TFX_TIMER);
        assert_int_equal(fx.delay, 5 * NSEC_SEC);
        assert_int_equal(step(&f, &c, timer).what, TFX_STOP);
        step(&f, &c, exited);
        assert_int_equal(f.state, rerun ? TFS_WAIT : TFS_BACKOFF);
    }
    struct task_fsm f = {0};
    go_to_running(&f);
    step(&f, &c, (struct task_fsm_event){.type = TFE_RESTART});
    assert_int_equal(step(&f, &c, (struct task_fsm_event){.type = TFE_KILL}).what, 0);
    assert_int_equal(step(&f, &c, timer).what, TFX_STOP);
    step(&f, &c, exited);
    assert_int_equal(f.state, TFS_DEAD);
    f = (struct task_fsm){0};
    go_to_running(&f);
    fx = step(&f, &c, (struct task_fsm_event){.type = TFE_RESTART, .by_policy = true});
    assert_int_equal(fx.what, TFX_STOP);
}

static void expiring_credentials_shorten_the_shutdown_delay(void **state)
{
    struct task_fsm_config c = service;
    struct task_fsm f = {0};
    const struct task_fsm_event restart = {.type = TFE_RESTART, .max_delay = NSEC_SEC};
    c.shutdown_delay = NSEC_MIN;
    go_to_running(&f);
    assert_int_equal(step(&f, &c, restart).delay, NSEC_SEC);
}

static void a_task_that_restarts_for_its_check_has_failed_however_it_ended(void **state)
{
    const struct task_fsm_config batch = {.policy = &two_in_a_minute};
    const struct task_fsm_event well = {.type = TFE_EXITED};
    struct task_fsm f = {0};
    go_to_running(&f);
    step(&f, &batch, (struct task_fsm_event){.type = TFE_RESTART, .by_policy = true});
    step(&f, &batch, well);
    assert_int_equal(f.state, TFS_BACKOFF);
    assert_int_equal(f.restart.count, 1);
    f = (struct task_fsm){0};
    go_to_running(&f);
    step(&f, &batch, well);
    assert_int_equal(f.state, TFS_DEAD);
}

static void a_rerun_begins_with_the_lifecycle_hook_for_the_dead_too(void **state)
{
    struct task_fsm f = {0}, dead = {.state = TFS_DEAD}, killed = dead;
    struct task_fsm_effects fx;
    const struct task_fsm_event rerun = {.type = TFE_RERUN};
    go_to_running(&f);
    f.restart.count = 2;
    assert_int_equal(step(&f, &service, rerun).what, TFX_STOP);
    fx = step(&f, &service, (struct task_fsm_event){.type = TFE_EXITED, .code = 143, .sig = 15});
    assert_int_equal(f.state, TFS_WAIT);
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_FORGET);
    assert_int_equal(fx.run_state, TASK_PENDING);
    assert_int_equal(f.restart.count, 0);
    assert_int_equal(step(&f, &service, (struct task_fsm_event){.type = TFE_BEGIN}).what,
                     TFX_SETUP);
    assert_true(step(&dead, &service, rerun).what & TFX_FORGET);
    assert_int_equal(dead.state, TFS_WAIT);
    killed.killed = true;
    assert_int_equal(task_fsm_step(&killed, &service, &rerun, &fx), -EINVAL);
}

static void a_task_lost_with_its_host_starts_at_once(void **state)
{
    struct task_fsm f = {0};
    go_to_running(&f);
    struct task_fsm_effects fx =
        step(&f, &service, (struct task_fsm_event){.type = TFE_EXITED, .code = -1, .lost = true});
    assert_int_equal(fx.what, TFX_RUN_STATE | TFX_TIMER);
    assert_int_equal(fx.delay, 0);
    assert_int_equal(f.restart.count, 0);
}

static void work_that_runs_at_most_once_fails_with_its_host(void **state)
{
    const struct restart_policy never = {.mode = "fail", .interval = NSEC_HOUR};
    const struct task_fsm_config once = {.policy = &never, .runs_at_most_once = true};
    struct task_fsm f = {0};
    go_to_running(&f);
    const struct task_fsm_effects fx =
        step(&f, &once, (struct task_fsm_event){.type = TFE_EXITED, .lost = true});
    assert_int_equal(f.state, TFS_DEAD);
    assert_int_equal(fx.end, END_INTERRUPTED);
}

static void an_exit_with_0_is_a_success_only_without_a_stop(void **state)
{
    const struct task_fsm_config batch = {.policy = &two_in_a_minute};
    struct task_fsm alone = {0}, stopped = {0}, killed = {0};
    const struct task_fsm_event exit = {.type = TFE_EXITED},
                                exit_in_stop = {.type = TFE_EXITED, .was_stopped = true};
    go_to_running(&alone);
    go_to_running(&stopped);
    go_to_running(&killed);
    assert_int_equal(step(&alone, &batch, exit).end, END_FINISHED);
    step(&stopped, &batch, exit_in_stop);
    assert_int_equal(stopped.state, TFS_BACKOFF);
    step(&killed, &batch, (struct task_fsm_event){.type = TFE_KILL});
    assert_int_equal(step(&killed, &batch, exit_in_stop).end, END_INTERRUPTED);
}

/* Not with the unit: its image may be gone meanwhile, and a kill must be able to call it off. */
static void a_start_that_systemd_never_heard_of_begins_with_the_setup(void **state)
{
    const struct task_fsm_event lost = {.type = TFE_START_LOST};
    struct task_fsm f = {.state = TFS_STARTING, .triggered = true}, killed = f, rerun = f;
    assert_int_equal(step(&f, &service, lost).what, TFX_SETUP);
    assert_int_equal(f.state, TFS_SETUP);
    assert_false(f.triggered);
    killed.killed = true;
    assert_true(step(&killed, &service, lost).what & TFX_DEAD);
    rerun.rerun = true;
    assert_true(step(&rerun, &service, lost).what & TFX_FORGET);
    assert_int_equal(rerun.state, TFS_WAIT);
}

/* Every event in every state: it is refused and changes nothing, or moves legally (the door
 * asserts); only a rerun brings back a dead task. */
static void no_event_hurts_in_any_state(void **state)
{
    for (int st = 0; st < TFS_MAX; st++)
        for (int ev = 0; ev < TFE_MAX; ev++)
            for (int killed = 0; killed < 2; killed++) {
                struct task_fsm f = {.state = (enum task_fsm_state)st, .killed = killed};
                struct task_fsm_event e = {.type = (enum task_fsm_event_type)ev, .now = 1000};
                struct task_fsm_effects fx;
                int r = task_fsm_step(&f, &service, &e, &fx);
                if (r < 0) {
                    assert_int_equal(f.state, st);
                    assert_int_equal(fx.what, 0);
                }
                if (st == TFS_DEAD)
                    assert_int_equal(r, ev == TFE_RERUN && !killed ? 0 : -EINVAL);
                if (f.state == TFS_DEAD && st != TFS_DEAD)
                    assert_true(fx.what & TFX_DEAD);
            }
}

/* ---- the allocation ---- */

static struct alloc_fsm_task task_of(const char *name, enum alloc_task_role role,
                                     struct task_state *s)
{
    return (struct alloc_fsm_task){
        .name = name, .role = role, .state = s, .waits = s->state == TASK_PENDING};
}

static void tasks_begin_in_lifecycle_order(void **state)
{
    struct task_state pre = {0}, main_ = {0}, post = {0}, stop = {0};
    struct alloc_fsm_answer a;
    for (int phase = 0; phase < 4; phase++) {
        if (phase == 1)
            pre.state = TASK_DEAD;
        if (phase == 2) {
            main_.state = TASK_RUNNING;
            main_.started_at = 1;
        }
        if (phase == 3)
            main_.state = post.state = TASK_DEAD;
        struct alloc_fsm_task t[] = {
            task_of("stop", ROLE_POSTSTOP, &stop), task_of("post", ROLE_POSTSTART, &post),
            task_of("main", ROLE_MAIN, &main_), task_of("pre", ROLE_PRESTART, &pre)};
        alloc_fsm_decide(t, 4, GOAL_RUN, &a);
        assert_int_equal(t[3].begin, phase == 0);
        assert_int_equal(t[2].begin, phase == 1);
        assert_int_equal(t[1].begin, phase == 2);
        assert_int_equal(t[0].begin, phase == 3);
        assert_false(a.done);
    }
}

static void none_begins_again_before_all_have_ended(void **state)
{
    struct task_state pre = {0}, main_ = {.state = TASK_RUNNING, .started_at = 1}, post = {0};
    struct alloc_fsm_answer a;
    for (int ended = 0; ended < 2; ended++) {
        if (ended)
            main_ = (struct task_state){0};
        struct alloc_fsm_task t[] = {task_of("pre", ROLE_PRESTART, &pre),
                                     task_of("main", ROLE_MAIN, &main_),
                                     task_of("post", ROLE_POSTSTART, &post)};
        t[1].ends_to_rerun = !ended;
        alloc_fsm_decide(t, 3, GOAL_RUN, &a);
        assert_int_equal(t[0].begin, ended);
        assert_false(t[1].begin || t[2].begin);
    }
}

static void a_failed_sibling_ends_the_others(void **state)
{
    struct task_state bad = {.state = TASK_DEAD, .failed = true}, good = {.state = TASK_RUNNING};
    struct alloc_fsm_task t[] = {task_of("bad", ROLE_MAIN, &bad),
                                 task_of("good", ROLE_MAIN, &good)};
    struct alloc_fsm_answer a;
    alloc_fsm_decide(t, 2, GOAL_RUN, &a);
    assert_true(t[1].kill && !t[0].kill);
    assert_int_equal(a.kill_note.type, NOTE_SIBLING_FAILED);
    assert_string_equal(a.kill_note.text, "bad");
    assert_int_equal(a.client_status, ALLOC_FAILED);
    t[1].killed = true;
    alloc_fsm_decide(t, 2, GOAL_RUN, &a);
    assert_false(t[1].kill);
}

static void the_leader_is_stopped_first_and_its_end_ends_all(void **state)
{
    struct task_state lead = {.state = TASK_RUNNING}, other = {.state = TASK_RUNNING};
    struct alloc_fsm_task t[] = {task_of("a", ROLE_MAIN, &other),
                                 task_of("lead", ROLE_MAIN, &lead)};
    struct alloc_fsm_answer a;
    t[1].leader = true;
    alloc_fsm_decide(t, 2, GOAL_STOP, &a);
    assert_true(t[1].kill && !t[0].kill);
    lead.state = TASK_DEAD;
    alloc_fsm_decide(t, 2, GOAL_STOP, &a);
    assert_true(t[0].kill);
    assert_int_equal(a.kill_note.type, NOTE_LEADER_DEAD);
}

static void side_cars_outlive_those_they_serve_and_poststop_tasks_come_last(void **state)
{
    struct task_state main_ = {.state = TASK_RUNNING, .started_at = 1}, proxy = main_, log = main_,
                      once = main_, stop = {0};
    struct alloc_fsm_answer a;
    for (int phase = 0; phase < 4; phase++) {
        if (phase == 1)
            main_.state = TASK_DEAD;
        if (phase == 2)
            once.state = TASK_DEAD;
        if (phase == 3)
            proxy.state = log.state = TASK_DEAD;
        struct alloc_fsm_task t[] = {
            task_of("proxy", ROLE_PRESTART_SIDECAR, &proxy), task_of("main", ROLE_MAIN, &main_),
            task_of("log", ROLE_POSTSTART_SIDECAR, &log), task_of("once", ROLE_POSTSTART, &once),
            task_of("stop", ROLE_POSTSTOP, &stop)};
        alloc_fsm_decide(t, 5, GOAL_STOP, &a);
        assert_int_equal(t[1].kill, phase == 0);
        assert_int_equal(t[3].kill, phase < 2);
        assert_int_equal(t[0].kill, phase == 2);
        assert_int_equal(t[2].kill, phase == 2);
        assert_int_equal(t[4].begin, phase == 3);
    }
}

static void a_stop_spares_poststop_tasks_which_then_run(void **state)
{
    struct task_state main_ = {.state = TASK_RUNNING, .started_at = 1}, stop = {0};
    struct alloc_fsm_task t[] = {task_of("m", ROLE_MAIN, &main_),
                                 task_of("s", ROLE_POSTSTOP, &stop)};
    struct alloc_fsm_answer a;
    alloc_fsm_decide(t, 2, GOAL_STOP, &a);
    assert_true(t[0].kill && !t[1].kill && !t[1].begin);
    main_.state = TASK_DEAD;
    alloc_fsm_decide(t, 2, GOAL_STOP, &a);
    assert_true(t[1].begin);
    stop.state = TASK_DEAD;
    alloc_fsm_decide(t, 2, GOAL_STOP, &a);
    assert_true(a.done);
    assert_int_equal(a.client_status, ALLOC_COMPLETE);
}

static void health_needs_time_without_restarts(void **state)
{
    struct health_times u = {.min_healthy_time = 10, .healthy_deadline = 100};
    struct task_state s = {0};
    struct alloc_fsm_task t = task_of("m", ROLE_MAIN, &s);
    nsec_t at = 0;
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 2, &at), HEALTH_WAIT);
    assert_int_equal(at, 101);
    s.state = TASK_RUNNING;
    s.started_at = 50;
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 55, &at), HEALTH_WAIT);
    assert_int_equal(at, 60);
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 60, &at), HEALTH_GOOD);
    s.state = TASK_PENDING;
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 101, &at), HEALTH_BAD);
    s.state = TASK_DEAD;
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 10, &at), HEALTH_BAD);
}

static void a_poststart_task_may_wait_for_a_paused_one(void **state)
{
    struct health_times u = {.min_healthy_time = 10, .healthy_deadline = 100};
    struct task_state paused = {.paused = PAUSE_SCHEDULED}, post = {0};
    struct alloc_fsm_task t[] = {task_of("m", ROLE_MAIN, &paused),
                                 task_of("p", ROLE_POSTSTART, &post)};
    nsec_t at = 0;
    assert_int_equal(alloc_health_decide(t, 2, u, 1, 0, 50, &at), HEALTH_GOOD);
    paused.started_at = 5;
    assert_int_equal(alloc_health_decide(t, 2, u, 1, 0, 50, &at), HEALTH_WAIT);
}

static void health_by_checks_needs_them_to_pass_as_long(void **state)
{
    struct health_times u = {.min_healthy_time = 10, .healthy_deadline = 100, .by_checks = true};
    struct task_state s = {.state = TASK_RUNNING, .started_at = 50};
    struct alloc_fsm_task t = task_of("m", ROLE_MAIN, &s);
    nsec_t at = 0;
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 70, &at), HEALTH_WAIT);
    assert_int_equal(at, 101);
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 65, 70, &at), HEALTH_WAIT);
    assert_int_equal(at, 75);
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 65, 75, &at), HEALTH_GOOD);
    assert_int_equal(alloc_health_decide(&t, 1, u, 80, 65, 85, &at), HEALTH_WAIT); /* in place */
    assert_int_equal(at, 90);
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 0, 101, &at), HEALTH_BAD);
    assert_int_equal(alloc_health_decide(&t, 1, u, 1, 1, 60, &at), HEALTH_GOOD); /* has none */
}

/* ---- usage ---- */

static double figure(struct val usage, const char *part, const char *name)
{
    return val_as_double(*val_get(*val_get(usage, str_of(part)), str_of(name)));
}

static bool is_sampled(struct val usage)
{
    return val_get(*val_get(usage, str_of("MemoryStats")), str_of("MaxUsageSampled"))->b;
}

static void usage_is_a_rate_and_a_peak_that_says_where_it_is_from(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct stats_seen seen = {0};
    struct cgstat_sample s = {.have = CGSTAT_CPU | CGSTAT_MEMORY | CGSTAT_PEAK,
                              .cpu_usec = 1000000,
                              .mem_current = 50,
                              .mem_peak = 90};
    stats_see(&seen, &s, NSEC_SEC);
    assert_true(figure(stats_usage(a, &s, &seen, 2000), "CpuStats", "Percent") == 0);
    s.cpu_usec += 500000;
    s.cpu_user_usec += 400000;
    stats_see(&seen, &s, 2 * NSEC_SEC);
    struct val u = stats_usage(a, &s, &seen, 2000);
    assert_true(figure(u, "CpuStats", "Percent") == 50);
    assert_true(figure(u, "CpuStats", "UserMode") == 40);
    assert_true(figure(u, "CpuStats", "TotalTicks") == 1000);
    assert_true(figure(u, "MemoryStats", "MaxUsage") == 90);
    assert_false(is_sampled(u));
    s = (struct cgstat_sample){.have = s.have, .cpu_usec = 10, .mem_peak = 60}; /* restarted */
    stats_see(&seen, &s, 3 * NSEC_SEC);
    u = stats_usage(a, &s, &seen, 2000);
    assert_true(figure(u, "CpuStats", "Percent") == 0);
    assert_true(figure(u, "MemoryStats", "MaxUsage") == 90);
    assert_true(is_sampled(u));
}

static void a_failure_is_explained_by_its_last_events(void **state)
{
    static const struct task_note notes[] = {
        {.type = NOTE_STARTED},
        {.type = NOTE_TERMINATED, .code = 3},
        {.type = NOTE_NOT_RESTARTING, .text = "Policy allows no restarts", .fails_task = true},
    };
    struct task_status s;
    cleanup_buf struct buf b = {0}, plain = {0};
    assert_int_equal(task_status_init(&s, NULL), 0);
    for (size_t i = 0; i < ARRAY_LEN(notes); i++)
        assert_int_equal(task_status_note(&s, &notes[i], 1), 0);
    task_status_explain(&s, &b);
    assert_string_equal(b.p, "Exit Code: 3; Policy allows no restarts");
    const struct task_note setup = {.type = NOTE_SETUP_FAILURE, .text = "no room"};
    assert_int_equal(task_status_note(&s, &setup, 2), 0);
    task_status_explain(&s, &plain);
    assert_string_equal(plain.p, "no room");
    task_status_free(&s);
}

static void a_state_shrinks_to_its_newest_events(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    char *text = memset(arena_alloc(a, 100001), 'x', 100000);
    struct task_status s;
    assert_int_equal(task_status_init(&s, NULL), 0);
    for (nsec_t i = 1; i <= 5; i++)
        assert_int_equal(
            task_status_note(&s, &(struct task_note){.type = NOTE_HOOK_FAILED, .text = text}, i),
            0);
    struct task_state *st = task_status_copy(&s, a);
    const struct task_event *last = st->events.items[4];
    assert_int_equal(strlen(last->message), TASK_EVENT_TEXT_MAX + strlen("..."));
    assert_int_equal(task_state_shrink(a, st, 30000), 0);
    assert_int_equal(st->events.n, 2);
    assert_int_equal(task_state_shrink(a, st, 2000), 0);
    assert_int_equal(st->events.n, 1);
    assert_ptr_equal(st->events.items[0], last);
    assert_int_equal(last->time, 5);
    assert_in_range(model_encoded_size(&task_state_schema, st), 1000, 2000);
    task_status_free(&s);
}

static void a_task_with_sd_notify_runs_only_once_it_is_ready(void **state)
{
    const struct task_fsm_event ready = {.type = TFE_READY};
    struct task_fsm f = {.state = TFS_STARTING};
    struct task_fsm_config c = service;
    c.awaits_ready = true;
    assert_int_equal(step(&f, &c, (struct task_fsm_event){.type = TFE_STARTED}).what, TFX_LAUNCHED);
    struct task_fsm stopped = f;
    struct task_fsm_effects fx = step(&f, &c, ready);
    assert_int_equal(fx.run_state, TASK_RUNNING);
    assert_int_equal(fx.notes[0].type, NOTE_STARTED);
    assert_int_equal(step(&stopped, &c, (struct task_fsm_event){.type = TFE_KILL}).what, TFX_STOP);
    assert_int_equal(task_fsm_step(&stopped, &c, &ready, &fx), -EINVAL);
}

static void a_running_task_keeps_the_unit_name_of_its_record(void **state)
{
    static const char *const names[] = {
        "nomad-00000000000000000000000000000000-web-00000007.service",
        "nomad-00000000000000000000000000000000-web-shop-00000007.service"};
    struct client_env env = {.task_hooks = (const struct hook *[]){NULL}};
    struct allocation alloc = {.job = &(struct job){.id = "shop"}};
    struct alloc_context context = {.env = &env, .alloc = &alloc};
    const struct task task = {.name = "web"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct task_runner tr;
        assert_int_equal(
            task_runner_init(&tr, &context, &task, &(struct task_record){.unit = names[i]}), 0);
        assert_string_equal(task_runner_unit(&tr).z, names[i]);
        assert_true(has_suffix(task_runner_unit_of(&tr, 8).z, "-web-shop-00000008.service"));
        task_status_free(&tr.status);
        tokens_free(&tr.tokens);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_shrinks_to_its_newest_events),
        cmocka_unit_test(restarts_stop_after_the_attempts_of_one_interval),
        cmocka_unit_test(mode_delay_waits_for_the_next_interval),
        cmocka_unit_test(what_is_left_of_a_delay_outlives_the_agent),
        cmocka_unit_test(success_kill_and_hopeless_errors_end_a_task),
        cmocka_unit_test(lifecycle_decides_whether_success_restarts),
        cmocka_unit_test(events_say_what_nomad_says),
        cmocka_unit_test(the_loss_of_a_disk_outlasts_later_events),
        cmocka_unit_test(the_last_ten_events_are_kept),
        cmocka_unit_test(what_a_task_waits_for_is_told_once),
        cmocka_unit_test(an_exit_is_told_and_the_policy_asked),
        cmocka_unit_test(a_kill_stops_the_unit_once_and_then_the_task_is_dead),
        cmocka_unit_test(a_kill_during_the_start_stops_what_started),
        cmocka_unit_test(a_running_task_keeps_the_unit_name_of_its_record),
        cmocka_unit_test(a_task_with_sd_notify_runs_only_once_it_is_ready),
        cmocka_unit_test(shutdown_delay_comes_before_the_stop),
        cmocka_unit_test(a_requested_restart_needs_no_policy),
        cmocka_unit_test(shutdown_delay_comes_before_a_requested_restart),
        cmocka_unit_test(expiring_credentials_shorten_the_shutdown_delay),
        cmocka_unit_test(a_task_that_restarts_for_its_check_has_failed_however_it_ended),
        cmocka_unit_test(a_rerun_begins_with_the_lifecycle_hook_for_the_dead_too),
        cmocka_unit_test(a_task_lost_with_its_host_starts_at_once),
        cmocka_unit_test(work_that_runs_at_most_once_fails_with_its_host),
        cmocka_unit_test(an_exit_with_0_is_a_success_only_without_a_stop),
        cmocka_unit_test(a_start_that_systemd_never_heard_of_begins_with_the_setup),
        cmocka_unit_test(no_event_hurts_in_any_state),
        cmocka_unit_test(tasks_begin_in_lifecycle_order),
        cmocka_unit_test(none_begins_again_before_all_have_ended),
        cmocka_unit_test(a_failed_sibling_ends_the_others),
        cmocka_unit_test(the_leader_is_stopped_first_and_its_end_ends_all),
        cmocka_unit_test(side_cars_outlive_those_they_serve_and_poststop_tasks_come_last),
        cmocka_unit_test(a_stop_spares_poststop_tasks_which_then_run),
        cmocka_unit_test(health_needs_time_without_restarts),
        cmocka_unit_test(a_poststart_task_may_wait_for_a_paused_one),
        cmocka_unit_test(health_by_checks_needs_them_to_pass_as_long),
        cmocka_unit_test(a_failure_is_explained_by_its_last_events),
        cmocka_unit_test(usage_is_a_rate_and_a_peak_that_says_where_it_is_from),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

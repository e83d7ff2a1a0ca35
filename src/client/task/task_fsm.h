// SPDX-License-Identifier: Apache-2.0
/* The life of one task of an allocation. Pure: events in, effects out; the runner does what the
 * effects say and reports back by events. One table of legal moves, one door (task_fsm_step).
 *
 *   WAIT -begin-> SETUP -ready-> STARTING -started-> RUNNING -exited-> BACKOFF -timer-> SETUP ...
 *   a kill leads by KILL_DELAY (shutdown_delay) and STOPPING to DEAD, from anywhere; a restart that
 *   somebody asked for leads there, too, and then to BACKOFF or WAIT */
#pragma once
#include "client/env/records.h"
#include "client/task/restart.h"
#include "client/task/task_event.h"

enum task_fsm_event_type {
    TFE_BEGIN,
    TFE_SETUP_DONE,
    TFE_SETUP_FAILED, /* note, unrecoverable */
    TFE_STARTED,
    TFE_START_FAILED, /* note, unrecoverable */
    TFE_START_LOST,   /* an earlier agent was about to start it, and systemd never heard of that */
    TFE_EXITED,       /* code, sig, oom, detail, lost */
    TFE_TIMER,
    TFE_KILL,    /* note (NULL: none), no_delay, delay */
    TFE_RESTART, /* note; by_policy: counts as a failure, else at once */
    TFE_RERUN,   /* note: from the beginning, when its lifecycle hook comes again; also if dead */
    TFE_FAIL,    /* the allocation could not be set up: dead and failed. note */
    TFE_READY,   /* The process of a task with `awaits_ready` has sent READY=1. */
    TFE_MAX
};

struct task_fsm_event {
    enum task_fsm_event_type type;
    nsec_t now;
    uint64_t seed;
    const struct task_note *note;
    bool unrecoverable, no_delay, by_policy;
    nsec_t delay;     /* KILL, RESTART, RERUN: the group's, before the task's own */
    nsec_t max_delay; /* It limits the sum of both delays, unless it is 0. */
    int64_t code, sig;
    bool oom;
    bool was_stopped;   /* The exit came during a stop, whoever had requested that. */
    bool lost;          /* went down with its host: starts again at once, no attempt is counted */
    const char *detail; /* exit message */
};

enum task_fsm_effect {
    TFX_SETUP = 1 << 0,        /* directories, artifacts, payload; then SETUP_DONE or _FAILED */
    TFX_CANCEL_SETUP = 1 << 1, /* no answer is awaited */
    TFX_START = 1 << 2,        /* a fresh unit; then STARTED or START_FAILED */
    TFX_STOP = 1 << 3,         /* persist "stop requested", stop the unit; EXITED follows */
    TFX_TIMER = 1 << 4,        /* TIMER after `delay` */
    TFX_CANCEL_TIMER = 1 << 5,
    TFX_RUN_STATE = 1 << 6, /* task state becomes `run_state` */
    TFX_DEAD = 1 << 7,      /* the last effect of a task: run its clean-up hooks */
    TFX_FORGET = 1 << 8,    /* it has neither started nor failed yet */
    TFX_LAUNCHED = 1 << 9,  /* The task gets its start time, but stays pending. */
};
#define TASK_FSM_NOTES 4

struct task_fsm_effects {
    unsigned what; /* enum task_fsm_effect; notes come before the run state */
    nsec_t delay;
    enum task_run_state run_state;
    enum work_end end; /* It goes with `run_state`. */
    struct task_note notes[TASK_FSM_NOTES];
    size_t n_notes;
    char reason[160]; /* what notes' texts may point to */
};

/* What the job says; borrowed. */
struct task_fsm_config {
    const struct restart_policy *policy;
    bool on_success; /* restart_on_success() */
    nsec_t shutdown_delay, kill_timeout;
    bool awaits_ready;      /* See task_awaits_readiness(). */
    bool runs_at_most_once; /* A reboot counts as a failed attempt. */
};

/* Everything but `state` is zero at first. The whole of it is persisted. */
struct task_fsm {
    enum task_fsm_state state;
    struct restart_tracker restart;
    bool killed, triggered;
    bool was_triggered; /* The last attempt was ended on purpose. */
    bool rerun;         /* once its attempt is over it waits for its hook again */
};

const char *task_fsm_state_name(enum task_fsm_state s);
/* -EINVAL: this event has no meaning in this state (nothing changed, no effects). */
int task_fsm_step(struct task_fsm *f, const struct task_fsm_config *c,
                  const struct task_fsm_event *e, struct task_fsm_effects *ret);
/* True where a unit may exist. */
static inline bool task_fsm_has_unit(const struct task_fsm *f)
{
    return f->state == TFS_STARTING || f->state == TFS_RUNNING || f->state == TFS_KILL_DELAY ||
           f->state == TFS_STOPPING;
}

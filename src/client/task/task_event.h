// SPDX-License-Identifier: Apache-2.0
/* Task events and the task state that collects them. Types and display texts are Nomad's; the last
 * ten are kept. Pure. */
#pragma once
#include "base/buf.h"
#include "model/alloc.h"

#define TASK_EVENTS_MAX 10
#define TASK_EVENT_TEXT_MAX 4096

enum task_note_type {
    NOTE_RECEIVED,
    NOTE_SETUP,
    NOTE_SETUP_FAILURE,
    NOTE_VALIDATION,
    NOTE_DOWNLOADING,
    NOTE_DOWNLOAD_FAILED,
    NOTE_DRIVER_MESSAGE,
    NOTE_DRIVER_FAILURE,
    NOTE_LAUNCHED, /* A task with sd_notify has a process. */
    NOTE_STARTED,
    NOTE_TERMINATED,
    NOTE_RESTARTING,
    NOTE_NOT_RESTARTING,
    NOTE_RESTART_SIGNAL,
    NOTE_SIGNALING,
    NOTE_KILLING,
    NOTE_KILLED,
    NOTE_SIBLING_FAILED,
    NOTE_LEADER_DEAD,
    NOTE_MAIN_DEAD,
    NOTE_HOOK_FAILED,
    NOTE_RESTORE_FAILED,
    NOTE_DISK_EXCEEDED,
    NOTE_RESIZED,
    NOTE_RESIZE_FAILED,
    NOTE_DEVICE,
    NOTE_HEALTH, /* why an allocation of a deployment is not healthy */
    NOTE_DELAYING,
    NOTE_NOT_DELAYING,
    NOTE_TEMPLATE,
    NOTE_HOOK_MESSAGE,
    NOTE_PAUSING,
    NOTE_RUNNING,
    NOTE_TIMED_OUT,
    NOTE_PLUGIN_HEALTHY,
    NOTE_PLUGIN_UNHEALTHY,
    NOTE_MAX
};

/* What happened, before it is an event. Texts are borrowed. */
struct task_note {
    enum task_note_type type;
    bool fails_task;
    const char *text;   /* the type's message, error or reason */
    const char *detail; /* SIGNALING: the signal's name; TERMINATED: exit message */
    int64_t code;       /* TERMINATED: exit code */
    int64_t sig;        /* TERMINATED */
    bool oom;           /* TERMINATED */
    nsec_t delay;       /* RESTARTING: start delay; KILLING: kill timeout; (NOT_)DELAYING */
};

const char *task_note_type_name(enum task_note_type type);
/* A complete event with display message and details. NULL when memory is short. */
struct task_event *task_event_new(struct arena *a, const struct task_note *n, nsec_t now);

/* What can fail outside of a task. Their names are the keys of task_state.outages. */
enum task_outage {
    OUTAGE_IDENTITY,
    OUTAGE_VAULT,
    OUTAGE_CONSUL,
    OUTAGE_SECRETS,
    OUTAGE_TEMPLATES,
    OUTAGE_SERVICES,
    OUTAGE_NETWORK,
    OUTAGE_RESIZE,
    OUTAGE_DEVICES,
    OUTAGE_VOLUMES,
    OUTAGE_PLUGIN,
    OUTAGE_MAX
};
const char *task_outage_name(enum task_outage kind);

/* A task's state as it is kept while nobody asks: the events packed. */
struct task_status {
    struct task_state head; /* without the events and outages */
    struct buf events;
    unsigned outages; /* Bits by enum task_outage. Their texts are packed with the events. */
};

int task_status_init(struct task_status *s, const struct task_state *from); /* from may be NULL */
void task_status_free(struct task_status *s);
/* All of it, in `a`. NULL when memory is short. */
struct task_state *task_status_copy(const struct task_status *s, struct arena *a);
int task_status_note(struct task_status *s, const struct task_note *n, nsec_t now);
/* Sets the text of an outage, or with NULL removes it. Returns whether anything has changed. */
bool task_status_set_outage(struct task_status *s, enum task_outage kind, const char *text);
/* Sets task_state.status_text, which is packed with the events. Returns whether it has changed. */
bool task_status_set_text(struct task_status *s, const char *text);
/* What the last events say of its end: "Exit Code: 1; Exceeded allowed attempts …". */
void task_status_explain(const struct task_status *s, struct buf *b);
/* As before its first start; the events stay. */
void task_status_forget(struct task_status *s);
/* Sets started_at and finished_at as the state changes. */
void task_status_set(struct task_status *s, enum task_run_state state, nsec_t now);
/* Makes a copy of a status fit into `max_bytes`: drops the oldest events, and then all but the
 * beginning of the last one's message. -ENOMEM. */
int task_state_shrink(struct arena *a, struct task_state *st, size_t max_bytes);

// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_event.h"

#include <errno.h>

#include "base/text.h"
#include "model/migration.h"

/* The field and the detail that carry a type's text, and the display text without one. */
struct note_kind {
    const char *name, *detail_key, *plain;
    size_t member; /* offset in struct task_event, 0: message */
};
#define M(member) offsetof(struct task_event, member)

static const struct note_kind kinds[NOTE_MAX] = {
    [NOTE_RECEIVED] = {"Received", "message", "Task received by client", 0},
    [NOTE_SETUP] = {"Task Setup", "message", "", 0},
    [NOTE_SETUP_FAILURE] = {"Setup Failure", "setup_error", "Task setup failed", M(setup_error)},
    [NOTE_VALIDATION] = {"Failed Validation", "validation_error", "Validation of task failed",
                         M(validation_error)},
    [NOTE_DOWNLOADING] = {"Downloading Artifacts", "message", "Client is downloading artifacts", 0},
    [NOTE_DOWNLOAD_FAILED] = {"Failed Artifact Download", "download_error",
                              "Failed to download artifacts", M(download_error)},
    [NOTE_DRIVER_MESSAGE] = {"Driver", "driver_message", "", M(driver_message)},
    [NOTE_DRIVER_FAILURE] = {"Driver Failure", "driver_error", "Failed to start task",
                             M(driver_error)},
    [NOTE_LAUNCHED] = {"Launched", "message", "Waiting for the task to send READY=1", 0},
    [NOTE_STARTED] = {"Started", "message", "Task started by client", 0},
    [NOTE_TERMINATED] = {"Terminated", "message", "", 0},
    [NOTE_RESTARTING] = {"Restarting", "restart_reason", "", M(restart_reason)},
    [NOTE_NOT_RESTARTING] = {"Not Restarting", "restart_reason", "Task exceeded restart policy",
                             M(restart_reason)},
    [NOTE_RESTART_SIGNAL] = {"Restart Signaled", "restart_reason", "Task signaled to restart",
                             M(restart_reason)},
    [NOTE_SIGNALING] = {"Signaling", "task_signal_reason", "Task being sent a signal",
                        M(task_signal_reason)},
    [NOTE_KILLING] = {"Killing", "kill_reason", "Sent interrupt", M(kill_reason)},
    [NOTE_KILLED] = {"Killed", "kill_error", "Task successfully killed", M(kill_error)},
    [NOTE_SIBLING_FAILED] = {"Sibling Task Failed", "failed_sibling", "Task's sibling failed",
                             M(failed_sibling)},
    [NOTE_LEADER_DEAD] = {"Leader Task Dead", "message", "Leader Task in Group dead", 0},
    [NOTE_MAIN_DEAD] = {"Main Tasks Dead", "message", "Main tasks in the group died", 0},
    [NOTE_HOOK_FAILED] = {"Task hook failed", "message", "", 0},
    [NOTE_RESTORE_FAILED] = {"Failed Restoring Task", "message", "", 0},
    [NOTE_DISK_EXCEEDED] = {"Disk Resources Exceeded", "message", "", 0},
    [NOTE_RESIZED] = {"Resized", "message", "", 0},
    [NOTE_DEVICE] = {"Device", "message", "", 0},
    [NOTE_RESIZE_FAILED] = {"Resize Failed", "message", "", 0},
    [NOTE_HEALTH] = {"Alloc Unhealthy", "message", "", 0},
    [NOTE_DELAYING] = {"Waiting for shutdown delay", "message", "", 0},
    [NOTE_NOT_DELAYING] = {"Skipping shutdown delay", "message", "", 0},
    [NOTE_TEMPLATE] = {"Template", "message", "", 0},
    [NOTE_HOOK_MESSAGE] = {"Task hook message", "message", "", 0},
    [NOTE_PAUSING] = {"Pausing", "message", "", 0},
    [NOTE_RUNNING] = {"Running", "message", "", 0},
    [NOTE_TIMED_OUT] = {"Timed Out", "message", "", 0},
    [NOTE_PLUGIN_HEALTHY] = {"Plugin became healthy", "message", "", 0},
    [NOTE_PLUGIN_UNHEALTHY] = {"Plugin became unhealthy", "message", "", 0},
};

const char *task_note_type_name(enum task_note_type type)
{
    assert(type < NOTE_MAX);
    return kinds[type].name;
}

static int detail(struct arena *a, struct task_event *e, const char *key, const char *fmt, ...)
    printf_like(4, 5);
static int detail(struct arena *a, struct task_event *e, const char *key, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    const char *v = arena_vprintf(a, fmt, ap);
    va_end(ap);
    return v ? smap_set(a, &e->details, key, v) : -ENOMEM;
}

static int fill_numbers(struct arena *a, struct task_event *e, const struct task_note *n)
{
    if (n->type == NOTE_TERMINATED) {
        e->exit_code = n->code;
        e->signal = n->sig;
        if (detail(a, e, "exit_code", "%lld", (long long)n->code) < 0 ||
            detail(a, e, "signal", "%lld", (long long)n->sig) < 0 ||
            (n->detail && detail(a, e, "exit_message", "%s", n->detail) < 0) ||
            detail(a, e, "oom_killed", "%s", n->oom ? "true" : "false") < 0)
            return -ENOMEM;
        e->message = n->detail ? arena_strdup(a, n->detail) : NULL;
    }
    if (n->type == NOTE_RESTARTING) {
        e->start_delay = n->delay;
        return detail(a, e, "start_delay", "%lld", (long long)n->delay);
    }
    if (n->type == NOTE_KILLING && n->delay > 0) {
        e->kill_timeout = n->delay;
        cleanup_buf struct buf b = {0};
        duration_format(&b, n->delay);
        return detail(a, e, "kill_timeout", "%s", nonull(b.p));
    }
    if (n->type == NOTE_SIGNALING && n->detail) {
        e->task_signal = arena_strdup(a, n->detail);
        return detail(a, e, "task_signal", "%s", n->detail);
    }
    return 0;
}

static void show_exit(struct buf *b, const struct task_note *n)
{
    buf_printf(b, "Exit Code: %lld", (long long)n->code);
    if (n->sig != 0)
        buf_printf(b, ", Signal: %lld", (long long)n->sig);
    if (!isempty(n->detail))
        buf_printf(b, ", Exit Message: \"%s\"", n->detail);
}

static void show_restart(struct buf *b, const struct task_note *n)
{
    if (!isempty(n->text) && !streq(n->text, "Restart within policy"))
        buf_printf(b, "%s - ", n->text);
    buf_addz(b, "Task restarting in ");
    duration_format(b, n->delay);
}

static void show_signal(struct buf *b, const struct task_note *n)
{
    if (isempty(n->detail))
        buf_addz(b, isempty(n->text) ? kinds[n->type].plain : n->text);
    else if (isempty(n->text))
        buf_printf(b, "Task being sent signal %s", n->detail);
    else
        buf_printf(b, "Task being sent signal %s: %s", n->detail, n->text);
}

static void show_killing(struct buf *b, const struct task_note *n)
{
    if (!isempty(n->text)) {
        buf_addz(b, n->text);
    } else if (n->delay > 0) {
        buf_addz(b, "Sent interrupt. Waiting ");
        duration_format(b, n->delay);
        buf_addz(b, " before force killing");
    } else {
        buf_addz(b, kinds[n->type].plain);
    }
}

static void show_delay(struct buf *b, const struct task_note *n)
{
    buf_printf(b, "%s shutdown_delay of ", n->type == NOTE_DELAYING ? "Waiting for" : "Skipping");
    duration_format(b, n->delay);
    buf_addz(b, " before killing the task.");
}

static void show(struct buf *b, const struct task_note *n)
{
    switch (n->type) {
    case NOTE_DELAYING:
    case NOTE_NOT_DELAYING:
        show_delay(b, n);
        break;
    case NOTE_TERMINATED:
        show_exit(b, n);
        break;
    case NOTE_RESTARTING:
        show_restart(b, n);
        break;
    case NOTE_SIGNALING:
        show_signal(b, n);
        break;
    case NOTE_KILLING:
        show_killing(b, n);
        break;
    case NOTE_SIBLING_FAILED:
        if (isempty(n->text))
            buf_addz(b, kinds[n->type].plain);
        else
            buf_printf(b, "Task's sibling \"%s\" failed", n->text);
        break;
    default:
        buf_addz(b, isempty(n->text) ? kinds[n->type].plain : n->text);
    }
}

struct task_event *task_event_new(struct arena *a, const struct task_note *note, nsec_t now)
{
    struct task_note shortened = *note;
    shortened.text = text_shorten(a, note->text, TASK_EVENT_TEXT_MAX);
    shortened.detail = text_shorten(a, note->detail, TASK_EVENT_TEXT_MAX);
    const struct task_note *n = &shortened;
    const struct note_kind *k = &kinds[n->type];
    struct task_event *e = model_new(&task_event_schema, a);
    if (!e)
        return NULL;
    e->type = k->name;
    e->time = now;
    if (n->text) {
        const char *text = arena_strdup(a, n->text);
        if (!text || smap_set(a, &e->details, k->detail_key, text) < 0)
            return NULL;
        if (k->member)
            memcpy((char *)e + k->member, &text, sizeof(text));
        else
            e->message = text;
    }
    if (n->fails_task) {
        e->fails_task = true;
        if (smap_set(a, &e->details, "fails_task", "true") < 0)
            return NULL;
    }
    if (fill_numbers(a, e, n) < 0)
        return NULL;
    cleanup_buf struct buf b = {0};
    show(&b, n);
    e->display_message = b.failed ? NULL : arena_strdup(a, nonull(b.p));
    return e->display_message ? e : NULL;
}

const char *task_outage_name(enum task_outage kind)
{
    static const char *const names[OUTAGE_MAX] = {
        [OUTAGE_IDENTITY] = "identity",   [OUTAGE_VAULT] = "vault",
        [OUTAGE_CONSUL] = "consul",       [OUTAGE_SECRETS] = "secrets",
        [OUTAGE_TEMPLATES] = "templates", [OUTAGE_SERVICES] = "services",
        [OUTAGE_NETWORK] = "network",     [OUTAGE_RESIZE] = "resize",
        [OUTAGE_DEVICES] = "devices",     [OUTAGE_VOLUMES] = "volumes",
        [OUTAGE_PLUGIN] = "plugin"};
    return names[kind];
}

/* Takes the place of what was there, in memory of just that size. */
static int pack(struct task_status *s, struct task_state *st)
{
    struct buf b = {0};
    const struct task_state events = {
        .events = st->events, .outages = st->outages, .status_text = st->status_text};
    model_encode(&task_state_schema, &events, &b);
    char *p = b.failed ? NULL : realloc(b.p, b.n + 1);
    if (!p) {
        buf_free(&b);
        return -ENOMEM;
    }
    buf_free(&s->events);
    s->events = (struct buf){.p = p, .n = b.n, .cap = b.n + 1};
    s->head = *st;
    s->head.events = (struct objs){0};
    s->head.outages = (struct smap){0};
    s->head.status_text = NULL;
    s->outages = 0;
    for (int kind = 0; st->outages.n && kind < OUTAGE_MAX; kind++)
        if (smap_get(&st->outages, task_outage_name((enum task_outage)kind)))
            s->outages |= 1U << kind;
    return 0;
}

int task_status_init(struct task_status *s, const struct task_state *from)
{
    struct task_state st = from ? *from : (struct task_state){0};
    *s = (struct task_status){0};
    return pack(s, &st);
}

void task_status_free(struct task_status *s)
{
    buf_free(&s->events);
}

struct task_state *task_status_copy(const struct task_status *s, struct arena *a)
{
    void *obj;
    struct reader r = reader_of(s->events.p, s->events.n);
    if (model_decode(&task_state_schema, a, &r, &obj) < 0)
        return NULL;
    struct task_state *st = obj;
    const struct task_state packed = *st;
    *st = s->head;
    st->status_text = packed.status_text;
    st->events = packed.events;
    st->outages = packed.outages;
    return st;
}

bool task_status_set_outage(struct task_status *s, enum task_outage kind, const char *text)
{
    if (!text && !(s->outages >> kind & 1))
        return false;
    cleanup_arena struct arena *a = arena_new(0);
    struct task_state *st = a ? task_status_copy(s, a) : NULL;
    const char *name = task_outage_name(kind);
    if (!st || streq(smap_get(&st->outages, name), text))
        return false;
    const struct smap old = st->outages;
    int r = 0;
    st->outages = (struct smap){0};
    for (size_t i = 0; r == 0 && i < old.n; i++)
        if (!streq(old.items[i].key, name))
            r = smap_set(a, &st->outages, old.items[i].key, old.items[i].value);
    if (r == 0 && text)
        r = smap_set(a, &st->outages, name, text);
    return r == 0 && pack(s, st) == 0;
}

bool task_status_set_text(struct task_status *s, const char *text)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct task_state *st = a ? task_status_copy(s, a) : NULL;
    if (!st || streq(st->status_text, text))
        return false;
    st->status_text = text;
    return pack(s, st) == 0;
}

int task_state_shrink(struct arena *a, struct task_state *st, size_t max_bytes)
{
    st->status_text = text_shorten(a, st->status_text, max_bytes / 8);
    for (size_t i = 0; i < st->outages.n; i++)
        st->outages.items[i].value =
            nonull(text_shorten(a, st->outages.items[i].value, max_bytes / 16));
    for (; st->events.n > 1 && model_encoded_size(&task_state_schema, st) > max_bytes;
         st->events.n--)
        st->events.items++;
    if (st->events.n != 1 || model_encoded_size(&task_state_schema, st) <= max_bytes)
        return 0;
    struct task_event *e = st->events.items[0];
    *e = (struct task_event){.type = e->type,
                             .time = e->time,
                             .display_message =
                                 text_shorten(a, nonull(e->display_message), max_bytes / 2),
                             .fails_task = e->fails_task,
                             .exit_code = e->exit_code,
                             .signal = e->signal};
    return e->display_message ? 0 : -ENOMEM;
}

/* What a task waits for is news once, however often its agent begins again: there is room for
 * TASK_EVENTS_MAX events only, and what had happened before would be lost. */
static bool is_known(const struct task_state *st, const struct task_event *e,
                     enum task_note_type type)
{
    const struct task_event *last = st->events.n ? st->events.items[st->events.n - 1] : NULL;
    return (type == NOTE_TEMPLATE || type == NOTE_DRIVER_MESSAGE) && last &&
           streq(last->type, e->type) && streq(last->display_message, e->display_message);
}

int task_status_note(struct task_status *s, const struct task_note *n, nsec_t now)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct task_state *st = a ? task_status_copy(s, a) : NULL;
    struct task_event *e = st ? task_event_new(a, n, now) : NULL;
    if (!e)
        return -ENOMEM;
    if (is_known(st, e, n->type))
        return 0;
    if (st->events.n >= TASK_EVENTS_MAX) {
        size_t drop = st->events.n - TASK_EVENTS_MAX + 1;
        const struct task_event *oldest = st->events.items[0];
        /* Nothing else records that the disk was lost. */
        if (has_prefix(nonull(oldest->display_message), ALLOC_WITHOUT_DATA))
            st->events.items[drop] = st->events.items[0];
        st->events.items += drop;
        st->events.n -= drop;
    }
    if (objs_add(a, &st->events, e) < 0)
        return -ENOMEM;
    if (n->fails_task)
        st->failed = true;
    if (n->type == NOTE_RESTARTING) {
        st->restarts++;
        st->last_restart = now;
    }
    return pack(s, st);
}

void task_status_explain(const struct task_status *s, struct buf *b)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_state *st = a ? task_status_copy(s, a) : NULL;
    size_t n = st ? st->events.n : 0;
    if (n == 0)
        return;
    const struct task_event *last = st->events.items[n - 1];
    if (n > 1 && streq(last->type, kinds[NOTE_NOT_RESTARTING].name))
        buf_printf(b, "%s; ",
                   ((const struct task_event *)st->events.items[n - 2])->display_message);
    buf_addz(b, nonull(last->display_message));
}

void task_status_forget(struct task_status *s)
{
    s->head.started_at = s->head.finished_at = 0;
    s->head.failed = false;
}

void task_status_set(struct task_status *s, enum task_run_state state, nsec_t now)
{
    struct task_state *st = &s->head;
    if (state == TASK_RUNNING && st->state != TASK_RUNNING)
        st->started_at = now;
    if (state == TASK_DEAD && st->finished_at == 0)
        st->finished_at = now;
    st->state = state;
}

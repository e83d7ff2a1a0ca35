// SPDX-License-Identifier: Apache-2.0
#include "client/task/hooks.h"

#include <errno.h>

#include "base/log.h"

struct hook_state {
    struct hook_state *next;
    const void *key;
    max_align_t data[];
};

void *hooks_state(const struct hooks *s, const void *key)
{
    struct hook_state *state = s->states;
    while (state && state->key != key)
        state = state->next;
    return state ? state->data : NULL;
}

void *hooks_make_state(struct hooks *s, const void *key, size_t size)
{
    void *data = hooks_state(s, key);
    struct hook_state *state = data ? NULL : calloc(1, sizeof(*state) + size);
    if (!state)
        return data;
    state->key = key;
    state->next = s->states;
    s->states = state;
    return state->data;
}

void hooks_drop_state(struct hooks *s, const void *key)
{
    struct hook_state **link = &s->states;
    while (*link && (*link)->key != key)
        link = &(*link)->next;
    struct hook_state *state = *link;
    if (state)
        *link = state->next;
    free(state);
}

void hooks_init(struct hooks *s, const struct hook *const *table, const struct hooks_ops *ops,
                void *owner, bool done)
{
    *s = (struct hooks){.table = table, .ops = ops, .owner = owner};
    for (size_t i = 0; done && table[i]; i++)
        if (!table[i]->per_attempt)
            s->done |= UINT64_C(1) << i;
    s->begun = s->done;
    for (size_t i = 0; table[i]; i++)
        s->begun |= (uint64_t)table[i]->may_have_begun << i;
}

bool hooks_setup_done(const struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (!s->table[i]->per_attempt && s->table[i]->begin && !(s->done >> i & 1))
            return false;
    return true;
}

void hooks_repeat_all(struct hooks *s)
{
    s->done = 0;
}

bool hooks_repeat(struct hooks *s, const struct hook *hook)
{
    const uint64_t before = s->done;
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i] == hook)
            s->done &= ~(UINT64_C(1) << i);
    return s->done != before;
}

bool hooks_waiting_for(const struct hooks *s, const struct hook *hook)
{
    return s->phase == HOOKS_BEGIN && s->waits && s->table[s->current] == hook;
}

static size_t count_hooks(const struct hooks *s)
{
    size_t n = 0;
    while (s->table[n])
        n++;
    return n;
}

/* ---- undoing ---- */

static bool needs_undo(const struct hooks *s, size_t i)
{
    return s->begun >> i & 1 && (s->undo_all || s->table[i]->per_attempt);
}

void hooks_undo_failed(struct hooks *s, const struct err *err)
{
    log_error("client", "%s: cannot be undone: %s", s->table[s->current]->name, err->text);
    s->broken = true;
}

static void mark_undone(struct hooks *s, int r, const struct err *err)
{
    if (r < 0)
        hooks_undo_failed(s, err);
    s->begun &= ~(UINT64_C(1) << s->current);
    s->done &= ~(UINT64_C(1) << s->current);
}

/* Suspends the undo until the next hooks_undo(). A pending hooks_begin() need not wait for that. */
static void suspend_undo(struct hooks *s)
{
    bool next = s->begin_pending;
    s->phase = HOOKS_IDLE;
    s->begin_pending = s->report_undone = false;
    if (next)
        hooks_begin(s);
}

/* Returns false if the hook waits or must be retried. */
static bool undo_one(struct hooks *s)
{
    const struct hook *hook = s->table[s->current];
    struct err err = {0};
    int r = hook->undo ? hook->undo(s->owner, &err) : 0;
    s->waits = r == HOOK_WAITS;
    if (r == -ECONNRESET)
        suspend_undo(s);
    if (r == HOOK_WAITS || r == -ECONNRESET)
        return false;
    mark_undone(s, r, &err);
    return true;
}

/* Finds the last hook that needs an undo. The search restarts each time, because `undo_all` may
 * have been set meanwhile. */
static bool find_next_undo(struct hooks *s)
{
    for (s->current = count_hooks(s); s->current > 0;)
        if (needs_undo(s, --s->current))
            return true;
    return false;
}

static void continue_undo(struct hooks *s)
{
    while (find_next_undo(s))
        if (!undo_one(s))
            return;
    bool next = s->begin_pending, report = s->report_undone;
    s->phase = HOOKS_IDLE;
    s->begin_pending = s->report_undone = false;
    if (next)
        hooks_begin(s);
    else if (report && s->ops->undone)
        s->ops->undone(s->owner, s->undo_all, s->broken);
}

static void start_undo(struct hooks *s, bool all)
{
    if (s->waits && s->table[s->current]->cancel)
        s->table[s->current]->cancel(s->owner);
    s->waits = s->broken = false;
    s->undo_all = all;
    s->phase = HOOKS_UNDO;
    continue_undo(s);
}

void hooks_undo(struct hooks *s, bool all)
{
    s->begin_pending = false;
    s->report_undone = true;
    if (s->phase == HOOKS_UNDO || s->undo_pending)
        s->undo_all |= all;
    else if (s->phase == HOOKS_BEGIN && s->waits && !s->table[s->current]->cancel) {
        s->undo_pending = true;
        s->undo_all = all;
        if (s->table[s->current]->expedite)
            s->table[s->current]->expedite(s->owner);
    } else {
        start_undo(s, all);
    }
}

/* ---- beginning ---- */

static void fail_hook(struct hooks *s, int r, const struct hook_failure *f)
{
    const struct hook *hook = s->table[s->current];
    struct hook_failure why = f ? *f : (struct hook_failure){.note = NOTE_SETUP_FAILURE};
    why.error = r;
    if (!*why.err.text)
        err_errno(&why.err, r, "%s", hook->name);
    s->waits = false;
    start_undo(s, false);
    s->ops->failed(s->owner, hook, &why);
}

static void continue_begin(struct hooks *s)
{
    for (; s->table[s->current]; s->current++) {
        const struct hook *hook = s->table[s->current];
        uint64_t bit = UINT64_C(1) << s->current;
        struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
        if (s->done & bit || (s->only && hook != s->only))
            continue;
        s->begun |= bit;
        int r = hook->begin ? hook->begin(s->owner, &f) : 0;
        if (r == HOOK_WAITS) {
            s->waits = true;
            return;
        }
        if (r < 0) {
            fail_hook(s, r, &f);
            return;
        }
        if (!hook->per_attempt)
            s->done |= bit;
    }
    s->phase = HOOKS_IDLE;
    s->ops->ready(s->owner);
}

void hooks_begin(struct hooks *s)
{
    hooks_begin_one(s, NULL);
}

void hooks_begin_one(struct hooks *s, const struct hook *hook)
{
    s->only = hook;
    if (s->phase == HOOKS_UNDO || s->undo_pending) {
        s->begin_pending = true;
        return;
    }
    s->phase = HOOKS_BEGIN;
    s->current = 0;
    continue_begin(s);
}

void hooks_complete(struct hooks *s, int r, const struct hook_failure *f)
{
    s->waits = false;
    if (s->phase == HOOKS_UNDO) {
        if (r == -ECONNRESET) {
            suspend_undo(s);
            return;
        }
        mark_undone(s, r, f ? &f->err : &(struct err){0});
        continue_undo(s);
        return;
    }
    if (s->undo_pending) {
        s->undo_pending = false;
        start_undo(s, s->undo_all);
        return;
    }
    if (r < 0) {
        fail_hook(s, r, f);
        return;
    }
    if (!s->table[s->current]->per_attempt)
        s->done |= UINT64_C(1) << s->current;
    s->current++;
    continue_begin(s);
}

void hooks_retry(struct hooks *s)
{
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    if (s->phase != HOOKS_BEGIN || !s->waits || !s->table[s->current]->retry)
        return;
    int r = s->table[s->current]->retry(s->owner, &f);
    if (r != HOOK_WAITS)
        hooks_complete(s, r, &f);
}

void hooks_assume_begun(struct hooks *s)
{
    s->begun = ~UINT64_C(0) >> (64 - count_hooks(s));
}

void hooks_poll(struct hooks *s)
{
    for (size_t i = 0; s->table[i] && s->phase == HOOKS_IDLE; i++)
        if (s->table[i]->poll)
            s->table[i]->poll(s->owner);
}

void hooks_starting(struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->starting)
            s->table[i]->starting(s->owner);
}

void hooks_tokens_changed(struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->tokens_changed)
            s->table[i]->tokens_changed(s->owner);
}

int hooks_list_secrets(const struct hooks *s, struct arena *a, struct strs *to)
{
    int r = 0;
    for (size_t i = 0; r == 0 && s->table[i]; i++)
        r = s->table[i]->list_secrets ? s->table[i]->list_secrets(s->owner, a, to) : 0;
    return r;
}

bool hooks_are_refreshing(const struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->is_refreshing && s->table[i]->is_refreshing(s->owner))
            return true;
    return false;
}

bool hooks_delay_exit(const struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->delays_exit && s->table[i]->delays_exit(s->owner))
            return true;
    return false;
}

void hooks_started(struct hooks *s)
{
    hooks_assume_begun(s);
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->started)
            s->table[i]->started(s->owner);
}

void hooks_resume_completed(struct hooks *s)
{
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->outlives_process)
            s->table[i]->started(s->owner);
}

void hooks_release_completed(struct hooks *s)
{
    struct err err;
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->outlives_process)
            (void)s->table[i]->undo(s->owner, &err);
}

void hooks_release(struct hooks *s)
{
    if (s->waits && s->table[s->current]->cancel)
        s->table[s->current]->cancel(s->owner);
    s->waits = false;
    s->phase = HOOKS_IDLE;
    for (size_t i = 0; s->table[i]; i++)
        if (s->table[i]->release)
            s->table[i]->release(s->owner);
    while (s->states)
        hooks_drop_state(s, s->states->key);
}

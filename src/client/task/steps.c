// SPDX-License-Identifier: Apache-2.0
#include "client/task/steps.h"

#include <errno.h>

#include "base/log.h"

struct step_state {
    struct step_state *next;
    const void *key;
    max_align_t data[];
};

void *steps_state(const struct steps *s, const void *key)
{
    struct step_state *state = s->states;
    while (state && state->key != key)
        state = state->next;
    return state ? state->data : NULL;
}

void *steps_make_state(struct steps *s, const void *key, size_t size)
{
    void *data = steps_state(s, key);
    struct step_state *state = data ? NULL : calloc(1, sizeof(*state) + size);
    if (!state)
        return data;
    state->key = key;
    state->next = s->states;
    s->states = state;
    return state->data;
}

void steps_drop_state(struct steps *s, const void *key)
{
    struct step_state **link = &s->states;
    while (*link && (*link)->key != key)
        link = &(*link)->next;
    struct step_state *state = *link;
    if (state)
        *link = state->next;
    free(state);
}

void steps_init(struct steps *s, const struct step *const *rows, const struct steps_ops *ops,
                void *of, bool done)
{
    *s = (struct steps){.rows = rows, .ops = ops, .of = of};
    for (size_t i = 0; done && rows[i]; i++)
        if (!rows[i]->each)
            s->done |= UINT64_C(1) << i;
    s->begun = s->done;
}

bool steps_are_done_once(const struct steps *s)
{
    for (size_t i = 0; s->rows[i]; i++)
        if (!s->rows[i]->each && s->rows[i]->begin && !(s->done >> i & 1))
            return false;
    return true;
}

bool steps_repeat(struct steps *s, const struct step *row)
{
    const uint64_t before = s->done;
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i] == row)
            s->done &= ~(UINT64_C(1) << i);
    return s->done != before;
}

bool steps_wait_to_begin(const struct steps *s, const struct step *row)
{
    return s->doing == STEPS_BEGIN && s->waits && s->rows[s->at] == row;
}

static size_t count(const struct steps *s)
{
    size_t n = 0;
    while (s->rows[n])
        n++;
    return n;
}

/* ---- undoing ---- */

static bool is_due(const struct steps *s, size_t i)
{
    return s->begun >> i & 1 && (s->all || s->rows[i]->each);
}

void steps_undo_failed(struct steps *s, const struct err *err)
{
    log_error("client", "%s: cannot be undone: %s", s->rows[s->at]->name, err->text);
    s->broken = true;
}

static void undone(struct steps *s, int r, const struct err *err)
{
    if (r < 0)
        steps_undo_failed(s, err);
    s->begun &= ~(UINT64_C(1) << s->at);
    s->done &= ~(UINT64_C(1) << s->at);
}

/* Suspends the undo until the next hooks_undo(). A pending hooks_begin() need not wait for that. */
static void leave_undone(struct steps *s)
{
    bool next = s->next;
    s->doing = STEPS_REST;
    s->next = s->told = false;
    if (next)
        steps_begin(s);
}

/* Returns false if the hook waits or must be retried. */
static bool undo_one(struct steps *s)
{
    const struct step *row = s->rows[s->at];
    struct err err = {0};
    int r = row->undo ? row->undo(s->of, &err) : 0;
    s->waits = r == STEP_WAITS;
    if (r == -ECONNRESET)
        leave_undone(s);
    if (r == STEP_WAITS || r == -ECONNRESET)
        return false;
    undone(s, r, &err);
    return true;
}

/* Finds the last hook that needs an undo. The search restarts each time, because `undo_all` may
 * have been set meanwhile. */
static bool find_due(struct steps *s)
{
    for (s->at = count(s); s->at > 0;)
        if (is_due(s, --s->at))
            return true;
    return false;
}

static void undo_more(struct steps *s)
{
    while (find_due(s))
        if (!undo_one(s))
            return;
    bool next = s->next, told = s->told;
    s->doing = STEPS_REST;
    s->next = s->told = false;
    if (next)
        steps_begin(s);
    else if (told && s->ops->undone)
        s->ops->undone(s->of, s->all, s->broken);
}

static void undo(struct steps *s, bool all)
{
    if (s->waits && s->rows[s->at]->cancel)
        s->rows[s->at]->cancel(s->of);
    s->waits = s->broken = false;
    s->all = all;
    s->doing = STEPS_UNDO;
    undo_more(s);
}

void steps_undo(struct steps *s, bool all)
{
    s->next = false;
    s->told = true;
    if (s->doing == STEPS_UNDO || s->ends)
        s->all |= all;
    else if (s->doing == STEPS_BEGIN && s->waits && !s->rows[s->at]->cancel) {
        s->ends = true;
        s->all = all;
        if (s->rows[s->at]->hurry)
            s->rows[s->at]->hurry(s->of);
    } else {
        undo(s, all);
    }
}

/* ---- beginning ---- */

static void fail(struct steps *s, int r, const struct step_failure *f)
{
    const struct step *row = s->rows[s->at];
    struct step_failure why = f ? *f : (struct step_failure){.note = NOTE_SETUP_FAILURE};
    why.error = r;
    if (!*why.err.text)
        err_errno(&why.err, r, "%s", row->name);
    s->waits = false;
    undo(s, false);
    s->ops->failed(s->of, row, &why);
}

static void begin_more(struct steps *s)
{
    for (; s->rows[s->at]; s->at++) {
        const struct step *row = s->rows[s->at];
        uint64_t bit = UINT64_C(1) << s->at;
        struct step_failure f = {.note = NOTE_SETUP_FAILURE};
        if (s->done & bit || (s->only && row != s->only))
            continue;
        s->begun |= bit;
        int r = row->begin ? row->begin(s->of, &f) : 0;
        if (r == STEP_WAITS) {
            s->waits = true;
            return;
        }
        if (r < 0) {
            fail(s, r, &f);
            return;
        }
        if (!row->each)
            s->done |= bit;
    }
    s->doing = STEPS_REST;
    s->ops->ready(s->of);
}

void steps_begin(struct steps *s)
{
    steps_begin_row(s, NULL);
}

void steps_begin_row(struct steps *s, const struct step *row)
{
    s->only = row;
    if (s->doing == STEPS_UNDO || s->ends) {
        s->next = true;
        return;
    }
    s->doing = STEPS_BEGIN;
    s->at = 0;
    begin_more(s);
}

void steps_went(struct steps *s, int r, const struct step_failure *f)
{
    s->waits = false;
    if (s->doing == STEPS_UNDO) {
        if (r == -ECONNRESET) {
            leave_undone(s);
            return;
        }
        undone(s, r, f ? &f->err : &(struct err){0});
        undo_more(s);
        return;
    }
    if (s->ends) {
        s->ends = false;
        undo(s, s->all);
        return;
    }
    if (r < 0) {
        fail(s, r, f);
        return;
    }
    if (!s->rows[s->at]->each)
        s->done |= UINT64_C(1) << s->at;
    s->at++;
    begin_more(s);
}

void steps_retry(struct steps *s)
{
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    if (s->doing != STEPS_BEGIN || !s->waits || !s->rows[s->at]->retry)
        return;
    int r = s->rows[s->at]->retry(s->of, &f);
    if (r != STEP_WAITS)
        steps_went(s, r, &f);
}

void steps_found(struct steps *s)
{
    s->begun = ~UINT64_C(0) >> (64 - count(s));
}

void steps_poll(struct steps *s)
{
    for (size_t i = 0; s->rows[i] && s->doing == STEPS_REST; i++)
        if (s->rows[i]->poll)
            s->rows[i]->poll(s->of);
}

void steps_starting(struct steps *s)
{
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->starting)
            s->rows[i]->starting(s->of);
}

void steps_tokens_changed(struct steps *s)
{
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->tokens_changed)
            s->rows[i]->tokens_changed(s->of);
}

bool steps_are_refreshing(const struct steps *s)
{
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->is_refreshing && s->rows[i]->is_refreshing(s->of))
            return true;
    return false;
}

void steps_started(struct steps *s)
{
    steps_found(s);
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->started)
            s->rows[i]->started(s->of);
}

void steps_resume_completed(struct steps *s)
{
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->outlives_process)
            s->rows[i]->started(s->of);
}

void steps_release_completed(struct steps *s)
{
    struct err err;
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->outlives_process)
            (void)s->rows[i]->undo(s->of, &err);
}

void steps_leave(struct steps *s)
{
    if (s->waits && s->rows[s->at]->cancel)
        s->rows[s->at]->cancel(s->of);
    s->waits = false;
    s->doing = STEPS_REST;
    for (size_t i = 0; s->rows[i]; i++)
        if (s->rows[i]->leave)
            s->rows[i]->leave(s->of);
    while (s->states)
        steps_drop_state(s, s->states->key);
}

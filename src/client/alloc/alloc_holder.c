// SPDX-License-Identifier: Apache-2.0
/* Where a driver's tasks cannot join a network namespace by its path, a unit beside them holds it,
 * and the allocation's links go there. It lives and ends with the allocation's slice. */
#include <errno.h>
#include <stdio.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/proc_read.h"
#include "client/task/attempt.h"

/* This state exists while the unit is being started. */
struct holder_start {
    struct unit_name unit;
    alloc_held_cb cb;
};
static const char state_key;

static struct task_runner *find_task(const struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct driver *d = driver_find(ar->home.tasks[i].task->driver);
        if (d && d->network)
            return &ar->home.tasks[i];
    }
    return NULL;
}

static struct unit_name new_name(const struct alloc_runner *ar)
{
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    return unit_name_service(&ar->home.id, str_of(HOLDER_UNIT), nonce | !nonce);
}

/* Its first process, which has the namespace. */
static int find_process(const struct alloc_runner *ar, const char *unit)
{
    cleanup_buf struct buf path = {0}, text = {0};
    task_home_cgroup(&ar->home, unit, &path);
    buf_printf(&path, "/cgroup.procs");
    if (!path.failed)
        proc_read(path.p, &text);
    return atoi(nonull(text.p));
}

static void on_started(void *user, int r, const struct unit_state *state unused_arg,
                       const struct err *err)
{
    struct alloc_runner *ar = user;
    const struct holder_start h = *(struct holder_start *)steps_state(&ar->steps, &state_key);
    struct err why = {0};
    steps_drop_state(&ar->steps, &state_key);
    int pid = r < 0 ? 0 : find_process(ar, h.unit.z);
    if (r < 0)
        why = *err;
    else if (pid <= 0)
        r = err_set(&why, -ESRCH, "%s has ended", h.unit.z);
    h.cb(ar, r < 0 ? r : pid, &why);
}

static int start(struct alloc_runner *ar, struct task_runner *tr, struct attempt *at,
                 struct err *err)
{
    const struct driver *d = driver_find(tr->task->driver);
    int r = attempt_translate(tr, at, d->network, NULL, err);
    if (r == 0)
        r = launch_seal(at->unit.order, err, &at->stdin_fd);
    if (r == 0)
        r = attempt_complete(tr, at, err);
    return r < 0 ? r : units_start(ar->home.env->units, &at->unit.spec, on_started, ar, err);
}

int alloc_holder_start(struct alloc_runner *ar, alloc_held_cb cb, struct err *err)
{
    struct task_runner *tr = find_task(ar);
    if (!tr)
        return 0;
    struct holder_start *h = steps_make_state(&ar->steps, &state_key, sizeof(*h));
    if (!h)
        return -ENOMEM;
    *h = (struct holder_start){new_name(ar), cb};
    struct attempt at = {
        .a = arena_new(0), .stdin_fd = -1, .name = h->unit, .slice = unit_name_slice(&ar->home.id)};
    int r = at.a ? start(ar, tr, &at, err) : -ENOMEM;
    attempt_free(&at);
    if (r < 0)
        steps_drop_state(&ar->steps, &state_key);
    return r < 0 ? r : STEP_WAITS;
}

// SPDX-License-Identifier: Apache-2.0
/* Wraps the client's hooks so that each one occasionally fails when it runs or is undone. */
#include <errno.h>

#include "client/alloc/alloc_devices.h"
#include "client/alloc/alloc_holder.h"
#include "client/task/runtime_dir.h"
#include "client/task/systemd_credentials.h"
#include "client/task/task_address.h"
#include "client/task/task_csi.h"
#include "client/task/task_readiness.h"
#include "client/task/task_resize.h"
#include "client/task/task_sockets.h"
#include "client/task/task_usage.h"
#include "client/node/client_internal.h"
#include "client/vault/task_vault.h"
#include "tests/sim/region/region.h"

enum { ROWS_MAX = 30 };

static struct hook tables[2][ROWS_MAX]; /* tasks, allocations */
static const struct hook *faulty[2][ROWS_MAX + 1];
static size_t failures[2][ROWS_MAX];

static const struct hook *const *real_hooks(size_t which)
{
    return which ? client_alloc_hooks : client_task_hooks;
}

static int begin_or_fail(size_t which, size_t row, void *of, struct hook_failure *f)
{
    const struct hook *s = real_hooks(which)[row];
    if (box_should_fail(box_current())) {
        failures[which][row]++;
        return err_set(&f->err, -EIO, "%s fails", s->name);
    }
    return s->begin ? s->begin(of, f) : 0;
}

static int undo_or_fail(size_t which, size_t row, void *of, struct err *err)
{
    const struct hook *s = real_hooks(which)[row];
    int r = s->undo ? s->undo(of, err) : 0;
    return r || !box_should_fail(box_current()) ? r : err_set(err, -EIO, "%s fails", s->name);
}

/* A hook's callbacks receive no context, so each hook needs its own wrapper functions. */
#define ROW(t, i)                                                                                  \
    static int begin_##t##_##i(void *of, struct hook_failure *f)                                   \
    {                                                                                              \
        return begin_or_fail(t, i, of, f);                                                         \
    }                                                                                              \
    static int undo_##t##_##i(void *of, struct err *err)                                           \
    {                                                                                              \
        return undo_or_fail(t, i, of, err);                                                        \
    }
#define FROM_0(F, t) F(t, 0) F(t, 1) F(t, 2) F(t, 3) F(t, 4) F(t, 5) F(t, 6) F(t, 7)
#define FROM_8(F, t) F(t, 8) F(t, 9) F(t, 10) F(t, 11) F(t, 12) F(t, 13) F(t, 14) F(t, 15)
#define FROM_16(F, t) F(t, 16) F(t, 17) F(t, 18) F(t, 19) F(t, 20) F(t, 21) F(t, 22) F(t, 23)
#define FROM_24(F, t) F(t, 24) F(t, 25) F(t, 26) F(t, 27) F(t, 28) F(t, 29)
#define ROWS(F, t) FROM_0(F, t) FROM_8(F, t) FROM_16(F, t) FROM_24(F, t)
ROWS(ROW, 0)
ROWS(ROW, 1)

static const struct {
    int (*begin)(void *of, struct hook_failure *f);
    int (*undo)(void *of, struct err *err);
} functions[2][ROWS_MAX] = {
#define PAIR(t, i) {begin_##t##_##i, undo_##t##_##i},
    {ROWS(PAIR, 0)},
    {ROWS(PAIR, 1)},
};

/* These hooks only wait or check, have no `begin`, or serve a `systemd` block, which no simulated
 * job has. Every hook that may fail draws a random number, so a new one changes all histories. */
static bool is_spared(const struct hook *s)
{
    return s == &hook_volumes || s == &hook_allocation || s == &hook_alloc_ports ||
           s == &hook_user || s == &hook_holder || s == &hook_address || s == &hook_resize ||
           s == &hook_usage || s == &hook_sockets || s == &hook_runtime_dir ||
           s == &hook_systemd_credentials || s == &hook_readiness || s == &hook_devices ||
           s == &hook_csi_volumes || s == &hook_csi_plugin || s == &hook_replaced_token;
}

void steps_let_fail(struct client_env *env)
{
    for (size_t t = 0; t < 2; t++)
        for (size_t i = 0; real_hooks(t)[i]; i++) {
            assert(i < ROWS_MAX);
            tables[t][i] = *real_hooks(t)[i];
            tables[t][i].begin = functions[t][i].begin;
            tables[t][i].undo = functions[t][i].undo;
            faulty[t][i] = is_spared(real_hooks(t)[i]) ? real_hooks(t)[i] : &tables[t][i];
        }
    env->task_hooks = faulty[0];
    env->alloc_hooks = faulty[1];
}

const char *steps_without_failure(void)
{
    for (size_t t = 0; t < 2; t++)
        for (size_t i = 0; real_hooks(t)[i]; i++)
            if (!failures[t][i] && !is_spared(real_hooks(t)[i]))
                return real_hooks(t)[i]->name;
    return NULL;
}

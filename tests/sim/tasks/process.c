// SPDX-License-Identifier: Apache-2.0
/* Simulates task processes. Each reads its files when it starts and when it gets a signal. */
#include "client/node/client_internal.h"
#include "client/task/attempt.h"
#include "tests/sim/tasks/tasks.h"

static const char *const paths[] = {
    "main/secrets/vault_token", "main/secrets/password", "main/secrets/nomad_app.jwt",
    "main/secrets/certificate", "main/local/word",       "main/local/peers",
    "main/secrets/consul_token"};

static struct machine *machine_of(struct box *b)
{
    return container_of(b, struct machine, box);
}

struct process *process_named(const struct machine *m, const char *text)
{
    for (size_t i = m->processes.n; i-- > 0;)
        if (strstr(text, UUID_Z(&m->processes.items[i]->alloc)))
            return m->processes.items[i];
    return NULL;
}

bool process_passes_checks(const struct process *p)
{
    return p && p->is_running && !p->is_broken && scene_now() - p->started_at > scene.warm_up;
}

static void read_files(const struct box *b, const struct process *p, struct buf *out)
{
    buf_reset(out);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        buf_add_str(out, box_read_file(b, &p->alloc, paths[i]));
        buf_addc(out, '|');
    }
}

bool process_files_changed(const struct machine *m, const struct process *p)
{
    cleanup_buf struct buf files = {0};
    read_files(&m->box, p, &files);
    return !str_eq(buf_str(&files), buf_str(&p->files));
}

static void read_env(struct process *p, struct alloc_runner *ar)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct task_env e;
    if (alloc_context_env(&ar->ctx, ar->ctx.tasks, a, &e) < 0)
        abort();
    buf_reset(&p->env);
    buf_printf(&p->env, "%s%s", nonull(smap_get(&e.env, "PASSWORD")),
               nonull(smap_get(&e.env, "WORD")));
    p->is_broken = smap_get(&e.env, "BROKEN");
}

/* The agent cannot know whether a process has got a credential that arrived while systemd started
 * it. */
static bool has_overtaking_credential(const struct process *p)
{
    const char *text = p->files.p;
    for (const struct issued *c; (c = ledger_next(&text));)
        if (c->earlier && scene_now() - c->since < NSEC_SEC && c->since > p->notified_at)
            return true;
    return false;
}

nsec_t process_start(struct box *b, const struct unit_name_parts *task, int *ret_code)
{
    struct machine *m = machine_of(b);
    struct alloc_runner *ar = client_find(m->c, &task->alloc);
    struct process *p = process_named(m, UUID_Z(&task->alloc));
    if (!p && (!(p = calloc(1, sizeof(*p))) || vec_push(&m->processes, p) < 0))
        abort();
    p->alloc = task->alloc;
    p->job = job_name(ar->ctx.alloc->job_id);
    p->is_running = true;
    p->has_shutdown_delay = ar->ctx.tasks->task->shutdown_delay;
    p->started_at = scene_now();
    read_files(b, p, &p->files);
    read_env(p, ar);
    p->early_changes = has_overtaking_credential(p);
    rule_credentials_are_valid(p);
    digest_history((uint64_t)scene_now(), &task->alloc, sizeof(task->alloc));
    scene.starts++;
    *ret_code = 0;
    return 0;
}

/* A new Vault token and the password that is leased under it are one change. */
static unsigned count_changes(const char *before, const char *after)
{
    bool differs[ARRAY_LEN(paths)];
    unsigned n = 0;
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        const size_t lengths[] = {strcspn(before, "|"), strcspn(after, "|")};
        differs[i] = !str_eq(str_n(before, lengths[0]), str_n(after, lengths[1]));
        n += differs[i];
        before += lengths[0] + 1;
        after += lengths[1] + 1;
    }
    return n - (differs[0] && differs[1]);
}

static struct process *notify_process(struct box *b, const struct unit_name_parts *task,
                                      const char *notice)
{
    struct process *p = process_named(machine_of(b), UUID_Z(&task->alloc));
    cleanup_buf struct buf files = {0};
    rule_credentials_are_valid(p);
    read_files(b, p, &files);
    log_info("sim", "%.3f: %s is %s, and finds %s", (double)(scene_now() - START) / NSEC_SEC,
             UUID_Z(&p->alloc), notice, files.p);
    rule_notice_has_reason(p, buf_str(&files), notice);
    p->early_changes = MAX(p->early_changes + count_changes(p->files.p, files.p), 1U) - 1;
    read_files(b, p, &p->files);
    p->earlier_notified_at = p->notified_at;
    p->notified_at = scene_now();
    return p;
}

void process_stop(struct box *b, const struct unit_name_parts *task)
{
    notify_process(b, task, "stopped")->is_running = false;
}

void process_signal(struct box *b, const struct unit_name_parts *task)
{
    notify_process(b, task, "signalled");
    scene.signals++;
}

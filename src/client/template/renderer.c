// SPDX-License-Identifier: Apache-2.0
#include "client/template/renderer.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "base/hash.h"
#include "client/env/memory_file.h"
#include "client/env/secrets.h"
#include "client/template/env_file.h"
#include "client/template/members.h"
#include "client/template/source.h"
#include "client/template/spawn.h"
#include "lazy/lazy.h"
#include "model/table.h"
#include "vault/api.h"

enum { FILE_MAX = 32 << 20, INPUTS_MAX = 64 << 20, ROUNDS_MAX = 32 };
/* A file costs this much beside its bytes, so that the budget also limits how many are opened. */
enum { FILE_OVERHEAD = 4096 };

#define S struct render_marks
static const struct field marks_fields[] = {
    F(1, inputs, "Inputs", NULL, FT_UINT, CHG_NONE),
    F(2, output, "Output", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(render_marks_schema, "RenderMarks", marks_fields);
#undef S

struct budget render_input_budget(void)
{
    return budget_make(
        (struct budget_limits){"the input of the task's templates", .bytes = INPUTS_MAX}, NULL);
}

/* ---- files that templates read ---- */

/* Tries the task's directory first. An absolute path falls back to the host, if the agent's
 * configuration allows that. */
static int read_permitted(struct arena *a, const struct render_job *j, const char *name,
                          struct buf *out, struct err *err)
{
    const char *path = name;
    int r = task_path(&j->root, a, name, &path);
    if (r == 0)
        r = alloc_file_read(&j->dir, j->root.task, path, FILE_MAX, out, err);
    else
        err_set(err, r, "path \"%s\" leads out of the task's directory", name);
    bool elsewhere = r == -ENOENT || r == -ENOTDIR || r == -EXDEV;
    return j->any_file && elsewhere && *name == '/' ? plain_file_read(name, FILE_MAX, out, err) : r;
}

static int read_named(struct arena *a, const struct render_job *j, const char *name,
                      struct buf *out, struct err *err)
{
    if (!budget_hold(j->inputs, FILE_OVERHEAD))
        return budget_error(j->inputs, err, -E2BIG);
    int r = read_permitted(a, j, name, out, err);
    /* The bytes read from a file that turns out too large count as well. */
    if (!budget_hold(j->inputs, out->n) && r != -EFBIG)
        return budget_error(j->inputs, err, -E2BIG);
    return r == -EFBIG
               ? err_set(err, r, "\"%s\" is too large (the limit is %d MiB)", name, FILE_MAX >> 20)
               : r;
}

static int add_file(struct arena *a, struct render_file *f, const char *key, struct str bytes)
{
    struct render_value *one = arena_new_of(a, struct render_value);
    char *copy = arena_strndup(a, nonull(bytes.p), bytes.n);
    if (!one || !copy)
        return -ENOMEM;
    *one = (struct render_value){key, str_n(copy, bytes.n), true};
    return objs_add(a, &f->t.values, one);
}

/* Returns 1 if `key` names a file, whose content has then been added. */
static int resolve_file_key(struct arena *a, const struct render_job *j, struct render_file *f,
                            const char *key, struct err *err)
{
    cleanup_buf struct buf b = {0};
    struct strs words = {0};
    if (!has_prefix(key, "file "))
        return 0;
    int r = template_key_args(a, key, &words);
    if (r == 0 && words.n != 2)
        r = -EINVAL;
    if (r == 0)
        r = read_named(a, j, words.items[1], &b, err);
    if (r == 0)
        r = add_file(a, f, key, buf_str(&b));
    return r < 0 ? r : 1;
}

/* ---- one round ---- */

/* Returns whether the file still needs a run: it is not rendered, waiting for keys or failed. */
static bool is_pending(const struct render_file *f)
{
    return !f->error && !f->missing.n && !f->marks.output;
}

/* Half of all templates are plain text. */
static bool is_plain(const struct render_template *t)
{
    const char *left = isempty(t->left) ? "{{" : t->left;
    return !t->text.n || !memmem(t->text.p, t->text.n, left, strlen(left));
}

/* Avoids 0, which means unknown. */
static uint64_t nonzero_hash(uint64_t hash)
{
    return hash ? hash : 1;
}

static void set_output(struct render_file *f, struct str output)
{
    const bool shows_output = f->t.values.n && f->t.text.n &&
                              memmem(f->t.text.p, f->t.text.n, ".Output", strlen(".Output"));
    uint64_t inputs = 0;
    OBJS_FOR (const struct render_value, x, f->t.values) {
        if (f->used.n != f->t.values.n && !strs_has(&f->used, x->key))
            continue; /* The next agent would not read it. */
        const struct str text =
            has_prefix(x->key, "secret ") ? vault_strip_request_id(x->text) : x->text;
        const uint64_t seed = hash_bytes(x->key, strlen(x->key), 1);
        inputs += key_lists_services(x->key) ? members_hash(text, shows_output, seed)
                                             : hash_bytes(text.p, text.n, seed);
    }
    f->output = output;
    f->marks = (struct render_marks){nonzero_hash(inputs),
                                     nonzero_hash(hash_bytes(output.p, output.n, 1))};
}

/* The usual text quotes the path, which here may hold a secret. */
static void redact_file_error(int r, struct err *err)
{
    if (r != -E2BIG)
        err_set(err, r, "file [redacted]: %s",
                r == -EXDEV ? "the path leads out of the task's directory" : strerror(-r));
}

static int add_missing(struct arena *a, struct render_file *f, const char *key, bool secret)
{
    int r = strs_add(a, &f->missing, key);
    return r == 0 && secret ? strs_add(a, &f->secret_keys, key) : r;
}

/* Reads the files among the missing keys. If no other keys are missing, the template stays pending
 * for another run. */
static int resolve_missing(struct arena *a, const struct render_job *j, struct render_file *f,
                           const struct render_result *from)
{
    int r = 0;
    for (size_t i = 0, k = 0; i < from->missing.n && r >= 0; i++) {
        const char *key = from->missing.items[i];
        const bool secret = k < from->secret_keys.n && streq(from->secret_keys.items[k], key);
        struct err err = {0};
        k += secret;
        r = resolve_file_key(a, j, f, key, &err);
        if (r == 0)
            r = add_missing(a, f, key, secret);
        if (r < 0 && secret)
            redact_file_error(r, &err);
        if (r < 0 && r != -ENOMEM)
            return (f->error = arena_strdup(a, *err.text ? err.text : strerror(-r))) ? 0 : -ENOMEM;
    }
    return MIN(r, 0);
}

static int apply_result(struct arena *a, const struct render_job *j, struct render_file *f,
                        const struct render_result *from)
{
    f->used = from->used;
    if (!isempty(from->error))
        f->error = from->error;
    else if (from->missing.n)
        return resolve_missing(a, j, f, from);
    else
        set_output(f, from->output);
    return 0;
}

static int apply_reply(struct arena *a, struct render_job *j, struct str bytes, struct err *err)
{
    struct reader rd = reader_of(bytes.p, bytes.n);
    void *decoded = NULL;
    if (!budget_hold(&j->outputs, bytes.n))
        return budget_error(&j->outputs, err, -E2BIG);
    int r = model_decode(&render_reply_schema, a, &rd, &decoded);
    const struct render_reply *reply = decoded;
    if (r < 0 || reply->results.n != j->request.templates.n)
        return err_errno(err, r < 0 ? r : -EBADMSG, "rendering templates");
    for (size_t i = 0, at = 0; i < j->n && r == 0; i++)
        if (is_pending(&j->files[i]))
            r = apply_result(a, j, &j->files[i], reply->results.items[at++]);
    return r;
}

/* The renderer limits its own time with signals, and its exit status is an errno. */
static int finish_round(struct arena *a, struct render_job *j, struct err *err)
{
    cleanup_buf struct buf out = {0};
    if (now_mono() < j->child_deadline &&
        poll(&(struct pollfd){.fd = j->child.pidfd, .events = POLLIN}, 1, 0) <= 0)
        return RENDER_WAITS;
    const int r = child_finish(&j->child, &out, err), status = j->child.status;
    if (r == 0)
        return apply_reply(a, j, buf_str(&out), err);
    if (!j->needs_libraries && WIFEXITED(status) && WEXITSTATUS(status) == LAZY_EXIT_STATUS) {
        j->needs_libraries = true; /* The templates are still pending, so the round is repeated. */
        j->rounds--;
        *err = (struct err){0};
        return 0;
    }
    if (r == -ETIMEDOUT ||
        (WIFSIGNALED(status) && (WTERMSIG(status) == SIGALRM || WTERMSIG(status) == SIGXCPU)))
        return err_set(err, -ETIME, "rendering templates takes too long (the limit is %d seconds)",
                       RENDER_SECONDS);
    return err_wrap(err, r == -EIO && WIFEXITED(status) ? -WEXITSTATUS(status) : r,
                    "rendering templates");
}

static int start_round(struct arena *a, struct render_job *j, struct err *err)
{
    cleanup_buf struct buf in = {0}, out = {0};
    j->request.templates = (struct objs){0};
    for (size_t i = 0; i < j->n; i++)
        if (is_pending(&j->files[i]) && objs_add(a, &j->request.templates, &j->files[i].t) < 0)
            return -ENOMEM;
    if (j->rounds++ == ROUNDS_MAX)
        return err_set(err, -ELOOP, "templates read ever more files");
    if (now_mono() > j->deadline)
        return err_set(err, -ETIME, "rendering templates takes too long (the limit is %d seconds)",
                       RENDER_SECONDS);
    model_encode(&render_request_schema, &j->request, &in);
    const char *const argv[] = {j->program, j->needs_libraries ? NULL : RENDER_MINIMAL_FLAG, NULL};
    const int r = in.failed ? -ENOMEM : renderer_spawn(argv, buf_str(&in), &j->child, &out, err);
    if (r < 0)
        return err_wrap(err, r, "rendering templates");
    j->child_deadline = now_mono() + 2 * NSEC_SEC * RENDER_SECONDS;
    return r == RENDERER_RUNS ? RENDER_WAITS : apply_reply(a, j, buf_str(&out), err);
}

static bool any_is_pending(const struct render_job *j)
{
    for (size_t i = 0; i < j->n; i++)
        if (is_pending(&j->files[i]))
            return true;
    return false;
}

/* ---- the whole job ---- */

static int read_source(struct arena *a, const struct render_job *j, struct render_file *f)
{
    cleanup_buf struct buf b = {0};
    struct err err = {0};
    int r = read_named(a, j, f->source, &b, &err);
    /* An absolute path is looked up in the task's directory, but its author may mean the host's. */
    const bool may_mean_host =
        r == -ENOENT && !j->any_file && *f->source == '/' && !has_prefix(f->source, j->root.alloc);
    if (r == -EXDEV)
        err_wrap(&err, r, "template source path escapes alloc directory");
    else if (may_mean_host)
        err_wrap(&err, r,
                 "template source path escapes alloc directory, or the task has no such file");
    const char *copy = r < 0 ? arena_strdup(a, err.text) : arena_strndup(a, nonull(b.p), b.n);
    if (!copy)
        return -ENOMEM;
    if (r < 0)
        f->error = copy;
    else
        f->t.text = str_n(copy, b.n);
    return 0;
}

static bool is_changed(const struct render_file *f)
{
    return f->marks.inputs != f->known.inputs && f->marks.output &&
           f->marks.output != f->known.output;
}

/* The kernel charges what the agent writes to the agent, so the task's limit is checked here. */
static int check_secrets(const struct render_job *j, struct err *err)
{
    int64_t more = 0;
    for (size_t i = 0; i < j->n && j->secrets_mb; i++)
        if (is_changed(&j->files[i]) && secrets_base_dir(&j->dir, j->files[i].dest) != j->dir.path)
            more += (int64_t)j->files[i].output.n;
    return more && secrets_exceed(&j->dir, j->root.task, j->secrets_mb, more)
               ? err_set(err, -EDQUOT,
                         "secrets/ is in memory and would hold more than the task's %lld MB",
                         (long long)j->secrets_mb)
               : 0;
}

static void write_output(const struct render_job *j, struct arena *a, struct render_file *f)
{
    struct err err = {0};
    if (f->marks.inputs == f->known.inputs)
        f->marks.output = f->known.output;
    if (!is_changed(f))
        return;
    struct alloc_file_owner own = f->own;
    own.mode &= 0777; /* The job chooses both the content and the owner, who may be root. */
    f->has_intent = f->intent_name;
    if (f->has_intent)
        memory_file_write(&j->dir, f->intent_name, &render_marks_schema, &f->marks);
    if (alloc_file_write(&j->dir, j->root.task, f->dest, f->output, &own, &err) < 0) {
        f->marks = (struct render_marks){0};
        f->error = nonull(arena_strdup(a, err.text));
    }
}

/* The file in place, which the task may read, must stay when the new output cannot be used. */
static int check_env(struct arena *a, struct render_file *f)
{
    struct err err = {0};
    struct smap variables = {0};
    if (!f->env_name || !is_changed(f))
        return 0;
    if (f->output.n > RENDER_ENV_MAX) {
        f->marks = (struct render_marks){0};
        f->error = arena_printf(a, "the task's env templates are too large (the limit is %d MiB)",
                                RENDER_ENV_MAX >> 20);
        return f->error ? 0 : -ENOMEM;
    }
    cleanup_arena struct arena *scratch = arena_new(0);
    const int r = scratch ? env_file_parse(scratch, f->output, &variables, &err) : -ENOMEM;
    if (r == 0 || r == -ENOMEM)
        return r;
    f->marks = (struct render_marks){0};
    f->error = arena_printf(a, "error parsing env template \"%s\": %s", f->env_name, err.text);
    return f->error ? 0 : -ENOMEM;
}

static int begin_job(struct arena *a, struct render_job *j)
{
    static const struct budget_limits output_limits = {"the output of the task's templates",
                                                       .bytes = (size_t)RENDER_OUTPUT_MB << 20};
    int r = 0;
    j->outputs = budget_make(output_limits, NULL);
    if (!j->deadline)
        j->deadline = now_mono() + RENDER_SECONDS * NSEC_SEC;
    for (size_t i = 0; i < j->n && r == 0; i++) {
        struct render_file *f = &j->files[i];
        if (!isempty(f->source))
            r = read_source(a, j, f);
        if (r == 0 && !f->error && is_plain(&f->t))
            set_output(f, f->t.text);
    }
    return r;
}

int render_step(struct arena *a, struct render_job *j, struct err *err)
{
    int r = j->child.pid ? finish_round(a, j, err) : begin_job(a, j);
    while (r == 0 && any_is_pending(j))
        r = start_round(a, j, err);
    for (size_t i = 0; i < j->n && r == 0; i++)
        r = check_env(a, &j->files[i]);
    if (r == 0)
        r = check_secrets(j, err);
    for (size_t i = 0; i < j->n && r == 0; i++)
        write_output(j, a, &j->files[i]);
    return r;
}

void render_abort(struct render_job *j)
{
    if (j->child.pid)
        (void)child_finish(&j->child, NULL, NULL);
}

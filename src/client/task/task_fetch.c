// SPDX-License-Identifier: Apache-2.0
/* The artifacts hook. It downloads a few artifacts at a time, each into a temporary directory, and
 * moves them into place in the job's order. If two contain the same file, the later artifact
 * therefore wins, whichever download finishes first. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/log.h"
#include "base/read.h"
#include "base/redact.h"
#include "client/env/artifact_cache.h"
#include "client/env/artifact_place.h"
#include "client/env/secrets.h"
#include "client/env/slot.h"
#include "client/env/user.h"
#include "client/fetch/netrc.h"
#include "client/task/task_env.h"
#include "client/task/task_runner.h"
#include "drivers/secrets_tree.h"
#include "drivers/traits.h"

#define PARALLEL_MAX 3
#define PROGRESS_INTERVAL (30 * NSEC_SEC)
#define NETWORK_HINT                                                                               \
    " (the download runs in the allocation's network, unless the agent's configuration has "       \
    "client.artifact.use_host_network)"
#define MEMORY_HINT " (a larger memory or memory_max of the task raises the limit of its downloads)"

/* The download of one artifact. */
struct download {
    struct task_fetch *f;
    size_t index;
    struct arena *a;
    struct fetch_spec spec;
    struct fetch_network network;
    const char *rel;   /* The destination, relative to the allocation directory. */
    char *target;      /* The temporary directory that the fetcher writes to. */
    int64_t memory_mb; /* The size limit of a destination in memory, or 0 if it is on disk. */
    struct slot *slot; /* Held from the interpolation until the artifact is in place. */
    struct cache_use use;
    struct fetch_unit *unit;
    bool fetched;
};

struct placement;

/* The hook keeps this state across attempts, until all artifacts are in place. */
struct artifacts_state {
    struct task_fetch *fetch; /* NULL between attempts. */
    size_t next;              /* The items before this one are in place. */
    bool secrets_only;        /* The host has restarted, and the artifacts on disk are in place. */
};

struct task_fetch {
    struct task_runner *tr;
    struct artifacts_state *state;
    struct download *items; /* The artifacts that the task lacks, in the job's order. */
    size_t n, begun;        /* The number of items, and how many have been started. */
    nsec_t reported_at;
    struct user_ids user;
    struct placement *placing; /* The placement in progress, or NULL. */
    bool final;
    /* begin_artifacts() is still running, and whether the work has finished meanwhile. */
    bool beginning, finished;
    char text[ERR_TEXT_MAX]; /* The message of the first failure. */
};

static void advance_downloads(struct task_fetch *f);

/* ---- completion ---- */

static void download_clear(struct client_env *env, struct download *o)
{
    if (o->unit)
        o->unit = fetch_unit_discard(o->unit);
    else
        env_remove_later(env, take_ptr(o->target));
    free(take_ptr(o->target));
    artifact_cache_put(&o->use);
    o->slot = slot_release(o->slot);
    o->a = arena_free(o->a);
}

static void fetch_free(struct task_fetch *f)
{
    for (size_t i = 0; i < f->n; i++)
        download_clear(f->tr->ctx->env, &f->items[i]);
    f->state->fetch = NULL;
    free(f->items);
    free(f);
}

static int collect_result(struct task_fetch *f, struct hook_failure *ret)
{
    *ret = (struct hook_failure){.note = NOTE_DOWNLOAD_FAILED, .final = f->final};
    int r = *f->text ? err_set(&ret->err, -EIO, "%s", f->text) : 0;
    struct hooks *hooks = &f->tr->hooks;
    fetch_free(f);
    if (r == 0)
        hooks_drop_state(hooks, &hook_artifacts);
    return r;
}

static void complete_hook(struct task_fetch *f)
{
    struct task_runner *tr = f->tr;
    struct hook_failure why;
    f->finished = true;
    if (f->beginning)
        return;
    int r = collect_result(f, &why);
    hooks_complete(&tr->hooks, r, &why);
}

/* Any of the task's secrets may have been interpolated into a URL. */
static void hide_secrets(const struct task_runner *tr, char *text)
{
    task_runner_redact(tr, text);
    redact_urls(text);
}

static void replace_character(char *text, char from, char to)
{
    for (char *p = text; (p = strchr(p, from)); p++)
        *p = to;
}

/* redact_urls() would take a space for the end of the URL, and leave its query as it is. */
static void hide_secrets_in_url(const struct task_runner *tr, char *url)
{
    task_runner_redact(tr, url);
    replace_character(url, ' ', '\t');
    redact_urls(url);
    replace_character(url, '\t', ' ');
}

/* Records the first failure. advance_downloads() then cancels the rest. */
static void fail_download(struct download *o, int error, const char *text)
{
    struct task_fetch *f = o->f;
    const struct artifact raw = driver_artifact_at(f->tr->task, o->index);
    if (*f->text)
        return;
    /* A source that was refused may be no URL, so redact_urls() would not find its parameters. */
    const char *source = nonull(raw.source);
    cleanup_free char *url =
        isempty(o->spec.url) ? strndup(source, strcspn(source, "?")) : strdup(o->spec.url);
    cleanup_free char *why = strdup(isempty(text) ? strerror(-error) : text);
    if (url && why) { /* Redact before truncating, or half a password would go unnoticed. */
        hide_secrets_in_url(f->tr, url);
        hide_secrets(f->tr, why);
    }
    const bool unreachable = error == -EHOSTUNREACH || strstr(nonull(text), "response code: 407");
    const char *hint = unreachable && o->network.namespace_path ? NETWORK_HINT : "";
    snprintf(f->text, sizeof(f->text), "failed to download artifact \"%.300s\": %.500s%s",
             nonull(url), nonull(why), hint);
    f->final = !fetch_may_go_away(error) && error != -ECONNABORTED;
}

/* ---- moving into place ---- */

/* Holds copies of its inputs, because the hook may be cancelled meanwhile. The allocation stays
 * until the placement is done. */
struct placement {
    struct env_work work;
    struct task_runner *tr; /* Valid as long as the client exists. */
    struct alloc_dir root;
    char *from, *rel, *subdir;
    uid_t uid;
    gid_t gid;
    int64_t memory_mb;
    int error;
    struct err err;
};

static int check_memory(struct placement *p)
{
    cleanup_free char *task = strndup(p->rel, strcspn(p->rel, "/"));
    if (!task)
        return -ENOMEM;
    return secrets_exceed(&p->root, task, p->memory_mb, 0)
               ? secrets_limit_error(p->memory_mb, &p->err)
               : 0;
}

static void run_placement(struct env_work *w)
{
    struct placement *p = container_of(w, struct placement, work);
    cleanup_fd int to = alloc_dir_open_or_make(&p->root, p->rel, &p->err);
    if (!p->memory_mb && secrets_base_dir(&p->root, p->rel) != p->root.path) {
        p->error = err_set(&p->err, -ENOSPC, "its destination moved into memory meanwhile");
        return;
    }
    const struct artifact_target target = {to, p->uid, p->gid, .refuses_links = !*p->rel};
    int r = to < 0 ? to : artifact_place(p->from, p->subdir, &target, &p->err);
    p->error = r == 0 && p->memory_mb ? check_memory(p) : r;
}

static void placement_free(struct placement *p)
{
    alloc_dir_free(&p->root);
    free(p->from);
    free(p->rel);
    free(p->subdir);
    free(p);
}

static void on_placed(struct env_work *w, struct client_env *env)
{
    struct placement *p = container_of(w, struct placement, work);
    struct task_runner *tr = env ? p->tr : NULL;
    struct artifacts_state *state = tr ? hooks_state(&tr->hooks, &hook_artifacts) : NULL;
    struct task_fetch *f = state ? state->fetch : NULL;
    if (tr) {
        tr->ctx->placements--;
        tr->ctx->ops->schedule(tr->ctx);
    }
    if (f && f->placing == p) { /* Otherwise it was cancelled, and perhaps restarted. */
        struct download *o = &f->items[state->next];
        f->placing = NULL;
        if (p->error < 0)
            fail_download(o, p->error, p->err.text);
        else
            state->next++;
        download_clear(env, o);
        advance_downloads(f);
    }
    placement_free(p);
}

static int start_placement(struct task_fetch *f, struct download *o)
{
    struct alloc_context *ac = f->tr->ctx;
    struct placement *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    *p = (struct placement){
        .work = {.run = run_placement, .done = on_placed, .lane = LANE_ARTIFACTS},
        .tr = f->tr,
        .from = strdup(o->target),
        .rel = strdup(o->rel),
        .subdir = strdup(nonull(o->spec.subdir)),
        .uid = f->user.uid,
        .gid = f->user.gid,
        .memory_mb = o->memory_mb};
    const struct task *t = f->tr->task;
    const struct client_config *cf = &ac->env->config;
    if (driver_artifact_at(t, o->index).chown)
        (void)driver_find_owner(&cf->host, t, &p->uid, &p->gid);
    if (alloc_dir_of(cf->alloc_dir, cf->run_dir, &ac->id, &p->root) < 0 || !p->from || !p->rel ||
        !p->subdir) {
        placement_free(p);
        return -ENOMEM;
    }
    f->placing = p;
    ac->placements++;
    env_work_queue_fairly(ac->env, &p->work, ac->alloc->ns);
    return 0;
}

/* ---- building the fetcher's request ---- */

/* In mode "file" the destination names the file. */
static void split_file(struct arena *a, const char **rel, struct fetch_spec *s)
{
    char *z = arena_strdup(a, *rel);
    size_t n = strlen(z);
    while (n > 0 && z[n - 1] == '/')
        z[--n] = 0;
    char *slash = strrchr(z, '/');
    if (s->mode != FETCH_FILE || !slash)
        return;
    *slash = 0;
    s->file_name = slash + 1;
    *rel = z;
}

/* Passes the proxy variables to the fetcher and git, which read them in lower case. */
static int add_proxies(struct arena *a, struct fetch_spec *s)
{
    static const char *const names[][2] = {{"http_proxy", "HTTP_PROXY"},
                                           {"https_proxy", "HTTPS_PROXY"},
                                           {"all_proxy", "ALL_PROXY"},
                                           {"no_proxy", "NO_PROXY"}};
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(names); i++) {
        const char *v = getenv(names[i][0]);
        if (isempty(v))
            v = getenv(names[i][1]);
        if (!isempty(v))
            r = smap_set(a, &s->env, names[i][0], v);
    }
    return r;
}

static int add_variables(struct arena *a, const char *names, struct fetch_spec *s)
{
    int r = 0;
    for (const char *p = nonull(names); r == 0 && *p; p += strspn(p, ", ")) {
        const char *name = arena_strndup(a, p, strcspn(p, ", "));
        if (!name)
            return -ENOMEM;
        if (getenv(name))
            r = smap_set(a, &s->env, name, getenv(name));
        p += strlen(name);
    }
    return r;
}

/* "http://user:password@proxy:3128" becomes "http://proxy:3128". */
static const char *without_credentials(struct arena *a, const char *proxy)
{
    const char *scheme_end = strstr(proxy, "://"), *at = strrchr(proxy, '@');
    const int scheme = scheme_end && at && scheme_end < at ? (int)(scheme_end + 3 - proxy) : 0;
    return at ? arena_printf(a, "%.*s%s", scheme, proxy, at + 1) : proxy;
}

/* A job decides what names and loopback addresses mean in its own network. It can pose as a proxy
 * there, and with `insecure` as any server that the operator's variables hold credentials for. */
static int add_environment(struct download *o, const char *variables)
{
    const bool own_network = o->network.namespace_path;
    struct smap *env = &o->spec.env;
    int r = add_proxies(o->a, &o->spec);
    if (r == 0 && !(own_network && o->spec.insecure))
        r = add_variables(o->a, variables, &o->spec);
    for (size_t i = 0; r == 0 && own_network && i < env->n; i++) {
        struct skv *v = &env->items[i];
        if (strcasestr(v->key, "_proxy") && !(v->value = without_credentials(o->a, v->value)))
            r = -ENOMEM;
    }
    return r;
}

/* The agent's ~/.netrc serves only the default namespace. A file that the operator names in NETRC,
 * and lists in set_environment_variables, serves all of them. */
static int add_netrc_logins(struct download *o)
{
    cleanup_buf struct buf text = {0};
    const char *path = smap_get(&o->spec.env, "NETRC"), *home = getenv("HOME");
    if (isempty(home))
        home = geteuid() == 0 ? "/root" : NULL;
    if (isempty(path) && home && streq(o->f->tr->ctx->alloc->ns, "default"))
        path = arena_printf(o->a, "%s/.netrc", home);
    cleanup_fd int fd = isempty(path) ? -1 : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const int r = fd < 0 ? 0 : read_all(fd, NETRC_SIZE_MAX, &text);
    if (r < 0)
        log_warn("client", "cannot read %s: %s", path, strerror(-r));
    return r == 0 && text.n
               ? netrc_add_logins(o->a, buf_str(&text), o->network.namespace_path, &o->spec)
               : 0;
}

/* Only a download that names files of the node gets to see the allowed directories. */
static int allow_local_files(struct download *o, const struct artifact_limits *l, struct err *err)
{
    const char *const paths[] = {o->spec.local, fetch_local_path(o->a, o->spec.digest_url)};
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(paths); i++) {
        if (!paths[i])
            continue;
        o->spec.allowed_paths = l->allowed_paths;
        r = fetch_check_path(&o->spec, paths[i], err);
    }
    return r;
}

/* A download reaches what its task reaches, and shares the cache only with others that do. */
static int choose_network(struct download *o)
{
    const struct alloc_context *ac = o->f->tr->ctx;
    const struct client_config *cf = &ac->env->config;
    const char *mode = cf->artifact.host_network ? "host" : network_mode_of(ac->group);
    const char *ns = nonull(ac->alloc->ns);
    const bool host = streq(mode, "host");
    o->spec.scope = host && streq(ns, "default") ? "" : arena_printf(o->a, "%s %s", ns, mode);
    if (host)
        return o->spec.scope ? 0 : -ENOMEM;
    if (!ac->network)
        return -EHOSTUNREACH;
    o->network.namespace_path = arena_strdup(o->a, ac->network->namespace_path);
    o->network.etc_dir = network_files_dir(ac->env, o->a, &ac->id, NULL, false);
    return o->spec.scope && o->network.namespace_path && o->network.etc_dir ? 0 : -ENOMEM;
}

static int64_t lower_limit(int64_t configured, int64_t limit)
{
    return configured > 0 ? MIN(configured, limit) : limit;
}

/* An artifact in a task's secrets takes no more of the node's memory than that task may. */
static void limit_to_memory(struct download *o)
{
    const struct alloc_context *ac = o->f->tr->ctx;
    /* The secrets of another task may move into memory during the download. */
    if (!secrets_prefix_length(o->rel) || access(nonull(ac->dir.secrets), F_OK) < 0)
        return;
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (str_eqz(str_n(o->rel, strcspn(o->rel, "/")), ac->tasks[i].task->name))
            o->memory_mb = secrets_limit_mb(ac->tasks[i].task);
    if (o->memory_mb == 0)
        return;
    o->spec.max_download = lower_limit(o->spec.max_download, o->memory_mb << 20);
    o->spec.max_bytes = lower_limit(o->spec.max_bytes, o->memory_mb << 20);
}

static int make_spec(struct download *o, struct err *err)
{
    struct task_runner *tr = o->f->tr;
    const struct artifact_limits *l = &tr->ctx->env->config.artifact;
    struct fetch_spec *s = &o->spec;
    const struct task_root root = task_runner_root(tr);
    struct artifact art;
    const struct artifact raw = driver_artifact_at(tr->task, o->index);
    int r = task_env_explain(task_runner_artifact(tr, o->a, &raw, &art), err);
    if (r == 0)
        r = fetch_spec_of(o->a, &art, s, err);
    if (r == 0)
        r = task_path(&root, o->a, isempty(art.destination) ? "local/" : art.destination, &o->rel);
    if (r == -EXDEV)
        err_set(err, r, "artifact destination path \"%s\" escapes the alloc directory",
                art.destination);
    if (r < 0)
        return r;
    split_file(o->a, &o->rel, s);
    s->timeout = s->git ? l->git_timeout : fetch_is_s3(s) ? l->s3_timeout : l->http_read_timeout;
    s->max_download = l->http_max_size;
    s->max_bytes = l->decompression_size_limit;
    s->max_files = l->decompression_file_count_limit;
    r = allow_local_files(o, l, err);
    if (r == 0)
        r = choose_network(o);
    if (r == 0)
        r = add_environment(o, l->variables);
    if (r == 0)
        r = add_netrc_logins(o);
    limit_to_memory(o);
    return r;
}

/* ---- downloading one artifact ---- */

static void report_progress(void *user, int64_t done, int64_t total)
{
    struct download *o = user;
    struct task_fetch *f = o->f;
    nsec_t now = now_mono();
    char text[256], a[24], b[24];
    if (now - f->reported_at < PROGRESS_INTERVAL)
        return;
    f->reported_at = now;
    size_text((uint64_t)done, a);
    size_text((uint64_t)total, b);
    snprintf(text, sizeof(text),
             total > 0 ? "Client is downloading artifacts: %s of %s"
                       : "Client is downloading artifacts: %s",
             a, b);
    task_emit_event(f->tr, &(struct task_note){.type = NOTE_DOWNLOADING, .text = text});
    task_changed(f->tr);
}

static int run_fetcher(struct download *o, const char *content, struct err *err);

static void on_fetched(void *user, const struct oneshot_result *result)
{
    struct download *o = user;
    struct err err = {0};
    o->unit = NULL;
    if (result->error == -EBADMSG && o->use.entry) {
        /* The cached file matched its checksum when it arrived, so the disk has corrupted it.
         * Download it again. */
        artifact_cache_reject(&o->use);
        env_remove_later(o->f->tr->ctx->env, take_ptr(o->target));
        int r = run_fetcher(o, NULL, &err);
        if (r < 0)
            fail_download(o, r, err.text);
    } else if (result->error < 0) {
        err_set(&err, result->error, "%s%s", result->text, result->oom_killed ? MEMORY_HINT : "");
        fail_download(o, result->error, err.text);
    } else {
        o->fetched = true;
    }
    advance_downloads(o->f);
}

/* The task does not run yet, so a download may use its memory. A destination that is in memory
 * holds the archive and its files at once. */
static int64_t extra_memory_mb(const struct download *o)
{
    const struct task *t = o->f->tr->task;
    if (o->memory_mb > 0)
        return 2 * o->memory_mb;
    return t->resources && t->resources->memory_max_mb < 0 ? -1 : secrets_limit_mb(t);
}

static int run_fetcher(struct download *o, const char *content, struct err *err)
{
    static const struct fetch_unit_ops ops = {.progress = report_progress, .done = on_fetched};
    struct alloc_context *ac = o->f->tr->ctx;
    struct uuid nonce;
    uuid_random(&nonce);
    if (asprintf(&o->target, "%s/" ALLOC_DIR_FETCH_PREFIX "%s-%s",
                 o->memory_mb ? ac->dir.secrets : ac->dir.path, UUID_Z(&nonce),
                 o->f->tr->task->name) < 0) /* On the destination's file system. */
        return -ENOMEM;
    int r = fetch_unit_make_target(ac->env, o->target, err);
    const struct fetch_unit_spec s = {.order = &o->spec,
                                      .target = o->target,
                                      .content = content,
                                      .alloc = &ac->id,
                                      .task = o->f->tr->task->name,
                                      .network = o->network,
                                      .extra_memory_mb = extra_memory_mb(o)};
    return r < 0 ? r : fetch_unit_start(ac->env, &s, &ops, o, &o->unit, err);
}

static void on_content(void *user, const char *path, const struct oneshot_result *result)
{
    struct download *o = user;
    struct err err = {0};
    int r = result->error;
    if (path || r == -EFBIG)
        r = run_fetcher(o, path, &err);
    else
        snprintf(err.text, sizeof(err.text), "%s", result->text);
    if (r < 0)
        fail_download(o, r, err.text);
    advance_downloads(o->f);
}

static int start_download(struct download *o, struct err *err)
{
    static const struct cache_use_ops ops = {.progress = report_progress, .ready = on_content};
    struct artifact_cache *cache = o->f->tr->ctx->env->cache;
    const char *path = NULL;
    o->a = arena_new(0);
    int r = o->a ? make_spec(o, err) : -ENOMEM;
    if (r == 0 && artifact_cache_takes(cache, &o->spec)) {
        r = artifact_cache_get(cache, &o->spec, &o->network, &ops, o, &o->use, &path, err);
        if (r <= 0)
            return r;
        r = 0;
    }
    return r < 0 ? r : run_fetcher(o, path, err);
}

static void on_slot(void *user, const struct err *timeout unused_arg)
{
    struct download *o = user;
    struct err err = {0};
    int r = start_download(o, &err);
    if (r < 0)
        fail_download(o, r, err.text);
    advance_downloads(o->f);
}

/* Slots are granted in order, so an artifact never holds one that an earlier artifact waits for. */
static int queue_download(struct download *o, struct err *err)
{
    static const struct slot_limits limits = {"downloads", .per_alloc = 8, .per_job = 16};
    const struct alloc_context *ac = o->f->tr->ctx;
    const struct slot_request request = {.limits = &limits, .alloc = ac->alloc};
    int r = slot_acquire(ac->env, &request, on_slot, o, &o->slot);
    return r == 0 ? start_download(o, err) : r;
}

/* ---- scheduling the downloads ---- */

static void advance_downloads(struct task_fetch *f)
{
    struct err err = {0};
    size_t *next = &f->state->next;
    if (!*f->text && !f->placing && *next < f->n && f->items[*next].fetched) {
        int r = start_placement(f, &f->items[*next]);
        if (r < 0)
            fail_download(&f->items[*next], r, "");
    }
    while (!*f->text && f->begun < MIN(f->n, *next + PARALLEL_MAX)) {
        struct download *o = &f->items[f->begun++];
        int r = queue_download(o, &err);
        if (r < 0)
            fail_download(o, r, err.text);
    }
    if (!f->placing && (*f->text || *next == f->n))
        complete_hook(f);
}

/* Removes the temporary directories that an earlier agent has left. */
static void remove_leftovers(struct task_runner *tr, const char *top)
{
    DIR *dir = opendir(top);
    struct dirent *e;
    char *path;
    size_t task = strlen(ALLOC_DIR_FETCH_PREFIX) + UUID_TEXT_LEN + 1;
    while (dir && (e = readdir(dir)))
        if (has_prefix(e->d_name, ALLOC_DIR_FETCH_PREFIX) && strlen(e->d_name) > task &&
            streq(e->d_name + task, tr->task->name) &&
            asprintf(&path, "%s/%s", top, e->d_name) >= 0)
            env_remove_later(tr->ctx->env, path);
    if (dir)
        closedir(dir);
}

/* An artifact that cannot be interpolated counts too, so that its download reports the error. */
static bool goes_to_secrets(struct task_runner *tr, size_t index)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_root root = task_runner_root(tr);
    struct artifact art;
    const char *rel;
    const struct artifact raw = driver_artifact_at(tr->task, index);
    return !a || task_runner_artifact(tr, a, &raw, &art) < 0 ||
           task_path(&root, a, nonull(art.destination), &rel) < 0 || secrets_prefix_length(rel);
}

static struct task_fetch *fetch_new(struct task_runner *tr)
{
    size_t n = driver_count_artifacts(tr->task);
    struct artifacts_state *state = hooks_make_state(&tr->hooks, &hook_artifacts, sizeof(*state));
    struct task_fetch *f = calloc(1, sizeof(*f));
    struct download *items = calloc(n, sizeof(*items));
    if (!state || !f || !items) {
        free(f);
        free(items);
        return NULL;
    }
    for (size_t i = 0; i < n; i++)
        if (!state->secrets_only || goes_to_secrets(tr, i))
            items[f->n++] = (struct download){.f = f, .index = i};
    f->tr = tr;
    f->state = state;
    f->items = items;
    f->begun = state->next; /* An earlier attempt has placed the preceding ones. */
    f->reported_at = now_mono();
    return f;
}

static int begin_artifacts(void *owner, struct hook_failure *why)
{
    struct task_runner *tr = owner;
    struct user_ids user;
    if (!driver_count_artifacts(tr->task))
        return 0;
    why->note = NOTE_DOWNLOAD_FAILED;
    int r = task_runner_user_ids(tr, &user, &why->err);
    struct task_fetch *f = r < 0 ? NULL : fetch_new(tr);
    if (!f)
        return r < 0 ? r : -ENOMEM;
    if (f->begun >= f->n)
        return collect_result(f, why);
    f->user = user;
    f->state->fetch = f;
    remove_leftovers(tr, tr->ctx->dir.path);
    remove_leftovers(tr, nonull(tr->ctx->dir.secrets));
    task_emit_event(tr, &(struct task_note){.type = NOTE_DOWNLOADING});
    task_changed(tr);
    f->beginning = true;
    advance_downloads(f);
    f->beginning = false;
    return f->finished ? collect_result(f, why) : HOOK_WAITS;
}

static void cancel_artifacts(void *owner)
{
    struct task_runner *tr = owner;
    const struct artifacts_state *state = hooks_state(&tr->hooks, &hook_artifacts);
    if (state && state->fetch)
        fetch_free(state->fetch);
}

/* Destinations are matched as plain text, because the values of references may not be known yet. */
void task_runner_secrets_lost(struct task_runner *tr)
{
    const struct dispatch_payload *payload = tr->task->dispatch_payload;
    if (payload && strstr(nonull(payload->file), "secrets"))
        (void)hooks_repeat(&tr->hooks, &hook_payload);
    bool repeats = false;
    OBJS_FOR (const struct artifact, x, tr->task->artifacts)
        if (strstr(nonull(x->destination), "secrets") || strstr(nonull(x->destination), "${"))
            repeats |= hooks_repeat(&tr->hooks, &hook_artifacts);
    struct artifacts_state *state =
        repeats ? hooks_make_state(&tr->hooks, &hook_artifacts, sizeof(*state)) : NULL;
    if (state) /* If memory is short, all artifacts are downloaded again. */
        state->secrets_only = true;
}

const struct hook hook_artifacts = {
    .name = "artifacts", .begin = begin_artifacts, .cancel = cancel_artifacts};

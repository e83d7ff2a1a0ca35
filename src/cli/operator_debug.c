// SPDX-License-Identifier: Apache-2.0
/* Implements `operator debug`, which collects logs and cluster state in an archive. */
#include <archive.h>
#include <archive_entry.h>
#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <time.h>

#include "base/vec.h"
#include "base/write.h"
#include "cli/node_names.h"
#include "cli/verbs.h"
#include "rpc/messages_stub.h"

struct capture {
    struct cli *c;
    const char *name; /* The top directory, such as "nomad-debug-2026-11-20-120000Z". */
    const char *dir;  /* The output directory, or NULL to write to `tar`. */
    struct archive *tar;
    struct buf index; /* The paths written so far, for index.json. */
    nsec_t duration, interval;
    const char *export_query; /* The query that selects past logs, or NULL. */
    size_t failed_writes;
};

/* ---- files ---- */

static int write_file(const struct capture *k, const char *path, struct str text)
{
    const char *whole = arena_printf(k->c->arena, "%s/%s", k->dir, path);
    for (char *p = strchr(whole + strlen(k->dir) + 1, '/'); p; p = strchr(p + 1, '/')) {
        *p = '\0';
        (void)mkdir(whole, 0700);
        *p = '/';
    }
    cleanup_fd int fd = open(whole, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    const int r = fd < 0 ? -errno : write_all(fd, text);
    return r < 0 ? fail(k->c, "%s: %s", whole, strerror(-r)) : 0;
}

static int write_entry(const struct capture *k, const char *path, struct str text)
{
    struct archive_entry *e = archive_entry_new();
    int r = 0;
    archive_entry_set_pathname(e, path);
    archive_entry_set_size(e, (la_int64_t)text.n);
    archive_entry_set_filetype(e, AE_IFREG);
    archive_entry_set_perm(e, 0600);
    archive_entry_set_mtime(e, time(NULL), 0);
    if (archive_write_header(k->tar, e) != ARCHIVE_OK ||
        archive_write_data(k->tar, text.p, text.n) != (la_ssize_t)text.n)
        r = fail(k->c, "%s: %s", path, archive_error_string(k->tar) ?: "write error");
    archive_entry_free(e);
    return r;
}

static void save_file(struct capture *k, const char *path, struct str text)
{
    const char *whole = arena_printf(k->c->arena, "%s/%s", k->name, path);
    buf_printf(&k->index, "%s\"%s\"", k->index.n ? "," : "", path);
    k->failed_writes += (k->dir ? write_file(k, whole, text) : write_entry(k, whole, text)) != 0;
}

/* Saves the response to a GET request, or the error message if the request fails. */
static void save_url(struct capture *k, const char *path, const char *url)
{
    struct answer a = api_call(k->c, "GET", url, NULL);
    save_file(k, path, a.status == 200 ? buf_str(&a.body) : str_of(k->c->err.text));
    buf_free(&a.body);
}

static const struct {
    const char *file, *url;
} cluster_files[] = {{"members.json", "/v1/agent/members"}, {"leader.json", "/v1/status/leader"},
                     {"agent-self.json", "/v1/agent/self"}, {"agent-host.json", "/v1/agent/host"},
                     {"namespaces.json", "/v1/namespaces"}, {"regions.json", "/v1/regions"}},
  interval_files[] = {{"jobs.json", "/v1/jobs?namespace=*"},
                      {"deployments.json", "/v1/deployments?namespace=*"},
                      {"evaluations.json", "/v1/evaluations?namespace=*"},
                      {"allocations.json", "/v1/allocations?namespace=*"},
                      {"nodes.json", "/v1/nodes"},
                      {"metrics.json", "/v1/metrics"},
                      {"operator-raft.json", "/v1/operator/raft/configuration"},
                      {"operator-scheduler.json", "/v1/operator/scheduler/configuration"},
                      {"operator-autopilot-health.json", "/v1/operator/autopilot/health"}};

/* ---- log streaming, on a separate thread ---- */

struct log_source {
    const char *path; /* The path in the archive. */
    const char *url;
    const char *dir, *target; /* The agent's directory in the archive, and its query parameter. */
    struct buf text;
};
struct monitors {
    struct cli c; /* The thread's copy, with its own arena. */
    VEC(struct log_source) all;
    pthread_t thread;
};

static void *stream_logs(void *arg)
{
    struct monitors *m = arg;
    struct api_source *from = arena_array(m->c.arena, struct api_source, m->all.n);
    for (size_t i = 0; i < m->all.n; i++)
        from[i] = (struct api_source){m->all.items[i].url, to_buf, &m->all.items[i].text, NULL};
    (void)api_each(&m->c, from, m->all.n, NULL); /* The request timeout ends the streams. */
    return NULL;
}

static void add_monitor(struct monitors *m, const char *level, const char *kind, const char *id)
{
    struct arena *a = m->c.arena;
    bool client = streq(kind, "client");
    struct log_source s = {
        .dir = arena_printf(a, "%s/%s", kind, id),
        .target = arena_printf(a, "%s=%s", client ? "node_id" : "server_id", url_escape(&m->c, id)),
    };
    s.path = arena_printf(a, "%s/monitor.log", s.dir);
    s.url = arena_printf(a, "/v1/agent/monitor?plain=true&log_level=%s&%s", level, s.target);
    (void)vec_push(&m->all, s);
}

/* Returns whether one of the comma-separated words is a prefix of `id`. "" and "all" match any. */
static bool is_chosen(const char *words, const char *id)
{
    if (isempty(words) || streq(words, "all"))
        return true;
    for (const char *p = words; *p; p += strspn(p, ",")) {
        size_t n = strcspn(p, ",");
        if (n && strncmp(id, p, n) == 0)
            return true;
        p += n;
    }
    return false;
}

static int choose_servers(struct capture *k, struct monitors *m, const char *level)
{
    struct val v;
    if (api_value(k->c, "/v1/agent/members", &v))
        return fail_api(k->c, "retrieving server list");
    const struct val *l = val_get(v, str_of("Members"));
    const char *wanted = flag_text(k->c, "server-id");
    bool found = strstr(nonull(wanted), "leader") && is_chosen(wanted, "leader");
    if (found)
        add_monitor(m, level, "server", "leader");
    for (size_t i = 0; l && l->type == VAL_LIST && i < l->list.n; i++) {
        const struct val *name = val_get(l->list.items[i], str_of("Name"));
        if (name && name->type == VAL_STR && is_chosen(wanted, name->s.p)) {
            add_monitor(m, level, "server", name->s.p);
            found = true;
        }
    }
    if (!found)
        flag_warn_ignored(k->c, "server-id", "because it matches no server");
    return 0;
}

static bool is_node_chosen(struct cli *c, const struct node_stub *n)
{
    const char *words = nonull(flag_text(c, "node-id"));
    for (char *rest = arena_strdup(c->arena, words), *word; (word = strsep(&rest, ","));)
        if (node_matches(n, word))
            return true;
    return is_chosen(words, UUID_Z(&n->id));
}

static int choose_nodes(struct capture *k, struct monitors *m, const char *level)
{
    struct objs l;
    const char *class = flag_text(k->c, "node-class"), *text = flag_text(k->c, "max-nodes");
    int64_t left = 10;
    if (text && parse_i64(str_of(text), &left) < 0)
        return fail(k->c, "-max-nodes must be a number, found \"%s\"", text);
    if (left == 0)
        left = INT64_MAX;
    if (api_get_list(k->c, &node_stub_schema, "/v1/nodes", &l))
        return fail_api(k->c, "querying node info");
    OBJS_FOR (const struct node_stub, n, l) {
        const char *id = arena_strdup(k->c->arena, UUID_Z(&n->id));
        if (left <= 0 || !is_node_chosen(k->c, n) || (class && !streq(class, n->node_class)) ||
            n->status != NODE_READY)
            continue;
        add_monitor(m, level, "client", id);
        save_url(k, arena_printf(k->c->arena, "client/%s/stats.json", id),
                 arena_printf(k->c->arena, "/v1/client/stats?node_id=%s", id));
        left--;
    }
    return 0;
}

/* ---- capture ---- */

static void capture_intervals(struct capture *k)
{
    nsec_t end = now_mono() + k->duration;
    for (unsigned n = 0; n == 0 || now_mono() < end; n++) {
        nsec_t next = MIN(now_mono() + k->interval, end);
        say("    Capture interval %04u", n);
        for (size_t i = 0; i < ARRAY_LEN(interval_files); i++)
            save_url(k, arena_printf(k->c->arena, "nomad/%04u/%s", n, interval_files[i].file),
                     interval_files[i].url);
        nsec_t left = next - now_mono();
        if (left > 0)
            nanosleep(&(struct timespec){left / NSEC_SEC, left % NSEC_SEC}, NULL);
    }
}

static void capture_past_log(struct capture *k, const struct log_source *s)
{
    struct cli *c = k->c;
    cleanup_buf struct buf text = {0};
    const char *path = arena_printf(c->arena, "%s/monitor_export.log", s->dir);
    const char *url = arena_printf(c->arena, "/v1/agent/monitor/export?plain=true&%s&%s",
                                   k->export_query, s->target);
    if (api_stream(c, url, to_buf, &text) || text.failed) {
        const char *why = text.failed ? "out of memory" : c->err.text;
        fail(c, "Warning: %s is incomplete: %s", path, why);
        buf_printf(&text, "\nThe export failed: %s\n", why);
    }
    save_file(k, path, buf_str(&text));
}

static int capture_all(struct capture *k)
{
    const char *level = flag_text(k->c, "log-level");
    struct monitors m = {.c = *k->c};
    m.c.arena = arena_new(0);
    m.c.connect_to = NULL;
    m.c.timeout_ms = (long)(k->duration / NSEC_MSEC);
    level = level ? level : "TRACE";
    int r = choose_servers(k, &m, level);
    if (r == 0)
        r = choose_nodes(k, &m, level);
    curl_global_init(CURL_GLOBAL_DEFAULT); /* It is not thread-safe before curl 7.84. */
    if (r == 0 && pthread_create(&m.thread, NULL, stream_logs, &m) != 0)
        r = fail(k->c, "out of memory");
    if (r == 0) {
        say("Capturing cluster data...");
        for (size_t i = 0; i < ARRAY_LEN(cluster_files); i++)
            save_url(k, arena_printf(k->c->arena, "cluster/%s", cluster_files[i].file),
                     cluster_files[i].url);
        for (size_t i = 0; k->export_query && i < m.all.n; i++)
            capture_past_log(k, &m.all.items[i]);
        capture_intervals(k);
        pthread_join(m.thread, NULL);
    }
    for (size_t i = 0; i < m.all.n; i++) {
        if (r == 0)
            save_file(k, m.all.items[i].path, buf_str(&m.all.items[i].text));
        buf_free(&m.all.items[i].text);
    }
    vec_free(&m.all);
    arena_free(m.c.arena);
    return r;
}

static int read_time(struct cli *c, const char *flag, nsec_t *value)
{
    const char *text = flag_text(c, flag);
    return text && (duration_parse(str_of(text), value) < 0 || *value <= 0)
               ? fail(c, "Error parsing %s: %s: not a duration such as 30s", flag, text)
               : 0;
}

static int read_export_flags(struct capture *k)
{
    struct cli *c = k->c;
    const char *text = flag_text(c, "log-lookback");
    nsec_t lookback = 0;
    if (text && flag_on(c, "log-file-export"))
        return fail(
            c, "Error parsing inputs, -log-file-export and -log-lookback cannot be used together.");
    if (flag_on(c, "log-file-export"))
        k->export_query = "on_disk=true";
    else if (text)
        k->export_query =
            arena_printf(c->arena, "service_name=nomad&logs_since=%s", url_escape(c, text));
    return read_time(c, "log-lookback", &lookback);
}

static int open_archive(struct capture *k, const char *file)
{
    k->tar = archive_write_new();
    if (archive_write_add_filter_gzip(k->tar) == ARCHIVE_OK &&
        archive_write_set_format_pax_restricted(k->tar) == ARCHIVE_OK &&
        archive_write_open_filename(k->tar, file) == ARCHIVE_OK)
        return 0;
    return fail(k->c, "Error creating archive: %s", archive_error_string(k->tar));
}

static int run_debug(struct cli *c)
{
    char stamp[64];
    time_t now = time(NULL);
    struct tm tm;
    struct capture k = {
        .c = c, .dir = flag_text(c, "output"), .duration = 5 * NSEC_MIN, .interval = 30 * NSEC_SEC};
    strftime(stamp, sizeof(stamp), "nomad-debug-%Y-%m-%d-%H%M%SZ", gmtime_r(&now, &tm));
    k.name = stamp;
    const char *file = arena_printf(c->arena, "%s.tar.gz", stamp);
    int r = read_time(c, "duration", &k.duration);
    if (r == 0)
        r = read_time(c, "interval", &k.interval);
    if (r == 0)
        r = read_export_flags(&k);
    if (r == 0 && k.dir && mkdir(k.dir, 0700) < 0 && errno != EEXIST)
        r = fail(c, "Error creating output directory: %s: %s", k.dir, strerror(errno));
    if (r == 0 && !k.dir)
        r = open_archive(&k, file);
    if (r == 0)
        r = capture_all(&k);
    if (r == 0) {
        const char *index = arena_printf(c->arena, "[%s]\n", nonull(k.index.p));
        save_file(&k, "index.json", str_of(index));
    }
    if (r == 0 && k.tar && archive_write_close(k.tar) != ARCHIVE_OK)
        r = fail(c, "Error creating archive: %s: %s", file, nonull(archive_error_string(k.tar)));
    if (r == 0 && k.failed_writes)
        r = fail(c, "The capture is incomplete: %zu files could not be written", k.failed_writes);
    archive_write_free(k.tar);
    buf_free(&k.index);
    if (r == 0)
        say(k.dir ? "Created debug directory: %s/%s" : "Created debug archive: %s",
            k.dir ? k.dir : file, stamp);
    return r;
}

static const struct flag_def debug_flags[] = {
    {"duration", FLAG_TEXT, "<time>", "Duration of the capture (default 5m)"},
    {"interval", FLAG_TEXT, "<time>", "Interval between captures of the state (default 30s)"},
    {"log-level", FLAG_TEXT, "<level>", "Minimum log level (default TRACE)"},
    {"log-lookback", FLAG_TEXT, "<time>", "Include each agent's journal from this long ago"},
    {"log-file-export", FLAG_BOOL, NULL, "Include each agent's log_file"},
    {"max-nodes", FLAG_TEXT, "<n>", "Maximum number of clients, or 0 for no limit (default 10)"},
    {"node-id", FLAG_TEXT, "<nodes>", "Comma-separated names or ID prefixes of the clients"},
    {"node-class", FLAG_TEXT, "<class>", "Capture only clients of this node class"},
    {"server-id", FLAG_TEXT, "<servers>", "Comma-separated names of the servers to capture"},
    {"output", FLAG_TEXT, "<path>", "Write the files below this directory instead of an archive"},
    {NULL},
};

const struct cli_command operator_debug_commands[] = {
    {"operator debug", "", 0, 0, debug_flags, run_debug,
     .synopsis = "Collect logs and state for troubleshooting",
     .help = "Collects agent logs, metrics and the state of jobs, nodes and allocations in a "
             ".tar.gz file in the working directory. The archive may contain secrets, so review "
             "it before you share it.",
     .example = "nomad operator debug -duration=2m -log-lookback=1h"},
    {NULL},
};

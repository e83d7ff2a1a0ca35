// SPDX-License-Identifier: Apache-2.0
/* Identifies the caller of each audit event and writes the event to the configured sinks. */
#include <errno.h>
#include <pthread.h>
#include <sys/stat.h>
#include <systemd/sd-journal.h>

#include "agent/audit.h"
#include "agent/log_file.h"
#include "agent/parts.h"
#include "agent/token_owner.h"
#include "base/log.h"

struct sink {
    const struct audit_sink *c;
    struct log_file file;
    bool journal, enforced, failing;
};
struct agent_audit {
    struct http_auditor http;
    struct agent *a;
    pthread_mutex_t lock; /* Protects the sinks. */
    struct sink *sinks;
    size_t n;
};

static int write_to_journal(const struct http_event *e, const struct audit_caller *who,
                            const char *line)
{
    return sd_journal_send(
        "MESSAGE=%s", line, "PRIORITY=5", "SYSLOG_IDENTIFIER=nomad-audit", "NOMAD_STAGE=%s",
        e->complete ? "OperationComplete" : "OperationReceived", "NOMAD_OPERATION=%s", e->operation,
        "NOMAD_ENDPOINT=%s", e->endpoint, "NOMAD_METHOD=%s", nonull(e->method), "NOMAD_OBJECT=%s",
        nonull(e->object), "NOMAD_NAMESPACE=%s", nonull(e->ns), "NOMAD_ACCESSOR=%s",
        nonull(who->accessor), "NOMAD_ADDRESS=%s", nonull(who->address), "NOMAD_STATUS=%d",
        e->status, NULL);
}

/* Returns a negative errno if the event was not written. */
static int write_to_sink(struct sink *s, const struct http_event *e, const struct audit_caller *who,
                         struct buf *line)
{
    int r;
    if (s->journal) {
        line->p[line->n - 1] = '\0';
        r = write_to_journal(e, who, line->p);
        line->p[line->n - 1] = '\n';
    } else {
        r = log_file_write(&s->file, buf_str(line), now_wall());
    }
    if (r < 0 && !s->failing)
        log_error("audit", "sink \"%s\" cannot be written: %s", s->c->name, strerror(-r));
    s->failing = r < 0;
    return r;
}

struct audit_caller *audit_caller_new(struct arena *a, const struct rpc_origin *from)
{
    struct audit_caller *who = arena_new_of(a, struct audit_caller);
    if (!who)
        return NULL;
    const struct cgroup_tree cgroups = agent_cgroups();
    const struct net_owner *o = from->owner(from, &cgroups);
    who->address = arena_strdup(a, from->address);
    who->local = o && o->location == OWNER_LOCAL;
    if (who->local) {
        who->uid = o->uid;
        who->cgroup = arena_strdup(a, o->cgroup);
    }
    return who;
}

static struct audit_caller *find_caller(struct agent_audit *x, const struct http_event *e)
{
    struct audit_caller *who = audit_caller_new(e->arena, e->from);
    if (who && !isempty(e->token) && x->a->config->acl.enabled)
        token_owner_find(x->a, e->token, e->arena, &who->accessor, &who->name);
    return who;
}

static bool record_event(void *ctx, const struct http_event *e)
{
    struct agent_audit *x = ctx;
    cleanup_buf struct buf line = {0};
    bool written = true;
    struct audit_caller *who = e->auditor_data;
    if (!who && !e->complete)
        ((struct http_event *)(uintptr_t)e)->auditor_data = who = find_caller(x, e);
    if (audit_skips(&x->a->config->audit.filter, e))
        return true;
    if (who)
        audit_line(&line, e, who, now_wall());
    if (!who || line.failed)
        return false;
    pthread_mutex_lock(&x->lock);
    for (size_t i = 0; i < x->n; i++)
        if (write_to_sink(&x->sinks[i], e, who, &line) < 0 && x->sinks[i].enforced)
            written = false;
    pthread_mutex_unlock(&x->lock);
    return written;
}

/* ---- start ---- */

static int open_sink(struct agent *a, struct sink *s, const char *name, const struct audit_sink *c,
                     struct err *err)
{
    struct audit_sink *copy = arena_new_of(a->arena, struct audit_sink);
    if (!copy)
        return -ENOMEM;
    *copy = *c;
    copy->name = name;
    *s = (struct sink){.c = copy,
                       .journal = streq(c->type, "journal"),
                       .enforced = streq(c->delivery_guarantee, "enforced")};
    const char *path =
        isempty(c->path) ? arena_printf(a->arena, "%s/audit/", a->config->data_dir) : c->path;
    if (has_suffix(path, "/"))
        path = arena_printf(a->arena, "%saudit.log", path);
    if (!path)
        return -ENOMEM;
    s->file = (struct log_file){.path = path,
                                .mode = (mode_t)strtoul(c->mode, NULL, 8),
                                .max_bytes = c->rotate_bytes,
                                .max_files = c->rotate_max_files,
                                .max_age = c->rotate_duration,
                                .fd = -1};
    if (s->journal)
        return 0;
    if (isempty(c->path)) {
        const char *dir = arena_strndup(a->arena, path, (size_t)(strrchr(path, '/') - path));
        if (!dir || (mkdir(dir, 0700) < 0 && errno != EEXIST))
            return err_errno(err, -errno, "audit: sink \"%s\": %s", name, nonull(dir));
    }
    int r = log_file_write(&s->file, str_n("", 0), now_wall());
    return r < 0 ? err_errno(err, r, "audit: sink \"%s\": %s", name, path) : 0;
}

int agent_start_audit(struct agent *a, struct err *err)
{
    static const struct audit_sink usual = {.type = "file",
                                            .delivery_guarantee = "enforced",
                                            .mode = "0600",
                                            .rotate_duration = 24 * NSEC_HOUR};
    const struct omap *all = &a->config->audit.sink;
    int r = 0;
    if (!a->config->audit.enabled)
        return 0;
    struct agent_audit *x = a->audit = arena_new_of(a->arena, struct agent_audit);
    if (!x || !(x->sinks = arena_array(a->arena, struct sink, MAX(all->n, 1u))))
        return err_set(err, -ENOMEM, "out of memory");
    pthread_mutex_init(&x->lock, NULL);
    x->a = a;
    x->http = (struct http_auditor){x, record_event};
    for (size_t i = 0; r == 0 && i < all->n; i++)
        r = open_sink(a, &x->sinks[x->n++], all->items[i].key, all->items[i].value, err);
    if (r == 0 && all->n == 0)
        r = open_sink(a, &x->sinks[x->n++], "audit", &usual, err);
    return r;
}

const struct http_auditor *agent_auditor(const struct agent *a)
{
    return a->audit ? &a->audit->http : NULL;
}

void agent_reopen_audit(struct agent *a)
{
    struct agent_audit *x = a->audit;
    if (!x)
        return;
    pthread_mutex_lock(&x->lock);
    for (size_t i = 0; i < x->n; i++)
        log_file_close(&x->sinks[i].file);
    pthread_mutex_unlock(&x->lock);
}

void agent_stop_audit(struct agent *a)
{
    agent_reopen_audit(a);
}

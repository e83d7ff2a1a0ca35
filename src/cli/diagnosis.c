// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis.h"

enum { LOG_LINES = 5, LOG_TIMEOUT_MS = 3000 };

const char *job_diagnosis_path(struct cli *c, const char *ns, const char *job_id)
{
    return arena_printf(c->arena, "/v1/jobs/diagnosis?namespace=%s&job=%s",
                        url_escape(c, isempty(ns) ? "default" : ns), url_escape(c, job_id));
}

const struct diagnosis *try_job_diagnosis(struct cli *c, const char *ns, const char *job_id)
{
    if (isempty(job_id))
        return NULL;
    const struct objs list = api_try_list(c, &diagnosis_schema, job_diagnosis_path(c, ns, job_id));
    return list.n ? list.items[0] : NULL;
}

const char *diagnosis_headline(struct cli *c, const struct diagnosis *d)
{
    const char *color = d->health == DIAGNOSIS_FAILING    ? "[red]"
                        : d->health == DIAGNOSIS_DEGRADED ? "[yellow]"
                        : d->health == DIAGNOSIS_HEALTHY  ? "[green]"
                                                          : "";
    const char *health = colorize(c, arena_printf(c->arena, "[bold]%s%s[reset]", color,
                                                  enum_text(&diagnosis_health_texts, d->health)));
    const bool is_node = isempty(d->ns);
    return arena_printf(c->arena, "%s \"%s\" is %s: %s", is_node ? "Node" : "Job",
                        one_line(c->arena, nonull(is_node ? d->name : d->id)), health,
                        one_line(c->arena, nonull(d->summary)));
}

void append_last_log_lines(struct cli *c, struct buf *to, const struct uuid *alloc,
                           const char *task)
{
    static const char *const streams[] = {"stderr", "stdout"};
    cleanup_buf struct buf text = {0};
    const long timeout = c->timeout_ms;
    int r = 0;
    c->timeout_ms = LOG_TIMEOUT_MS; /* The node may be unreachable. */
    for (size_t i = 0; i < ARRAY_LEN(streams) && !text.n && r >= 0; i++) {
        const char *path = arena_printf(
            c->arena,
            "/v1/client/fs/logs/%s?task=%s&type=%s&plain=true&origin=end&offset=600&lines=%d",
            UUID_Z(alloc), url_escape(c, task), streams[i], LOG_LINES);
        if ((r = api_stream(c, path, to_buf, &text)))
            text.n = 0;
    }
    c->timeout_ms = timeout;
    for (const char *p = text.n ? text.p : "", *end; *p; p = end + (*end == '\n')) {
        end = strchrnul(p, '\n');
        buf_printf(to, "\n    | %s",
                   one_line(c->arena, arena_strndup(c->arena, p, (size_t)(end - p))));
    }
}

static void append_location(struct cli *c, struct buf *b, const struct cause *cause)
{
    struct strs parts = {0};
    if (!isempty(cause->job_id))
        strs_add(c->arena, &parts, arena_printf(c->arena, "run %s", cause->job_id));
    if (!uuid_is_zero(&cause->alloc_id))
        strs_add(c->arena, &parts,
                 arena_printf(c->arena, "allocation %s", id_short(c, &cause->alloc_id)));
    if (!isempty(cause->node_name) && cause->time)
        strs_add(c->arena, &parts, arena_printf(c->arena, "node %s", cause->node_name));
    if (parts.n)
        buf_printf(b, "\n  Where: %s", one_line(c->arena, strs_join(c->arena, &parts)));
    if (cause->time)
        buf_printf(b, "\n  When:  %s (%s)", time_text(c, cause->time), time_ago(c, cause->time));
}

const char *cause_details(struct cli *c, const struct cause *cause, bool with_logs)
{
    cleanup_buf struct buf b = {0}, log = {0};
    append_location(c, &b, cause);
    for (size_t i = 0; i < cause->evidence.n; i++)
        buf_printf(&b, "\n  - %s", one_line(c->arena, cause->evidence.items[i]));
    if (with_logs && cause->has_logs)
        append_last_log_lines(c, &log, &cause->alloc_id, nonull(cause->task));
    if (log.n)
        buf_printf(&b, "\n  Last log lines:%s", log.p);
    if (!isempty(cause->advice) && !cause->is_past)
        buf_printf(&b, "\n  %s", one_line(c->arena, cause->advice));
    if (!isempty(cause->command))
        buf_printf(&b, "\n  Next:  %s", one_line(c->arena, cause->command));
    return arena_strdup(c->arena, nonull(b.p));
}

const struct cause *diagnosis_headline_cause(const struct diagnosis *d)
{
    const struct cause *first = d->causes.n ? d->causes.items[0] : NULL;
    return first && !first->is_past && strstr(nonull(d->summary), nonull(first->summary)) ? first
                                                                                          : NULL;
}

const char *diagnosis_text(struct cli *c, const struct diagnosis *d, bool with_logs)
{
    const struct cause *first = diagnosis_headline_cause(d);
    return arena_printf(c->arena, "%s%s", diagnosis_headline(c, d),
                        first ? cause_details(c, first, with_logs) : "");
}

void say_diagnosis_section(struct cli *c, const struct diagnosis *d)
{
    if (d && !isempty(d->kind))
        say("%s\n%s", colorize(c, "\n[bold]Diagnosis[reset]"), diagnosis_text(c, d, false));
}

const struct diagnosis *find_job_problem(struct cli *c, const char *ns, const char *job_id,
                                         uint64_t version)
{
    const struct diagnosis *found = try_job_diagnosis(c, ns, job_id);
    for (size_t i = 0; found && i < found->causes.n; i++) {
        const struct cause *cause = found->causes.items[i];
        if (cause->is_past ||
            (!diagnosis_needs_attention(cause->health) &&
             !streq(cause->status, STATUS_CHECK_FAILING)) ||
            (version != UINT64_MAX && cause->job_version != version))
            continue;
        /* The version that is being replaced may have a worse problem. */
        struct diagnosis *d = arena_memdup(c->arena, found, sizeof(*found));
        d->causes = (struct objs){found->causes.items + i, 1};
        d->summary = cause->summary;
        return d;
    }
    return NULL;
}

void say_new_problem(struct cli *c, const struct diagnosis *d, const char **last)
{
    if (!d || streq(d->summary, *last))
        return;
    *last = d->summary;
    say("==> %s", diagnosis_text(c, d, true));
    fflush(stdout);
}

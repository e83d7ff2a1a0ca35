// SPDX-License-Identifier: Apache-2.0
#include "cli/job_children.h"

#include "calendar/tz.h"
#include "model/job_wait.h"
#include "rpc/messages_stub.h"

enum { SHOWN_MAX = 20 };

static const char *when_text(struct cli *c, nsec_t t)
{
    return arena_printf(c->arena, "%s (%s)", time_text(c, t), time_ago(c, t));
}

const char *launch_time_text(struct cli *c, const struct job *j, nsec_t t)
{
    cleanup_buf struct buf b = {0};
    const struct tz *zone;
    if (tz_load(c->arena, j->periodic->time_zone, &zone) < 0)
        return when_text(c, t);
    time_format_offset(&b, t, tz_at(zone, t / NSEC_SEC).offset);
    return arena_printf(c->arena, "%s (%s)", nonull(b.p), time_ago(c, t));
}

const char *next_launch_text(struct cli *c, const struct job *j)
{
    nsec_t at = job_next_launch(c->arena, j, now_wall());
    return at                      ? launch_time_text(c, j, at)
           : j->stop               ? "none (job stopped)"
           : !j->periodic->enabled ? "none (not enabled)"
                                   : "none";
}

static int by_age(const void *pa, const void *pb)
{
    const struct job_stub *a = *(void *const *)pa, *b = *(void *const *)pb;
    return (a->create_index < b->create_index) - (a->create_index > b->create_index);
}

int fetch_children(struct cli *c, const char *job_id, struct objs *ret)
{
    struct objs all;
    if (api_get_list(c, &job_stub_schema,
                     arena_printf(c->arena, "/v1/jobs?prefix=%s/", url_escape(c, job_id)), &all))
        return fail_api(c, "querying launched jobs");
    *ret = (struct objs){all.items, 0};
    OBJS_FOR (struct job_stub, j, all)
        if (streq(j->parent_id, job_id))
            ret->items[ret->n++] = j;
    if (ret->n > 1)
        qsort(ret->items, ret->n, sizeof(*ret->items), by_age);
    return 0;
}

static void print_section(struct cli *c, const char *title, const char *text)
{
    say("\n%s\n%s", colorize(c, arena_printf(c->arena, "[bold]%s[reset]", title)), text);
}

static void print_parameters(struct cli *c, const struct parameterized_config *p)
{
    struct table t = {{0}};
    table_row(&t, "Payload", p->payload);
    table_row(&t, "Required Metadata", strs_text(c, &p->meta_required, ", "));
    table_row(&t, "Optional Metadata", strs_text(c, &p->meta_optional, ", "));
    if (p->max_parallel)
        table_row(&t, "Max Parallel", number(c, p->max_parallel));
    print_section(c, "Parameterized Job", kv_format(c->arena, &t));
}

static const char *times_text(struct cli *c, int64_t n, const char *why, nsec_t last)
{
    return arena_printf(c->arena, "%lld%s%s%s", (long long)n, why, last ? ", last " : "",
                        last ? when_text(c, last) : "");
}

static void print_runs(struct cli *c, const struct run_record *r)
{
    struct table t = {{0}};
    table_row(&t, "Succeeded", times_text(c, r->succeeded, "", r->last_success));
    table_row(&t, "Failed", times_text(c, r->failed, "", r->last_failure));
    if (r->skipped)
        table_row(&t, "Skipped",
                  times_text(c, r->skipped, " because the previous run was still active",
                             r->last_skipped));
    if (r->missed)
        table_row(&t, "Missed", times_text(c, r->missed, " while there was no leader", 0));
    print_section(c, "Runs", kv_format(c->arena, &t));
    if (r->last_failure > r->last_success)
        say("%s", colorize(c, "[bold][red]The last run did not succeed.[reset]"));
}

static void add_child(struct cli *c, struct table *t, const struct job_stub *j)
{
    const struct job_summary s = j->summary ? *j->summary : (struct job_summary){0};
    struct group_summary sum = {0};
    for (size_t i = 0; i < s.summary.n; i++) {
        const struct group_summary *g = s.summary.items[i].value;
        sum.queued += g->queued;
        sum.running += g->starting + g->running;
        sum.complete += g->complete;
        sum.failed += g->failed + g->lost;
    }
    table_row(t, j->id, enum_text(&job_status_texts, j->status),
              j->status == JOB_DEAD ? enum_text(&run_outcome_texts, s.outcome) : NULL,
              time_ago(c, j->submit_time), number(c, sum.queued), number(c, sum.running),
              number(c, sum.complete), number(c, sum.failed));
}

static void print_child_table(struct cli *c, const struct job *j, const struct objs *children)
{
    struct table t = {{0}};
    size_t hidden = 0;
    table_head(&t, "ID|Status|Outcome|Launched|Queued|Running|Complete|Failed");
    for (size_t i = 0; i < children->n; i++) {
        const struct job_stub *child = children->items[i];
        if (i < SHOWN_MAX || child->status != JOB_DEAD || flag_on(c, "verbose"))
            add_child(c, &t, child);
        else
            hidden++;
    }
    print_section(c, job_awaits_dispatch(j) ? "Dispatched Jobs" : "Previously Launched Jobs",
                  table_format(c->arena, &t));
    if (hidden)
        say("and %zu older ones, which -verbose shows", hidden);
    say("\nLogs of the last run: nomad alloc logs -job %s", j->id);
}

static int by_queue_order(const void *pa, const void *pb)
{
    const struct job_stub *a = *(void *const *)pa, *b = *(void *const *)pb;
    return a->priority != b->priority ? (a->priority < b->priority ? 1 : -1) : by_age(pb, pa);
}

/* Prints the queued children, and removes them from the list. */
static void print_queue(struct cli *c, struct objs *children)
{
    const struct objs all = *children;
    struct objs queue = {0};
    struct table t = {{0}};
    children->n = 0;
    OBJS_FOR (struct job_stub, j, all) {
        if (j->summary && j->summary->wait && j->summary->wait->state == WAIT_QUEUED)
            objs_add(c->arena, &queue, j);
        else
            children->items[children->n++] = j;
    }
    if (!queue.n)
        return;
    const size_t shown = flag_on(c, "verbose") ? queue.n : MIN(queue.n, (size_t)SHOWN_MAX);
    qsort(queue.items, queue.n, sizeof(*queue.items), by_queue_order);
    table_head(&t, "Position|ID|Priority|Dispatched");
    for (size_t i = 0; i < shown; i++) {
        const struct job_stub *j = queue.items[i];
        table_row(&t, number(c, i + 1), j->id, number(c, j->priority), time_ago(c, j->submit_time));
    }
    print_section(c, "Queue", table_format(c->arena, &t));
    if (shown < queue.n)
        say("and %zu more, which -verbose shows", queue.n - shown);
}

int print_children(struct cli *c, const struct job *j)
{
    struct job_summary *s;
    struct objs children;
    struct table t = {{0}};
    bool dispatches = job_awaits_dispatch(j);
    if (api_get(c, &job_summary_schema,
                arena_printf(c->arena, "/v1/job/%s/summary", url_escape(c, j->id)), (void **)&s))
        return fail_api(c, "querying job summary");
    if (fetch_children(c, j->id, &children))
        return 1;
    if (dispatches)
        print_parameters(c, j->parameterized);
    if (s && s->children) {
        table_head(&t, "Pending|Running|Dead");
        table_row(&t, number(c, s->children->pending), number(c, s->children->running),
                  number(c, s->children->dead));
        print_section(c, dispatches ? "Parameterized Job Summary" : "Children Job Summary",
                      table_format(c->arena, &t));
    }
    if (s && s->runs)
        print_runs(c, s->runs);
    print_queue(c, &children);
    if (children.n)
        print_child_table(c, j, &children);
    else
        say("\nNo %s job found",
            dispatches ? "dispatched instances of parameterized" : "instances of periodic");
    return 0;
}

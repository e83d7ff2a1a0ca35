// SPDX-License-Identifier: Apache-2.0
/* Formats tables of jobs and allocations. */
#include "cli/internal.h"
#include "model/diagnosis.h"
#include "model/ending.h"
#include "rpc/messages_stub.h"

struct sort_offsets {
    size_t id, index; /* Offsets of the ID and the create index in an object. */
};

static int by_index_cb(const void *pa, const void *pb, void *ctx)
{
    const struct sort_offsets *at = ctx;
    const char *a = *(const char *const *)pa, *b = *(const char *const *)pb;
    uint64_t ia, ib;
    memcpy(&ia, a + at->index, sizeof(ia));
    memcpy(&ib, b + at->index, sizeof(ib));
    if (ia != ib)
        return ia < ib ? 1 : -1;
    return uuid_cmp((const struct uuid *)(a + at->id), (const struct uuid *)(b + at->id));
}

void sort_newest_first(struct objs *l, size_t id, size_t index)
{
    struct sort_offsets at = {id, index};
    if (l->n > 1)
        qsort_r(l->items, l->n, sizeof(*l->items), by_index_cb, &at);
}

bool alloc_stub_is_canary(const struct alloc_stub *a)
{
    return a->deployment_status && a->deployment_status->canary;
}

const char *alloc_role_text(bool is_canary)
{
    return is_canary ? "canary" : "regular";
}

/* Columns that Nomad lacks come last, because scripts count columns. */
enum work_end alloc_stub_end(const struct alloc_stub *a, const struct job *j)
{
    const struct allocation x = {.job = (struct job *)j,
                                 .task_group = a->task_group,
                                 .desired_status = a->desired_status,
                                 .client_status = a->client_status,
                                 .client_description = a->client_description,
                                 .task_states = a->task_states};
    return a->end ? (enum work_end)a->end : alloc_end(&x);
}

const char *alloc_table(struct cli *c, struct objs *stubs, bool shows_job)
{
    struct table t = {{0}};
    bool verbose = flag_on(c, "verbose"), has_canary = false;
    if (stubs->n == 0)
        return "No allocations placed";
    newest_first(stubs, struct alloc_stub);
    OBJS_FOR (const struct alloc_stub, a, *stubs)
        has_canary |= alloc_stub_is_canary(a);
    const char *columns =
        verbose ? "ID|Eval ID|Node ID|Node Name|Task Group|Version|Desired|Status|"
                  "Created|Modified"
                : "ID|Node ID|Task Group|Version|Desired|Status|Created|Modified|Node Name";
    table_head(&t, arena_printf(c->arena, "%s%s%s", columns, shows_job ? "|Job ID" : "",
                                has_canary ? "|Role" : ""));
    OBJS_FOR (struct alloc_stub, a, *stubs) {
        const char *desired = enum_text(&alloc_desired_texts, a->desired_status);
        const char *client = enum_text(&alloc_client_texts, a->client_status);
        if (verbose)
            table_cells(&t, id_short(c, &a->id), id_short(c, &a->eval_id), id_short(c, &a->node_id),
                        a->node_name, a->task_group, number(c, a->job_version), desired, client,
                        time_text(c, a->create_time), time_text(c, a->modify_time));
        else
            table_cells(&t, id_short(c, &a->id), id_short(c, &a->node_id), a->task_group,
                        number(c, a->job_version), desired, client, time_ago(c, a->create_time),
                        time_ago(c, a->modify_time), a->node_name);
        if (shows_job)
            table_cells(&t, a->job_id);
        if (has_canary)
            table_cells(&t, alloc_role_text(alloc_stub_is_canary(a)));
        table_end(&t);
    }
    return table_format(c->arena, &t);
}

const char *job_status_text(const struct cli *c, int32_t status, bool stop)
{
    const char *z = enum_text(&job_status_texts, status);
    return stop ? arena_printf(c->arena, "%s (stopped)", z) : z;
}

static int compare_job_with_diagnosis(const void *stub, const void *item)
{
    const struct job_stub *j = stub;
    const struct diagnosis *d = *(void *const *)item;
    return strcmp(nonull(j->ns), nonull(d->ns)) ?: strcmp(nonull(j->id), nonull(d->id));
}

/* The diagnoses are in the order of their namespaces and IDs. */
static const char *format_jobs(struct cli *c, const struct objs *stubs, struct objs diagnoses)
{
    struct table t = {{0}};
    bool all = streq(c->ns, "*");
    table_head(&t, arena_printf(c->arena, "ID|%sType|Priority|Status|Submit Date%s",
                                all ? "Namespace|" : "", diagnoses.n ? "|Health" : ""));
    OBJS_FOR (struct job_stub, j, *stubs) {
        table_cells(&t, j->id);
        if (all)
            table_cells(&t, j->ns);
        const char *type =
            arena_printf(c->arena, "%s%s%s", enum_text(&job_type_texts, j->type),
                         j->periodic ? "/periodic" : "", j->parameterized ? "/parameterized" : "");
        table_cells(&t, type, number(c, j->priority), job_status_text(c, j->status, j->stop),
                    time_text(c, j->submit_time));
        const struct diagnosis *const *d =
            diagnoses.n ? bsearch(j, diagnoses.items, diagnoses.n, sizeof(*diagnoses.items),
                                  compare_job_with_diagnosis)
                        : NULL;
        if (diagnoses.n)
            table_cells(&t, d ? enum_text(&diagnosis_health_texts, (*d)->health) : NULL);
        table_end(&t);
    }
    return table_format(c->arena, &t);
}

const char *job_table(struct cli *c, const struct objs *stubs)
{
    return format_jobs(c, stubs, (struct objs){0});
}

const char *job_health_table(struct cli *c, const struct objs *stubs)
{
    return format_jobs(
        c, stubs, api_try_list(c, &diagnosis_schema, "/v1/jobs/diagnosis?include_children=true"));
}

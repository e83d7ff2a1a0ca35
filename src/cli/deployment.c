// SPDX-License-Identifier: Apache-2.0
#include "cli/deployment.h"

#include "cli/diagnosis.h"
#include "model/multiregion.h"
#include "rpc/messages_stub.h"

#define UNHEALTHY_MAX 5

const char *deployment_description(const struct deployment *d)
{
    bool has_canaries = false, lacks_canaries = false;
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        has_canaries |= deployment_waits_for_promotion(s);
        lacks_canaries |= deployment_waits_for_promotion(s) && s->placed < s->desired_canaries;
    }
    if (has_canaries && !lacks_canaries && streq(d->status_description, DEPLOYMENT_NEEDS_CAPACITY))
        return DEPLOYMENT_NEEDS_CAPACITY ", and for the promotion of its canaries";
    return nonull(d->status_description);
}

const char *deployment_table(struct cli *c, const struct objs *deployments)
{
    struct table t = {{0}};
    if (!deployments->n)
        return "No deployments found";
    table_head(&t, "ID|Job ID|Job Version|Status|Description");
    OBJS_FOR (const struct deployment, d, *deployments)
        table_row(&t, id_short(c, &d->id), d->job_id, number(c, (int64_t)d->job_version),
                  enum_text(&deployment_status_texts, d->status), deployment_description(d));
    return table_format(c->arena, &t);
}

/* --- groups --- */

/* An optional column is shown if it applies to at least one group. */
struct columns {
    bool reverts, canaries, deadline;
};

static struct columns columns_of(const struct deployment *d)
{
    struct columns k = {0};
    for (size_t i = 0; i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        k.reverts |= s->auto_revert;
        k.canaries |= s->desired_canaries > 0;
        k.deadline |= s->progress_deadline != 0;
    }
    return k;
}

static void add_group(struct cli *c, struct table *t, struct columns k, const char *name,
                      const struct deployment_state *s)
{
    table_cells(t, name);
    if (k.reverts)
        table_cells(t, s->auto_revert ? "true" : "false");
    if (k.canaries)
        table_cells(t, !s->desired_canaries ? "N/A" : s->promoted ? "true" : "false");
    table_cells(t, number(c, s->desired_total));
    if (k.canaries)
        table_cells(t, number(c, s->desired_canaries));
    table_cells(t, number(c, s->placed), number(c, s->healthy), number(c, s->unhealthy));
    if (k.deadline)
        table_cells(t, time_text(c, s->require_progress_by));
    table_end(t);
}

static const char *groups_text(struct cli *c, const struct deployment *d)
{
    struct table t = {{0}};
    struct columns k = columns_of(d);
    table_head(&t,
               arena_printf(c->arena, "Task Group|%s%sDesired|%sPlaced|Healthy|Unhealthy%s",
                            k.reverts ? "Auto Revert|" : "", k.canaries ? "Promoted|" : "",
                            k.canaries ? "Canaries|" : "", k.deadline ? "|Progress Deadline" : ""));
    for (size_t i = 0; i < d->task_groups.n; i++)
        add_group(c, &t, k, d->task_groups.items[i].key, d->task_groups.items[i].value);
    return table_format(c->arena, &t);
}

/* --- unhealthy allocations --- */

/* Returns the task's last event message. "Not Restarting" is preceded by its cause. */
static const char *last_event_text(struct cli *c, const struct task_state *s)
{
    const struct task_event *last = s->events.n ? s->events.items[s->events.n - 1] : NULL;
    const struct task_event *before = s->events.n > 1 ? s->events.items[s->events.n - 2] : NULL;
    if (!last)
        return "";
    return before && streq(last->type, "Not Restarting")
               ? arena_printf(c->arena, "%s; %s", nonull(before->display_message),
                              nonull(last->display_message))
               : nonull(last->display_message);
}

/* Returns the name of the first failed task, or else of the first task. */
static const char *find_failed_task(struct cli *c, const struct alloc_stub *a,
                                    const char **ret_event)
{
    const char *name = NULL;
    *ret_event = "";
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *s = a->task_states.items[i].value;
        if (name && !s->failed)
            continue;
        name = a->task_states.items[i].key;
        *ret_event = one_line(c->arena, last_event_text(c, s));
        if (s->failed)
            break;
    }
    return name;
}

/* Lists the unhealthy allocations with their last log lines. Returns "" if there are none. */
static const char *unhealthy_text(struct cli *c, const struct deployment *d)
{
    struct objs allocs;
    struct buf b = {0};
    size_t n = 0;
    const char *path = arena_printf(c->arena, "/v1/deployment/allocations/%s", UUID_Z(&d->id));
    if (api_get_list(c, &alloc_stub_schema, path, &allocs))
        return "";
    OBJS_FOR (const struct alloc_stub, a, allocs) {
        const char *event, *task = find_failed_task(c, a, &event);
        if (!a->deployment_status || a->deployment_status->healthy != 0 || n++ >= UNHEALTHY_MAX)
            continue;
        buf_printf(&b, "\n%s on %s", id_short(c, &a->id), nonull(a->node_name));
        if (alloc_stub_is_canary(a))
            buf_addz(&b, " (canary)");
        if (!task)
            continue;
        buf_printf(&b, ", task \"%s\": %s", task, event);
        append_last_log_lines(c, &b, &a->id, task);
    }
    if (n > UNHEALTHY_MAX)
        buf_printf(&b, "\nand %zu more", n - UNHEALTHY_MAX);
    const char *text = b.n ? arena_strdup(c->arena, b.p) : "";
    buf_free(&b);
    return text;
}

/* --- other regions --- */

size_t deployment_regions(struct cli *c, const struct deployment *d, struct region_status **ret)
{
    const char *own_region = c->region, *id = url_escape(c, d->job_id), *ns = url_escape(c, d->ns);
    struct job *j;
    size_t n = 0;
    if (!d->multiregion ||
        api_get(c, &job_schema, arena_printf(c->arena, "/v1/job/%s?namespace=%s", id, ns),
                (void **)&j) ||
        !j || !j->multiregion)
        return 0;
    const char *path = arena_printf(c->arena, "/v1/job/%s/deployments?namespace=%s", id, ns);
    *ret = arena_array(c->arena, struct region_status, j->multiregion->regions.n);
    OBJS_FOR (const struct job_region, r, j->multiregion->regions) {
        struct region_status *s = &(*ret)[n++];
        struct objs theirs;
        *s = (struct region_status){r->name, NULL, "lacks this version"};
        c->region = r->name;
        if (api_get_list(c, &deployment_schema, path, &theirs))
            s->error = arena_strdup(c->arena, c->err.text);
        else
            s->d = multiregion_peer(&theirs, d);
    }
    c->region = own_region;
    return n;
}

static const char *regions_text(struct cli *c, const struct deployment *d)
{
    struct region_status *s;
    struct table t = {{0}};
    size_t n = deployment_regions(c, d, &s);
    if (!n)
        return "";
    table_head(&t, "Region|ID|Status");
    for (size_t i = 0; i < n; i++)
        table_row(&t, s[i].region, s[i].d ? id_short(c, &s[i].d->id) : NULL,
                  s[i].d ? enum_text(&deployment_status_texts, s[i].d->status) : s[i].error);
    return arena_printf(c->arena, "%s\n%s\n\n", colorize(c, "[bold]Multiregion Deployment[reset]"),
                        table_format(c->arena, &t));
}

/* --- complete output --- */

const char *deployment_detail(struct cli *c, const struct deployment *d)
{
    bool ended_ok = deployment_terminal(d) && d->status != DEPLOYMENT_FAILED;
    const char *unhealthy = ended_ok ? "" : unhealthy_text(c, d);
    return arena_printf(
        c->arena, "%s%s\n%s%s%s%s", regions_text(c, d), colorize(c, "[bold]Deployed[reset]"),
        groups_text(c, d), *unhealthy ? "\n\n" : "",
        *unhealthy ? colorize(c, "[bold]Unhealthy Allocations[reset]") : "", unhealthy);
}

const char *deployment_text(struct cli *c, const struct deployment *d)
{
    struct table t = {{0}};
    table_row(&t, "ID", id_short(c, &d->id));
    table_row(&t, "Job ID", d->job_id);
    table_row(&t, "Job Version", number(c, (int64_t)d->job_version));
    table_row(&t, "Status", enum_text(&deployment_status_texts, d->status));
    table_row(&t, "Description", deployment_description(d));
    return arena_printf(c->arena, "%s\n\n%s", kv_format(c->arena, &t), deployment_detail(c, d));
}

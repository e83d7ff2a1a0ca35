// SPDX-License-Identifier: Apache-2.0
/* Texts that several parts of `node drain` share. */
#include "cli/drain.h"

const char *drain_job_text(struct cli *c, const char *ns, const char *job_id)
{
    const char *job = arena_printf(c->arena, "job \"%s\"", one_line(c->arena, nonull(job_id)));
    return isempty(ns) || streq(ns, "default")
               ? job
               : arena_printf(c->arena, "%s in namespace \"%s\"", job, one_line(c->arena, ns));
}

const char *drain_group_text(struct cli *c, const char *ns, const char *job_id, const char *group)
{
    return arena_printf(c->arena, "group \"%s\" of %s", one_line(c->arena, nonull(group)),
                        drain_job_text(c, ns, job_id));
}

const char *drain_job_suffix(struct cli *c, const struct allocation *a)
{
    return isempty(a->job_id)
               ? ""
               : arena_printf(c->arena, " (%s)", drain_job_text(c, a->ns, a->job_id));
}

/* Older servers keep the reasons only in the evaluation that has created the blocked one. */
struct omap drain_placement_failures(struct cli *c, const struct evaluation *blocked)
{
    struct evaluation *e = NULL;
    const char *path = arena_printf(c->arena, "/v1/evaluation/%s", UUID_Z(&blocked->previous_eval));
    if (blocked->failed_tg_allocs.n || api_get(c, &evaluation_schema, path, (void **)&e) || !e)
        return blocked->failed_tg_allocs;
    return e->failed_tg_allocs;
}

// SPDX-License-Identifier: Apache-2.0
/* Validates the periodic, parameterized, schedule and action blocks. */
#include "jobspec/validate.h"
#include "model/job_wait.h"
#include "model/launch.h"

static void validate_parameters(struct findings *f, const struct parameterized_config *p)
{
    if (!streq(p->payload, "optional") && !streq(p->payload, "required") &&
        !streq(p->payload, "forbidden"))
        find(f, "Unknown payload requirement: \"%s\" (optional, required or forbidden)",
             nonull(p->payload));
    cleanup_map struct map optional = {0};
    for (size_t i = 0; i < p->meta_optional.n; i++)
        first_named(f, &optional, p->meta_optional.items[i], i);
    for (size_t i = 0; i < p->meta_required.n; i++)
        if (map_get(&optional, str_of(nonull(p->meta_required.items[i]))))
            find(f, "Required and optional meta keys should be disjoint: \"%s\" is in both",
                 p->meta_required.items[i]);
}

void validate_launches(struct findings *f, const struct job *j)
{
    struct timetable t;
    struct err err;
    if (j->type != JOB_BATCH && j->type != JOB_SYSBATCH && (j->periodic || j->parameterized))
        find(f, "%s can only be used with \"batch\" or \"sysbatch\" scheduler",
             j->periodic ? "Periodic" : "Parameterized job");
    if (j->periodic && j->periodic->enabled &&
        periodic_timetable(f->arena, j->periodic, &t, &err) < 0)
        find(f, "periodic: %s", err.text);
    if (j->parameterized)
        validate_parameters(f, j->parameterized);
    if (j->periodic && j->parameterized && j->parameterized->max_parallel)
        find(f, "parameterized.max_parallel cannot be used with a periodic block, whose dispatches "
                "never end");
    if (j->depends_on.n && j->type != JOB_BATCH && j->type != JOB_SYSBATCH)
        find(f, "depends_on can only be used with \"batch\" or \"sysbatch\" scheduler");
    if (j->depends_on.n && job_is_template(j))
        find(f, "depends_on cannot be used in a periodic or parameterized job; use `nomad job "
                "dispatch -depends-on`");
    if (j->depends_on.n > JOB_DEPENDENCIES_MAX)
        find(f, "depends_on has too many jobs (the limit is %d)", JOB_DEPENDENCIES_MAX);
}

void validate_schedule(struct findings *f, const struct task *t)
{
    enum { SCHEDULE_STEPS = 10000 }; /* A time zone is loaded and a calendar searched. */
    struct err err;
    nsec_t until;
    if (t->schedule && findings_charge(f, SCHEDULE_STEPS) &&
        schedule_is_open(f->arena, t->schedule, 0, &until, &err) < 0)
        find(f, "schedule: %s", err.text);
}

/* These are only warnings, because version 0.1.0 accepted such jobs. */
void warn_actions(struct findings *f, const struct task *t)
{
    cleanup_map struct map seen = {0};
    for (size_t i = 0; i < t->actions.n; i++) {
        const struct action *x = t->actions.items[i];
        if (isempty(x->command) || first_named(f, &seen, x->name, i) != i)
            find(f, "action \"%s\" of task \"%s\" cannot be run: %s", nonull(x->name),
                 nonull(t->name),
                 isempty(x->command) ? "it has no command" : "another has its name");
    }
}

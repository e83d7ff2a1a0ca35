// SPDX-License-Identifier: Apache-2.0
/* The job's own rules. Limits are Nomad's; each text says what to write instead where that is
 * known. */
#include "jobspec/validate.h"

#include <errno.h>

#include "model/multiregion.h"

static void validate_identity(struct findings *f, const struct job *j)
{
    if (isempty(j->id))
        find(f, "Missing job ID");
    else if (strchr(j->id, ' '))
        find(f, "Job ID contains a space");
    validate_name(f, "Job ID", j->id);
    validate_name(f, "Job name", j->name);
    if (strlen(nonull(j->id)) > 255)
        find(f, "Job ID is longer than 255 bytes");
    if (isempty(j->name))
        find(f, "Missing job name");
    if (isempty(j->region))
        find(f, "Missing job region");
    if (isempty(j->ns))
        find(f, "Job must be in a namespace");
    if (j->datacenters.n == 0)
        find(f, "Missing job datacenters");
    for (size_t i = 0; i < j->datacenters.n; i++)
        if (isempty(j->datacenters.items[i]))
            find(f, "Job datacenter must be non-empty string");
    if (j->type == JOB_CORE)
        find(f, "Invalid job type: \"_core\"");
}

static void validate_regions(struct findings *f, const struct multiregion *m)
{
    cleanup_map struct map seen = {0};
    const char *on_failure = m->strategy ? m->strategy->on_failure : NULL;
    if (!m->regions.n)
        find(f, "multiregion needs a region block");
    if (!isempty(on_failure) && !streq(on_failure, "fail_all") && !streq(on_failure, "fail_local"))
        find(f, "multiregion: on_failure is \"fail_all\", \"fail_local\" or empty, not \"%s\"",
             on_failure);
    for (size_t i = 0; i < m->regions.n; i++) {
        const char *name = multiregion_name(m, i);
        if (isempty(name))
            find(f, "multiregion: region %zu has no name", i + 1);
        else if (first_named(f, &seen, name, i) != i)
            find(f, "multiregion: region \"%s\" is listed twice", name);
    }
}

int job_check_priority(struct arena *a, const struct job *j, int64_t max, struct strs *ret_errors)
{
    if (j->priority >= 1 && j->priority <= max)
        return 0;
    const char *text = arena_printf(a, "Job priority must be between [1, %lld], found %lld",
                                    (long long)max, (long long)j->priority);
    return text ? strs_add(a, ret_errors, text) : -ENOMEM;
}

int job_validate(struct arena *a, const struct job *j, struct strs *ret_errors)
{
    static const struct budget_limits limits = {"validating the job", .steps = 20000000};
    cleanup_with(findings_free) struct findings f = {.arena = a,
                                                     .budget = budget_make(limits, NULL)};
    cleanup_map struct map seen = {0};
    validate_identity(&f, j);
    validate_launches(&f, j);
    if (j->multiregion)
        validate_regions(&f, j->multiregion);
    if (j->task_groups.n == 0)
        find(&f, "Missing job task groups");
    const uint64_t steps_before = f.budget.steps;
    validate_constraints(&f, &j->constraints, false);
    validate_affinities(&f, j, &j->affinities);
    /* The scheduler compiles the job's rules again for each further group. */
    if (j->task_groups.n > 1 && !f.budget.state)
        (void)findings_charge(&f, (f.budget.steps - steps_before) * (j->task_groups.n - 1));
    validate_spreads(&f, j, &j->spreads);
    for (size_t i = 0; i < j->task_groups.n; i++) {
        const struct task_group *g = j->task_groups.items[i];
        size_t first = first_named(&f, &seen, g->name, i);
        if (first != i)
            find(&f, "Job task group %zu redefines '%s' from group %zu", i + 1, nonull(g->name),
                 first + 1);
        findings_enter_group(&f, g, arena_printf(a, "Task group %.256s", nonull(g->name)));
        validate_group(&f, j, g);
        f.where = NULL;
    }
    if (f.texts.n == 0) /* most rules above say more */
        validate_numbers(&f, j);
    if (f.no_memory)
        return -ENOMEM;
    *ret_errors = f.texts;
    return 0;
}

static const char *list_text(struct arena *a, const struct strs *l, const char *head,
                             const char *bullet)
{
    cleanup_buf struct buf b = {0};
    if (l->n == 0)
        return NULL;
    buf_printf(&b, head, l->n, l->n > 1 ? "s" : "");
    for (size_t i = 0; i < l->n; i++)
        buf_printf(&b, "%s%s\n", bullet, l->items[i]);
    return b.failed ? NULL : arena_str(a, buf_str(&b));
}

const char *job_errors_text(struct arena *a, const struct strs *errors)
{
    return list_text(a, errors, "%zu error%s occurred:\n", "\t* ");
}

const char *job_errors_summary(struct arena *a, const struct strs *errors)
{
    enum { LIST_BYTES_MAX = ERR_TEXT_MAX - 160 }; /* The caller adds its own context. */
    cleanup_buf struct buf b = {0};
    size_t n = 0;
    for (; n < errors->n && (!n || b.n + strlen(errors->items[n]) < LIST_BYTES_MAX); n++)
        buf_printf(&b, "\t* %s\n", errors->items[n]);
    if (n == errors->n)
        return job_errors_text(a, errors);
    return arena_printf(
        a, "%zu errors occurred:\n%s\t* and %zu more, which `nomad job validate` lists\n",
        errors->n, nonull(b.p), errors->n - n);
}

const char *job_warnings_text(struct arena *a, const struct strs *warnings)
{
    return list_text(a, warnings, "%zu warning%s:\n\n", "* ");
}

const char *job_warnings_add(struct arena *a, const char *text, const char *warning)
{
    char *rest = NULL;
    unsigned long n = isempty(text) ? 0 : strtoul(text, &rest, 10);
    const char *list = n ? strstr(rest, ":\n\n* ") : NULL;
    if (isempty(text))
        return job_warnings_text(a, &(struct strs){&warning, 1});
    if (!list || !has_prefix(rest, " warning"))
        return arena_printf(a, "%s\n* %s\n", text, warning);
    return arena_printf(a, "%lu warnings%s* %s\n", n + 1, list, warning);
}

static void warn_task(struct findings *f, const struct task *t)
{
    warn_identities(f, t);
    warn_vault(f, t);
    warn_secrets(f, t);
    warn_actions(f, t);
    if (t->leader && t->lifecycle && !t->lifecycle->sidecar &&
        streq(t->lifecycle->hook, "prestart"))
        find(f,
             "the prestart task \"%s\" is the leader, so its end stops the main tasks before "
             "they have started",
             nonull(t->name));
    if (t->resources && t->resources->networks.n)
        find(f,
             "network in the resources of task \"%s\" is the form of before Nomad 0.12: write it "
             "in the group",
             nonull(t->name));
}

/* Nomad refuses both cases, but earlier releases have accepted such jobs. */
static void warn_disconnect(struct findings *f, const struct task_group *g)
{
    static const char *choices[] = {"best_score", "longest_running", "keep_original",
                                    "keep_replacement"};
    const struct disconnect_strategy *d = g->disconnect;
    if (d && !isempty(d->reconcile) &&
        !strs_has(&(struct strs){choices, ARRAY_LEN(choices)}, d->reconcile))
        find(f,
             "reconcile \"%.64s\" is unknown and acts as best_score: the other values are "
             "longest_running, keep_original and keep_replacement",
             d->reconcile);
    if (d ? d->lost_after > 0 && d->stop_on_client_after > 0
          : g->max_client_disconnect > 0 && g->stop_after_client_disconnect > 0)
        find(f, "with lost_after, the replacement does not wait for stop_on_client_after, so both "
                "instances may run at once; Nomad refuses this combination");
}

static void warn_group(struct findings *f, const struct job *j, const struct task_group *g)
{
    warn_disconnect(f, g);
    warn_services(f, g, NULL);
    warn_ignored_fields(f, j, g);
    warn_csi_volumes(f, j, g);
    if (g->max_run_duration != INT_UNSET && !group_max_run(j, g))
        find(f, "max_run_duration has an effect only in batch and sysbatch jobs, and above zero");
    OBJS_FOR (struct network_resource, n, g->networks)
        if (n->cni && !has_prefix(n->mode, "cni/"))
            find(f, "the cni block of a network has an effect only with mode \"cni/<name>\"");
    OBJS_FOR (struct task, t, g->tasks) {
        warn_services(f, g, t);
        warn_templates(f, g, t);
        warn_task(f, t);
    }
}

int job_warnings(struct arena *a, const struct job *j, struct strs *ret_warnings)
{
    cleanup_with(findings_free) struct findings f = {.arena = a};
    if (j->all_at_once)
        find(&f, "all_at_once is not acted upon yet: what fits is placed");
    OBJS_FOR (struct task_group, g, j->task_groups) {
        findings_enter_group(&f, g, arena_printf(a, "Group \"%.256s\"", nonull(g->name)));
        warn_group(&f, j, g);
    }
    if (f.no_memory)
        return -ENOMEM;
    *ret_warnings = f.texts;
    return 0;
}

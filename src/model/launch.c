// SPDX-License-Identifier: Apache-2.0
#include "model/launch.h"

#include <errno.h>

#include "base/date.h"
#include "base/hash.h"
#include "model/job_wait.h"
#include "model/migration.h"

int periodic_timetable(struct arena *a, const struct periodic_config *p, struct timetable *ret,
                       struct err *err)
{
    if (!isempty(p->spec_type) && !streq(p->spec_type, "cron"))
        return err_set(err, -EINVAL, "Unknown periodic specification type \"%s\"", p->spec_type);
    if (isempty(p->spec) == !p->specs.n)
        return err_set(err, -EINVAL, "%s",
                       p->specs.n ? "Only cron or crons may be used"
                                  : "Must specify a spec: crons = [\"0 3 * * *\"]");
    return timetable_load(a, p->specs.n ? p->specs.items : &p->spec, MAX(p->specs.n, (size_t)1),
                          p->time_zone, ret, err);
}

nsec_t job_next_launch(struct arena *a, const struct job *j, nsec_t now)
{
    struct timetable t;
    if (!job_launches_periodically(j) || periodic_timetable(a, j->periodic, &t, NULL) < 0)
        return 0;
    int64_t next = timetable_next(&t, now / NSEC_SEC);
    return next == CRON_NEVER ? 0 : next * NSEC_SEC;
}

static bool has_two_words(const char *text)
{
    int n = 0;
    for (const char *p = nonull(text); *p; p++)
        n += *p != ' ' && (p[1] == ' ' || !p[1]);
    return n == 2;
}

int schedule_is_open(struct arena *a, const struct task_schedule *s, nsec_t now, nsec_t *ret_until,
                     struct err *err)
{
    const struct schedule_cron *c = s->cron;
    struct timetable both;
    if (!c)
        return err_set(err, -EINVAL, "must specify cron block");
    if (!has_two_words(c->end))
        return err_set(err, -EINVAL, "cron.end must contain 2 fields: minute and hour");
    const char *texts[] = {c->start, arena_printf(a, "%s * * *", c->end)};
    int r = timetable_load(a, texts, 2, isempty(c->time_zone) ? "Local" : c->time_zone, &both, err);
    if (r < 0)
        return r;
    /* The schedule ends once a day, unless a daylight saving change skips that time. */
    const struct timetable starts = {&both.crons[0], 1, both.zone},
                           ends = {&both.crons[1], 1, both.zone};
    int64_t at = now / NSEC_SEC, ended = timetable_last(&ends, at - 2 * DAY_SECONDS, at),
            next = timetable_next(&both, at);
    *ret_until = next == CRON_NEVER ? INT64_MAX : next * NSEC_SEC;
    return timetable_next(&starts, ended - 1) <= at;
}

static bool add_keys(struct map *set, const struct strs *keys)
{
    for (size_t i = 0; i < keys->n; i++)
        if (map_put(set, str_of(nonull(keys->items[i])), set, NULL) < 0)
            return false;
    return true;
}

static int check_meta(const struct parameterized_config *p, const struct smap *meta,
                      struct err *err)
{
    cleanup_buf struct buf keys = {0};
    cleanup_map struct map permitted = {0};
    if (!add_keys(&permitted, &p->meta_required) || !add_keys(&permitted, &p->meta_optional))
        return err_set(err, -EINVAL, "out of memory");
    for (size_t i = 0; i < meta->n; i++)
        if (!map_get(&permitted, str_of(meta->items[i].key)))
            buf_printf(&keys, " %s", meta->items[i].key);
    if (keys.n)
        return err_set(err, -EINVAL, "Dispatch request included unpermitted metadata keys: [%s]",
                       keys.p + 1);
    for (size_t i = 0; i < p->meta_required.n; i++)
        if (!smap_get(meta, p->meta_required.items[i]))
            buf_printf(&keys, " %s", p->meta_required.items[i]);
    if (keys.n)
        return err_set(err, -EINVAL, "Dispatch did not provide required meta keys: [%s]",
                       keys.p + 1);
    return keys.failed ? err_set(err, -EINVAL, "out of memory") : 0;
}

int dispatch_check(const struct job *j, const struct dispatch *d, struct err *err)
{
    if (!job_awaits_dispatch(j))
        return err_set(err, -EINVAL, "Specified job \"%s\" is not a parameterized job", j->id);
    if (j->stop)
        return err_set(err, -EINVAL, "Specified job \"%s\" is stopped", j->id);
    if (!d->payload.n && streq(j->parameterized->payload, "required"))
        return err_set(err, -EINVAL, "Payload is not provided but required by parameterized job");
    if (d->payload.n && streq(j->parameterized->payload, "forbidden"))
        return err_set(err, -EINVAL, "Payload provided but forbidden by parameterized job");
    if (d->payload.n > PAYLOAD_MAX)
        return err_set(err, -EINVAL, "Payload exceeds maximum size; %zu > %d", d->payload.n,
                       PAYLOAD_MAX);
    if (d->count && j->type != JOB_BATCH)
        return err_set(err, -EINVAL, "Only a batch job can be dispatched with a count");
    if (d->depends_on.n && j->periodic)
        return err_set(err, -EINVAL, "A periodic job cannot depend on other jobs");
    if (d->depends_on.n > JOB_DEPENDENCIES_MAX)
        return err_set(err, -EINVAL, "A job can depend on at most %d others", JOB_DEPENDENCIES_MAX);
    return check_meta(j->parameterized, &d->meta, err);
}

struct job *job_child(struct arena *a, const struct job *parent, const char *id,
                      const struct dispatch *d)
{
    struct job *j = model_copy(&job_schema, a, parent);
    if (!j)
        return NULL;
    j->parent_id = j->id;
    j->id = j->name = id;
    j->version = 0;
    j->stable = false;
    j->multiregion = NULL;
    if (!d) {
        j->periodic = NULL;
        return j;
    }
    j->dispatched = true;
    j->payload = d->payload;
    j->depends_on = d->depends_on;
    j->idempotency_token = d->token;
    j->priority = d->priority ? d->priority : j->priority;
    OBJS_FOR (struct task_group, g, j->task_groups)
        g->count = d->count ? d->count : g->count;
    for (size_t i = 0; i < d->meta.n; i++)
        if (smap_push(a, &j->meta, d->meta.items[i].key, d->meta.items[i].value) < 0)
            return NULL;
    return map_sort(a, &j->meta) < 0 ? NULL : j;
}

enum run_outcome outcome_of(int32_t desired, int32_t client, const char *client_description)
{
    if (client == ALLOC_FAILED || client == ALLOC_LOST)
        return RUN_FAILED;
    if (streq(client_description, ALLOC_TIMED_OUT))
        return RUN_TIMED_OUT;
    return desired == ALLOC_RUN ? RUN_COMPLETE : RUN_STOPPED;
}

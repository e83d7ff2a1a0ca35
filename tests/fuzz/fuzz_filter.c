// SPDX-License-Identifier: Apache-2.0
/* Fuzzes filter expressions. The negation of an accepted expression must give the opposite result,
 * and a refused one must have an error message. */
#include "filter/filter.h"
#include "model/job.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { FUZZ_STEPS = 200000 }; /* The full budget would slow the search down. */

static struct filter *parse_filter(struct arena *a, struct str text, struct budget *budget)
{
    struct err err = {{0}};
    struct filter *f = NULL;
    if (filter_parse(a, text, budget, &f, &err) == 0 && filter_check(f, &job_schema, &err) == 0)
        return f;
    if (!*err.text)
        abort();
    return filter_free(f);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct job *j = model_new(&job_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct str text = str_n((const char *)data, size);
    struct budget budget = filter_budget();
    budget_step(&budget, FILTER_STEPS - FUZZ_STEPS);
    struct filter *f = parse_filter(a, text, &budget);
    if (!f)
        return 0;
    j->id = "web";
    g->name = "a";
    smap_set(a, &j->meta, "a.b", "c");
    strs_add(a, &j->datacenters, "dc1");
    strs_add(a, &j->datacenters, "dc2");
    objs_add(a, &j->task_groups, g);
    const char *opposite = arena_printf(a, "not (" STR_FMT ")", STR_ARG(text));
    struct filter *other =
        memchr(text.p, 0, text.n) ? NULL : parse_filter(a, str_of(opposite), &budget);
    int yes = filter_matches(f, &job_schema, j);
    if (other && yes >= 0 && filter_matches(other, &job_schema, j) == yes)
        abort();
    filter_free(other);
    filter_free(f);
    return 0;
}

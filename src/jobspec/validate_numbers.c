// SPDX-License-Identifier: Apache-2.0
/* Every number of a job, whatever field it is in: none is negative without a meaning, and none is
 * so large that sums of it, or a time as far ahead, could overflow. */
#include "jobspec/validate.h"

#define NUMBER_MAX (INT64_C(1) << 40)
#define DURATION_MAX (100 * 365 * 24 * NSEC_HOUR)

/* Where less than nothing means something. */
static const struct {
    const struct schema *schema;
    const char *field;
    int64_t least;
} signed_fields[] = {
    {&affinity_schema, "Weight", -100},     /* a dislike */
    {&resources_schema, "MemoryMaxMB", -1}, /* no limit */
    {&port_schema, "To", -1},               /* as on the host */
};

static int64_t least_of(const struct schema *s, const struct field *f)
{
    for (size_t i = 0; i < ARRAY_LEN(signed_fields); i++)
        if (signed_fields[i].schema == s && streq(signed_fields[i].field, f->name))
            return signed_fields[i].least;
    return 0;
}

/* The way from the job to a field, as a chain through the C stack. */
struct path {
    const struct path *above;
    const struct field *field;
    const void *obj; /* The field's block on the way; NULL at the end. */
};

/* As the job file has it: "group app: task main: kill_timeout". */
static void add_path(struct buf *b, const struct path *p)
{
    const struct field *label = p->obj ? &p->field->sub->fields[0] : NULL;
    const char *called = "";
    if (p->above) {
        add_path(b, p->above);
        buf_addz(b, ": ");
    }
    if (label && label->type == FT_STR && label->flags & FF_LABEL)
        called = nonull(*(const char *const *)field_ptr(label, p->obj));
    buf_printf(b, "%s%s%s", nonull(p->field->hcl ? p->field->hcl : p->field->name),
               *called ? " " : "", called);
}

static void check(struct findings *f, const struct schema *s, const struct path *path,
                  int64_t value)
{
    const struct field *field = path->field;
    int64_t max = field->type == FT_DUR ? DURATION_MAX : NUMBER_MAX;
    cleanup_buf struct buf where = {0};
    if ((value == INT_UNSET && field->flags & FF_OPT) ||
        (value >= least_of(s, field) && value <= max) || findings_are_full(f))
        return;
    add_path(&where, path);
    if (value > max)
        find(f, "%s is out of any range: %lld is more than %lld", nonull(where.p), (long long)value,
             (long long)max);
    else
        find(f, "%s can't be negative: %lld", nonull(where.p), (long long)value);
}

static void check_object(struct findings *f, const struct schema *s, const void *obj,
                         const struct path *above)
{
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct field *field = &s->fields[i];
        const void *p = field_ptr(field, obj);
        if (field->change == CHG_NONE && !field->hcl) /* the servers' own */
            continue;
        if (field->type == FT_INT || field->type == FT_DUR) {
            check(f, s, &(struct path){above, field, NULL}, *(const int64_t *)p);
        } else if (field->type == FT_OBJ && *(void *const *)p) {
            const void *sub = *(void *const *)p;
            check_object(f, field->sub, sub, &(struct path){above, field, sub});
        } else if (field->type == FT_OBJS) {
            OBJS_FOR (const void, sub, *(const struct objs *)p)
                check_object(f, field->sub, sub, &(struct path){above, field, sub});
        }
    }
}

void validate_numbers(struct findings *f, const struct job *j)
{
    check_object(f, &job_schema, j, NULL);
}

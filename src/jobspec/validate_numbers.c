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

/* As the job file has it: "group app: task main: kill_timeout". */
static const char *path_of(struct findings *f, const char *above, const struct field *field,
                           const void *obj)
{
    const struct field *label = field->sub ? &field->sub->fields[0] : NULL;
    const char *name = nonull(field->hcl ? field->hcl : field->name), *called = "";
    if (obj && label->type == FT_STR && label->flags & FF_LABEL)
        called = nonull(*(const char *const *)field_ptr(label, obj));
    return nonull(arena_printf(f->arena, "%s%s%s%s%s", above, *above ? ": " : "", name,
                               *called ? " " : "", called));
}

static void check(struct findings *f, const struct schema *s, const struct field *field,
                  int64_t value, const char *above)
{
    int64_t max = field->type == FT_DUR ? DURATION_MAX : NUMBER_MAX;
    if (value == INT_UNSET && field->flags & FF_OPT)
        return;
    if (value < least_of(s, field))
        find(f, "%s can't be negative: %lld", path_of(f, above, field, NULL), (long long)value);
    else if (value > max)
        find(f, "%s is out of any range: %lld is more than %lld", path_of(f, above, field, NULL),
             (long long)value, (long long)max);
}

void validate_numbers(struct findings *f, const struct schema *s, const void *obj, const char *path)
{
    for (size_t i = 0; i < s->n_fields; i++) {
        const struct field *field = &s->fields[i];
        const void *p = field_ptr(field, obj);
        if (field->change == CHG_NONE) /* the servers' own */
            continue;
        if (field->type == FT_INT || field->type == FT_DUR) {
            check(f, s, field, *(const int64_t *)p, path);
        } else if (field->type == FT_OBJ && *(void *const *)p) {
            const void *sub = *(void *const *)p;
            validate_numbers(f, field->sub, sub, path_of(f, path, field, sub));
        } else if (field->type == FT_OBJS) {
            OBJS_FOR (const void, sub, *(const struct objs *)p)
                validate_numbers(f, field->sub, sub, path_of(f, path, field, sub));
        }
    }
}

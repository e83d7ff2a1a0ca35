// SPDX-License-Identifier: Apache-2.0
/* Implements `alloc checks` and the health check section of `alloc status`. */
#include "cli/verbs.h"

static int64_t number_of(struct val check, const char *key)
{
    const struct val *v = val_get(check, str_of(key));
    return v && val_is_number(*v) ? (int64_t)val_as_double(*v) : 0;
}

/* The checks of a group service belong to no task. */
static const char *task_of(struct val check)
{
    const char *task = val_text_at(check, "Task");
    return *task ? task : "(group)";
}

static int by_name(const void *a, const void *b)
{
    struct val one = ((const struct val_entry *)a)->value,
               two = ((const struct val_entry *)b)->value;
    int r = strcmp(val_text_at(one, "Service"), val_text_at(two, "Service"));
    return r ? r : strcmp(val_text_at(one, "Check"), val_text_at(two, "Check"));
}

/* Fetches the check results. The API orders them by ID, so they are sorted by name for display. */
static int read_checks(struct cli *c, const struct uuid *id, struct val *ret)
{
    const char *path = arena_printf(c->arena, "/v1/client/allocation/%s/checks", UUID_Z(id));
    int r = api_value(c, path, ret);
    if (!r && !flag_on(c, "json") && ret->type == VAL_MAP)
        qsort(ret->map.entries, ret->map.n, sizeof(*ret->map.entries), by_name);
    return r;
}

bool alloc_checks_pass(struct cli *c, const struct uuid *id)
{
    struct val all;
    const int r = read_checks(c, id, &all);
    if (r)
        return r == 403 || r == 404;
    for (size_t i = 0; all.type == VAL_MAP && i < all.map.n; i++) {
        const struct val k = all.map.entries[i].value;
        if (!streq(val_text_at(k, "Mode"), "readiness") &&
            !streq(val_text_at(k, "Status"), "success"))
            return false;
    }
    return true;
}

void alloc_checks_summary(struct cli *c, const struct allocation *a)
{
    struct table t = {{0}};
    struct val all;
    if (read_checks(c, &a->id, &all) || all.type != VAL_MAP || all.map.n == 0)
        return;
    table_head(&t, "Service|Task|Name|Mode|Status");
    for (size_t i = 0; i < all.map.n; i++) {
        struct val k = all.map.entries[i].value;
        table_row(&t, val_text_at(k, "Service"), task_of(k), val_text_at(k, "Check"),
                  val_text_at(k, "Mode"), val_text_at(k, "Status"));
    }
    say("\nNomad Service Checks:\n%s", table_format(c->arena, &t));
}

static void print_check(struct cli *c, struct val k)
{
    struct table t = {{0}};
    table_row(&t, "ID", val_text_at(k, "ID"));
    table_row(&t, "Name", val_text_at(k, "Check"));
    table_row(&t, "Group", val_text_at(k, "Group"));
    table_row(&t, "Task", task_of(k));
    table_row(&t, "Service", val_text_at(k, "Service"));
    table_row(&t, "Status", val_text_at(k, "Status"));
    if (number_of(k, "StatusCode") > 0)
        table_row(&t, "StatusCode", number(c, number_of(k, "StatusCode")));
    table_row(&t, "Mode", val_text_at(k, "Mode"));
    table_row(&t, "Timestamp", time_text(c, number_of(k, "Timestamp") * NSEC_SEC));
    table_row(&t, "Output", val_text_at(k, "Output"));
    say("%s\n", kv_format(c->arena, &t));
}

static int run_checks(struct cli *c)
{
    struct allocation *a;
    struct val all;
    int r = find_alloc(c, c->args[0], &a);
    if (r)
        return r;
    if (read_checks(c, &a->id, &all))
        return fail_api(c, "querying allocation checks");
    if (flag_on(c, "json")) {
        say("%s", print_val(c, all));
        return 0;
    }
    size_t n = all.type == VAL_MAP ? all.map.n : 0;
    say("Status of %zu Nomad Service Checks\n", n);
    for (size_t i = 0; i < n; i++)
        print_check(c, all.map.entries[i].value);
    return 0;
}

const struct cli_command alloc_checks_commands[] = {
    {"alloc checks", "<allocation>", 1, 1, verbose_json_flags, run_checks,
     .synopsis = "Show the health checks of an allocation",
     .help = "Shows the latest result of each health check of an allocation's Nomad services.",
     .example = "nomad alloc checks 5f3a9c1e"},
    {NULL},
};

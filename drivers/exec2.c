// SPDX-License-Identifier: Apache-2.0
/* The exec2 driver runs the jobs of Nomad's exec2 plugin in the sandbox of the exec driver, whose
 * restrictions apply. The plugin gives a task no capabilities, and neither does this driver. */
#include <errno.h>

#include "drivers/exec.h"
#include "drivers/table.h"
#include "drivers/unveil.h"

struct exec2_config {
    const char *command;
    struct strs args, unveil;
    int64_t oom_score_adj;
};

#define S struct exec2_config
static const struct field fields[] = {
    F(1, command, "command", "command", FT_STR, CHG_DESTROY),
    F(2, args, "args", "args", FT_STRS, CHG_DESTROY),
    F(3, unveil, "unveil", "unveil", FT_STRS, CHG_DESTROY),
    F(4, oom_score_adj, "oom_score_adj", "oom_score_adj", FT_INT, CHG_DESTROY),
};
static SCHEMA(exec2_schema, "exec2", fields);
#undef S

static int check_settings(const void *settings, const void **ret_member, struct err *err)
{
    const struct unveil_rules *rules = settings;
    struct err why;
    if (unveil_check_rules(rules, &why) == 0)
        return 0;
    *ret_member = &rules->paths;
    return err_set(err, -EINVAL, "is wrong: %s", why.text);
}

#define S struct unveil_rules
#define DRIVER "exec2"
static const struct setting rows[] = {
    DRIVER_SETTING_AT(
        "unveil_paths", paths, "UnveilPaths", FT_STRS, NULL,
        "Paths of the host that all tasks see, such as `r:/srv/www` or `rwc:/srv/out`. "
        "The block may also be named `nomad-driver-exec2`"),
    DRIVER_SETTING_AT("unveil_by_task", by_task, "UnveilByTask", FT_BOOL, NULL,
                      "Allow tasks to add paths of the host with `unveil` (docs/exec.md)"),
    DRIVER_FIXED("config.unveil_defaults", "true",
                 "every task sees its directories and the host's programs, as with exec"),
    DRIVER_ARGS,
};
static const struct driver_settings settings = DRIVER_SETTINGS(rows, .check = check_settings);
#undef S

static void fingerprint_sandbox(const struct driver_host *h, struct arena *a,
                                struct driver_info *ret)
{
    const struct unveil_rules *rules = h->own.settings;
    if (!exec_is_possible(h, ret))
        return;
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    smap_set(a, &ret->attributes, "driver.exec2", "1");
    smap_set(a, &ret->attributes, "driver.exec2.unveil.defaults", "true");
    smap_set(a, &ret->attributes, "driver.exec2.unveil.tasks",
             rules && rules->by_task ? "true" : "false");
}

static int validate_config(const void *config, struct err *err)
{
    const struct exec2_config *c = config;
    if (c->oom_score_adj < 0 || c->oom_score_adj > 1000)
        return err_set(err, -EINVAL, "oom_score_adj must be between 0 and 1000");
    return unveil_check_syntax(&c->unveil, err);
}

/* driver_host_of() would make this file and the table of drivers depend on each other. */
#define PLACE(NAME) PLACE_OF_##NAME,
enum { DRIVERS(PLACE) };

static int translate_task(const struct driver_host *h, const struct driver_task *t,
                          const void *config, struct arena *a, struct driver_unit *ret,
                          struct err *err)
{
    static const char *all[] = {"all"};
    static const struct exec_options options = {
        .pid_mode = "private", .ipc_mode = "private", .cap_drop = {all, 1}};
    const struct exec2_config *c = config;
    struct exec_call call = {h->all[PLACE_OF_exec_driver].settings, &options, c->command, &c->args};
    const int r = unveil_make_binds(h, t, &c->unveil, a, &call, err);
    if (r < 0 && !t->command) /* A session joins a task that was allowed when it started. */
        return r;
    ret->spec.set_oom_score_adjust = c->oom_score_adj != 0;
    ret->spec.oom_score_adjust = (int)c->oom_score_adj;
    return exec_unit(h, t, &call, a, ret, err);
}

/* The task has no limits beyond those of its resources, which are set already. */
static int resize_limits(const struct driver_host *h unused_arg,
                         const struct driver_task *t unused_arg, const void *config unused_arg,
                         struct arena *a unused_arg, struct driver_unit *ret unused_arg,
                         struct err *err unused_arg)
{
    return 0;
}

static const char *const required[] = {"command", NULL};

const struct driver exec2_driver = {
    .name = "exec2",
    .base = &exec_driver,
    .services = DRIVER_RUNTIME_DIR | DRIVER_SOCKETS,
    .default_user = "nobody",
    .own_user = true,
    .own_root = true,
    .config = &exec2_schema,
    .required = required,
    .settings = &settings,
    .fingerprint = fingerprint_sandbox,
    .validate = validate_config,
    .translate = translate_task,
    .resize = resize_limits,
};

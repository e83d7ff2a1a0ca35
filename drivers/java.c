// SPDX-License-Identifier: Apache-2.0
/* java: a task of `exec` whose command is a JVM. Its heap follows the task's memory, which the JVM
 * finds in the cgroup that it sees. */
#include <dirent.h>
#include <errno.h>
#include <unistd.h>

#include "drivers/command.h"
#include "drivers/exec.h"
#include "drivers/program.h"
#include "drivers/table.h"

#define JVM_DIR "/usr/lib/jvm"

struct java_config {
    const char *java_home, *class, *class_path, *jar_path;
    struct strs jvm_options, args;
    struct exec_options exec;
};

#define S struct java_config
static const struct field fields[] = {
    F(1, jar_path, "jar_path", "jar_path", FT_STR, CHG_DESTROY),
    F(2, args, "args", "args", FT_STRS, CHG_DESTROY),
    EXEC_OPTIONS,
    F(20, class, "class", "class", FT_STR, CHG_DESTROY),
    F(21, class_path, "class_path", "class_path", FT_STR, CHG_DESTROY),
    F(22, jvm_options, "jvm_options", "jvm_options", FT_STRS, CHG_DESTROY),
    F(23, java_home, "java_home", "java_home", FT_STR, CHG_DESTROY),
};
static SCHEMA(java_schema, "java", fields);
#undef S

#define S struct exec_rules
#define DRIVER "java"
static const struct setting rows[] = {EXEC_SETTINGS, DRIVER_ARGS};
static const struct driver_settings settings =
    DRIVER_SETTINGS(rows, .limits_users = true, .check = exec_rules_check);
#undef S

static bool has_java(const struct driver_host *h, struct arena *a, const char *home)
{
    const char *path = arena_printf(a, "%s%s/bin/java", nonull(h->root), home);
    return path && access(path, X_OK) == 0;
}

/* The names that distributions link to a JVM would be the same one again. */
static int is_no_link(const struct dirent *e)
{
    return e->d_type != DT_LNK && *e->d_name != '.';
}

/* Paths of all JVMs in the usual place, separated by commas. */
static const char *find_homes(const struct driver_host *h, struct arena *a)
{
    const char *dir = arena_printf(a, "%s%s", nonull(h->root), JVM_DIR);
    struct dirent **found = NULL;
    cleanup_buf struct buf b = {0};
    int n = dir ? scandir(dir, &found, is_no_link, alphasort) : 0;
    for (int i = 0; i < n; i++) {
        const char *home = arena_printf(a, "%s/%s", JVM_DIR, found[i]->d_name);
        if (home && has_java(h, a, home))
            buf_printf(&b, "%s%s", b.n ? "," : "", home);
        free(found[i]);
    }
    free(found);
    return arena_strdup(a, nonull(b.p));
}

/* The JVM for tasks that name none: the one a shell would run, else the first there is. */
static const char *default_home(const struct driver_host *h, struct arena *a)
{
    static const char *const usual[] = {"/usr/local", "/usr"};
    for (size_t i = 0; i < ARRAY_LEN(usual); i++)
        if (has_java(h, a, usual[i]))
            return usual[i];
    const char *homes = find_homes(h, a);
    return isempty(homes) ? NULL : arena_strndup(a, homes, strcspn(homes, ","));
}

static void set(struct arena *a, struct driver_info *ret, const char *name, const char *value)
{
    if (!isempty(value))
        smap_set(a, &ret->attributes, name, value);
}

/* Three lines: openjdk version "17.0.15" ..., the runtime, the VM. */
static void set_version(struct arena *a, struct driver_info *ret, const char *said)
{
    const char *second = strchr(said, '\n'), *third = second ? strchr(second + 1, '\n') : NULL;
    set(a, ret, "driver.java.version", text_behind(a, said, "version \"", "\""));
    if (third) {
        set(a, ret, "driver.java.runtime",
            arena_strndup(a, second + 1, (size_t)(third - second - 1)));
        set(a, ret, "driver.java.vm", arena_strndup(a, third + 1, strcspn(third + 1, "\n")));
    }
}

static void fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    if (!exec_is_possible(h, ret))
        return;
    const char *home = default_home(h, a);
    const char *path = home ? arena_printf(a, "%s%s/bin/java", nonull(h->root), home) : NULL;
    const char *said = path ? program_says(h, a, path, "-version") : "";
    if (!said) { /* The machine is busy. Tasks that are already here may still start. */
        ret->detected = true;
        ret->health_description = "java -version does not end in time";
        set(a, ret, "driver.java.homes", find_homes(h, a));
        return;
    }
    if (isempty(said)) {
        ret->health_description = home ? "java -version fails" : "no java is installed";
        return;
    }
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    set(a, ret, "driver.java", "1");
    set(a, ret, "driver.java.homes", find_homes(h, a));
    set_version(a, ret, said);
}

static bool is_well(const struct driver_host *h)
{
    cleanup_arena struct arena *a = arena_new(0);
    return a && default_home(h, a);
}

static int validate(const void *config, struct err *err)
{
    const struct java_config *c = config;
    if (isempty(c->jar_path) && isempty(c->class))
        return err_set(err, -EINVAL, "jar_path or class must be specified");
    if (!isempty(c->java_home) && *c->java_home != '/' && !has_prefix(c->java_home, "${"))
        return err_set(err, -EINVAL, "java_home must be an absolute path, not \"%s\"",
                       c->java_home);
    return exec_options_check(&c->exec, err);
}

static int make_args(const struct java_config *c, struct arena *a, struct strs *ret)
{
    const char *const words[][2] = {
        {"-cp", c->class_path}, {"-jar", c->jar_path}, {NULL, c->class}};
    int r = 0;
    for (size_t i = 0; r == 0 && i < c->jvm_options.n; i++)
        r = strs_add(a, ret, c->jvm_options.items[i]);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(words); i++) {
        if (isempty(words[i][1]))
            continue;
        r = words[i][0] ? strs_add(a, ret, words[i][0]) : 0;
        if (r == 0)
            r = strs_add(a, ret, words[i][1]);
    }
    for (size_t i = 0; r == 0 && i < c->args.n; i++)
        r = strs_add(a, ret, c->args.items[i]);
    return r;
}

static int resize_limits(const struct driver_host *h unused_arg, const struct driver_task *t,
                         const void *config, struct arena *a unused_arg, struct driver_unit *ret,
                         struct err *err)
{
    const struct java_config *c = config;
    return limit_options_apply(&c->exec.limits, t, &ret->spec.limits, err);
}

static int translate(const struct driver_host *h, const struct driver_task *t, const void *config,
                     struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct java_config *c = config;
    const char *home = isempty(c->java_home) ? default_home(h, a) : c->java_home;
    const char *command = arena_printf(a, "%s/bin/java", nonull(home));
    struct strs args = {0};
    if (!command || make_args(c, a, &args) < 0)
        return -ENOMEM;
    if (path_is_below(nonull(c->java_home), JVM_DIR) && !has_java(h, a, home))
        return err_set(err, -ENOENT, "java_home \"%s\" has no JVM; this node has %s", home,
                       find_homes(h, a));
    int r = !isempty(c->jar_path) && isempty(c->exec.work_dir)
                ? exec_find_file(h, t, "jar_path", c->jar_path, a, err)
                : 0;
    if (r < 0)
        return r;
    const struct exec_call call = {h->own.settings, &c->exec, command, &args, NULL, 0};
    return exec_unit(h, t, &call, a, ret, err);
}

static int session(const struct driver_host *h, const struct driver_task *t, const void *config,
                   struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct java_config *c = config;
    const struct strs args = {.items = t->command->items + 1, .n = t->command->n - 1};
    const struct exec_call call = {h->own.settings, &c->exec, t->command->items[0], &args, NULL, 0};
    return exec_unit(h, t, &call, a, ret, err);
}

const struct driver java_driver = {
    .name = "java",
    .services = DRIVER_RUNTIME_DIR | DRIVER_SOCKETS,
    .default_user = "nobody",
    .own_user = true,
    .own_root = true,
    .config = &java_schema,
    .settings = &settings,
    .fingerprint = fingerprint,
    .is_well = is_well,
    .validate = validate,
    .translate = translate,
    .resize = resize_limits,
    .session = session,
};

// SPDX-License-Identifier: Apache-2.0
/* qemu: a task of `exec` whose command is an emulator, so a guest that breaks out of it finds
 * itself in the task's root, without rights. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "drivers/command.h"
#include "drivers/exec.h"
#include "drivers/limits.h"
#include "drivers/program.h"
#include "drivers/qemu/attendant.h"
#include "drivers/qemu/command.h"
#include "drivers/table.h"

#define BIN_DIR "/usr/bin"
#define RHEL_EMULATOR "/usr/libexec/qemu-kvm" /* It runs only the host's architecture. */
#define KVM "/dev/kvm"
#define ATTENDANT "/run/" QEMU_PROGRAM /* in the task's root */
#define OVERHEAD ((uint64_t)EMULATOR_MB << 20)

#define S struct qemu_options
#define DRIVER "qemu"
static const struct setting rows[] = {
    DRIVER_SETTING(
        image_paths, "ImagePaths", FT_STRS, NULL,
        "Directories of the machine with images that tasks may use, in addition to their own"),
    DRIVER_SETTING(args_allowlist, "ArgsAllowList", FT_STRS, NULL,
                   "Emulator options allowed in `args` of a job, such as `-smp`; all if empty"),
    DRIVER_SETTING(emulators_allowlist, "EmulatorsAllowList", FT_STRS, NULL,
                   "Architectures that may be emulated, such as `x86_64`; all if empty"),
    DRIVER_ALLOW_REALTIME,
    DRIVER_ARGS,
};

/* Images are mounted into the task's root, which cannot be replaced. */
static int check_settings(const void *settings, const void **ret_member, struct err *err)
{
    const struct strs *dirs = &((const struct qemu_options *)settings)->image_paths;
    for (size_t i = 0; i < dirs->n; i++)
        if (*dirs->items[i] != '/' || !dirs->items[i][strspn(dirs->items[i], "/")]) {
            *ret_member = dirs;
            return err_set(err, -EINVAL, "wants directories below /, not \"%s\"", dirs->items[i]);
        }
    return 0;
}

static const struct driver_settings settings = DRIVER_SETTINGS(rows, .check = check_settings);
#undef S

static bool is_allowed(const struct driver_host *h, const char *arch)
{
    const struct qemu_options *o = h->own.settings;
    const struct strs *only = &o->emulators_allowlist;
    for (size_t i = 0; i < only->n; i++)
        if (streq(qemu_arch(only->items[i]), arch))
            return true;
    return only->n == 0;
}

static int is_emulator(const struct dirent *e)
{
    return has_prefix(e->d_name, QEMU_PREFIX) && !strchr(e->d_name + strlen(QEMU_PREFIX), '-');
}

/* Returns the path of the emulator, including h->root, or NULL if it is not installed. */
static const char *locate_emulator(const struct driver_host *h, struct arena *a, const char *arch)
{
    struct utsname host;
    const char *path = arena_printf(a, "%s%s/%s%s", nonull(h->root), BIN_DIR, QEMU_PREFIX, arch);
    if (path && access(path, X_OK) < 0 && uname(&host) == 0 && streq(arch, host.machine))
        path = arena_printf(a, "%s" RHEL_EMULATOR, nonull(h->root));
    return path && !strchr(arch, '/') && access(path, X_OK) == 0 ? path : NULL;
}

/* Architectures, separated by commas. */
static const char *find_emulators(const struct driver_host *h, struct arena *a)
{
    const char *dir = arena_printf(a, "%s%s", nonull(h->root), BIN_DIR);
    struct dirent **found = NULL;
    cleanup_buf struct buf b = {0};
    struct utsname host;
    bool lacks_native = uname(&host) == 0;
    int n = dir ? scandir(dir, &found, is_emulator, alphasort) : 0;
    for (int i = 0; i < n; i++) {
        const char *arch = qemu_arch(found[i]->d_name);
        lacks_native = lacks_native && !streq(arch, host.machine);
        if (is_allowed(h, arch))
            buf_printf(&b, "%s%s", b.n ? "," : "", arch);
        free(found[i]);
    }
    free(found);
    if (lacks_native && is_allowed(h, host.machine) && locate_emulator(h, a, host.machine))
        buf_printf(&b, "%s%s", b.n ? "," : "", host.machine);
    return nonull(arena_strdup(a, nonull(b.p)));
}

static void fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    if (!exec_is_possible(h, ret))
        return;
    if (!h->own.program) {
        ret->health_description = "the program " QEMU_PROGRAM " is not installed";
        return;
    }
    const char *emulators = find_emulators(h, a);
    const char *path =
        locate_emulator(h, a, nonull(arena_strndup(a, emulators, strcspn(emulators, ","))));
    const char *said = path && *emulators ? program_says(h, a, path, "--version") : "";
    if (!said) { /* The machine is busy. Tasks that are already here may still start. */
        ret->detected = true;
        ret->health_description = "the emulator does not say its version in time";
        smap_set(a, &ret->attributes, "driver.qemu.emulators", emulators);
        return;
    }
    const char *version = text_behind(a, said, "version ", " \n");
    if (!version) {
        ret->health_description = *emulators ? "the emulator does not say its version"
                                             : "no " QEMU_PREFIX "... is installed";
        return;
    }
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    smap_set(a, &ret->attributes, "driver.qemu", "1");
    smap_set(a, &ret->attributes, "driver.qemu.version", version);
    smap_set(a, &ret->attributes, "driver.qemu.emulators", emulators);
}

static bool is_well(const struct driver_host *h)
{
    cleanup_arena struct arena *a = arena_new(0);
    return a && h->own.program && *find_emulators(h, a);
}

/* For everybody, or for a group the task can be in; never for root's. */
static bool find_kvm(const struct driver_host *h, struct arena *a, gid_t *ret_group)
{
    struct stat st;
    const char *path = arena_printf(a, "%s%s", nonull(h->root), KVM);
    if (!path || stat(path, &st) < 0)
        return false;
    *ret_group = (st.st_mode & 0060) == 0060 ? st.st_gid : 0;
    return *ret_group || (st.st_mode & 0006) == 0006;
}

/* NULL: in the task's own root. */
static int find_image_dir(const struct driver_host *h, const struct driver_task *t,
                          const char *path, const char **ret, struct err *err)
{
    static const char *const own[] = {"/local", "/alloc", "/secrets"};
    const struct qemu_options *o = h->own.settings;
    const struct strs *dirs = &o->image_paths;
    bool leaves = strstr(path, "/../") || has_prefix(path, "../");
    *ret = NULL;
    if (!leaves && (*path != '/' || exec_has_volume(t, path)))
        return 0;
    for (size_t i = 0; !leaves && i < ARRAY_LEN(own); i++)
        if (path_is_below(path, own[i]))
            return 0;
    for (size_t i = 0; !leaves && i < dirs->n; i++)
        if (path_is_below(path, dirs->items[i])) {
            *ret = dirs->items[i];
            return 0;
        }
    return err_set(err, -EPERM,
                   "image_path \"%s\" is not in the allowed paths: the task's directories and "
                   "image_paths of the agent's plugin \"qemu\"",
                   path);
}

static int validate(const void *config, struct err *err)
{
    return qemu_config_check(config, err);
}

/* The emulator as the task sees it. */
static int find_emulator(const struct driver_host *h, const struct qemu_config *c, struct arena *a,
                         const char **ret, struct err *err)
{
    const char *arch = qemu_arch(c->emulator), *path = locate_emulator(h, a, arch);
    if (!is_allowed(h, arch))
        return err_set(err, -EPERM, "'%s' is not an allowed emulator", arch);
    if (!path)
        return err_set(err, -ENOENT, "the emulator %s%s is not installed on this node", QEMU_PREFIX,
                       arch);
    *ret = path + strlen(nonull(h->root));
    return 0;
}

static int give_kvm(struct arena *a, gid_t group, struct unit_spec *s)
{
    static const struct unit_pair device = {KVM, "rw"};
    const char **groups = arena_array(a, const char *, 2);
    s->sandbox.devices = &device;
    s->sandbox.n_devices = 1;
    if (groups && group)
        groups[0] = arena_printf(a, "%u", group);
    s->supplementary_groups = groups;
    return groups && (groups[0] || !group) ? 0 : -ENOMEM;
}

/* The machine has `memory`, whatever `memory_max` is. */
static void make_room(struct unit_limits *l)
{
    uint64_t machine = l->memory_low ? l->memory_low : l->memory_max;
    if (l->memory_max)
        l->memory_max = MAX(l->memory_max, machine + OVERHEAD);
}

static int translate(const struct driver_host *h, const struct driver_task *t, const void *config,
                     struct arena *a, struct driver_unit *ret, struct err *err)
{
    static const char *bind_ports[] = {"net_bind_service"}; /* of the host below 1024 */
    const struct qemu_options *o = h->own.settings;
    const struct exec_rules rules = {.allow_caps = {bind_ports, 1},
                                     .allow_realtime = o->allow_realtime};
    const struct qemu_config *c = config;
    const struct exec_options options = {.limits = c->limits};
    const char *images = NULL, *emulator = NULL;
    struct strs args = {0};
    struct launch_bind binds[3];
    struct exec_call call = {.rules = &rules, .options = &options, .args = &args, .binds = binds};
    gid_t group = 0;
    bool kvm = find_kvm(h, a, &group);
    int r = find_emulator(h, c, a, &emulator, err);
    if (r == 0)
        r = find_image_dir(h, t, c->image_path, &images, err);
    if (r == 0 && !images)
        r = exec_find_file(h, t, "image_path", c->image_path, a, err);
    if (r == 0 && !kvm && streq(c->accelerator, "kvm"))
        r = err_set(err, -ENOENT,
                    "accelerator \"kvm\": this node has no " KVM " that tasks may use; without "
                    "`accelerator` the machine is emulated there");
    if (r < 0)
        return r;
    call.command = emulator;
    if (images)
        binds[call.n_binds++] =
            (struct launch_bind){exec_lasting_kind(a, t, LAUNCH_MOUNT_WRITE), images, images};
    if (kvm)
        binds[call.n_binds++] = (struct launch_bind){LAUNCH_MOUNT_DEVICE, KVM, KVM};
    if (c->graceful_shutdown) {
        binds[call.n_binds++] = (struct launch_bind){LAUNCH_MOUNT_READ, h->own.program, ATTENDANT};
        ret->spec.kill_signal = QEMU_STOP_SIGNAL;
        call.command = ATTENDANT;
        r = strs_add(a, &args, emulator);
    }
    if (r == 0)
        r = qemu_arguments(c, t, o, kvm, a, &args, err);
    if (r == 0 && kvm)
        r = give_kvm(a, group, &ret->spec);
    if (r == 0)
        r = exec_unit(h, t, &call, a, ret, err);
    if (r == 0)
        make_room(&ret->spec.limits);
    return r;
}

static int session(const struct driver_host *h unused_arg, const struct driver_task *t unused_arg,
                   const void *config unused_arg, struct arena *a unused_arg,
                   struct driver_unit *ret unused_arg, struct err *err)
{
    return err_set(err, -EOPNOTSUPP, "not supported: commands in a virtual machine");
}

static const char *const required[] = {"image_path", NULL};

const struct driver qemu_driver = {
    .name = "qemu",
    .default_user = "nobody",
    .own_root = true,
    .config = &qemu_schema,
    .required = required,
    .settings = &settings,
    .program = QEMU_PROGRAM,
    .fingerprint = fingerprint,
    .is_well = is_well,
    .validate = validate,
    .translate = translate,
    .session = session,
};

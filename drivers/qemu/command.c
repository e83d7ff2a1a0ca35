// SPDX-License-Identifier: Apache-2.0
#include "drivers/qemu/command.h"

#include <errno.h>

#include "drivers/qemu/attendant.h"
#include "model/table.h"

#define CODE_MB "64" /* for translated code; the emulator would take a gigabyte */

#define S struct qemu_config
static const struct field fields[] = {
    F(1, image_path, "image_path", "image_path", FT_STR, CHG_DESTROY),
    F(2, args, "args", "args", FT_STRS, CHG_DESTROY),
    F(3, emulator, "emulator", "emulator", FT_STR, CHG_DESTROY),
    F(4, machine_type, "machine_type", "machine_type", FT_STR, CHG_DESTROY),
    F(5, drive_interface, "drive_interface", "drive_interface", FT_STR, CHG_DESTROY),
    F(6, accelerator, "accelerator", "accelerator", FT_STR, CHG_DESTROY),
    F(7, port_map, "port_map", "port_map", FT_SMAP, CHG_DESTROY),
    LIMIT_OPTIONS(limits),
    F(20, graceful_shutdown, "graceful_shutdown", "graceful_shutdown", FT_BOOL, CHG_DESTROY),
    F(21, guest_agent, "guest_agent", "guest_agent", FT_BOOL, CHG_DESTROY),
};
SCHEMA(qemu_schema, "qemu", fields);
#undef S

struct qemu_command {
    const struct qemu_config *c;
    const struct driver_task *t;
    const struct qemu_options *o;
    struct arena *a;
    struct strs args;
    struct err *err;
    bool failed;
};

const char *qemu_arch(const char *emulator)
{
    if (isempty(emulator))
        return "x86_64";
    return has_prefix(emulator, QEMU_PREFIX) ? emulator + strlen(QEMU_PREFIX) : emulator;
}

int qemu_config_check(const struct qemu_config *c, struct err *err)
{
    static const char *const interfaces[] = {"ide",    "scsi",   "sd",     "mtd",
                                             "floppy", "pflash", "virtio", "none"};
    bool known = isempty(c->drive_interface) || strstr(c->drive_interface, "${");
    for (size_t i = 0; i < ARRAY_LEN(interfaces); i++)
        known |= streq(c->drive_interface, interfaces[i]);
    if (!known)
        return err_set(err, -EINVAL, "drive_interface \"%s\" is not supported", c->drive_interface);
    for (size_t i = 0; i < c->port_map.n; i++) {
        int64_t port;
        const char *value = c->port_map.items[i].value;
        if (!strstr(value, "${") &&
            (parse_i64(str_of(value), &port) < 0 || port < 1 || port > 65535))
            return err_set(err, -EINVAL, "port_map: %s = \"%s\" is not a port",
                           c->port_map.items[i].key, value);
    }
    return limit_options_check(&c->limits, err);
}

static void add(struct qemu_command *k, const char *option, const char *value)
{
    k->failed |=
        !value || strs_add(k->a, &k->args, option) < 0 || strs_add(k->a, &k->args, value) < 0;
}

/* As a value among others: a comma in it is written twice. */
static const char *escaped(struct arena *a, const char *value)
{
    cleanup_buf struct buf b = {0};
    for (; *value; value++)
        buf_printf(&b, *value == ',' ? ",," : "%c", *value);
    return nonull(arena_strdup(a, nonull(b.p)));
}

static bool job_says(const struct qemu_command *k, const char *option)
{
    return strs_has(&k->c->args, option);
}

static void add_accelerator(struct qemu_command *k, bool kvm)
{
    const char *asked = k->c->accelerator;
    bool any = isempty(asked);
    if (any ? kvm : !streq(asked, "tcg"))
        add(k, "-accel", any ? "kvm" : asked);
    if (any || streq(asked, "tcg"))
        add(k, "-accel", "tcg,tb-size=" CODE_MB);
}

/* As many processors as `cpu` of the resources is worth, begun ones too. */
static int64_t count_processors(const struct driver_task *t)
{
    const struct node_cpu *all = t->node_cpu;
    int64_t mhz = t->resources && t->resources->cpu ? t->resources->cpu->shares : 0;
    if (!all || all->shares <= 0 || all->total_cores <= 0)
        return 1;
    int64_t n = (mhz * all->total_cores + all->shares - 1) / all->shares;
    return MAX(MIN(n, all->total_cores), (int64_t)1);
}

static void add_machine(struct qemu_command *k, bool kvm)
{
    const struct qemu_config *c = k->c;
    const struct allocated_memory *m = k->t->resources ? k->t->resources->memory : NULL;
    const char *name = strrchr(c->image_path, '/'), *arch = qemu_arch(c->emulator);
    add(k, "-machine", isempty(c->machine_type) ? "pc" : c->machine_type);
    add_accelerator(k, kvm);
    if (!job_says(k, "-cpu") && (streq(arch, "x86_64") || streq(arch, "aarch64")))
        add(k, "-cpu", "max");
    if (!job_says(k, "-smp"))
        add(k, "-smp", arena_printf(k->a, "%lld", (long long)count_processors(k->t)));
    add(k, "-name", escaped(k->a, name ? name + 1 : c->image_path));
    add(k, "-m", arena_printf(k->a, "%lldM", m ? (long long)m->mb : 128LL));
    add(k, "-drive",
        arena_printf(k->a, "file=%s,if=%s,id=image0", escaped(k->a, c->image_path),
                     isempty(c->drive_interface) ? "ide" : escaped(k->a, c->drive_interface)));
    k->failed |= strs_add(k->a, &k->args, "-nographic") < 0;
}

static int index_ports(const struct qemu_command *k, struct omap *by_label)
{
    const struct allocated_resources *r = k->t->alloc->resources;
    for (size_t i = 0; r && r->shared && i < r->shared->ports.n; i++) {
        struct port_mapping *p = r->shared->ports.items[i];
        if (omap_push(k->a, by_label, p->label, p) < 0)
            return -ENOMEM;
    }
    return map_sort(k->a, by_label);
}

static int add_ports(struct qemu_command *k)
{
    cleanup_buf struct buf b = {0};
    struct omap by_label = {0};
    if (index_ports(k, &by_label) < 0)
        return -ENOMEM;
    buf_printf(&b, "user,id=user.0");
    for (size_t i = 0; i < k->c->port_map.n; i++) {
        const struct skv *m = &k->c->port_map.items[i];
        const struct port_mapping *p = omap_get(&by_label, m->key);
        if (!p)
            return err_set(k->err, -EINVAL,
                           "Unknown port label \"%s\", check the group's network block", m->key);
        const char *port = escaped(k->a, m->value);
        buf_printf(&b, ",hostfwd=udp::%lld-:%s,hostfwd=tcp::%lld-:%s", (long long)p->value, port,
                   (long long)p->value, port);
    }
    if (k->c->port_map.n > 0) {
        add(k, "-netdev", arena_strdup(k->a, b.p));
        add(k, "-device", "virtio-net,netdev=user.0");
    }
    return 0;
}

static void add_channels(struct qemu_command *k)
{
    if (k->c->graceful_shutdown) {
        add(k, "-chardev", arena_printf(k->a, "socket,id=qmp0,fd=%d", QEMU_QMP_FD));
        add(k, "-mon", "chardev=qmp0,mode=control");
    }
    if (k->c->guest_agent) {
        add(k, "-chardev", "socket,path=/qa.sock,server=on,wait=off,id=qga0");
        add(k, "-device", "virtio-serial");
        add(k, "-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0");
    }
}

static bool args_mention(const struct qemu_command *k, const char *text)
{
    for (size_t i = 0; i < k->c->args.n; i++)
        if (strstr(k->c->args.items[i], text))
            return true;
    return false;
}

static bool is_attached_by_job(const struct qemu_command *k, const struct host_device *d)
{
    OBJS_FOR (const struct device_file, f, d->files)
        if (args_mention(k, f->path))
            return true;
    return false;
}

/* Only for USB is it clear how a device of the host becomes one of the guest. */
static int add_devices(struct qemu_command *k)
{
    bool has_controller = false;
    OBJS_FOR (const struct host_device, d, k->t->devices.own) {
        if (d->files.n == 0 || is_attached_by_job(k, d))
            continue;
        const struct device_file *f = d->files.items[0];
        if (!has_prefix(f->host_path, "/dev/bus/usb/"))
            return err_set(k->err, -EINVAL,
                           "not supported: passing device %s/%s/%s to a virtual machine, "
                           "unless `args` attach its file %s",
                           d->vendor, d->type, d->model, f->path);
        if (!has_controller)
            add(k, "-device", "qemu-xhci,id=hostusb,p2=15,p3=15");
        has_controller = true;
        add(k, "-device",
            arena_printf(k->a, "usb-host,bus=hostusb.0,hostdevice=%s", escaped(k->a, f->path)));
    }
    return 0;
}

static int add_own_args(struct qemu_command *k)
{
    const struct strs *allowed = &k->o->args_allowlist;
    for (size_t i = 0; i < k->c->args.n; i++) {
        const char *word = k->c->args.items[i];
        if (allowed->n > 0 && word[strspn(word, " \t")] == '-' && !strs_has(allowed, word))
            return err_set(k->err, -EPERM, "\"%s\" is not in args_allowlist", word);
        k->failed |= strs_add(k->a, &k->args, word) < 0;
    }
    return 0;
}

/* After a comma come further properties, such as a kernel to boot, which only `args` may set. */
static int check_properties(const struct qemu_command *k, const char *name, const char *value,
                            const char *option)
{
    const struct strs *allowed = &k->o->args_allowlist;
    if (allowed->n == 0 || !strchr(nonull(value), ',') || strs_has(allowed, option))
        return 0;
    return err_set(k->err, -EPERM, "%s \"%s\" has properties, and \"%s\" is not in args_allowlist",
                   name, value, option);
}

int qemu_arguments(const struct qemu_config *c, const struct driver_task *t,
                   const struct qemu_options *o, bool kvm, struct arena *a, struct strs *to,
                   struct err *err)
{
    struct qemu_command k = {.c = c, .t = t, .o = o, .a = a, .args = *to, .err = err};
    add_machine(&k, kvm);
    add_channels(&k);
    int r = check_properties(&k, "machine_type", c->machine_type, "-machine");
    if (r == 0)
        r = check_properties(&k, "accelerator", c->accelerator, "-accel");
    if (r == 0)
        r = add_own_args(&k);
    if (r == 0)
        r = add_ports(&k);
    if (r == 0)
        r = add_devices(&k);
    if (r == 0 && k.failed)
        r = -ENOMEM;
    if (r == 0)
        *to = k.args;
    return r;
}

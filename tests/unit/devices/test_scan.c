// SPDX-License-Identifier: Apache-2.0
/* Device detection in a temporary root. The tests named recorded_* use paths and values from real
 * machines, and credit their sources. The other sysfs trees are written after the kernel's layout.
 * Device files are links to /dev/null and its like, which needs no privileges.
 */
#include <errno.h>
#include <ftw.h>
#include <libgen.h>
#include <stdio.h>

#include "base/dir.h"
#include "devices/scan.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

#define PCI "/sys/devices/pci0000:00/"
#define XHCI PCI "0000:00:14.0"

static const char *stand_in;
static struct device_settings settings;
static struct scan scan, *const s = &scan;

static int set_up(void **state)
{
    settings = (struct device_settings){.drm = true, .cdi = true, .usb.enabled = true};
    scan = (struct scan){arena_new(0), &settings};
    scan.root = mkdtemp(scan_format(s, "/tmp/nomad-devices-XXXXXX"));
    return setenv("NVML_STAND_IN", scan.root, true);
}

static int remove_entry(const char *path, const struct stat *st, int flag, struct FTW *walk)
{
    return remove(path);
}

static int tear_down(void **state)
{
    const int r = nftw(s->root, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    arena_free(s->arena);
    return r;
}

static const char *prepare_path(const char *path)
{
    const char *dir = scan_format(s, "%s%.*s", s->root, (int)(strrchr(path, '/') - path), path);
    assert_int_equal(mkdir_parents(dir, 0700), 0);
    return scan_format(s, "%s%s", s->root, path);
}

static void put_file(const char *path, const char *text)
{
    FILE *f = scan_need(fopen(prepare_path(path), "we"));
    fprintf(f, "%s\n", text);
    fclose(f);
}

/* The list has the form "name=value name=value". Use put_file() for a value with spaces. */
static void put_attributes(const char *dir, const char *list)
{
    for (char *rest = scan_format(s, "%s", list), *value; (value = strsep(&rest, " "));) {
        const char *name = strsep(&value, "=");
        put_file(scan_format(s, "%s/%s", dir, name), value);
    }
}

static void put_node(const char *path, const char *real)
{
    assert_int_equal(symlink(real, prepare_path(path)), 0);
}

static void put_device(const char *syspath, const char *subsystem, const char *devname,
                       const char *real)
{
    const struct kernel_device k = {syspath, subsystem, devname};
    put_node(devname, real);
    scan_check(objs_add(s->arena, &s->kernel_devices, arena_memdup(s->arena, &k, sizeof(k))));
}

static const struct host_device *device(size_t i)
{
    assert_true(i < s->report.devices.n);
    return s->report.devices.items[i];
}

/* Returns a line for each device. Shared files begin with "+". */
static const char *listing(void)
{
    const char *text = "";
    OBJS_FOR (const struct host_device, d, s->report.devices) {
        text = scan_format(s, "%s%s/%s/%s[%s]", text, d->vendor, d->type, d->model, d->id);
        OBJS_FOR (const struct device_file, f, d->files)
            text =
                scan_format(s, "%s %s%s", text, f->is_shared ? "+" : "", f->path + strlen("/dev/"));
        text =
            scan_format(s, "%s%s%s\n", text, isempty(d->problem) ? "" : ": ", nonull(d->problem));
    }
    return text;
}

static const char *attributes(size_t index)
{
    const struct omap *all = &device(index)->attributes;
    const char *text = "";
    struct device_attribute_text scratch;
    for (size_t i = 0; i < all->n; i++)
        text = scan_format(s, "%s%s=%s;", text, all->items[i].key,
                           device_attribute_format(all->items[i].value, &scratch));
    return text;
}

static struct objs start_again(void)
{
    const struct objs previous = s->report.devices;
    s->report = (struct device_report){0};
    return previous;
}

static void amd_and_intel_gpus_are_found_by_their_render_nodes(void **state)
{
    put_attributes(PCI "0000:00:02.0", "vendor=0x8086 device=0x4680 numa_node=-1");
    put_attributes(PCI "0000:03:00.0",
                   "vendor=0x1002 device=0x744c numa_node=1 mem_info_vram_total=25753026560");
    put_attributes(PCI "0000:04:00.0", "vendor=0x10de device=0x20b7");
    put_device(PCI "0000:00:02.0/drm/renderD128", "drm", "/dev/dri/renderD128", "/dev/null");
    put_device(PCI "0000:03:00.0/drm/card1", "drm", "/dev/dri/card1", "/dev/zero");
    put_device(PCI "0000:03:00.0/drm/renderD129", "drm", "/dev/dri/renderD129", "/dev/full");
    put_device(PCI "0000:04:00.0/drm/renderD130", "drm", "/dev/dri/renderD130", "/dev/random");
    put_node("/dev/kfd", "/dev/urandom");
    put_file("/etc/cdi/amd.yaml",
             "cdiVersion: 0.6.0\nkind: amd.com/gpu\ndevices:\n"
             "- {name: 0, containerEdits: {deviceNodes: [{path: /dev/dri/renderD129}]}}");
    scan_drm(s);
    scan_cdi(s);
    assert_string_equal(listing(), "intel/gpu/0x4680[0000:00:02.0] dri/renderD128\n"
                                   "amd/gpu/0x744c[0000:03:00.0] dri/renderD129 dri/card1 +kfd\n");
    assert_int_equal(s->report.warnings.n, 0);
    assert_string_equal(attributes(1), "memory=24560 MiB;");
    assert_null(device(0)->locality->numa_node);
    assert_string_equal(device(1)->locality->numa_node, "1");
}

static void put_adapter(int port, const char *serial, const char *real)
{
    const char *dir = scan_format(s, XHCI "/usb3/3-%d", port);
    put_attributes(dir,
                   scan_format(s,
                               "idVendor=0403 idProduct=6001 bDeviceClass=00 bDeviceSubClass=00 "
                               "bDeviceProtocol=00 manufacturer=FTDI product=UART busnum=3 "
                               "speed=12 devpath=%d serial=%s",
                               port, serial));
    put_device(dir, "usb", scan_format(s, "/dev/bus/usb/003/%03d", port), real);
}

static void a_usb_device_is_identified_by_a_unique_serial_or_by_its_port(void **state)
{
    put_adapter(1, "A9007UX1", "/dev/null");
    put_adapter(10, "0001", "/dev/zero");
    put_adapter(3, "A50285BI", "/dev/full");
    put_adapter(4, "A50285BI", "/dev/random");
    put_device(XHCI "/usb3/3-10/3-10:1.0/ttyUSB0/tty/ttyUSB0", "tty", "/dev/ttyUSB0",
               "/dev/urandom");
    put_attributes(XHCI "/usb3", "idVendor=1d6b idProduct=0002 bDeviceClass=09");
    put_device(XHCI "/usb3", "usb", "/dev/bus/usb/003/099", "/dev/tty");
    scan_usb(s);
    assert_string_equal(listing(), "1027/usb/24577[A9007UX1] bus/usb/003/001\n"
                                   "1027/usb/24577[0000:00:14.0-usb-10] bus/usb/003/010 ttyUSB0\n"
                                   "1027/usb/24577[0000:00:14.0-usb-3] bus/usb/003/003\n"
                                   "1027/usb/24577[0000:00:14.0-usb-4] bus/usb/003/004\n");
    assert_string_equal(
        attributes(0),
        "class_id=0;classification=(Defined at Interface level);description=UART (FTDI);"
        "product=UART;product_id=24577;protocol_id=0;serial=A9007UX1;sub_class_id=0;vendor=FTDI;"
        "vendor_id=1027;");
    struct objs groups;
    assert_int_equal(host_devices_group(s->arena, s->report.devices, &groups), 0);
    assert_int_equal(groups.n, 3);
}

static size_t count_usb(void)
{
    start_again();
    scan_usb(s);
    return s->report.devices.n;
}

static void the_settings_select_usb_devices(void **state)
{
    static const char *vendors[] = {"7", "0x0403"}, *products[] = {"24577", "0x10000"};
    const void *member;
    put_adapter(1, "A9007UX1", "/dev/null");
    settings.usb.enabled = false;
    assert_int_equal(count_usb(), 0);
    settings.usb.enabled = true;
    settings.usb.included_vendor_ids = (struct strs){vendors, 1};
    assert_int_equal(count_usb(), 0);
    settings.usb.included_vendor_ids.n++;
    assert_int_equal(count_usb(), 1);
    settings.usb.excluded_product_ids = (struct strs){products, 1};
    assert_int_equal(count_usb(), 0);
    assert_int_equal(device_settings_check(&settings, &member, NULL), 0);
    assert_int_equal(device_usb_id_parse("0403"), -EINVAL);
    settings.usb.excluded_product_ids.n++;
    assert_int_equal(device_settings_check(&settings, &member, NULL), -EINVAL);
}

/* The paths and IDs come from the udev database CAPTURE_METADATA in Canonical's Checkbox. */
static void recorded_intel_and_amd_gpus_of_a_laptop_get_their_own_files(void **state)
{
#define INTEL PCI "0000:00:02.0"
#define AMD PCI "0000:00:1c.0/0000:01:00.0"
    put_attributes(INTEL, "vendor=0x8086 device=0x5917");
    put_attributes(AMD, "vendor=0x1002 device=0x6900");
    put_device(INTEL "/drm/card0", "drm", "/dev/dri/card0", "/dev/null");
    put_device(INTEL "/drm/renderD128", "drm", "/dev/dri/renderD128", "/dev/zero");
    put_device(AMD "/drm/card1", "drm", "/dev/dri/card1", "/dev/full");
    put_device(AMD "/drm/renderD129", "drm", "/dev/dri/renderD129", "/dev/random");
    scan_drm(s);
    assert_string_equal(listing(), "intel/gpu/0x5917[0000:00:02.0] dri/renderD128 dri/card0\n"
                                   "amd/gpu/0x6900[0000:01:00.0] dri/renderD129 dri/card1\n");
    assert_string_equal(device(1)->locality->pci_bus_id, "0000:01:00.0");
}

/* The address and values come from the fixtures of Prometheus's procfs, which have no render node.
 */
static void recorded_amd_attributes_give_the_memory_and_the_load(void **state)
{
    cleanup_buf struct buf stats = {0};
    put_attributes(PCI "0000:09:00.0",
                   "vendor=0x1002 device=0x687f numa_node=-1 gpu_busy_percent=4 "
                   "mem_info_vram_total=8573157376 mem_info_vram_used=1490378752");
    put_device(PCI "0000:09:00.0/drm/renderD128", "drm", "/dev/dri/renderD128", "/dev/null");
    scan_drm(s);
    assert_string_equal(listing(), "amd/gpu/0x687f[0000:09:00.0] dri/renderD128\n");
    assert_string_equal(attributes(0), "memory=8176 MiB;");
    val_to_json(device(0)->stats, &stats, 0);
    assert_non_null(strstr(stats.p, "\"IntNumeratorVal\":1421,"));
    assert_non_null(strstr(stats.p, "\"IntNumeratorVal\":4,"));
}

/* The paths and values come from umockdev's recordings fido2 and canon-powershot-sx200. */
static void recorded_usb_devices_behind_hubs_are_found(void **state)
{
#define HUB PCI "0000:00:08.1/0000:05:00.3/usb1/1-2"
#define CAMERA PCI "0000:00:1a.0/usb1/1-1/1-1.5/1-1.5.2/1-1.5.2.3"
    put_attributes(HUB, "idVendor=0bda idProduct=5411 bDeviceClass=09 busnum=1 devpath=2");
    put_attributes(HUB "/1-2.3", "idVendor=1050 idProduct=0120 bDeviceClass=00 busnum=1 "
                                 "devpath=2.3 speed=12 authorized=1 manufacturer=Yubico");
    put_file(HUB "/1-2.3/product", "Security Key by Yubico");
    put_attributes(CAMERA, "idVendor=04a9 idProduct=31c0 bDeviceClass=00 busnum=1 devpath=1.5.2.3 "
                           "speed=480 authorized=1 serial=C767F1C714174C309255F70E4A7B2EE2");
    put_device(HUB, "usb", "/dev/bus/usb/001/002", "/dev/null");
    put_device(HUB "/1-2.3", "usb", "/dev/bus/usb/001/012", "/dev/zero");
    put_device(HUB "/1-2.3/1-2.3:1.0/0003:1050:0120.000A/hidraw/hidraw5", "hidraw", "/dev/hidraw5",
               "/dev/full");
    put_device(CAMERA, "usb", "/dev/bus/usb/001/011", "/dev/random");
    scan_usb(s);
    assert_string_equal(listing(),
                        "4176/usb/288[0000:05:00.3-usb-2.3] bus/usb/001/012 hidraw5\n"
                        "1193/usb/12736[C767F1C714174C309255F70E4A7B2EE2] bus/usb/001/011\n");
    assert_non_null(strstr(attributes(0), "description=Security Key by Yubico (Yubico);"));
    assert_string_equal(device(0)->locality->pci_bus_id, "0000:05:00.3");
}

static void a_directory_or_regular_file_is_not_reported_as_missing(void **state)
{
    struct listed_device dir = {"acme/fpga/x1", {(const char *[]){"/dev/x"}, 1}};
    struct listed_device file = {"acme/fpga/x1", {(const char *[]){"/dev/x/0"}, 1}};
    put_file("/dev/x/0", "");
    scan_check(omap_set(s->arena, &settings.listed, "a", &dir));
    scan_check(omap_set(s->arena, &settings.listed, "b", &file));
    scan_listed(s);
    assert_string_equal(listing(),
                        "acme/fpga/x1[a]: /dev/x is not a character or block device\n"
                        "acme/fpga/x1[b]: /dev/x/0 is not a character or block device\n");
}

static void a_listed_device_follows_its_file(void **state)
{
    const char *paths[] = {"/dev/fpga0"};
    const void *member;
    struct skv memory = {"memory", "8GiB"};
    struct listed_device listed = {"acme/fpga/x1", {paths, 1}, .attributes = {&memory, 1}};
    scan_check(omap_set(s->arena, &settings.listed, "a", &listed));
    scan_listed(s);
    assert_string_equal(listing(), "acme/fpga/x1[a]: the device file /dev/fpga0 is missing\n");
    put_node("/dev/fpga0", "/dev/null");
    scan_check(omap_set(s->arena, &settings.listed, "b", &listed));
    start_again();
    scan_listed(s);
    assert_string_equal(listing(), "acme/fpga/x1[a] fpga0\n");
    assert_string_equal(attributes(0), "memory=8 GiB;");
    assert_int_equal(s->report.warnings.n, 1);
    assert_int_equal(device_settings_check(&settings, &member, NULL), 0);
    paths[0] = "/dev/../etc/shadow";
    assert_int_equal(device_settings_check(&settings, &member, NULL), -EINVAL);
}

static void a_device_is_renumbered_if_its_file_changes_or_goes_to_another(void **state)
{
    struct device_file files[] = {{.path = "a", .rdev = 1}, {.path = "b", .rdev = 2}};
    void *both[] = {&files[0], &files[1]};
    const struct host_device old = {.id = "a", .files = {both, 2}};
    struct host_device now = {.id = "a", .files = {both, 1}},
                       other = {.id = "b", .files = {both + 1, 1}};
    void *all[] = {&now, &other};
    assert_false(host_device_is_renumbered(&old, (struct objs){all, 0}));
    assert_false(host_device_is_renumbered(&old, (struct objs){all, 1}));
    assert_true(host_device_is_renumbered(&old, (struct objs){all + 1, 1}));
    now.files = other.files;
    assert_true(host_device_is_renumbered(&old, (struct objs){all, 1}));
}

static void any_file_with_a_new_number_counts(void **state)
{
    struct device_file files[] = {{.path = "a", .rdev = 1},
                                  {.path = "ctl", .rdev = 2, .is_shared = true},
                                  {.path = "ctl", .rdev = 3, .is_shared = true}};
    const struct host_device old = {.id = "a", .files = {(void *[]){files, files + 1}, 2}};
    void *now = &(struct host_device){.id = "a", .files = {(void *[]){files, files + 2}, 2}};
    assert_true(host_device_is_renumbered(&old, (struct objs){&now, 1}));
}

static void a_broken_device_leaves_its_siblings_alone(void **state)
{
    put_node("/dev/k1", "/dev/null");
    put_node("/dev/ctl", "/dev/zero");
    put_file("/run/cdi/k.yaml",
             "cdiVersion: 0.7.0\nkind: a.com/k\ndevices:\n"
             "- {name: 0, containerEdits: {deviceNodes: [{path: /dev/k0}, {path: /dev/ctl}]}}\n"
             "- {name: 1, containerEdits: {deviceNodes: [{path: /dev/k1}, {path: /dev/ctl}]}}\n"
             "- {name: 2, containerEdits: {mounts: [{hostPath: /gone, containerPath: /x}]}}");
    scan_cdi(s);
    assert_string_equal(listing(), "a.com/k/cdi[0] ctl: the device file /dev/k0 is missing\n"
                                   "a.com/k/cdi[1] k1 ctl\n"
                                   "a.com/k/cdi[2]: the source of its mount /gone is missing\n");
}

static void a_listed_attribute_keeps_its_digits(void **state)
{
    struct skv given[] = {{"a", "1.10"}, {"b", "007"}, {"c", "1.50 GHz"}};
    struct listed_device listed = {"acme/fpga/x1", .attributes = {given, ARRAY_LEN(given)}};
    scan_check(omap_set(s->arena, &settings.listed, "a", &listed));
    scan_listed(s);
    assert_string_equal(attributes(0), "a=1.10;b=007;c=1.5 GHz;");
}

static void cdi_devices_combine_their_own_edits_with_the_common_ones(void **state)
{
    put_node("/dev/x0", "/dev/null");
    put_file("/opt/x", "");
    put_node("/dev/ctl", "/dev/zero");
    put_file("/etc/cdi/old.json", "{\"cdiVersion\":\"0.5.0\",\"kind\":\"a.com/"
                                  "x\",\"devices\":[{\"name\":\"0\"},{\"name\":\"9\"}]}");
    put_file("/run/cdi/new.yaml",
             "cdiVersion: 0.7.0\nkind: a.com/x\ndevices:\n"
             "- name: all\n"
             "- name: 0\n  containerEdits: &first\n    env: [A=own]\n"
             "    deviceNodes: [{path: /dev/x, hostPath: /dev/x0, permissions: r}]\n"
             "- {name: alias, containerEdits: *first}\n"
             "containerEdits:\n  env: [A=common]\n  additionalGids: [0, 44]\n"
             "  deviceNodes: [{path: /dev/ctl}]\n  hooks: [{path: /bin/true}]\n"
             "  mounts: [{hostPath: /opt/x, containerPath: /x, options: [ro]}]");
    scan_cdi(s);
    assert_string_equal(listing(), "a.com/x/cdi[0] x +ctl\na.com/x/cdi[9]\n");
    assert_string_equal(smap_get(&device(0)->env, "A"), "own");
    assert_string_equal(strs_join(s->arena, &device(0)->groups), "44");
    assert_string_equal(strs_join(s->arena, &device(0)->unapplied), "hooks");
    assert_true(((struct device_file *)device(0)->files.items[0])->is_read_only);
    assert_true(((struct device_mount *)device(0)->mounts.items[0])->is_read_only);
}

static void an_invalid_cdi_specification_offers_nothing(void **state)
{
#define HEAD "cdiVersion: 0.6.0\nkind: a.com/x\ndevices:\n- name: good\n- "
    static const struct skv rows[] = {
        {"[", "line 2"},
        {"cdiVersion: 2.0.0", "not supported: cdiVersion"},
        {"cdiVersion: 1.0.0\nkind: x", "vendor/class"},
        {HEAD "name: a,b", "the name is invalid"},
        {HEAD "{name: a, containerEdits: {env: A=1}}", "entry 1 of env"},
        {HEAD "{name: a, containerEdits: {deviceNodes: [{path: /etc/x}]}}", "of deviceNodes"},
        {HEAD "{name: a, containerEdits: {mounts: [{hostPath: /x, containerPath: /}]}}",
         "of mounts"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {0};
        assert_int_equal(scan_cdi_text(s, str_of(rows[i].key), &err), -EINVAL);
        if (!strstr(err.text, rows[i].value))
            fail_msg("%s", err.text);
    }
    assert_string_equal(listing(), "");
}

static void put_nvidia_nodes(void)
{
    put_node("/dev/nvidia0", "/dev/null");
    put_node("/dev/nvidia1", "/dev/zero");
    put_node("/dev/nvidiactl", "/dev/full");
}

#define FIRST_GPU "nvidia/gpu/NVIDIA A30[GPU-0] nvidia0 +nvidiactl\n"
#define BOTH_GPUS FIRST_GPU "nvidia/gpu/NVIDIA A30[GPU-1] nvidia1 +nvidiactl"

static void nvidia_gpus_have_the_attributes_of_nomads_plugin(void **state)
{
    static const char *ignored[] = {"GPU-1"};
    put_nvidia_nodes();
    put_file("/sys/bus/pci/devices/0000:3c:00.0/numa_node", "1");
    scan_nvidia(s, "/no/such/library.so", start_again());
    assert_int_equal(s->report.warnings.n, 1);
    scan_nvidia(s, stand_in, start_again());
    assert_string_equal(listing(), BOTH_GPUS "\n");
    assert_non_null(strstr(strs_join(s->arena, &s->report.warnings), "/dev/nvidia-uvm is missing"));
    assert_string_equal(
        attributes(0),
        "cores_clock=1440 MHz;display_state=N/A;driver_version=550.54.15;memory=24576 MiB;"
        "memory_clock=1215 MHz;pci_bandwidth=32768 MB/s;persistence_mode=Enabled;power=165 W;");
    assert_string_equal(device(1)->locality->numa_node, "1");
    assert_string_equal(device(1)->locality->pci_bus_id, "00000000:3C:00.0");
    settings.nvidia.ignored_gpu_ids = (struct strs){ignored, 1};
    scan_drop_ignored(s);
    assert_string_equal(listing(), FIRST_GPU);
}

static void a_gpu_that_the_operator_shares_is_not_also_exclusive(void **state)
{
    struct listed_device listed = {"acme/gpu/half",
                                   .shared_paths = {(const char *[]){"/dev/nvidia1"}, 1}};
    put_nvidia_nodes();
    scan_check(omap_set(s->arena, &settings.listed, "a", &listed));
    scan_listed(s);
    scan_nvidia(s, stand_in, (struct objs){0});
    assert_string_equal(listing(), "acme/gpu/half[a] +nvidia1\n" FIRST_GPU);
}

static void an_ignored_device_still_hides_its_hardware_from_nvml(void **state)
{
    struct listed_device listed = {"acme/gpu/x", {(const char *[]){"/dev/nvidia0"}, 1}};
    put_nvidia_nodes();
    scan_check(omap_set(s->arena, &settings.listed, "x", &listed));
    scan_check(strs_add(s->arena, &settings.ignored_ids, "x"));
    scan_listed(s);
    scan_drop_ignored(s);
    assert_string_equal(listing(), "");
    /* The agent receives only the fields of the schema. */
    const struct device_report *host = model_copy(&device_report_schema, s->arena, &s->report);
    scan_nvidia(s, stand_in, start_again());
    assert_true(device_report_covers(host, device(0)));
    assert_false(device_report_covers(host, device(1)));
}

static void nvidia_gpus_of_one_model_and_size_form_one_group(void **state)
{
    struct objs groups;
    for (int i = 0; i < 3; i++) {
        struct host_device *d = scan_new_device(s, "nvidia", "gpu", "A", scan_format(s, "%d", i));
        d->id_variable = DEVICE_NVIDIA_VARIABLE;
        scan_set_number(s, d, "pci_bandwidth", i, "MB/s");
        scan_set_number(s, d, "memory", i / 2, "GiB");
        scan_offer(s, d);
    }
    assert_int_equal(host_devices_group(s->arena, s->report.devices, &groups), 0);
    assert_int_equal(groups.n, 2);
}

static void a_failed_nvidia_gpu_stays_listed_as_unhealthy(void **state)
{
    put_nvidia_nodes();
    put_file("/ecc", "");
    scan_nvidia(s, stand_in, start_again());
    assert_string_equal(listing(),
                        BOTH_GPUS ": the GPU has uncorrected memory errors and needs a reset\n");
    put_file("/lost", "");
    scan_nvidia(s, stand_in, start_again());
    assert_string_equal(listing(), BOTH_GPUS ": NVML reports: GPU is lost\n");
}

static void mig_instances_replace_their_gpu(void **state)
{
#define CAPABILITIES "/proc/driver/nvidia/capabilities/gpu1/mig/"
    put_nvidia_nodes();
    put_file("/mig", "");
    put_file(CAPABILITIES "gi3/access", "DeviceFileMinor: 165\nDeviceFileMode: 292");
    put_file(CAPABILITIES "gi3/ci0/access", "DeviceFileMinor: 166\nDeviceFileMode: 292");
    put_node("/dev/nvidia-caps/nvidia-cap165", "/dev/random");
    put_node("/dev/nvidia-caps/nvidia-cap166", "/dev/urandom");
    scan_nvidia(s, stand_in, start_again());
    assert_string_equal(listing(), FIRST_GPU
                        "nvidia/gpu/NVIDIA A30 MIG 1g.6gb[MIG-3] nvidia-caps/nvidia-cap166 "
                        "+nvidia-caps/nvidia-cap165 +nvidia1 +nvidiactl\n"
                        "nvidia/gpu/NVIDIA A30 MIG 1g.6gb[MIG-4] +nvidia1 +nvidiactl: " CAPABILITIES
                        "gi4/access cannot be read\n");
    assert_non_null(strstr(attributes(1), "memory=5952 MiB"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(amd_and_intel_gpus_are_found_by_their_render_nodes),
        TEST(a_usb_device_is_identified_by_a_unique_serial_or_by_its_port),
        TEST(the_settings_select_usb_devices),
        TEST(recorded_intel_and_amd_gpus_of_a_laptop_get_their_own_files),
        TEST(recorded_amd_attributes_give_the_memory_and_the_load),
        TEST(recorded_usb_devices_behind_hubs_are_found),
        TEST(a_directory_or_regular_file_is_not_reported_as_missing),
        TEST(a_listed_device_follows_its_file),
        TEST(a_device_is_renumbered_if_its_file_changes_or_goes_to_another),
        TEST(cdi_devices_combine_their_own_edits_with_the_common_ones),
        TEST(an_invalid_cdi_specification_offers_nothing),
        TEST(nvidia_gpus_have_the_attributes_of_nomads_plugin),
        TEST(a_failed_nvidia_gpu_stays_listed_as_unhealthy),
        TEST(any_file_with_a_new_number_counts),
        TEST(a_broken_device_leaves_its_siblings_alone),
        TEST(a_listed_attribute_keeps_its_digits),
        TEST(a_gpu_that_the_operator_shares_is_not_also_exclusive),
        TEST(an_ignored_device_still_hides_its_hardware_from_nvml),
        TEST(nvidia_gpus_of_one_model_and_size_form_one_group),
        TEST(mig_instances_replace_their_gpu),
    };
    static char path[4096];
    snprintf(path, sizeof(path), "%s/../../support/nvml/nvml-stand-in.so", dirname(argv[0]));
    stand_in = path;
    return cmocka_run_group_tests(tests, NULL, NULL);
}

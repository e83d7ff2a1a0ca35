// SPDX-License-Identifier: Apache-2.0
/* Detects USB devices, with the names and attributes of Nomad's USB plugin. */
#include "devices/scan.h"

enum { USB_CLASS_HUB = 9 };
enum { SERIAL_MIN = 6 }; /* Shorter ones, such as "0001", are the same for a whole product line. */

static bool has_id(const struct strs *list, int64_t id)
{
    for (size_t i = 0; i < list->n; i++)
        if (device_usb_id_parse(list->items[i]) == id)
            return true;
    return false;
}

static bool is_selected(const struct strs *included, const struct strs *excluded, int64_t id)
{
    return id >= 0 && !has_id(excluded, id) && (included->n == 0 || has_id(included, id));
}

static bool have_same(struct scan *s, const char *a, const char *b, const char *attribute)
{
    return streq(scan_read(s, a, attribute), scan_read(s, b, attribute));
}

static bool has_twin(struct scan *s, const char *dir)
{
    OBJS_FOR (const struct kernel_device, k, s->kernel_devices)
        if (streq(k->subsystem, "usb") && !streq(k->syspath, dir) &&
            have_same(s, dir, k->syspath, "idProduct") &&
            have_same(s, dir, k->syspath, "idVendor") && have_same(s, dir, k->syspath, "serial"))
            return true;
    return false;
}

/* Bus numbers depend on the order of probing, so a port is named after its controller. */
static const char *name_port(struct scan *s, const char *dir)
{
    char *controller = scan_format(s, "%s", dir);
    char *bus = strstr(controller, scan_format(s, "/usb%s/", scan_read(s, dir, "busnum")));
    if (bus)
        *bus = '\0';
    return scan_format(s, "%s-usb%s-%s", strrchr(controller, '/') + 1,
                       scan_read_number(s, dir, "speed", 10) >= 5000 ? "3" : "",
                       scan_read(s, dir, "devpath"));
}

static const char *name_class(int64_t code)
{
    static const struct ikv classes[] = {
        {"(Defined at Interface level)", 0x00},
        {"Communications", 0x02},
        {"Billboard", 0x11},
        {"Diagnostic", 0xdc},
        {"Wireless", 0xe0},
        {"Miscellaneous Device", 0xef},
        {"Vendor Specific Class", 0xff},
    };
    for (size_t i = 0; i < ARRAY_LEN(classes); i++)
        if (classes[i].value == code)
            return classes[i].key;
    return "Unknown";
}

static void add_names(struct scan *s, struct host_device *d, const struct kernel_device *k)
{
    const char *vendor = k->vendor_name ? k->vendor_name : scan_read(s, k->syspath, "manufacturer");
    const char *product = k->product_name ? k->product_name : scan_read(s, k->syspath, "product");
    scan_set_text(s, d, "vendor", vendor);
    scan_set_text(s, d, "product", product);
    if (*vendor && *product)
        scan_set_text(s, d, "description", scan_format(s, "%s (%s)", product, vendor));
}

static void add_device(struct scan *s, const struct kernel_device *k)
{
    const struct device_settings *o = s->settings;
    const char *dir = k->syspath;
    const int64_t vendor = scan_read_number(s, dir, "idVendor", 16);
    const int64_t product = scan_read_number(s, dir, "idProduct", 16);
    const int64_t class_id = scan_read_number(s, dir, "bDeviceClass", 16);
    if (class_id == USB_CLASS_HUB ||
        !is_selected(&o->usb.included_vendor_ids, &o->usb.excluded_vendor_ids, vendor) ||
        !is_selected(&o->usb.included_product_ids, &o->usb.excluded_product_ids, product))
        return;
    const char *serial = scan_read(s, dir, "serial");
    const bool is_unique =
        strlen(serial) >= SERIAL_MIN && device_id_is_valid(serial) && !has_twin(s, dir);
    struct host_device *d =
        scan_new_device(s, scan_format(s, "%d", (int)vendor), "usb",
                        scan_format(s, "%d", (int)product), is_unique ? serial : name_port(s, dir));
    d->id_variable = "USB_VISIBLE_DEVICES";
    scan_set_number(s, d, "vendor_id", vendor, NULL);
    scan_set_number(s, d, "product_id", product, NULL);
    scan_set_number(s, d, "class_id", class_id, NULL);
    scan_set_number(s, d, "sub_class_id", scan_read_number(s, dir, "bDeviceSubClass", 16), NULL);
    scan_set_number(s, d, "protocol_id", scan_read_number(s, dir, "bDeviceProtocol", 16), NULL);
    scan_set_text(s, d, "classification", name_class(class_id));
    scan_set_text(s, d, "serial", serial);
    add_names(s, d, k);
    scan_locate(s, d, dir);
    (void)scan_add_file(s, d, k->devname, 0);
    scan_add_files_below(s, d, dir);
    if (scan_read_number(s, dir, "authorized", 10) == 0)
        d->problem = "the kernel has not authorized the device";
    scan_offer(s, d);
}

void scan_usb(struct scan *s)
{
    OBJS_FOR (const struct kernel_device, k, s->kernel_devices)
        if (s->settings->usb.enabled && streq(k->subsystem, "usb"))
            add_device(s, k);
}

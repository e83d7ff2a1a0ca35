// SPDX-License-Identifier: Apache-2.0
/* What a job says of a virtual machine, as words for the emulator. Pure. */
#pragma once
#include "drivers/driver.h"
#include "drivers/limit_options.h"
#include "drivers/qemu/options.h"

#define QEMU_PREFIX "qemu-system-"

struct qemu_config {
    const char *image_path, *emulator, *machine_type, *drive_interface, *accelerator;
    bool graceful_shutdown, guest_agent;
    struct strs args;
    struct smap port_map;
    struct limit_options limits;
};

extern const struct schema qemu_schema;

int qemu_config_check(const struct qemu_config *c, struct err *err);
/* "x86_64" for "qemu-system-x86_64", too, and for NULL. */
const char *qemu_arch(const char *emulator);
/* Adds the emulator's arguments to `to`. kvm: it can be used. -EPERM, -EINVAL name what is wrong.
 */
int qemu_arguments(const struct qemu_config *c, const struct driver_task *t,
                   const struct qemu_options *o, bool kvm, struct arena *a, struct strs *to,
                   struct err *err);

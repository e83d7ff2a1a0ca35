// SPDX-License-Identifier: Apache-2.0
/* All drivers by name, which nobody else needs to know. */
#pragma once
#include "drivers/driver.h"

/* In the order of the settings' reference. */
#define DRIVERS(ROW)                                                                               \
    ROW(raw_exec_driver)                                                                           \
    ROW(exec_driver)                                                                               \
    ROW(java_driver)                                                                               \
    ROW(mock_driver)                                                                               \
    ROW(qemu_driver)                                                                               \
    ROW(docker_driver)

#define DRIVER_DECLARED(NAME) extern const struct driver NAME;
DRIVERS(DRIVER_DECLARED)

extern const struct driver *const driver_table[]; /* up to NULL */

/* What the agent's defaults and texts say of single ones: allowed by -dev; whose tasks are not root
 * unless client.options say so; an option there. */
#define DRIVERS_OF_DEV "raw_exec"
#define DRIVERS_WITHOUT_ROOT "exec,qemu,java"
#define DRIVERS_OPTION "driver.raw_exec.enable"

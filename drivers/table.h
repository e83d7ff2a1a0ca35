// SPDX-License-Identifier: Apache-2.0
/* The list of the built-in task drivers. Only this header names individual drivers; other code
 * finds them through driver.h. To add a driver, add a row to DRIVERS. */
#pragma once
#include "drivers/driver.h"

/* The order is that of the configuration reference. */
#define DRIVERS(ROW)                                                                               \
    ROW(raw_exec_driver)                                                                           \
    ROW(exec_driver)                                                                               \
    ROW(exec2_driver)                                                                              \
    ROW(java_driver)                                                                               \
    ROW(mock_driver)                                                                               \
    ROW(qemu_driver)                                                                               \
    ROW(docker_driver)                                                                             \
    ROW(podman_driver)

#define DRIVER_DECLARED(NAME) extern const struct driver NAME;
DRIVERS(DRIVER_DECLARED)

extern const struct driver *const driver_table[]; /* NULL-terminated */

/* Driver names for the agent's defaults and help texts: the drivers that -dev enables, those whose
 * tasks may not run as root unless client.options allows it, and the key in client.options that
 * enables raw_exec. */
#define DRIVERS_OF_DEV "raw_exec"
#define DRIVERS_WITHOUT_ROOT "exec,qemu,java"
#define DRIVERS_OPTION "driver.raw_exec.enable"

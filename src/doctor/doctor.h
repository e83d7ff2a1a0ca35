// SPDX-License-Identifier: Apache-2.0
/* Runs the checks of `nomad doctor`. Call doctor_run() once, from a process that has no other
 * threads and exits soon afterwards: it sets PATH, and abandons the threads of checks that hang. */
#pragma once
#include "doctor/report.h"

/* Checks the machine against the configuration in the NULL-terminated list of files and
 * directories. The report stays valid until the process exits. */
const struct doctor_report *doctor_run(const char *const *config_paths);

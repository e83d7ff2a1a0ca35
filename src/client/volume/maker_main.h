// SPDX-License-Identifier: Apache-2.0
/* `nomad volume-make`: the process of maker_unit.h. */
#pragma once

/* The order is a file in memory; "OK <bytes>" or "FAIL <errno> <reason>" is the answer. Returns the
 * exit status. */
int maker_main(int in_fd, int out_fd);

// SPDX-License-Identifier: Apache-2.0
/* The entry point of `nomad volume-make`, the internal command that performs one request of a
 * privileged volume backend in a separate process. The agent starts it through backend_unit.h. */
#pragma once

/* Reads an encoded backend_request from `in_fd`, performs it, and writes "OK <bytes>" or "FAIL
 * <errno> <reason>" to `out_fd`. Returns the exit status. */
int volume_backend_main(int in_fd, int out_fd);

// SPDX-License-Identifier: Apache-2.0
/* Reads and verifies the three files of an agent's `tls` block, for certificates that the cluster's
 * own CA has signed. The function blocks on the disk, and any thread may call it. */
#pragma once
#include "agent/config.h"
#include "net/key_pair.h"

struct certificate_files {
    const char *ca, *certificate; /* PEM text. */
    const char *csr;              /* A new signing request for the agent's key. */
    struct issued_certificate issued;
};

/* Allocates the result in `a`. Returns 0, or a negative errno with a message. An expired
 * certificate is not an error. */
int certificate_files_read(struct arena *a, const struct agent_config *c,
                           struct certificate_files *ret, struct err *err);

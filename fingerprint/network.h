// SPDX-License-Identifier: Apache-2.0
/* What of the host's interfaces the servers are told. */
#pragma once
#include "fingerprint/links.h"
#include "fingerprint/util.h"

/* Addresses of the interface `client.network_interface` names, or of the default route: ports are
 * given out on them. Every interface with an address is listed, with the host networks it is in. */
int network_describe(const struct fingerprint_input *in, struct arena *a, const struct links *links,
                     struct node *n, struct err *err);

// SPDX-License-Identifier: Apache-2.0
/* The TLS of a check runs on the event loop, and its peer is a task that nobody trusts. This module
 * limits the work that one connection can cause, because OpenSSL does not return while the peer
 * keeps sending messages without data. */
#pragma once
#include "net/system_ca.h"

/* Verifies servers with `ca`, or not at all if that is NULL. */
void probe_tls_configure(CURL *h, struct system_ca *ca);

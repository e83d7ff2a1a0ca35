// SPDX-License-Identifier: Apache-2.0
/* Runs the programs of iptables, which the host has if its CNI plugins make rules. */
#pragma once
#include "base/buf.h"
#include "base/err.h"

/* Appends all rules of IPv4 or IPv6. */
int iptables_save(bool six, struct buf *out, struct err *err);
/* Adds rules, and keeps the existing ones. */
int iptables_restore(bool six, struct str rules, struct err *err);

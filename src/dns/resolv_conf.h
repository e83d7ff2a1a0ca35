// SPDX-License-Identifier: Apache-2.0
/* Parses the text of a resolv.conf(5) file. All functions are pure, and results point into the
 * text. */
#pragma once
#include "base/str.h"

/* Finds the next line that starts with the keyword, returns the rest of it and advances `text`.
 * Returns false at the end. */
bool resolv_conf_next(struct str *text, const char *keyword, struct str *ret);
/* Gets the address on the next "nameserver" line and advances `text`. Returns false at the end. */
bool resolv_conf_next_server(struct str *text, struct str *ret);
/* Returns the seconds for which the C library waits for one server. */
unsigned resolv_conf_timeout(struct str text);

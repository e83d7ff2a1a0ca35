// SPDX-License-Identifier: Apache-2.0
/* Checks the encoding and format of hand-written text files, such as job files, before parsing. */
#pragma once
#include "base/err.h"
#include "base/str.h"

/* Strips a UTF-8 byte-order mark from `*text`. Returns -EINVAL if the text is UTF-16 or UTF-32,
 * contains a NUL byte, or ends its lines with a bare carriage return. The error then names the file
 * as `name` and says how to fix it. */
int text_file_check(const char *name, struct str *text, struct err *err);
/* Returns whether the text starts like a JSON object, which HCL never does. */
bool text_is_json(struct str text);

// SPDX-License-Identifier: Apache-2.0
/* What people's editors make of a text file. */
#pragma once
#include "base/err.h"
#include "base/str.h"

/* A byte-order mark is dropped from *text. -EINVAL where it is UTF-16 or UTF-32, has a NUL byte or
 * the line ends of old Macs, with an error that says so and what to do; `name` is the file's. */
int text_file_check(const char *name, struct str *text, struct err *err);
/* An object in JSON? No text in HCL begins like one. */
bool text_is_json(struct str text);

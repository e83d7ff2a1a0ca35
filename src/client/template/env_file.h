// SPDX-License-Identifier: Apache-2.0
/* Parses the output of a template with `env = true` into variables, by Nomad's rules. The parser is
 * pure. Each line has one of these forms:
 *
 *   NAME=value
 *   export NAME="a \"b\" \u00e9"
 *   NAME='literal text'
 *   # comment */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* Adds the variables to `m`. If a name repeats, the last value wins. Returns -EINVAL with the line
 * number in `err`, which never quotes a value. */
int env_file_parse(struct arena *a, struct str text, struct smap *m, struct err *err);

// SPDX-License-Identifier: Apache-2.0
/* Variables as a template with `env = true` writes them, by the rules of Nomad's reader:
 *   NAME=value   export NAME="a \"b\" \u00e9"   NAME='as it stands' # comment */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* Adds to `m`; of equal names the last counts. -EINVAL with the line; no value is ever in the text.
 */
int env_file_parse(struct arena *a, struct str text, struct smap *m, struct err *err);

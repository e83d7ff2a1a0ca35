// SPDX-License-Identifier: Apache-2.0
/* Encodes and decodes template values as Go's encoding/json does, for the JSON functions of
 * consul-template and sprig. */
#pragma once
#include "template/function.h"

enum json_form {
    JSON_ESCAPED = 1 << 0, /* Escapes <, > and &, as in \u003c. */
    JSON_PRETTY = 1 << 1,  /* Indents by two spaces per level. */
};
/* Appends `v` as JSON. `form` has json_form flags. Returns NULL, or an error message such as
 * "unsupported type: …". */
const char *json_write(struct buf *b, struct any v, unsigned form);
/* Parses JSON, with all numbers as float64. Returns 0, -ENOMEM, or 1 if the text is not valid
 * JSON. */
int json_read(struct arena *a, struct str s, struct any *ret);

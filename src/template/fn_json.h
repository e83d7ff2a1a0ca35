// SPDX-License-Identifier: Apache-2.0
/* JSON as Go's encoding/json has it. */
#pragma once
#include "template/function.h"

enum json_form {
    JSON_ESCAPED = 1 << 0, /* < > & as \u003c … */
    JSON_PRETTY = 1 << 1,  /* two spaces a level */
};
/* NULL, or why not: "unsupported type: …". */
const char *json_write(struct buf *b, struct any v, unsigned form);
/* Numbers are float64. 1: it is none. -ENOMEM. */
int json_read(struct arena *a, struct str s, struct any *ret);

// SPDX-License-Identifier: Apache-2.0
/* Checks the syntax of a `template` block's text, so that errors are reported when the job is
 * parsed or validated instead of on the node. Pure. */
#pragma once
#include "hcl/hcl.h"

struct template_text {
    /* `left` and `right` are the delimiters; NULL or "" means {{ and }}. */
    const char *text, *left, *right;
};
/* Returns 0, -ENOMEM, or -EINVAL with a message such as `3:7: function "x" not defined`. The line
 * and column are those within the text. */
int template_text_check(const struct template_text *t, struct err *err);
/* Works like template_text_check(), but reports the position in the job file. `where` is the HCL
 * expression that produced the text. */
int template_text_check_at(const struct template_text *t, struct hcl_range where, struct err *err);

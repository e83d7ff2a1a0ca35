// SPDX-License-Identifier: Apache-2.0
/* The text of a job's template in the language of templates. */
#pragma once
#include "hcl/hcl.h"

struct template_text {
    const char *text, *left, *right; /* delimiters; NULL or "": {{ }} */
};
/* -EINVAL: "3:7: function "x" not defined", by line and column of the text. -ENOMEM. */
int template_text_check(const struct template_text *t, struct err *err);
/* The same with the place in the job file. where: the expression that gave the text. */
int template_text_check_at(const struct template_text *t, struct hcl_range where, struct err *err);

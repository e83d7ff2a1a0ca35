// SPDX-License-Identifier: Apache-2.0
/* Numbers, characters and texts as templates have them. What is wrong, or NULL. */
#pragma once
#include "template/tree.h"

/* *ret_value is what it is where any type will do. */
const char *literal_number(struct str s, struct number *ret, struct any *ret_value);
const char *literal_rune(struct arena *a, struct str s, struct number *ret); /* with its quotes */
const char *literal_text(struct arena *a, struct str s, struct str *ret);    /* with its quotes */

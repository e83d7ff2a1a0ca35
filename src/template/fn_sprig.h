// SPDX-License-Identifier: Apache-2.0
/* What sprig's functions share. */
#pragma once
#include "template/fn_text.h"

/* Any value as a text, as sprig's strval() has it. -ENOMEM. */
int sprig_text(const struct call *c, struct any v, struct str *ret);
/* A list of texts without the nils; what is no list is the only one. -ENOMEM. */
int sprig_texts(const struct call *c, struct any v, struct any *ret);
/* Counts the parts of a value as steps: one may hold another many times over. -EINVAL. */
int sprig_weigh(const struct call *c, struct any v);
/* Nothing, 0, false, "" or without items. Structs never are. */
bool sprig_is_empty(struct any v);
/* A text for an error: "Cannot push on type int". */
int sprig_no_list(const struct call *c, const char *verb, struct any v);

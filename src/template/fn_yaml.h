// SPDX-License-Identifier: Apache-2.0
/* YAML 1.1 as consul-template's library (yaml.v2) has it. */
#pragma once
#include "template/function.h"

/* What a plain word is: a number, bool, nil, or a text (dates, too, which stay as written). */
struct any yaml_word(struct str s);
/* Would be something else than this text if it were written without quotes. */
bool yaml_needs_quotes(struct str s);

// SPDX-License-Identifier: Apache-2.0
/* A stored object with a namespace, which exists only in test_extra_kind.c. */
#pragma once
#include "model/schema.h"

struct memo {
    const char *name, *ns, *text;
    uint64_t create_index, modify_index;
};
extern const struct schema memo_schema;

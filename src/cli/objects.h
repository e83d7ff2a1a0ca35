// SPDX-License-Identifier: Apache-2.0
/* What the commands of named objects (model/kinds.h) have in common. Each returns 0, or the exit
 * code after saying why. */
#pragma once
#include "cli/verbs.h"

struct described { /* how all begin */
    const char *name, *description;
};
struct named_kind {
    const char *what, *list, *one; /* paths */
    const struct schema *schema;
};

#define KIND(type, ...) extern const struct named_kind type##_kind;
NAMED_KINDS(KIND)
#undef KIND

const char *named_path(struct cli *c, const struct named_kind *k, const char *name);
int named_list(struct cli *c, const struct named_kind *k);
/* By the beginning of its name. */
int named_find(struct cli *c, const struct named_kind *k, const char *prefix, void **ret);
int named_delete(struct cli *c, const struct named_kind *k);
int named_apply(struct cli *c, const struct named_kind *k, const void *o);
/* quota_verbs.c. The limits of a quota and what is used of them. */
int quota_show_limits(struct cli *c, const char *name);
/* A new file for people to begin with. */
int named_write_example(struct cli *c, const char *path, const char *text, mode_t mode);

// SPDX-License-Identifier: Apache-2.0
/* What the "acl" commands have in common. Each returns 0, or the exit code after saying why. */
#pragma once
#include "cli/verbs.h"

struct acl_listing {
    const char *path, *doing, *none; /* "listing ACL roles", "No ACL roles found" */
    const struct schema *schema;
    const char *head; /* "ID|Name" */
    void (*row)(struct cli *c, struct table *t, const void *o);
};

int acl_list(struct cli *c, const struct acl_listing *l);
/* PUT, and what the server made of it. What: "role". */
int acl_put(struct cli *c, const struct schema *s, const char *path, const void *o,
            const char *doing, const char *what, void **made);

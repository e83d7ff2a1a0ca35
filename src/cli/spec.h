// SPDX-License-Identifier: Apache-2.0
/* Reads specification files, which people write or other commands print. */
#pragma once
#include "cli/internal.h"

struct spec_format {
    const struct schema *schema;
    const char *block;    /* In HCL, the settings are in a block of this name instead of the top. */
    const char *envelope; /* Printed JSON may have the object in this member. */
    const struct schema *printed; /* Its further fields are status, and cause no warning. */
    /* Checks the `type` argument of HCL first, because the other names depend on it. */
    int (*check_type)(const char *type, struct err *err);
};

/* Reads one object in HCL or JSON from a file, or from standard input for "-". Returns 0, or a
 * negative errno with c->err. */
int read_spec(struct cli *c, const char *path, const struct spec_format *format, void **ret);
/* Returns a member of a JSON object, or NULL if the text is no object or lacks that member. */
const struct val *spec_json_member(struct cli *c, struct str text, const char *name);
/* Decodes the API's JSON and refuses unknown fields. Returns 0, or a negative errno with c->err. */
int spec_from_json_strict(struct cli *c, const struct schema *s, struct str text, void **ret);

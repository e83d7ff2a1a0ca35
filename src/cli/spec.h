// SPDX-License-Identifier: Apache-2.0
/* Reads the specification files of commands such as `namespace apply` and `volume create`. A file
 * is handwritten HCL or JSON, or the JSON output of another command. Decoded objects are allocated
 * from the command's arena. */
#pragma once
#include "cli/internal.h"

/* Describes one type of specification file. Only `schema` is required. */
struct spec_format {
    const struct schema *schema;
    const char *block;    /* The HCL block that encloses the settings. */
    const char *envelope; /* A JSON member that may enclose the object. */
    /* The schema of command output, whose extra fields are ignored without a warning. */
    const struct schema *printed;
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

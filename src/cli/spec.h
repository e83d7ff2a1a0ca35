// SPDX-License-Identifier: Apache-2.0
/* Reads the specification files of commands such as `namespace apply` and `volume create`. A file
 * is handwritten HCL or JSON, or the JSON output of another command. Decoded objects are allocated
 * from the command's arena. */
#pragma once
#include "cli/internal.h"

struct decode;
struct hcl_body;

/* Describes one type of specification file. Only `schema` is required. */
struct spec_format {
    const struct schema *schema;
    const char *block;    /* The HCL block that encloses the settings. */
    const char *envelope; /* A JSON member that may enclose the object. */
    /* The schema of command output, whose extra fields are ignored without a warning. */
    const struct schema *printed;
    bool has_type; /* The file may have a type (spec_read_type()) that the schema lacks. */
    /* Replaces the decoding of HCL by the schema alone. Returns 0 or a negative errno. */
    int (*decode)(struct cli *c, struct decode *d, const struct hcl_body *root, void *object);
};

/* Reads one object in HCL or JSON from a file, or from standard input for "-". Returns 0, or a
 * negative errno with c->err. */
int read_spec(struct cli *c, const char *path, const struct spec_format *format, void **ret);
/* Does the same for the text that has been read from `path`. */
int spec_parse(struct cli *c, const char *path, struct str text, const struct spec_format *format,
               void **ret);
/* Returns the top-level `type`, or NULL if there is none or the text cannot be parsed. */
const char *spec_read_type(struct cli *c, struct str text);
/* Returns a member of a JSON object, or NULL if the text is no object or lacks that member. */
const struct val *spec_json_member(struct cli *c, struct str text, const char *name);
/* Decodes the API's JSON and refuses unknown fields. Returns 0, or a negative errno with c->err. */
int spec_from_json_strict(struct cli *c, const struct schema *s, struct str text, void **ret);

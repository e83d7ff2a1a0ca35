// SPDX-License-Identifier: Apache-2.0
/* Helpers shared by the `nomad var` commands: flag parsing, requests to /v1/var, and output.
 * Results are allocated from the command's arena. */
#pragma once
#include "cli/verbs.h"

#define VAR_TEMPLATE_FLAG                                                                          \
    {                                                                                              \
        "template", FLAG_TEXT, "<template>", "Go template for -out go-template"                    \
    }

/* Returns the output format from -out, or `def` if the flag is absent. `allowed` is a list such as
 * "json, none, table". Prints an error and returns NULL if the format is not allowed, or if
 * -template is missing, invalid or not applicable. */
const char *var_format(struct cli *c, const char *def, const char *allowed);
/* Prints a variable in a format from var_format(). Returns the exit code. */
int var_show(struct cli *c, const char *format, const struct variable *v);

/* Returns a variable path without leading and trailing slashes and whitespace. Prints an error and
 * returns NULL if the namespace is the wildcard `*`. */
const char *var_path(struct cli *c, const char *text);
/* Returns the API path of a variable, followed by `query`, such as "?cas=1" or "". */
const char *var_url(struct cli *c, const char *path, const char *query);
/* Sends a PUT or DELETE request, with `v` as its optional body. On success, returns 0 and sets
 * `*ret` to the variable in the response, or NULL. On a conflict, returns 409 and sets `*ret` to
 * the stored variable. Otherwise returns the HTTP status or a negative errno, with c->err set. */
int var_send(struct cli *c, const char *method, const char *url, const struct variable *v,
             struct variable **ret);
/* Reports that `index` did not match the `current` variable, or that it is locked. Returns 1. */
int var_conflict(struct cli *c, uint64_t index, const struct variable *current);
/* Parses -check-index and sets `*ret_given` if it is present. Returns 0, or 1 after printing an
 * error. */
int var_check_index(struct cli *c, uint64_t *ret, bool *ret_given);

/* Reads a variable from `file` ("-" for standard input), or creates an empty one if `file` is NULL.
 * `path` and the command's namespace override those in the file, if they are set. Returns 0, or 1
 * after printing an error. */
int var_read_spec(struct cli *c, const char *file, const char *path, struct variable **ret);

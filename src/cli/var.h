// SPDX-License-Identifier: Apache-2.0
/* What the verbs of `nomad var` share. */
#pragma once
#include "cli/verbs.h"

#define VAR_TEMPLATE_FLAG                                                                          \
    {                                                                                              \
        "template", FLAG_TEXT, "<template>", "Go template for -out go-template"                    \
    }

/* "json", "hcl", …: what -out asks for, or `def`. NULL after fail(): it is none of `allowed`
 * ("json, none, table"), or -template does not fit. */
const char *var_format(struct cli *c, const char *def, const char *allowed);
/* In that format. Returns the exit code. */
int var_show(struct cli *c, const char *format, const struct variable *v);

/* Without slashes and blanks at the ends; NULL after fail(): the namespace is `*`. */
const char *var_path(struct cli *c, const char *text);
const char *var_url(struct cli *c, const char *path, const char *query); /* query: "?cas=1" or "" */
/* A PUT or DELETE. 0, and *ret is the answer, perhaps NULL; 409: *ret is what stands there instead;
 * else the HTTP status or a negative errno, with c->err. */
int var_send(struct cli *c, const char *method, const char *url, const struct variable *v,
             struct variable **ret);
/* The check index did not fit. Returns 1. */
int var_conflict(struct cli *c, uint64_t index, const struct variable *there);
/* -check-index. 0; 1 after fail(). *ret_given: there is one. */
int var_check_index(struct cli *c, uint64_t *ret, bool *ret_given);

/* The variable of a file ("-": standard input; NULL: an empty one) for this path and namespace,
 * where they are given. 0; 1 after fail(). */
int var_read_spec(struct cli *c, const char *file, const char *path, struct variable **ret);

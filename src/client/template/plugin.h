// SPDX-License-Identifier: Apache-2.0
/* Programs of the operator's that are providers of `secret` blocks, as Nomad's are: the files in
 * DIR/secrets, run as "NAME fingerprint" and "NAME fetch PATH". docs/templates.md is for who writes
 * them. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/strs.h"
#include "model/job.h"

#define PLUGIN_SECRETS "secrets"
#define PLUGIN_LIMIT (60 * NSEC_SEC)
/* Keys of client.options. Each is a list of patterns for names of variables, such as "AWS_*,X". */
#define PLUGIN_ENV_ALLOWLIST "secret.env.allowlist"
#define PLUGIN_ENV_DENYLIST "secret.env.denylist"

/* Checks the path and the variables that a job passes to its provider, which runs as root.
 * `options` is client.options. Returns -EINVAL with a text for the job's author. */
int plugin_check_request(const struct secret_source *s, const struct smap *options,
                         struct err *err);

/* The program's path. -ENOENT: there is none; -EPERM: others than root could change what it does;
 * -EACCES: it cannot be run. */
int plugin_find(struct arena *a, const char *dir, const char *name, const char **ret,
                struct err *err);
/* The names in DIR/secrets, sorted, and a mark that changes with any of those files. */
int plugin_list(struct arena *a, const char *dir, struct strs *ret, uint64_t *ret_mark);
/* {"type": "secrets", "version": "1.0"} */
int plugin_read_version(struct arena *a, struct str json, const char **ret, struct err *err);
/* {"result": {...}, "error": null} to {"Items": {...}}, a variable's shape. An error never has
 * anything of the answer but its `error`. */
int plugin_read_secret(struct str json, struct buf *ret, struct err *err);

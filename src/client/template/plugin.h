// SPDX-License-Identifier: Apache-2.0
/* Finds secret provider plugins, and implements Nomad's protocol for them. A plugin is an
 * operator's executable in <dir>/secrets that serves `secret` blocks. It is run through program.h,
 * as "NAME fingerprint" or "NAME fetch PATH", and prints JSON. docs/templates.md explains how to
 * write one. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "base/strs.h"
#include "model/job.h"

#define PLUGIN_SECRETS "secrets"
#define SECRET_PLUGIN_TIMEOUT (60 * NSEC_SEC)
/* Keys of client.options. Each is a list of patterns for names of variables, such as "AWS_*,X". */
#define PLUGIN_ENV_ALLOWLIST "secret.env.allowlist"
#define PLUGIN_ENV_DENYLIST "secret.env.denylist"

/* Checks the path and the variables that a job passes to its provider, which runs as root.
 * `options` is client.options. Returns -EINVAL with a text for the job's author. */
int plugin_check_request(const struct secret_source *s, const struct smap *options,
                         struct err *err);

/* Finds the plugin's path. Returns -ENOENT if there is none, -EACCES if it is not executable, or
 * -EPERM if users other than root could modify or replace it. */
int plugin_find(struct arena *a, const char *dir, const char *name, const char **ret,
                struct err *err);
/* Lists the plugins by name, sorted. `*ret_mark` is a hash that changes when any of their files
 * does. */
int plugin_list(struct arena *a, const char *dir, struct strs *ret, uint64_t *ret_mark);
/* Parses the response to "fingerprint": {"type": "secrets", "version": "1.0"}. */
int plugin_read_version(struct arena *a, struct str json, const char **ret, struct err *err);
/* Converts the response to "fetch", {"result": {...}, "error": null}, to the form of a Nomad
 * variable, {"Items": {...}}. An error message quotes nothing of the response except its
 * `error`. */
int plugin_read_secret(struct str json, struct buf *ret, struct err *err);

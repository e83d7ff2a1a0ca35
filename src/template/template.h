// SPDX-License-Identifier: Apache-2.0
/* Go's text/template language with the functions of consul-template and sprig, for the `template`
 * blocks of jobs (template_fill()) and the CLI's `-t` option (template_render()). Both take the
 * result of template_parse(). Limits on output, memory, steps and depth end a runaway template with
 * an error. The functions may run on any thread.
 *
 * The engine fetches nothing itself. Each piece of external data has a key, such as "service web"
 * or "nomadVar nomad/jobs/api". template_fill() reports the keys for which it has no response yet;
 * the caller fetches them and calls it again.
 *
 * A key is a function name followed by its arguments. An argument that is empty or contains white
 * space, quotes or backslashes is quoted as in Go. The response is the source's JSON, or null if
 * the object does not exist:
 *
 *   nomadVar PATH                 /v1/var/PATH (also for nomadVarExists)
 *   nomadVarList [PREFIX]         /v1/vars?prefix=PREFIX (also nomadVarListSafe)
 *   nomadService NAME[@REGION]    /v1/service/NAME
 *   nomadService COUNT HASH NAME  /v1/service/NAME?choose=COUNT|HASH
 *   nomadServices [@REGION]       /v1/services
 *   key K                         a string (also keyExists, keyOrDefault)
 *   ls PREFIX, tree PREFIX        /v1/kv/PREFIX?recurse, values decoded (also safeLs, safeTree)
 *   service [TAG.]NAME…[|STATES]  /v1/health/service/NAME
 *   services, nodes, node [NAME], datacenters    /v1/catalog/…
 *   secret PATH [K=V …]           see vault_format_secret(); the pair "" writes without values
 *   secrets PATH                  a sorted list of names
 *   pkiCert PATH [K=V …]          Cert, Key, CA, CAChain
 *   file PATH                     the file's content
 *   timezone NAME                 the zone's zoneinfo file in base64
 *   sockaddr                      the addresses of template/address_template.h */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "base/strs.h"
#include "base/value.h"

struct template;

struct template_options {
    const char *left, *right;  /* The delimiters; NULL or "" means {{ and }}. */
    const struct strs *denied; /* Patterns of disabled functions, such as "plugin" or "sprig_*". */
    size_t line, column;       /* The text's position in its file, for errors; 0 means 1. */
};

/* The limits on the number of keys that one task's templates may read, and on a key's length. */
enum { TEMPLATE_KEYS_MAX = 2000, TEMPLATE_KEY_BYTES_MAX = 16 << 10 };

/* Optional details from one template_fill(). The caller zeroes it, and the lists are allocated in
 * the arena of that call. */
struct template_report {
    struct strs used; /* The keys whose responses were read, borrowed from `responses`. */
    /* The missing keys that were computed after a secret was read, in the order of `missing`. They
     * may hold the secret and must not be shown. */
    struct strs secret_keys;
};

/* The external inputs of template_fill(). */
struct template_inputs {
    struct val env;       /* The environment variables, as a map of strings. */
    struct val responses; /* A map from keys to their responses. */
    nsec_t now;
    const char *zone; /* "Local" for the process's time zone, or NULL for UTC. */
    bool error_on_missing_key;
    size_t steps;                   /* The step limit; 0 selects a generous default. */
    struct template_report *report; /* may be NULL */
    /* A map whose keys name the environment variables that can change, such as tokens. A template
     * that reads such a variable also depends on the key "env NAME". */
    struct val watched;
};

/* Parses a template into `a`. Returns 0, -ENOMEM, or -EINVAL with a message that has the line and
 * column. */
int template_parse(struct arena *a, struct str text, struct template **ret, struct err *err);
/* Works like template_parse(), with options. */
int template_parse_as(struct arena *a, struct str text, const struct template_options *o,
                      struct template **ret, struct err *err);

/* Renders the template with `data` as ".", for the `-t` option. Returns 0, -ENOMEM, or -EINVAL if
 * it fails on that data. */
int template_render(struct arena *a, const struct template *t, struct val data, struct buf *out,
                    struct err *err);
/* Renders the template of a job into `out` and returns 0. Returns 1 if responses are missing:
 * `missing` then has their keys in the order of first use, and `out` must be ignored. Otherwise
 * returns -ENOMEM, or -EINVAL with a message from which the values of variables and secrets are
 * redacted. */
int template_fill(struct arena *a, const struct template *t, const struct template_inputs *in,
                  struct buf *out, struct strs *missing, struct err *err);

/* Returns whether the response to a key, such as "nomadVar a/b", may hold secrets. */
bool template_key_has_secrets(struct str key);
/* Calls `cb` for each secret in that response. */
typedef void (*template_secret_cb)(void *ctx, struct str secret);
void template_visit_secrets(struct str key, struct val response, template_secret_cb cb, void *ctx);

// SPDX-License-Identifier: Apache-2.0
/* Go's text/template with the functions of consul-template and sprig: what `template` blocks and
 * `-t` of the command line take. Pure: what a template needs of the outside is a key ("service
 * web", "nomadVar nomad/jobs/api") that the caller has an answer for, or is told of.
 *
 * A template that never ends stops at a limit, with an error: of output, memory, steps, depth.
 *
 * A key is a function and its arguments; one with blanks, quotes, backslashes or nothing in it is
 * in double quotes, as Go writes them. The answer is JSON as the source has it, null where there is
 * nothing:
 *
 *   nomadVar PATH                   /v1/var/PATH (also for nomadVarExists)
 *   nomadVarList [PREFIX]           /v1/vars?prefix=PREFIX (also nomadVarListSafe)
 *   nomadService NAME[@REGION]      /v1/service/NAME
 *   nomadService COUNT HASH NAME    the same with ?choose=COUNT|HASH
 *   nomadServices [@REGION]         /v1/services
 *   key K                           a text (also keyExists, keyOrDefault)
 *   ls PREFIX, tree PREFIX          /v1/kv/PREFIX?recurse, values decoded (also safeLs, safeTree)
 *   service [TAG.]NAME…[|STATES]    /v1/health/service/NAME
 *   services, nodes, node [NAME], datacenters    /v1/catalog/…
 *   secret PATH [K=V …]             see vault_show_secret(); the pair "" writes without values
 *   secrets PATH                    a sorted list of names
 *   pkiCert PATH [K=V …]            Cert, Key, CA, CAChain
 *   file PATH                       its bytes
 *   sockaddr                        the addresses of template/address_template.h */
#pragma once
#include "base/clock.h"
#include "base/err.h"
#include "base/strs.h"
#include "base/value.h"

struct template;

struct template_options {
    const char *left, *right;  /* delimiters; NULL or "": {{ }} */
    const struct strs *denied; /* functions that are refused: "plugin", "sprig_*" */
    size_t line, column;       /* where the text begins in its file, for errors; 0: 1 */
};

/* The keys that the templates of one task may read, and the length of each. */
enum { TEMPLATE_KEYS_MAX = 2000, TEMPLATE_KEY_BYTES_MAX = 16 << 10 };

/* Details of one template_fill(). It starts empty and lives in that function's arena. */
struct template_report {
    struct strs used; /* The keys of the answers that were read, borrowed from `answers`. */
    /* The missing keys that were computed after a secret was read, in the order of `missing`. They
     * may hold the secret and must not be shown. */
    struct strs secret_keys;
};

struct template_world {
    struct val env;     /* map of texts */
    struct val answers; /* map: key to what its source said, as JSON has it; null: there is none */
    nsec_t now;
    const char *zone; /* "Local": the process's own; NULL: UTC */
    bool error_on_missing_key;
    size_t steps;                   /* at most; 0: more than a template that ends ever takes */
    struct template_report *report; /* may be NULL */
    struct val watched; /* Reading a variable that is in this map also reads the key "env NAME". */
};

/* Lives in `a`. -EINVAL with line and column. -ENOMEM. */
int template_parse(struct arena *a, struct str text, struct template **ret, struct err *err);
int template_parse_as(struct arena *a, struct str text, const struct template_options *o,
                      struct template **ret, struct err *err);

/* For `-t`: `data` is what "." is. -EINVAL: it can't be rendered with these data. -ENOMEM. */
int template_render(struct arena *a, const struct template *t, struct val data, struct buf *out,
                    struct err *err);
/* 0; 1: `missing` has the keys without an answer in order of their first use, and `out` is to be
 * ignored; -EINVAL with the error, which has no values of variables and secrets; -ENOMEM. */
int template_fill(struct arena *a, const struct template *t, const struct template_world *w,
                  struct buf *out, struct strs *missing, struct err *err);

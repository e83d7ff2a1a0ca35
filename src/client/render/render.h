// SPDX-License-Identifier: Apache-2.0
/* The protocol of nomad-render, the sandboxed process that renders all templates of a task. It
 * reads one render_request from stdin, writes one render_reply to stdout, both in the encoding of
 * model_encode(), and exits.
 *
 * The process cannot fetch anything. A template names the external data that it needs, such as a
 * secret or a service list, by a key. The reply lists the keys that lack a value, and the agent
 * (client/template) fetches those and renders again. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* With this argument, the process does not load the libraries for digests, regular expressions and
 * YAML before it enters its sandbox. It exits with LAZY_EXIT_STATUS if a template needs one. */
#define RENDER_MINIMAL_FLAG "--minimal"

/* The value of a key: JSON from its source or, if `bytes` is set, the raw content of a file. */
struct render_value {
    const char *key;
    struct str text;
    bool bytes;
};
struct render_template {
    struct str text;
    const char *left, *right; /* The delimiters. */
    bool strict;              /* The template's error_on_missing_key. */
    struct objs values;       /* A render_value for each key that the template has requested. */
};
struct render_request {
    struct objs templates;
    struct smap env;
    nsec_t now;
    struct strs denied;  /* The template functions that may not be called. */
    struct smap watched; /* Its keys are those of template_inputs.watched. */
};
/* Only one of `missing`, `error` and `output` is set. */
struct render_result {
    struct strs missing; /* The keys that have no value yet. */
    const char *error;
    struct str output;
    struct strs used, secret_keys; /* As in struct template_report. */
};
struct render_reply {
    struct objs results; /* A render_result for each template, in the same order. */
};
extern const struct schema render_value_schema, render_request_schema, render_reply_schema;

/* Renders all templates of a request. It is pure, and returns 0 or -ENOMEM. */
int render_all(struct arena *a, const struct render_request *request, struct render_reply *ret);

/* The limits that render_confine() sets. Exceeding one ends the process. */
enum { RENDER_SECONDS = 10, RENDER_MEMORY_MB = 1024, RENDER_OUTPUT_MB = 64 };
/* Sandboxes the calling process. Afterwards it can only compute, use its standard streams and exit.
 * It has no privileges and cannot open files or sockets, or start processes. */
int render_confine(struct err *err);

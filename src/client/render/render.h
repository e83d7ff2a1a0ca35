// SPDX-License-Identifier: Apache-2.0
/* nomad-render: all templates of a task in one go. One message in by descriptor 0, one out by 1,
 * both in the positional binary form; then it ends. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* What a key stands for: JSON of its source, or the bytes of a file. */
struct render_answer {
    const char *key;
    struct str text;
    bool bytes;
};
struct render_template {
    struct str text;
    const char *left, *right; /* delimiters */
    bool strict;              /* a missing key is an error */
    struct objs answers;      /* to the keys that it has asked for */
};
struct render_order {
    struct objs templates;
    struct smap env;
    nsec_t now;
    struct strs denied;  /* functions */
    struct smap watched; /* Its keys are those of template_world.watched. */
};
/* One of: missing, error, output. */
struct render_result {
    struct strs missing; /* keys without an answer */
    const char *error;
    struct str output;
    struct strs used, secret_keys; /* as in struct template_report */
};
struct render_reply {
    struct objs results; /* as many as templates */
};
extern const struct schema render_answer_schema, render_order_schema, render_reply_schema;

/* Pure. -ENOMEM. */
int render_all(struct arena *a, const struct render_order *order, struct render_reply *ret);

/* From here on the process computes, reads and writes what it has open, and ends: no file, socket,
 * process or right. More than so much time or memory ends it. */
enum { RENDER_SECONDS = 10, RENDER_MEMORY_MB = 1024, RENDER_OUTPUT_MB = 64 };
int render_confine(struct err *err);

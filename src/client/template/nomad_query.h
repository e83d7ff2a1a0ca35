// SPDX-License-Identifier: Apache-2.0
/* What templates ask the servers for, in the forms that consul-template has for it, and what they
 * are told. Pure.
 *
 *   nomadVar nomad/jobs/api@team.eu      nomadVarList nomad/jobs@*
 *   nomadService v1.web@eu               nomadService 2 key web             nomadServices @eu */
#pragma once
#include "client/watch/watch.h"

struct nomad_query {
    struct watch_key key;
    const char *tag; /* of a service's instances; NULL: any */
    int64_t count;   /* The most instances that are wanted, or -1. */
    const char
        *job; /* The job that asks, which the caller sets. It sees its own starting instances. */
    bool variables; /* with the rights of the task that asks; `as` is its caller's to set */
    bool list;      /* who may not read it finds it empty */
};

extern const char *const nomad_query_functions[]; /* up to NULL */

/* words: a function and its arguments. ns: where the job runs. Texts are of `a`, `words` and `ns`.
 * -EINVAL with text, -ENOMEM. */
int nomad_query_read(struct arena *a, const struct strs *words, const char *ns,
                     struct nomad_query *ret, struct err *err);
/* As the HTTP API shows what watch_answer() gave. -ENOMEM. */
int nomad_query_answer(const struct nomad_query *q, const void *reply, struct buf *ret);

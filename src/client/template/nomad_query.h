// SPDX-License-Identifier: Apache-2.0
/* Translates the template keys for Nomad's variables and services into queries to the servers, and
 * the replies into JSON values. source_nomad.c is the caller. The functions are pure. The syntax is
 * consul-template's:
 *
 *   nomadVar nomad/jobs/api@team.eu
 *   nomadVarList nomad/jobs@*
 *   nomadService v1.web@eu
 *   nomadService 2 key web
 *   nomadServices @eu */
#pragma once
#include "client/watch/watch.h"

struct nomad_query {
    struct watch_key key;
    const char *tag; /* Selects the instances with this tag, or all if it is NULL. */
    int64_t count;   /* The most instances that are wanted, or -1. */
    const char
        *job; /* The reading job, set by the caller. It also sees its own starting instances. */
    bool variables; /* The query needs the task's permissions, so the caller sets key.principal. */
    bool list;      /* The result is a list, which appears empty to a task that may not read it. */
};

/* The supported function names, NULL-terminated. */
extern const char *const nomad_query_functions[];

/* Parses `words`, a function and its arguments, for a job in namespace `ns`. The result points into
 * `a`, `words` and `ns`. Returns 0, -ENOMEM, or -EINVAL with a message. */
int nomad_query_parse(struct arena *a, const struct strs *words, const char *ns,
                      struct nomad_query *ret, struct err *err);
/* Writes a reply from watch_response() as the JSON that the HTTP API would return. Returns 0 or
 * -ENOMEM. */
int nomad_query_to_json(const struct nomad_query *q, const void *reply, struct buf *ret);

// SPDX-License-Identifier: Apache-2.0
/* Translates the template functions that read Nomad's variables and services into RPC queries, and
 * the responses into JSON for the template engine. source_nomad.c calls nomad_query_parse(),
 * watches the resulting `key`, and passes each response to nomad_query_to_json(). The functions are
 * pure. The syntax is consul-template's:
 *
 *   nomadVar nomad/jobs/api@team.eu   a variable in namespace "team" of region "eu"
 *   nomadVarList nomad/jobs@*         the variables with that prefix in all namespaces
 *   nomadService v1.web@eu            the instances of "web" with the tag "v1" in region "eu"
 *   nomadService 2 key web            two instances of "web", chosen by hashing "key"
 *   nomadServices @eu                 the services in region "eu" */
#pragma once
#include "client/watch/watch.h"

struct nomad_query {
    /* The RPC method and its arguments, for watch_begin() (client/watch/watch.h). */
    struct watch_key key;
    const char *tag; /* Selects the instances with this tag, or all if it is NULL. */
    int64_t count;   /* The maximum number of instances, or -1 for all. */
    /* The ID of the template's job, which the caller sets. Instances of this job are listed even
     * while they are starting and have not passed their checks. */
    const char *job;
    /* The query reads variables. That needs the task's permissions, so the caller must set
     * key.principal. */
    bool variables;
    /* Set for nomadVarList and nomadServices. The caller treats "Permission denied" as an empty
     * list. */
    bool list;
};

/* The supported function names, NULL-terminated. */
extern const char *const nomad_query_functions[];

/* Parses `words`, such as {"nomadService", "web"}, for a job in namespace `ns`. The result points
 * into `a`, `words` and `ns`. Returns 0, -ENOMEM, or -EINVAL with a message. */
int nomad_query_parse(struct arena *a, const struct strs *words, const char *ns,
                      struct nomad_query *ret, struct err *err);
/* Writes a reply from watch_response() as the JSON that the HTTP API would return. Returns 0 or
 * -ENOMEM. */
int nomad_query_to_json(const struct nomad_query *q, const void *reply, struct buf *ret);

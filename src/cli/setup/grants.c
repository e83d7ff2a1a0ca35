// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/grants.h"

#include <ctype.h>

#include "base/hash.h"
#include "base/name.h"
#include "base/quoted.h"
#include "model/enrollment.h"

#define PATH_PUNCTUATION "-_~/"

struct grants {
    struct arena *arena;
    const struct job *job;
    const char *own_path; /* The current task reads this path and its parents implicitly. */
    struct smap rules;    /* The `path` blocks for each namespace. */
};

static void grant_path(struct grants *g, const char *ns, const char *path, bool is_prefix)
{
    ns = name_is_valid(str_of(nonull(ns)), "-_") ? ns : g->job->ns;
    if (!name_has_only(str_of(nonull(path)), PATH_PUNCTUATION)) {
        path = "";
        is_prefix = true;
    }
    const char *directory = arena_printf(g->arena, "%s/", path);
    if (!is_prefix && streq(ns, g->job->ns) && has_prefix(directory, "nomad/jobs/") &&
        has_prefix(g->own_path, directory))
        return;
    const char *old = nonull(smap_get(&g->rules, ns));
    const char *rule = arena_printf(
        g->arena, "    path \"%s%s\" {\n      capabilities = [\"read\", \"list\"]\n    }\n", path,
        is_prefix ? "*" : "");
    if (!strstr(old, rule))
        smap_set(g->arena, &g->rules, ns, arena_printf(g->arena, "%s%s", old, rule));
}

/* Returns "@NAMESPACE" if the rest of the action has one, as in (printf "%s@prod" .Name), or "". */
static const char *namespace_of_computed(struct grants *g, const char *text)
{
    const char *at = text + strcspn(text, "@}");
    return *at == '@' ? arena_strndup(g->arena, at, strcspn(at, "\"`")) : "";
}

/* The argument of these functions is "PATH", "PATH@NAMESPACE" or "PATH@NAMESPACE.REGION". */
static void scan_template(struct grants *g, const char *text)
{
    const char *end = text + strlen(text), *why;
    while ((text = strstr(text, "nomadVar"))) {
        const bool is_list = has_prefix(text, "nomadVarList");
        struct str argument;
        while (isalpha((unsigned char)*text))
            text++;
        const char *at = text + strspn(text, " \t\r\n");
        if ((*at != '"' && *at != '`') || quoted_parse(g->arena, &at, end, &argument, &why) < 0)
            argument = str_of(namespace_of_computed(g, text));
        const char *path = argument.p + strspn(argument.p, "/"), *ns = strchr(path, '@');
        grant_path(g, ns ? arena_strndup(g->arena, ns + 1, strcspn(ns + 1, ".")) : NULL,
                   arena_strndup(g->arena, path, strcspn(path, "@")), is_list);
    }
}

static void scan_task(struct grants *g, const struct task *t)
{
    OBJS_FOR (const struct template, template, t->templates) {
        if (!isempty(template->source))
            grant_path(g, NULL, "", true);
        scan_template(g, nonull(template->data));
    }
    OBJS_FOR (const struct secret_source, secret, t->secrets) {
        const struct val *ns = val_get(secret->config, str_of("namespace"));
        if (streq(secret->provider, "nomad"))
            grant_path(g, ns && ns->type == VAL_STR ? arena_str(g->arena, ns->s) : NULL,
                       secret->path, false);
    }
}

/* Policy names allow fewer characters than job IDs, so a checksum keeps them distinct. */
static const char *policy_name(struct arena *a, const struct job *j)
{
    const uint32_t checksum = crc32c(crc32c(0, j->ns, strlen(j->ns) + 1), j->id, strlen(j->id));
    char *name = arena_printf(a, JOB_POLICY_PREFIX "%.64s-%08x", j->id, checksum);
    for (char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p))
            *p = '-';
    return name;
}

struct acl_policy *setup_policy_for_job(struct arena *a, const struct job *j)
{
    struct grants g = {a, j};
    cleanup_buf struct buf rules = {0};
    OBJS_FOR (const struct task_group, group, j->task_groups)
        OBJS_FOR (const struct task, task, group->tasks) {
            g.own_path = arena_printf(a, "nomad/jobs/%s/%s/%s/", j->id, group->name, task->name);
            scan_task(&g, task);
        }
    if (!g.rules.n)
        return NULL;
    for (size_t i = 0; i < g.rules.n; i++)
        buf_printf(&rules, "namespace \"%s\" {\n  variables {\n%s  }\n}\n", g.rules.items[i].key,
                   g.rules.items[i].value);
    struct acl_policy *policy = model_new(&acl_policy_schema, a);
    policy->name = policy_name(a, j);
    policy->description = "The variables that the job read before ACLs were enabled";
    policy->rules = arena_str(a, buf_str(&rules));
    policy->job_acl = model_copy(&job_acl_schema, a, &(struct job_acl){j->ns, j->id});
    return policy;
}

// SPDX-License-Identifier: Apache-2.0
/* Objects by the beginning of their ID. */
#include <errno.h>

#include "cli/internal.h"
#include "rpc/messages_stub.h"

int api_search(struct cli *c, const char *prefix, const char *context, struct search_reply **ret)
{
    cleanup_buf struct buf body = {0};
    buf_addz(&body, "{\"Prefix\":");
    val_to_json(val_str(str_of(prefix)), &body, 0);
    buf_printf(&body, ",\"Context\":\"%s\"}", context);
    return api_send(c, "PUT", "/v1/search", body.p, &search_reply_schema, (void **)ret);
}

static int check_prefix(struct cli *c, const char *prefix)
{
    if (strlen(prefix) <= 1)
        return fail(c, "Identifier must contain at least two characters.");
    return 0;
}

/* A token without `list-jobs` has to give the whole ID. Without `read-job` too, only the ID and the
 * namespace are known, and the command's own request decides. */
static int match_whole_id(struct cli *c, const char *id, const struct job_stub **ret)
{
    struct job *j = NULL;
    int r = api_get(c, &job_schema, arena_printf(c->arena, "/v1/job/%s", url_escape(c, id)),
                    (void **)&j);
    if (!j && r != 403)
        return r == 404 ? 0 : fail_api(c, "querying job");
    const struct job_stub stub =
        j ? job_stub_of(j) : (struct job_stub){.id = id, .ns = isempty(c->ns) ? "default" : c->ns};
    *ret = arena_memdup(c->arena, &stub, sizeof(stub));
    return 0;
}

int match_job(struct cli *c, const char *prefix, const struct job_stub **ret)
{
    struct objs jobs;
    size_t exact = 0;
    const struct job_stub *one = NULL;
    if (isempty(prefix)) /* an unset variable of a script, and every job begins with it */
        return fail(c, "The job's name is empty");
    const char *path = arena_printf(c->arena, "/v1/jobs?prefix=%s", url_escape(c, prefix));
    const int r = api_get_list(c, &job_stub_schema, path, &jobs);
    if (r)
        return r == 403 && !streq(c->ns, "*") ? match_whole_id(c, prefix, ret)
                                              : fail_api(c, "querying job");
    OBJS_FOR (const struct job_stub, j, jobs) {
        bool same = streq(j->id, prefix);
        exact += same;
        if (same || !one)
            one = j;
    }
    /* A name is whole, but several namespaces may have it. */
    if (exact > 1 || (!exact && jobs.n > 1))
        return fail(c, "Prefix matched multiple jobs\n\n%s", job_table(c, &jobs));
    *ret = one;
    return 0;
}

bool namespace_is_missing(struct cli *c)
{
    if (isempty(c->ns) || streq(c->ns, "*") || streq(c->ns, "default"))
        return false;
    struct answer a =
        api_call(c, "GET", arena_printf(c->arena, "/v1/namespace/%s", url_escape(c, c->ns)), NULL);
    buf_free(&a.body);
    return a.status == 404 && !a.strange;
}

/* A job that others see is mostly in another namespace. */
static const char *searched(struct cli *c)
{
    if (streq(c->ns, "*"))
        return "";
    if (namespace_is_missing(c))
        return arena_printf(c->arena, ": there is no namespace \"%s\"", c->ns);
    if (!isatty(STDERR_FILENO)) /* Scripts compare the whole message. */
        return "";
    return arena_printf(c->arena, "\nin namespace \"%s\"; -namespace='*' looks in all",
                        isempty(c->ns) ? "default" : c->ns);
}

int find_job_stub(struct cli *c, const char *prefix, const struct job_stub **ret)
{
    *ret = NULL;
    int r = match_job(c, prefix, ret);
    return r || *ret ? r
                     : fail(c, "No job(s) with prefix or ID \"%s\" found%s", prefix, searched(c));
}

int find_job(struct cli *c, const char *prefix, struct job **ret)
{
    const struct job_stub *only;
    int r = find_job_stub(c, prefix, &only);
    if (r)
        return r;
    const char *path = arena_printf(c->arena, "/v1/job/%s?namespace=%s", url_escape(c, only->id),
                                    url_escape(c, only->ns));
    if (api_get(c, &job_schema, path, (void **)ret) || !*ret)
        return fail_api(c, "querying job");
    return 0;
}

int find_alloc(struct cli *c, const char *prefix, struct allocation **ret)
{
    struct objs list;
    int r = check_prefix(c, prefix);
    if (r)
        return r;
    const char *path = arena_printf(c->arena, "/v1/allocations?prefix=%s", url_escape(c, prefix));
    if (api_get_list(c, &alloc_stub_schema, path, &list))
        return fail_api(c, "querying allocation");
    if (list.n == 0)
        return fail(c, "No allocation(s) with prefix or id \"%s\" found", prefix);
    if (list.n > 1)
        return fail(c, "Prefix matched multiple allocations\n\n%s", alloc_table(c, &list, true));
    struct alloc_stub *only = list.items[0];
    path = arena_printf(c->arena, "/v1/allocation/%s", UUID_Z(&only->id));
    if (api_get(c, &allocation_schema, path, (void **)ret) || !*ret)
        return fail_api(c, "querying allocation");
    return 0;
}

int find_eval(struct cli *c, const char *prefix, struct evaluation **ret)
{
    struct objs list;
    struct table t = {{0}};
    int r = check_prefix(c, prefix);
    if (r)
        return r;
    const char *path = arena_printf(c->arena, "/v1/evaluations?prefix=%s", url_escape(c, prefix));
    if (api_get_list(c, &evaluation_schema, path, &list))
        return fail_api(c, "querying evaluation");
    if (list.n == 0)
        return fail(c, "No evaluation(s) with prefix or id \"%s\" found", prefix);
    if (list.n > 1) {
        table_head(&t, "ID|Priority|Triggered By|Status|Placement Failures");
        OBJS_FOR (struct evaluation, e, list)
            table_row(&t, id_short(c, &e->id), number(c, e->priority), e->triggered_by,
                      enum_text(&eval_status_texts, e->status),
                      e->failed_tg_allocs.n ? "true" : "false");
        return fail(c, "Prefix matched multiple evaluations\n\n%s", table_format(c->arena, &t));
    }
    *ret = list.items[0];
    return 0;
}

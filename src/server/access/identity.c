// SPDX-License-Identifier: Apache-2.0
#include "server/access/identity.h"

#include <errno.h>
#include <jansson.h>

#include "base/json_lookup.h"
#include "state/enrollment.h"

/* Returns the job's ID, or its parent's for a child job. */
static const char *job_id_of(const struct job *j)
{
    return isempty(j->parent_id) ? nonull(j->id) : j->parent_id;
}

/* ---- building claims ---- */

static const struct identity *identity_by_name(const struct objs *l, const char *name)
{
    const struct identity *found = NULL;
    OBJS_FOR (const struct identity, i, *l)
        if (streq(i->name, name))
            found = i;
    return found;
}

static const struct identity *service_identity(const struct objs *services,
                                               const struct identity_handle *of)
{
    OBJS_FOR (const struct service, s, *services)
        if (s->identity && streq(s->name, of->workload) && streq(s->identity->name, of->identity))
            return s->identity;
    return NULL;
}

/* An identity and the blocks of the job that it is in. */
struct identity_block {
    const struct task_group *group;
    const struct task *task; /* NULL for a service of the group. */
    const struct identity *identity;
};

static int find_identity(const struct allocation *al, const struct identity_handle *of,
                         struct identity_block *ret, struct err *err)
{
    static const char *const audience[] = {IDENTITY_AUDIENCE};
    static const struct identity plain = {.name = IDENTITY_DEFAULT,
                                          .audience = {(const char **)audience, 1}};
    const struct task_group *g = al->job ? job_find_group(al->job, al->task_group) : NULL;
    const struct task *t = NULL;
    const struct identity *i;
    if (g && of->type == WORKLOAD_SERVICE) {
        i = service_identity(&g->services, of);
        for (size_t k = 0; !i && k < g->tasks.n; k++) {
            t = g->tasks.items[k];
            i = service_identity(&t->services, of);
        }
    } else {
        t = g ? group_find_task(g, of->workload) : NULL;
        if (!t)
            return err_set(err, -ENOENT, "task not found");
        i = !streq(of->identity, IDENTITY_DEFAULT) ? identity_by_name(&t->identities, of->identity)
            : t->identity                          ? t->identity
                                                   : &plain;
    }
    if (!i)
        return err_set(err, -ENOENT, "identity not found");
    *ret = (struct identity_block){g, t, i};
    return 0;
}

static bool set_text(json_t *j, const char *key, const char *value)
{
    return isempty(value) || json_object_set_new(j, key, json_string(value)) == 0;
}

static bool set_time(json_t *j, const char *key, nsec_t t)
{
    return !t || json_object_set_new(j, key, json_integer(t / NSEC_SEC)) == 0;
}

/* As in Nomad, a single audience is a string and not a list. */
static bool set_audience(json_t *j, const struct strs *audience)
{
    if (audience->n == 1)
        return set_text(j, "aud", audience->items[0]);
    json_t *l = json_array();
    bool ok = l;
    for (size_t i = 0; ok && i < audience->n; i++)
        ok = json_array_append_new(l, json_string(audience->items[i])) == 0;
    if (ok && audience->n)
        return json_object_set_new(j, "aud", l) == 0;
    json_decref(l);
    return ok;
}

static bool set_subject(json_t *j, const struct allocation *al, const struct identity_handle *of,
                        const struct identity *i)
{
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "%s:%s:%s:%s:%s:%s", nonull(al->job->region), nonull(al->ns), job_id_of(al->job),
               nonull(al->task_group), nonull(of->workload), i->name);
    return !b.failed && set_text(j, "sub", b.p);
}

static bool set_workload(json_t *j, const struct allocation *al, const struct identity_handle *of)
{
    bool service = of->type == WORKLOAD_SERVICE;
    const char *name = service && !isempty(of->interpolated) ? of->interpolated : of->workload;
    return set_text(j, "nomad_namespace", al->ns) &&
           set_text(j, "nomad_job_id", job_id_of(al->job)) &&
           set_text(j, "nomad_allocation_id", UUID_Z(&al->id)) &&
           set_text(j, service ? "nomad_service" : "nomad_task", name);
}

/* Nomad recognizes identities for Vault and Consul by the prefixes of their names. */
static bool set_peer_claims(json_t *j, const struct identity_block *b)
{
    const struct vault_access *vault = b->task ? b->task->vault : NULL;
    const struct consul_access *consul =
        b->task ? task_consul(b->group, b->task) : b->group->consul;
    if (vault && has_prefix(b->identity->name, IDENTITY_VAULT))
        return set_text(j, "vault_role", vault->role) && set_text(j, "vault_namespace", vault->ns);
    if (consul && has_prefix(b->identity->name, "consul"))
        return set_text(j, "consul_namespace", consul->ns);
    return true;
}

bool identity_is_exposed(const struct allocation *al, const struct identity_handle *of)
{
    struct identity_block block = {0};
    return find_identity(al, of, &block, NULL) == 0 && block.identity &&
           (block.identity->env || block.identity->file);
}

int identity_claims(const struct allocation *al, const struct identity_handle *of,
                    const struct identity_context *at, nsec_t now, json_t **ret, nsec_t *ret_end,
                    struct err *err)
{
    struct identity_block block = {0};
    struct uuid id;
    if (alloc_client_terminal(al))
        return err_set(err, -EOWNERDEAD, "allocation has ended");
    int r = find_identity(al, of, &block, err);
    if (r < 0)
        return r;
    const struct identity *i = block.identity;
    uuid_random(&id);
    nsec_t end = i->ttl ? now + i->ttl : 0;
    json_t *j = json_object();
    if (!j || !set_text(j, "iss", at->issuer) || !set_subject(j, al, of, i) ||
        !set_audience(j, &i->audience) || !set_time(j, "iat", now) || !set_time(j, "nbf", now) ||
        !set_time(j, "exp", end) || !set_text(j, "jti", UUID_Z(&id)) || !set_workload(j, al, of) ||
        !set_peer_claims(j, &block) || (r = identity_add_extra(j, al, of, i, at)) < 0) {
        json_decref(j);
        return r < 0 ? r : -ENOMEM;
    }
    *ret = j;
    *ret_end = end;
    return 0;
}

/* ---- reading claims ---- */

struct workload_claims workload_claims_read(const json_t *claims)
{
    struct workload_claims c = {.task = json_text_at(claims, "nomad_task")};
    (void)uuid_parse(str_of(nonull(json_text_at(claims, "nomad_allocation_id"))), &c.alloc_id);
    return c;
}

int workload_of_claims(const struct snap *snap, struct workload_claims claims, struct workload *ret,
                       struct err *err)
{
    const struct uuid id = claims.alloc_id;
    if (uuid_is_zero(&id))
        return err_set(err, -EACCES, "the token is not a workload identity");
    const struct allocation *al = state_get_alloc(snap, &id);
    if (!al || !al->job || alloc_client_terminal(al))
        return err_set(err, -EACCES, "the token's allocation %s has ended", UUID_Z(&id));
    if (state_node_is_revoked(snap, state_get_node(snap, &al->node_id)))
        return err_set(err, -EACCES, "the token's allocation %s is on a revoked node", UUID_Z(&id));
    *ret = (struct workload){.ns = al->ns,
                             .job = job_id_of(al->job),
                             .group = al->task_group,
                             .task = claims.task,
                             .alloc_id = al->id};
    return 0;
}

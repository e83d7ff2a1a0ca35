// SPDX-License-Identifier: Apache-2.0
/* Adds a namespace's extra claims to workload identities. Their values can contain ${...}
 * references to the job and its node. Unknown references are left as they are. */
#include <errno.h>
#include <jansson.h>

#include "jwt/jwt.h"
#include "server/access/identity.h"

struct claim_scope {
    const struct allocation *al;
    const struct identity_handle *of;
    const struct node *node;
    const struct vault_access *vault; /* The task's `vault` block, or an empty one. */
    size_t bytes;                     /* The size of the claims so far. */
};

/* Appends the value of a reference. Returns false if the name is unknown. */
static bool add_value(const struct claim_scope *l, const char *name, struct buf *out)
{
    const struct job *j = l->al->job;
    const struct node *n = l->node;
    const struct uuid_text alloc = uuid_text(&l->al->id),
                           node = n ? uuid_text(&n->id) : (struct uuid_text){""};
    const struct {
        const char *name, *value;
    } known[] = {
        {"job.region", j->region},
        {"job.namespace", l->al->ns},
        {"job.id", isempty(j->parent_id) ? j->id : j->parent_id},
        {"job.node_pool", j->node_pool},
        {"group.name", l->al->task_group},
        {"alloc.id", alloc.z},
        {"node.id", node.z},
        {"node.datacenter", n ? n->datacenter : ""},
        {"node.pool", n ? n->node_pool : ""},
        {"node.class", n ? n->node_class : ""},
        {"task.name", l->of->type == WORKLOAD_TASK ? l->of->workload : ""},
        {"vault.cluster", l->vault->cluster},
        {"vault.namespace", l->vault->ns},
        {"vault.role", l->vault->role},
    };
    const char *value =
        has_prefix(name, "job.meta.") ? smap_get(&j->meta, name + strlen("job.meta.")) : NULL;
    for (size_t i = 0; !value && i < ARRAY_LEN(known); i++)
        if (streq(known[i].name, name))
            value = nonull(known[i].value);
    if (value)
        buf_addz(out, value);
    return value;
}

static void expand_references(const struct claim_scope *l, const char *text, struct buf *out)
{
    char name[256];
    for (const char *p = text; *p;) {
        size_t n = has_prefix(p, "${") ? strcspn(p, "}") : 0;
        if (n <= 2 || !p[n] || n - 2 >= sizeof(name)) {
            buf_addc(out, *p++);
            continue;
        }
        memcpy(name, p + 2, n - 2);
        name[n - 2] = '\0';
        if (!add_value(l, name, out))
            buf_add(out, p, n + 1);
        p += n + 1;
    }
}

static int add_claim(json_t *to, struct claim_scope *l, const char *name, const char *text)
{
    cleanup_buf struct buf b = {0};
    expand_references(l, nonull(text), &b);
    l->bytes += strlen(name) + b.n;
    if (l->bytes > JWT_MAX)
        return -E2BIG;
    return b.failed || json_object_set_new(to, name, json_string(nonull(b.p))) < 0 ? -ENOMEM : 0;
}

int identity_add_extra(json_t *claims, const struct allocation *al,
                       const struct identity_handle *of, const struct identity *i,
                       const struct identity_context *at)
{
    static const struct vault_access none;
    const struct task_group *g = job_find_group(al->job, al->task_group);
    const struct task *t = g && of->type == WORKLOAD_TASK ? group_find_task(g, of->workload) : NULL;
    struct claim_scope l = {al, of, at->node, t && t->vault ? t->vault : &none, 0};
    if (!at->ns || (!at->ns->required_extra_claims.n && !i->extra_claims.n))
        return 0;
    json_t *extra = json_object();
    int r = extra ? 0 : -ENOMEM;
    for (size_t k = 0; r == 0 && k < at->ns->required_extra_claims.n; k++)
        r = add_claim(extra, &l, at->ns->required_extra_claims.items[k].key,
                      at->ns->required_extra_claims.items[k].value);
    for (size_t k = 0; r == 0 && k < i->extra_claims.n; k++) {
        const char *text = smap_get(&at->ns->optional_extra_claims, i->extra_claims.items[k]);
        r = text ? add_claim(extra, &l, i->extra_claims.items[k], text) : 0;
    }
    if (r == 0 && json_object_size(extra))
        return json_object_set_new(claims, "extra_claims", extra) < 0 ? -ENOMEM : 0;
    json_decref(extra);
    return r;
}

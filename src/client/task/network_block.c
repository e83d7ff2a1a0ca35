// SPDX-License-Identifier: Apache-2.0
#include "client/task/network_block.h"

#include <errno.h>

/* References must not get around the limits that apply when a job is submitted. */
enum { HOSTNAME_MAX = 512, DNS_MAX_KIB = 8, CNI_MAX_KIB = 64 };

static bool has_reference(const char *text)
{
    return text && strstr(text, "${");
}

static bool dns_has_references(const struct dns_config *dns)
{
    if (!dns)
        return false;
    const struct strs *const lists[] = {&dns->servers, &dns->searches, &dns->options};
    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        for (size_t i = 0; i < lists[k]->n; i++)
            if (has_reference(lists[k]->items[i]))
                return true;
    return false;
}

static int check_growth(const struct task_env *env, const struct schema *s, const void *raw,
                        const void *replaced, size_t max_kib, struct err *err)
{
    if (!replaced)
        return task_env_explain(task_env_failure(env), err);
    if (model_encoded_size(s, replaced) <= MAX(max_kib << 10, model_encoded_size(s, raw)))
        return 0;
    return err_set(err, -E2BIG,
                   "references make the network's %s block too large (the limit is %zu KiB)",
                   s == &dns_schema ? "dns" : "cni", max_kib);
}

/* A value may be known to one task only. The others still get the rest of the list. */
static void leave_out_unknown(struct strs *list, struct network_block *b)
{
    size_t n = 0;
    for (size_t i = 0; i < list->n; i++)
        if (has_reference(list->items[i]))
            b->left_out = list->items[i];
        else if (*list->items[i])
            list->items[n++] = list->items[i];
    list->n = n;
}

static int replace_dns(const struct task_env *env, struct arena *a, struct network_block *b,
                       struct err *err)
{
    struct dns_config *dns = task_env_replace_obj(env, a, &dns_schema, b->network.dns);
    int r = check_growth(env, &dns_schema, b->network.dns, dns, DNS_MAX_KIB, err);
    if (r < 0)
        return r;
    leave_out_unknown(&dns->servers, b);
    leave_out_unknown(&dns->searches, b);
    leave_out_unknown(&dns->options, b);
    b->network.dns = dns;
    return 0;
}

/* A ";" would add an argument, such as one that claims another namespace. */
static int replace_cni(const struct task_env *env, struct arena *a, struct network_resource *w,
                       struct err *err)
{
    struct cni_config *cni = task_env_replace_obj(env, a, &cni_schema, w->cni);
    int r = check_growth(env, &cni_schema, w->cni, cni, CNI_MAX_KIB, err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < cni->args.n; i++)
        if (strpbrk(cni->args.items[i].key, ";=") || strchr(cni->args.items[i].value, ';'))
            return err_set(err, -EINVAL,
                           "CNI arg \"%.100s\" may have no \";\", and no \"=\" in its name",
                           cni->args.items[i].key);
    w->cni = cni;
    return 0;
}

static int replace_hostname(const struct task_env *env, struct arena *a, struct network_resource *w,
                            struct err *err)
{
    if (!(w->hostname = task_env_replace(env, a, w->hostname)))
        return task_env_explain(task_env_failure(env), err);
    if (strlen(w->hostname) <= HOSTNAME_MAX)
        return 0;
    return err_set(err, -E2BIG,
                   "references make the network's hostname too long (the limit is %d bytes)",
                   HOSTNAME_MAX);
}

int alloc_context_group_env(const struct alloc_context *ac, struct arena *a, struct task_env *ret)
{
    const struct task_env_spec s = {
        .node = ac->env->node, .alloc = ac->alloc, .region = ac->env->config.region};
    return task_env_build(a, &s, ret);
}

int network_block_resolve(struct alloc_context *ac, const struct task_env *task, struct arena *a,
                          struct network_block *ret, struct err *err)
{
    struct network_block b = {0};
    struct network_resource *w = &b.network;
    struct task_env group = {0};
    if (ac->group && ac->group->networks.n)
        *w = *(const struct network_resource *)ac->group->networks.items[0];
    const bool has_own_dns = dns_has_references(w->dns);
    const bool has_cni = w->cni && has_prefix(w->mode, "cni/");
    int r = has_own_dns || has_reference(w->hostname)
                ? task_env_explain(alloc_context_group_env(ac, a, &group), err)
                : 0;
    if (r == 0 && has_reference(w->hostname))
        r = replace_hostname(&group, a, w, err);
    /* The plugins run on the host. As in Nomad, their NOMAD_ALLOC_DIR is the parent of the task
     * directories. */
    struct task_env for_plugins = {0};
    if (r == 0 && has_cni) {
        const struct task_env_spec s = {.node = ac->env->node,
                                        .alloc = ac->alloc,
                                        .region = ac->env->config.region,
                                        .alloc_dir = ac->dir.path};
        r = task_env_explain(task_env_build(a, &s, &for_plugins), err);
    }
    if (r == 0 && has_cni)
        r = replace_cni(&for_plugins, a, w, err);
    if (r == 0 && has_own_dns)
        r = replace_dns(task ? task : &group, a, &b, err);
    if (r == 0)
        *ret = b;
    return r;
}

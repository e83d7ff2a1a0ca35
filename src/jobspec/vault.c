// SPDX-License-Identifier: Apache-2.0
/* Defaults and validation for the `vault` block, which gives a task a Vault token. */
#include <ctype.h>
#include <errno.h>

#include "base/signals.h"
#include "jobspec/jobspec.h"
#include "jobspec/validate.h"

enum { CLUSTER_MAX_LEN = 128 };

int canonical_vault(struct arena *a, struct vault_access *v)
{
    if (isempty(v->cluster))
        v->cluster = VAULT_CLUSTER;
    if (isempty(v->change_mode))
        v->change_mode = "restart";
    char *signal = arena_strdup(a, nonull(v->change_signal));
    for (char *p = signal; p && *p; p++)
        *p = (char)toupper((unsigned char)*p);
    v->change_signal = signal;
    return signal ? 0 : -ENOMEM;
}

bool job_fill_vault_namespaces(struct job *j, const char *ns)
{
    bool is_used = false;
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            if (!isempty(ns) && t->vault && isempty(t->vault->ns)) {
                t->vault->ns = ns;
                is_used = true;
            }
    return is_used;
}

void validate_vault(struct findings *f, const struct task *t)
{
    const struct vault_access *v = t->vault;
    if (!v)
        return;
    size_t n = strspn(v->cluster, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789_-");
    if (n > CLUSTER_MAX_LEN || v->cluster[n])
        find(f, "vault: the name of a cluster has 1 to %d letters, digits, '-' and '_', not \"%s\"",
             CLUSTER_MAX_LEN, v->cluster);
    if (has_prefix(nonull(v->role), ".") || strpbrk(nonull(v->role), "/\\?#%"))
        find(f, "vault: role must be a name, not a path: \"%s\"", v->role);
    bool signal = streq(v->change_mode, "signal");
    if (!signal && !streq(v->change_mode, "noop") && !streq(v->change_mode, "restart"))
        find(f, "vault: change_mode must be noop, signal or restart, not \"%s\"", v->change_mode);
    else if (signal && isempty(v->change_signal))
        find(f, "vault: change_mode \"signal\" needs a change_signal");
    else if (signal && signal_parse(v->change_signal, &(int){0}) < 0)
        find(f, "vault: change_signal \"%s\" is no signal (such as \"SIGHUP\")", v->change_signal);
}

void warn_vault(struct findings *f, const struct task *t)
{
    if (t->vault && t->vault->policies.n && isempty(t->vault->role))
        find(f,
             "task \"%s\": policies of its vault block count only on nodes that have a token of "
             "Vault's in their configuration; elsewhere a role of Vault's says what it may do",
             nonull(t->name));
    OBJS_FOR (const struct identity, i, t->identities)
        if (has_prefix(i->name, IDENTITY_VAULT) && !t->vault)
            find(f, "task \"%s\" has an identity \"%s\" but no vault block", nonull(t->name),
                 i->name);
}

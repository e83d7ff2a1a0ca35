// SPDX-License-Identifier: Apache-2.0
/* Commands by the words people type. */
#include "cli/internal.h"

const struct command_alias command_aliases[] = {
    {"run", "job run"},
    {"plan", "job plan"},
    {"start", "job start"},
    {"stop", "job stop"},
    {"inspect", "job inspect"},
    {"validate", "job validate"},
    {"init", "job init"},
    {"logs", "alloc logs"},
    {"exec", "alloc exec"},
    {"action", "job action"},
    {"fs", "alloc fs"},
    {"alloc-status", "alloc status"},
    {"eval-status", "eval status"},
    {"debug", "operator debug"},
    {"node-drain", "node drain"},
    {"node-status", "node status"},
    {"server-force-leave", "server force-leave"},
    {"server-join", "server join"},
    {"server-members", "server members"},
    {"client-config", "node config"},
    {"keygen", "operator keygen"},
    {"allocation", "alloc"},
    {NULL},
};

const struct command_group command_groups[] = {
    {"acl", "Manage ACL policies, roles, tokens and auth methods"},
    {"agent", "Run a server or client agent"},
    {"alloc", "Inspect and control allocations"},
    {"config", "Check and document the agent configuration"},
    {"deployment", "Monitor and control deployments"},
    {"disk", "List, release and restore ephemeral disks"},
    {"eval", "Inspect and delete scheduler evaluations"},
    {"job", "Submit, inspect and control jobs"},
    {"namespace", "Manage namespaces"},
    {"node", "Manage client nodes and node pools"},
    {"operator", "Maintain, back up and troubleshoot the cluster"},
    {"plugin", "Inspect CSI plugins"},
    {"quota", "Manage resource quotas"},
    {"scaling", "Inspect scaling policies"},
    {"server", "Manage server membership"},
    {"service", "Inspect and delete service registrations"},
    {"setup", "Set up a secure cluster, or configure Consul and Vault"},
    {"system", "Run garbage collection and other maintenance"},
    {"tls", "Create and inspect TLS certificates"},
    {"var", "Manage encrypted variables and locks"},
    {"volume", "Manage dynamic host volumes and CSI volumes"},
    {NULL},
};

const struct cli_command *command_named(const char *name)
{
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (streq((*cmd)->name, name))
            return *cmd;
    return NULL;
}

const char *command_unalias(const char *word)
{
    for (const struct command_alias *a = command_aliases; a->alias; a++)
        if (streq(word, a->alias))
            return a->name;
    return word;
}

const struct cli_command *find_command(struct arena *a, int argc, char **argv, int *ret_used)
{
    const char *names[5] = {NULL, command_unalias(argv[1])};
    int n = 1;
    while (n < 4 && n + 1 < argc && argv[n + 1][0] != '-') {
        names[n + 1] = arena_printf(a, "%s %s", names[n], argv[n + 1]);
        n++;
    }
    for (; n > 0; n--) {
        const struct cli_command *c = command_named(names[n]);
        if (!c)
            continue;
        bool job_twice = n == 1 && has_prefix(c->name, "job ") && argc > 3 && streq(argv[2], "job");
        *ret_used = n + 1 + job_twice;
        return c;
    }
    return NULL;
}

bool command_is_group(const char *word)
{
    size_t n = strlen(word);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (has_prefix((*cmd)->name, word) && (*cmd)->name[n] == ' ')
            return true;
    return false;
}

static size_t add_word(const char **words, size_t n, const char *word)
{
    for (size_t i = 0; i < n; i++)
        if (streq(words[i], word))
            return n;
    words[n] = word;
    return n + 1;
}

const char **command_words(struct arena *a, size_t *ret_n)
{
    size_t n = ARRAY_LEN(command_aliases) + ARRAY_LEN(command_groups);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        n++;
    const char **words = arena_array(a, const char *, n);
    n = 0;
    for (const struct command_group *g = command_groups; g->name; g++)
        n = add_word(words, n, g->name);
    for (const struct command_alias *l = command_aliases; l->alias; l++)
        n = add_word(words, n, l->alias);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (!strchr((*cmd)->name, ' '))
            n = add_word(words, n, (*cmd)->name);
    *ret_n = n;
    return words;
}

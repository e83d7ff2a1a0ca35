// SPDX-License-Identifier: Apache-2.0
/* Completion in the shell: the shell runs `nomad` with the line in COMP_LINE and takes each line of
 * output for a candidate, as Nomad's users have set it up. */
#include "agent/settings.h"
#include "cli/internal.h"

#define SEARCH_TIMEOUT_MS 700

/* Maps the placeholder of an argument or a flag's value to a context of complete_objects(). */
static const struct {
    const char *arg, *context;
    const char *owner; /* If set, the name of the command or flag must begin with it. */
} objects[] = {
    {"<job>", "jobs"},
    {"<allocation>", "allocs"},
    {"<disk>", "disks"},
    {"<evaluation>", "evals"},
    {"<node>", "nodes"},
    {"<nodes>", "node_list"},
    {"<deployment>", "deployment"},
    {"<namespace>", "namespaces", "namespace"},
    {"<pool>", "node_pools"},
    {"<variable path>", "vars"},
    {"<volume or plugin>", "snapshot_owners"},
    {"<vol", "all_volumes", "volume delete"},
    {"<vol", "all_volumes", "volume snapshot create"},
    {"<vol", "host_volumes"},
    {"<id>", "all_volumes", "volume status"},
    {"<csi volume>", "volumes"},
    {"<plugin>", "plugins"},
    {"<id>", "jobs", "job"},
    {"<identifier>", "jobs_and_nodes"},
    {"<service>", "services"},
    {"<quota>", "quotas"},
    {"<policy>", "scaling_policies", "scaling"},
    {"<name>", "policies", "acl policy"},
    {"<name>", "policies", "policy"},
    {"<name>", "auth_methods", "acl auth-method"},
    {"<rule_id>", "binding_rules"},
    {"<acl_role_id>", "roles"},
    {"<token_accessor_id>", "tokens"},
};

static int add_flags(struct arena *a, const struct flag_def *d, struct strs *ret)
{
    for (; d && d->name; d++)
        if (strs_add(a, ret, arena_printf(a, "-%s", d->name)) < 0)
            return -ENOMEM;
    return 0;
}

static int agent_flags(struct arena *a, struct strs *ret)
{
    struct agent_flag f;
    for (size_t i = 0; agent_flag_next(&i, &f);)
        if (strs_add(a, ret, arena_printf(a, "-%s", f.name)) < 0)
            return -ENOMEM;
    return 0;
}

/* `word` has the form "-name" or "-name=value". Returns NULL unless that flag takes a value. */
static const struct flag_def *find_value_flag(const struct cli_command *cmd, const char *word)
{
    const struct flag_def *const tables[] = {cmd->flags, global_flags};
    const char *name = word + strspn(word, "-");
    for (size_t i = 0; word[0] == '-' && i < ARRAY_LEN(tables); i++)
        for (const struct flag_def *d = tables[i]; d && d->name; d++)
            if (d->kind != FLAG_BOOL && str_eqz(str_n(name, strcspn(name, "=")), d->name))
                return d;
    return NULL;
}

static bool takes_value(const struct cli_command *cmd, const char *word)
{
    return !strchr(word, '=') && find_value_flag(cmd, word);
}

/* The usage line's n-th argument; its last one where it may be repeated. */
static const char *context_of(const char *owner, const char *args, int n)
{
    const char *arg = strchr(nonull(args), '<');
    for (; n > 0 && arg; n--) {
        const char *next = strchr(arg + 1, '<');
        if (!next)
            return strstr(arg, "...") ? context_of(owner, arg, 0) : NULL;
        arg = next;
    }
    for (size_t i = 0; arg && i < ARRAY_LEN(objects); i++)
        if (has_prefix(arg, objects[i].arg) && has_prefix(owner, nonull(objects[i].owner)))
            return objects[i].context;
    return NULL;
}

static int next_words(struct arena *a, const char *group, struct strs *ret)
{
    size_t n = strlen(group);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++) {
        const char *name = (*cmd)->name;
        if (!has_prefix(name, group) || name[n] != ' ')
            continue;
        const char *word = arena_strndup(a, name + n + 1, strcspn(name + n + 1, " "));
        if (!strs_has(ret, word) && strs_add(a, ret, word) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Returns the context of the argument that follows the `n` words after the command's name. */
static const char *argument_context(struct arena *a, const struct cli_command *cmd, int n,
                                    char **words)
{
    const char *first = NULL;
    int n_args = 0;
    bool names_job = false;
    for (int i = 0; i < n; i++) {
        const char *name = words[i] + strspn(words[i], "-");
        if (words[i][0] != '-')
            first = n_args++ ? first : words[i];
        else if (takes_value(cmd, words[i]))
            i++;
        else
            names_job |= streq(name, "job") || streq(name, "job=true");
    }
    const char *context = context_of(cmd->name, cmd->args, n_args);
    if (streq(context, "disks"))
        return arena_printf(a, DISKS_OF_JOB "%s", first);
    return names_job && streq(context, "allocs") ? "jobs" : context;
}

int complete_words(struct arena *a, int argc, char **argv, struct strs *ret,
                   const char **ret_context)
{
    int used = 0;
    *ret_context = NULL;
    if (argc <= 2) {
        ret->items = command_words(a, &ret->n);
        return 0;
    }
    if (streq(argv[1], "agent"))
        return agent_flags(a, ret);
    const struct cli_command *c = find_command(a, argc - 1, argv, &used);
    if (!c) {
        const char *group = command_unalias(argv[1]);
        for (int i = 2; i < argc - 1; i++)
            group = arena_printf(a, "%s %s", group, argv[i]);
        return next_words(a, group, ret);
    }
    const char *before = argv[argc - 2], *last = argv[argc - 1];
    const struct flag_def *flag = takes_value(c, before) ? find_value_flag(c, before)
                                  : strchr(last, '=')    ? find_value_flag(c, last)
                                                         : NULL;
    if (!flag && last[0] == '-')
        return add_flags(a, c->flags, ret) < 0 ? -ENOMEM : add_flags(a, global_flags, ret);
    *ret_context = flag ? context_of(flag->name, flag->arg, 0)
                        : argument_context(a, c, argc - 1 - used, argv + used);
    return 0;
}

static void print_ids(struct arena *a, const char *word, const char *context)
{
    struct cli c = {.arena = a, .timeout_ms = SEARCH_TIMEOUT_MS};
    /* In "-flag=value", the shell replaces only the value. */
    const char *equals = word[0] == '-' ? strchr(word, '=') : NULL;
    cli_environment(&c);
    const struct strs ids = complete_objects(&c, context, equals ? equals + 1 : word);
    for (size_t i = 0; i < ids.n; i++)
        puts(ids.items[i]);
}

int complete_main(struct arena *a, const char *line)
{
    const char *point = getenv("COMP_POINT"), *context = NULL;
    int64_t end;
    size_t n = strlen(line);
    if (point && parse_i64(str_of(point), &end) == 0 && end >= 0 && (size_t)end < n)
        n = (size_t)end;
    char *text = arena_strndup(a, line, n), **argv = arena_array(a, char *, n + 2);
    int argc = 0;
    for (char *p = text; argv; p += strlen(p) + 1) { /* words by blanks; the last may be empty */
        p += strspn(p, " ");
        argv[argc++] = p;
        size_t len = strcspn(p, " ");
        if (!p[len])
            break;
        p[len] = '\0';
    }
    struct strs words = {0};
    if (argc == 0 || complete_words(a, argc, argv, &words, &context) < 0)
        return 0;
    for (size_t i = 0; i < words.n; i++)
        if (has_prefix(words.items[i], argv[argc - 1]))
            puts(words.items[i]);
    if (context)
        print_ids(a, argv[argc - 1], context);
    return 0;
}

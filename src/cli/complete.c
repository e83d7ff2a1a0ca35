// SPDX-License-Identifier: Apache-2.0
/* Completion in the shell: the shell runs `nomad` with the line in COMP_LINE and takes each line of
 * output for a candidate, as Nomad's users have set it up. */
#include "agent/settings.h"
#include "cli/internal.h"

#define SEARCH_TIMEOUT_MS 700

/* How the usage line calls an argument, and how the search does. */
static const struct {
    const char *arg, *context;
} objects[] = {
    {"<job>", "jobs"},        {"<allocation>", "allocs"},     {"<evaluation>", "evals"},
    {"<node>", "nodes"},      {"<deployment>", "deployment"}, {"<namespace>", "namespaces"},
    {"<pool>", "node_pools"}, {"<variable path>", "vars"},    {"<vol", "host_volumes"},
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

static bool takes_value(const struct flag_def *d, const char *word)
{
    for (; word[0] == '-' && d && d->name; d++)
        if (d->kind != FLAG_BOOL && streq(word + strspn(word, "-"), d->name))
            return true;
    return false;
}

/* The usage line's n-th argument; its last one where it may be repeated. */
static const char *context_of(const char *args, int n)
{
    const char *arg = strchr(nonull(args), '<');
    for (; n > 0 && arg; n--) {
        const char *next = strchr(arg + 1, '<');
        if (!next)
            return strstr(arg, "...") ? context_of(arg, 0) : NULL;
        arg = next;
    }
    for (size_t i = 0; arg && i < ARRAY_LEN(objects); i++)
        if (has_prefix(arg, objects[i].arg))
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

int complete_words(struct arena *a, int argc, char **argv, struct strs *ret,
                   const char **ret_context)
{
    int used = 0, n_args = 0;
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
    const char *before = argv[argc - 2];
    if (argc - 1 > used && (takes_value(c->flags, before) || takes_value(global_flags, before)))
        return 0;
    if (argv[argc - 1][0] == '-')
        return add_flags(a, c->flags, ret) < 0 ? -ENOMEM : add_flags(a, global_flags, ret);
    for (int i = used; i < argc - 1; i++)
        if (argv[i][0] != '-' && !takes_value(c->flags, argv[i - 1]) &&
            !takes_value(global_flags, argv[i - 1]))
            n_args++;
    *ret_context = context_of(c->args, n_args);
    return 0;
}

static void print_ids(struct arena *a, const char *prefix, const char *context)
{
    struct cli c = {.arena = a, .timeout_ms = SEARCH_TIMEOUT_MS};
    struct search_reply *found;
    cli_environment(&c);
    if (api_search(&c, prefix, context, &found) || !found)
        return;
    const struct val *ids = val_get(found->matches, str_of(context));
    for (size_t i = 0; ids && ids->type == VAL_LIST && i < ids->list.n; i++)
        if (ids->list.items[i].type == VAL_STR)
            printf("%.*s\n", STR_ARG(ids->list.items[i].s));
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

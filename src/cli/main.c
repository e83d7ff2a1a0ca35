// SPDX-License-Identifier: Apache-2.0
/* Finding the command among the words, and help. */
#include <curl/curl.h>
#include <errno.h>

#include "cli/cli.h"
#include "cli/internal.h"
#include "template/template.h"

static bool is_help(const char *word)
{
    return streq(word, "-h") || streq(word, "-help") || streq(word, "--help");
}

static void print_group(const char *word, FILE *to)
{
    fprintf(to, "Usage: nomad %s <subcommand> [options] [args]\n\nSubcommands:\n", word);
    size_t n = strlen(word);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (has_prefix((*cmd)->name, word) && (*cmd)->name[n] == ' ')
            fprintf(to, "    %-24s  %s\n", (*cmd)->name + n + 1, (*cmd)->synopsis);
}

static const char *nearest_subcommand(struct arena *a, const char *group, const char *word)
{
    const char **names;
    size_t n = 0, len = strlen(group);
    while (all_commands()[n])
        n++;
    names = arena_array(a, const char *, n);
    n = 0;
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (has_prefix((*cmd)->name, group) && (*cmd)->name[len] == ' ')
            names[n++] =
                arena_strndup(a, (*cmd)->name + len + 1, strcspn((*cmd)->name + len + 1, " "));
    return nearest_name(str_of(word), names, n);
}

/* The words lead to a group of commands: "operator", "operator scheduler". */
static int show_group(struct arena *a, int argc, char **argv)
{
    const char *group = command_unalias(argv[1]);
    int i = 2;
    for (; i < argc; i++) {
        const char *longer = arena_printf(a, "%s %s", group, argv[i]);
        if (!command_is_group(longer))
            break;
        group = longer;
    }
    bool help = i < argc && is_help(argv[i]);
    if (i < argc && !help) {
        const char *near = nearest_subcommand(a, group, argv[i]);
        fprintf(stderr, "nomad %s: unknown subcommand \"%s\"", group, argv[i]);
        if (near) {
            fprintf(stderr, "; did you mean \"%s\"?\n", near);
            return 127;
        }
        fprintf(stderr, "\n\n");
    }
    print_group(group, help ? stdout : stderr);
    return help ? 0 : 127;
}

static void print_top(FILE *to)
{
    fprintf(to, "Usage: nomad [-version] [-help] <command> [args]\n\nCommon commands:\n");
    const char *common[] = {"run", "stop", "status"};
    const struct strs listed = {common, ARRAY_LEN(common)};
    for (size_t i = 0; i < ARRAY_LEN(common); i++)
        fprintf(to, "    %-12s  %s\n", common[i],
                command_named(command_unalias(common[i]))->synopsis);
    fprintf(to, "\nOther commands:\n");
    for (const struct command_group *g = command_groups; g->name; g++)
        fprintf(to, "    %-12s  %s\n", g->name, g->synopsis);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        if (!strchr((*cmd)->name, ' ') && !strs_has(&listed, (*cmd)->name))
            fprintf(to, "    %-12s  %s\n", (*cmd)->name, (*cmd)->synopsis);
}

static int unknown_command(struct arena *a, const char *word)
{
    size_t n = 0;
    const char **names = command_words(a, &n);
    const char *near = nearest_name(str_of(word), names, n);
    if (!near)
        print_top(stderr);
    fprintf(stderr, "%snomad: unknown command \"%s\"%s%s%s\n", near ? "" : "\n", word,
            near ? "; did you mean \"" : "", nonull(near), near ? "\"?" : "");
    if (word[0] == '-')
        fprintf(stderr, "Options follow the command: nomad <command> [options] [args]\n");
    return 127;
}

/* -t shows what -json does, in another form. */
static int read_template(struct cli *c)
{
    static const struct flag_def json[] = {{"json", FLAG_BOOL, NULL, ""},
                                           {"json-output", FLAG_BOOL, NULL, ""}};
    const struct flag_def *as = json; /* of `job plan` the other: its -json is about the file */
    const char *text = NULL;
    struct template *t;
    for (const struct flag_def *d = c->cmd->flags; d && d->name; d++)
        as = streq(d->name, json[1].name) ? &json[1] : as;
    for (size_t i = 0; i < c->n_values; i++)
        if (c->values[i].def->kind == FLAG_TEMPLATE)
            text = c->values[i].text;
    if (isempty(text))
        return 0;
    if (flag_on(c, as->name))
        return err_set(&c->err, -EINVAL, "Both json and template formatting are not allowed");
    if (template_parse(c->arena, str_of(text), &t, &c->err) < 0)
        return -EINVAL;
    c->template = t;
    c->values[c->n_values++] = (struct flag_value){as, "true", .was_read = true};
    return 0;
}

static int run_command(struct arena *a, const struct cli_command *cmd, int argc, char **argv)
{
    struct cli c = {.arena = a, .cmd = cmd};
    int r = flags_parse(&c, argc, argv);
    if (r == 1) {
        cleanup_buf struct buf help = {0};
        usage_format(cmd, &help);
        fputs(nonull(help.p), stdout);
        return 0;
    }
    if (r < 0) {
        fprintf(stderr, "%s\n", c.err.text);
        return misused(cmd);
    }
    if (c.n_args < cmd->min_args || (cmd->max_args >= 0 && c.n_args > cmd->max_args))
        return wrong_arguments(cmd);
    if (read_template(&c) < 0)
        return fail(&c, "%s", c.err.text);
    cli_environment(&c);
    c.color = (isatty(1) || flag_on(&c, "force-color")) && !flag_on(&c, "no-color") &&
              isempty(getenv("NOMAD_CLI_NO_COLOR"));
    int code = cmd->run(&c);
    errno = EIO; /* The cause of an earlier failed write is no longer known. */
    if ((fflush(stdout) != 0 || ferror(stdout)) && code == 0 && errno != EPIPE)
        code = fail(&c, "Error writing the output, which is incomplete: %s", strerror(errno));
    if (code == 0) {
        flags_warn_unread(&c);
        say_next_token(&c);
        web_show(&c);
    }
    if (c.connect_to) /* Even this call would load the library. */
        curl_slist_free_all(c.connect_to);
    return c.template_failed ? 1 : code;
}

/* "nomad help job run" is "nomad job run -help". */
static char **help_last(struct arena *a, int argc, char **argv)
{
    char **words = arena_array(a, char *, (size_t)argc + 1);
    words[0] = argv[0];
    memcpy(words + 1, argv + 2, ((size_t)argc - 2) * sizeof(*words));
    words[argc - 1] = (char *)"-help";
    return words;
}

static int run_line(struct arena *a, int argc, char **argv)
{
    int used = 1;
    const char *name, *more;
    const struct cli_command *cmd = find_command(a, argc, argv, &used);
    if (command_is_absent(argc - 1, argv + 1, used - 1, &name, &more)) {
        fprintf(stderr, "nomad %s: not supported yet%s%s\n", name, more ? "; " : "", nonull(more));
        return 1;
    }
    if (cmd)
        return run_command(a, cmd, argc - used, argv + used);
    if (command_is_group(command_unalias(argv[1])))
        return show_group(a, argc, argv);
    return unknown_command(a, argv[1]);
}

int cli_main(int argc, char **argv)
{
    struct arena *a = arena_new(0);
    int code;
    if (!a)
        return 1;
    if (argc >= 2 && streq(argv[1], "help"))
        argv = help_last(a, argc, argv);
    if (getenv("COMP_LINE")) {
        code = complete_main(a, getenv("COMP_LINE"));
    } else if (argc < 2 || is_help(argv[1])) {
        print_top(argc < 2 ? stderr : stdout);
        code = argc < 2 ? 127 : 0;
    } else {
        if (streq(argv[1], "-v") || streq(argv[1], "-version") || streq(argv[1], "--version"))
            argv[1] = (char *)"version";
        code = run_line(a, argc, argv);
    }
    fflush(stdout);
    arena_free(a);
    return code;
}

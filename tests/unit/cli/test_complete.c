// SPDX-License-Identifier: Apache-2.0
/* What the shell is offered, and that every command is fit for help and manual. */
#include <ctype.h>
#include <wordexp.h>

#include "cli/internal.h"
#include "tests/unit/cmocka_all.h"

/* The candidates for the last word of the line, which begin like it, joined by blanks. */
static void offers(const char *line, const char *expected, const char *context)
{
    cleanup_arena struct arena *a = arena_new(0);
    char *argv[16], *words = arena_strdup(a, line), *save = words;
    int argc = 0;
    for (char *w; (w = strsep(&save, " "));)
        argv[argc++] = w;
    struct strs found = {0};
    const char *objects;
    cleanup_buf struct buf b = {0};
    assert_int_equal(complete_words(a, argc, argv, &found, &objects), 0);
    for (size_t i = 0; i < found.n; i++)
        if (has_prefix(found.items[i], argv[argc - 1]))
            buf_printf(&b, "%s%s", b.n ? " " : "", found.items[i]);
    assert_string_equal(nonull(b.p), expected);
    assert_string_equal(nonull(objects), nonull(context));
}

static void words_flags_and_objects_are_offered(void **state)
{
    offers("nomad al", "alloc alloc-status allocation", NULL);
    offers("nomad job st", "start status stop", NULL);
    offers("nomad operator scheduler ", "get-config set-config", NULL);
    offers("nomad job run -check", "-check-index", NULL);
    offers("nomad run -check", "-check-index", NULL);
    offers("nomad job run -check-index ", "", NULL);
    offers("nomad job stop ", "", "jobs");
    offers("nomad job stop -address x we", "", "jobs");
    offers("nomad disk restore -yes db 5b", "", "disks of db");
    offers("nomad alloc logs ", "", "allocs");
    offers("nomad alloc logs -stderr 12ab ", "", NULL);
    offers("nomad alloc logs -job ", "", "jobs");
    offers("nomad alloc exec -job -task web ", "", "jobs");
    offers("nomad alloc logs -job=false ", "", "allocs");
    offers("nomad alloc logs -job web ", "", NULL);
    offers("nomad eval list -job ", "", "jobs");
    offers("nomad job status -namespace=", "", "namespaces");
    offers("nomad acl policy apply read ", "", NULL);
    offers("nomad server force-leave ", "", NULL);
    offers("nomad node status -self ", "", "nodes");
    offers("nomad eval status ", "", "evals");
    offers("nomad agent -de", "-dev", NULL);
    offers("nomad nonsense x ", "", NULL);
}

static bool is_sentence(const char *text)
{
    size_t n = strlen(nonull(text));
    return n > 3 && !islower((unsigned char)text[0]) && text[n - 1] != '.';
}

static void every_command_explains_itself(void **state)
{
    const struct cli_command *const *commands = all_commands();
    for (size_t i = 0; commands[i]; i++) {
        const struct cli_command *c = commands[i];
        bool known = !strchr(c->name, ' ') || has_prefix(c->name, "monitor "); /* a command */
        if (i > 0 && strcmp(commands[i - 1]->name, c->name) >= 0)
            fail_msg("%s is not in order", c->name);
        if (!is_sentence(c->synopsis))
            fail_msg("%s: \"%s\"", c->name, c->synopsis);
        if (!has_suffix(nonull(c->help), ".") || strchr(c->help, '\n'))
            fail_msg("%s needs a description of one paragraph", c->name);
        for (const struct flag_def *f = c->flags; f && f->name; f++)
            if (!is_sentence(f->help) || (f->kind != FLAG_BOOL) != (f->arg != NULL))
                fail_msg("%s -%s: \"%s\"", c->name, f->name, f->help);
        for (const struct command_group *g = command_groups; g->name; g++)
            known |= has_prefix(c->name, g->name) && c->name[strlen(g->name)] == ' ';
        if (!known)
            fail_msg("the group of \"%s\" is not described", c->name);
    }
}

static void check_example(const struct cli_command *cmd)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct cli c = {.arena = a, .cmd = cmd};
    wordexp_t words = {0};
    int used = 0;
    if (!has_prefix(cmd->example, "nomad ") || wordexp(cmd->example, &words, WRDE_NOCMD) != 0)
        fail_msg("%s needs an example that is a simple shell command", cmd->name);
    const int argc = (int)words.we_wordc;
    if (find_command(a, argc, words.we_wordv, &used) != cmd)
        fail_msg("%s: the example runs another command", cmd->name);
    if (flags_parse(&c, argc - used, words.we_wordv + used) != 0)
        fail_msg("%s: %s", cmd->example, c.err.text);
    if (c.n_args < cmd->min_args || (cmd->max_args >= 0 && c.n_args > cmd->max_args))
        fail_msg("%s: wrong number of arguments", cmd->example);
    wordfree(&words);
}

static void every_example_parses(void **state)
{
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        check_example(*cmd);
}

static void help_fits_a_terminal_and_lists_own_options_first(void **state)
{
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++) {
        cleanup_buf struct buf help = {0};
        usage_format(*cmd, &help);
        const char *at = (*cmd)->flags ? strstr(help.p, "\nOptions:\n") : help.p;
        at = strstr(nonull(at), "\nExample:\n");
        assert_non_null(strstr(nonull(at), "\nGeneral Options:\n"));
        for (char *rest = help.p, *line; (line = strsep(&rest, "\n"));)
            if (strlen(line) >= 80)
                fail_msg("%s: line too long: %s", (*cmd)->name, line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_flags_and_objects_are_offered),
        cmocka_unit_test(every_command_explains_itself),
        cmocka_unit_test(every_example_parses),
        cmocka_unit_test(help_fits_a_terminal_and_lists_own_options_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* Writes the manual pages that follow from tables: one a command, nomad(1), nomad-agent(1) and
 * nomad.hcl(5). Usage: manual DIRECTORY DATE VERSION */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/settings.h"
#include "cli/internal.h"

static const char *directory, *date, *version;

/* Text as roff takes it; `words` between backticks are bold. */
static void put(FILE *f, const char *text)
{
    bool start = true, bold = false;
    for (const char *p = nonull(text); *p; p++) {
        if (start && *p == '.')
            fputs("\\&", f);
        start = *p == '\n';
        if (*p == '`')
            fputs((bold = !bold) ? "\\fB" : "\\fR", f);
        else if (*p == '\\')
            fputs("\\e", f);
        else if (*p == '\'')
            fputs("\\(aq", f);
        else if (*p == '-')
            fputs("\\-", f);
        else
            fputc(*p, f);
    }
}

static void put_example(FILE *f, const char *line)
{
    fputs(".SH EXAMPLES\n.EX\n", f);
    put(f, line);
    fputs("\n.EE\n", f);
}

static FILE *page(const char *name, int section, const char *what)
{
    char path[512], title[128], *q = title;
    snprintf(path, sizeof(path), "%s/man%d", directory, section);
    mkdir(path, 0755);
    snprintf(path, sizeof(path), "%s/man%d/%s.%d", directory, section, name, section);
    FILE *f = fopen(path, "we");
    if (!f) {
        fprintf(stderr, "%s: %s\n", path, strerror(errno));
        exit(1);
    }
    for (const char *p = name; *p && q < title + sizeof(title) - 1; p++)
        *q++ = (char)(*p >= 'a' && *p <= 'z' ? *p - 32 : *p);
    *q = '\0';
    fprintf(f, ".nr HY 0\n.TH \"%s\" %d \"%s\" \"nomad %s\" \"nomad\"\n.SH NAME\n", title, section,
            date, version);
    put(f, name);
    fputs(" \\- ", f);
    put(f, what);
    fputc('\n', f);
    return f;
}

static void page_end(FILE *f, const char *see)
{
    fprintf(f, ".SH SEE ALSO\n%s\n", see);
    if (fclose(f) != 0) {
        fprintf(stderr, "%s: %s\n", directory, strerror(errno));
        exit(1);
    }
}

static void put_flag(FILE *f, const char *name, const char *arg, const char *text, const char *def)
{
    fputs(".TP\n\\fB\\-", f);
    put(f, name);
    fputs(arg ? "\\fR=\\fI" : "", f);
    put(f, arg);
    fputs("\\fR\n", f);
    put(f, text);
    fputs(isempty(def) ? ".\n" : ". Default: ", f);
    put(f, def);
    fputs(isempty(def) ? "" : ".\n", f);
}

static void put_flags(FILE *f, const char *title, const struct flag_def *d)
{
    if (d && d->name)
        fprintf(f, ".SH %s\n", title);
    for (; d && d->name; d++)
        put_flag(f, d->name, d->arg, d->help, NULL);
}

/* "job run" is nomad-job-run(1). */
static const char *page_name(const char *command, char out[128])
{
    snprintf(out, 128, "nomad-%s", command);
    for (char *p = out; *p; p++)
        if (*p == ' ')
            *p = '-';
    return out;
}

static void command_page(const struct cli_command *c)
{
    char name[128];
    FILE *f = page(page_name(c->name, name), 1, c->synopsis);
    fputs(".SH SYNOPSIS\n\\fBnomad ", f);
    put(f, c->name);
    fputs("\\fR [options] ", f);
    put(f, c->args);
    fputs("\n.SH DESCRIPTION\n", f);
    put(f, c->help);
    fputc('\n', f);
    put_flags(f, "OPTIONS", c->flags);
    put_example(f, c->example);
    put_flags(f, "GENERAL OPTIONS", global_flags);
    page_end(f, ".BR nomad (1),\n.BR nomad\\-job (5)");
}

static void agent_page(void)
{
    FILE *f = page("nomad-agent", 1, "Run a server or client agent");
    fputs(".SH SYNOPSIS\n\\fBnomad agent\\fR [options]\n.SH DESCRIPTION\n", f);
    put(f, AGENT_HELP);
    fputs("\n.SH OPTIONS\n", f);
    struct agent_flag flag;
    for (size_t i = 0; agent_flag_next(&i, &flag);)
        put_flag(f, flag.name, flag.arg, flag.text, flag.def);
    put_example(f, AGENT_EXAMPLE);
    page_end(f, ".BR nomad (1),\n.BR nomad.hcl (5),\n.BR nomad\\-relay (8)");
}

static void settings_page(void)
{
    FILE *f = page("nomad.hcl", 5, "configuration of the nomad agent");
    fputs(
        ".SH DESCRIPTION\nThe agent reads the files and directories that \\fB\\-config\\fR names. "
        "The packaged service reads\n\\fI/etc/nomad.d\\fR. Files of a directory are read in "
        "the order of their names, and a later file\noverrides only the settings that it names. "
        "Files are HCL, or JSON if their name ends in .json. Check them\nwith \\fBnomad config "
        "validate\\fR. /usr/share/doc/nomad/configuration.md has examples.\n.SH SETTINGS\n"
        "The part of a name before a dot is a block: \\fBserver.enabled\\fR is\n"
        "\\fBserver { enabled = true }\\fR.\n",
        f);
    for (size_t i = 0; i < n_settings; i++) {
        const struct setting *s = &settings[i];
        if (!setting_has_value(s))
            continue;
        fputs(".TP\n\\fB", f);
        put(f, s->f.hcl);
        fputs("\\fR\n", f);
        put(f, s->text);
        fputs(".", f);
        if (!isempty(s->f.def)) {
            fputs(" Default: ", f);
            put(f, s->f.def);
            fputs(".", f);
        }
        fputs(s->use == USE_LIVE ? " Changes on reload.\n" : "\n", f);
    }
    page_end(f, ".BR nomad (1),\n.BR nomad\\-agent (1)");
}

static void put_commands(FILE *f, const char *prefix)
{
    char name[128];
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++) {
        if (!has_prefix((*cmd)->name, prefix))
            continue;
        fputs(".TP\n.BR ", f);
        put(f, page_name((*cmd)->name, name));
        fputs(" (1)\n", f);
        put(f, (*cmd)->synopsis);
        fputc('\n', f);
    }
}

static void group_page(const struct command_group *g)
{
    char name[128], prefix[128];
    FILE *f = page(page_name(g->name, name), 1, g->synopsis);
    fprintf(f, ".SH SYNOPSIS\n\\fBnomad %s\\fR \\fIcommand\\fR [options] [arguments]\n", g->name);
    fputs(".SH COMMANDS\n", f);
    snprintf(prefix, sizeof(prefix), "%s ", g->name);
    put_commands(f, prefix);
    page_end(f, ".BR nomad (1),\n.BR nomad\\-job (5)");
}

static void top_page(void)
{
    FILE *f = page("nomad", 1, "cluster orchestrator for bare metal");
    fputs(".SH SYNOPSIS\n\\fBnomad\\fR \\fIcommand\\fR [options] [arguments]\n.SH DESCRIPTION\n"
          "A job file describes what should run. Servers place it on nodes with free capacity. The "
          "agents there\ndownload the programs and run them as systemd units.\n.SH COMMANDS\n",
          f);
    fputs(".TP\n.BR nomad\\-agent (1)\nRun a server or client agent\n", f);
    put_commands(f, "");
    put_flags(f, "GENERAL OPTIONS", global_flags);
    fputs(".SH FILES\n.TP\n\\fI/etc/nomad.d\\fR\nconfiguration of the packaged agent\n"
          ".TP\n\\fI/var/lib/nomad/alloc\\fR\ndirectories of the allocations\n"
          ".TP\n\\fI/run/nomad/http.sock\\fR\nthe HTTP API for members of the group nomad\n",
          f);
    page_end(f, ".BR nomad\\-job (5),\n.BR nomad.hcl (5),\n.BR nomad\\-relay (8)");
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: manual DIRECTORY DATE VERSION\n");
        return 2;
    }
    directory = argv[1];
    date = argv[2];
    version = argv[3];
    mkdir(directory, 0755);
    for (const struct cli_command *const *cmd = all_commands(); *cmd; cmd++)
        command_page(*cmd);
    for (const struct command_group *g = command_groups; g->name; g++)
        if (command_is_group(g->name) && !command_named(g->name))
            group_page(g);
    top_page();
    agent_page();
    settings_page();
    return 0;
}

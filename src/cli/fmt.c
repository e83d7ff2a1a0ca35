// SPDX-License-Identifier: Apache-2.0
/* fmt: job files and configurations in one form. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/write.h"
#include "cli/verbs.h"
#include "hcl/hcl.h"

struct formatting {
    struct cli *c;
    bool check, write, list, recursive, to_stdout;
    bool differs, failed;
};

static bool is_ours(const char *path)
{
    return has_suffix(path, ".nomad") || has_suffix(path, ".hcl");
}

/* Beside the file first: a full disk costs no job file. */
static int replace(struct cli *c, const char *path, const struct buf *text)
{
    const char *new = arena_printf(c->arena, "%s.new", path);
    struct stat st;
    if (stat(path, &st) < 0)
        return err_errno(&c->err, -errno, "%s", path);
    const struct atomic_write how = {new,       O_TRUNC,   .set_owner = true,
                                     .uid = -1, .gid = -1, .mode = st.st_mode & 07777};
    const int r = write_file_atomic(AT_FDCWD, path, buf_str(text), &how);
    return r < 0 ? err_errno(&c->err, r, "%s", path) : 0;
}

static int one_text(struct formatting *f, const char *path)
{
    struct cli *c = f->c;
    struct hcl_body *body;
    struct str text;
    cleanup_buf struct buf out = {0};
    int r = read_text(c, path, &text);
    if (r < 0 || (r = hcl_parse(c->arena, path, text, &body, &c->err)) < 0 ||
        (r = hcl_format(text, &out)) < 0)
        return r;
    bool same = str_eq(text, buf_str(&out));
    f->differs |= !same;
    if (!same && f->list)
        say("%s", path);
    if (f->to_stdout)
        fwrite(nonull(out.p), 1, out.n, stdout);
    return !same && f->write ? replace(c, path, &out) : 0;
}

static void one_path(struct formatting *f, const char *path, bool named)
{
    struct stat st;
    struct dirent **names = NULL;
    if (streq(path, "-") || (stat(path, &st) == 0 && !S_ISDIR(st.st_mode))) {
        if (!streq(path, "-") && !is_ours(path)) {
            if (named)
                f->failed =
                    fail(f->c, "Only .nomad and .hcl files can be processed using nomad fmt");
        } else if (one_text(f, path) < 0) {
            f->failed = fail(f->c, "%s", f->c->err.text);
        }
        return;
    }
    int n = scandir(path, &names, NULL, alphasort);
    if (n < 0)
        f->failed = fail(f->c, "No file or directory at %s", path);
    for (int i = 0; i < n; i++) {
        const char *inner = arena_printf(f->c->arena, "%s/%s", path, names[i]->d_name);
        bool is_dir = stat(inner, &st) == 0 && S_ISDIR(st.st_mode);
        if (names[i]->d_name[0] != '.' && (!is_dir || f->recursive))
            one_path(f, inner, false);
        free(names[i]);
    }
    free(names);
}

static bool unless_off(const struct cli *c, const char *flag)
{
    return !flag_text(c, flag) || flag_on(c, flag);
}

static int run_fmt(struct cli *c)
{
    struct formatting f = {.c = c,
                           .check = flag_on(c, "check"),
                           .write = unless_off(c, "write"),
                           .list = unless_off(c, "list"),
                           .recursive = flag_on(c, "recursive")};
    if (c->n_args == 1 && streq(c->args[0], "-"))
        f.write = f.list = false;
    f.write = f.write && !f.check;
    f.to_stdout = !f.list && !f.write && !f.check;
    if (c->n_args == 0)
        one_path(&f, ".", true);
    for (int i = 0; i < c->n_args; i++)
        one_path(&f, c->args[i], true);
    return f.failed || (f.check && f.differs);
}

static const struct flag_def fmt_flags[] = {
    {"check", FLAG_BOOL, NULL, "Change nothing, and exit with 1 if a file needs formatting"},
    {"write", FLAG_BOOL, NULL, "Overwrite the files (default true)"},
    {"list", FLAG_BOOL, NULL, "List the files that need formatting (default true)"},
    {"recursive", FLAG_BOOL, NULL, "Include subdirectories"},
    {NULL},
};

const struct cli_command fmt_commands[] = {
    {"fmt", "[<path>...]", 0, -1, fmt_flags, run_fmt,
     .synopsis = "Format job and configuration files",
     .help = "Rewrites HCL files with two-space indentation and aligned \"=\" signs and comments. "
             "A path is a file, a directory of *.nomad and *.hcl files, or \"-\" for standard "
             "input. The default is the working directory.",
     .example = "nomad fmt -check -recursive jobs"},
    {NULL},
};

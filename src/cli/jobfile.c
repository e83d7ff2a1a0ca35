// SPDX-License-Identifier: Apache-2.0
/* Reading the job of a file. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/read.h"
#include "base/text_file.h"
#include "cli/internal.h"
#include "jobspec/jobspec.h"
#include "model/multiregion.h"

extern char **environ;

int read_bytes(struct cli *c, const char *path, struct str *ret)
{
    bool std = streq(path, "-");
    int fd = std ? 0 : open(path, O_RDONLY | O_CLOEXEC);
    cleanup_buf struct buf b = {0};
    int r = fd < 0 ? -errno : read_all(fd, HCL_SOURCE_MAX, &b);
    if (!std && fd >= 0)
        close(fd);
    if (r == -EFBIG)
        return err_set(&c->err, r, "%s: larger than %u MiB", path, HCL_SOURCE_MAX >> 20);
    if (r < 0)
        return err_errno(&c->err, r, "%s", path);
    *ret = str_n(arena_str(c->arena, buf_str(&b)), b.n);
    return 0;
}

int read_text(struct cli *c, const char *path, struct str *ret)
{
    int r = read_bytes(c, path, ret);
    return r < 0 ? r : text_file_check(streq(path, "-") ? "<stdin>" : path, ret, &c->err);
}

static int read_var_files(struct cli *c, struct hcl_options *o)
{
    const char **paths = flag_list(c, "var-file");
    size_t n = 0;
    while (paths[n])
        n++;
    struct hcl_var_file *files = arena_array(c->arena, struct hcl_var_file, n);
    for (size_t i = 0; i < n; i++) {
        int r = read_text(c, paths[i], &files[i].text);
        if (r < 0)
            return r;
        files[i].name = paths[i];
    }
    o->var_files = files;
    o->n_var_files = n;
    return 0;
}

static const char *dir_of(struct cli *c, const char *path)
{
    const char *slash = strrchr(path, '/');
    return !slash          ? "."
           : slash == path ? "/"
                           : arena_strndup(c->arena, path, (size_t)(slash - path));
}

static int read_text_as_job(struct cli *c, const char *path, struct str text, struct job **ret)
{
    cleanup_buf struct buf notes = {0};
    const char *beside = dir_of(c, path), *name = streq(path, "-") ? "<stdin>" : path;
    struct strs unknown = {0};
    struct hcl_options opts = {
        .env = (const char *const *)environ,
        .vars = flag_list(c, "var"),
        .ignore_undeclared = flag_text(c, "hcl2-strict") && !flag_on(c, "hcl2-strict"),
        .allow_fs = true,
        .other_dir = streq(beside, ".") ? NULL : beside,
        .notes = &notes,
    };
    int r = read_var_files(c, &opts);
    if (r == 0)
        r = flag_on(c, "json") || text_is_json(text)
                ? jobspec_parse_json(c->arena, name, text, &opts, &unknown, ret, &c->err)
                : jobspec_parse_hcl(c->arena, name, text, &opts, ret, &c->err);
    if (r == 0 && notes.n)
        fprintf(stderr, "%.*s", (int)notes.n, notes.p);
    const char *left_out = json_unknown_text(c->arena, &unknown);
    if (r == 0 && left_out)
        fprintf(stderr, "Warning: %s: %s\n", name, left_out);
    return r;
}

static void add_assignment(struct cli *c, struct job_submission *s, const char *text)
{
    size_t n = strcspn(text, "=");
    if (text[n])
        smap_set(c->arena, &s->variable_flags, arena_strndup(c->arena, text, n),
                 url_escape(c, text + n + 1));
}

/* With the variables it was read with, so that others can see and repeat it. */
static struct job_submission submission_of(struct cli *c)
{
    static const char prefix[] = "NOMAD_VAR_";
    struct job_submission s = {
        .source = arena_strndup(c->arena, nonull(c->source.p), c->source.n),
        .format = flag_on(c, "json") || text_is_json(c->source) ? "json" : "hcl2",
        .variables = "",
    };
    for (char **e = environ; e && *e; e++)
        if (has_prefix(*e, prefix))
            add_assignment(c, &s, *e + sizeof(prefix) - 1);
    for (const char **v = flag_list(c, "var"); *v; v++) /* they win */
        add_assignment(c, &s, *v);
    struct str more;
    for (const char **f = flag_list(c, "var-file"); *f; f++)
        if (read_text(c, *f, &more) == 0)
            s.variables = arena_printf(c->arena, "%s%s\n", s.variables, more.p);
    return s;
}

const char *job_source(struct cli *c)
{
    struct buf b = {0};
    if (!c->source.n)
        return "";
    const struct job_submission s = submission_of(c);
    buf_addz(&b, ",\"Submission\":");
    model_json(&job_submission_schema, &s, &b, 0);
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}

/* "global" means the region of the agent that is asked, whatever its name is. */
static void follow_job(struct cli *c, const struct job *j)
{
    if (!isempty(j->region) && !isempty(c->region) && !streq(j->region, c->region))
        flag_warn_ignored(c, "region", "because the job file names another region");
    if (!isempty(j->ns) && !isempty(c->ns) && !streq(j->ns, c->ns))
        flag_warn_ignored(c, "namespace", "because the job file names another namespace");
    if (!isempty(j->region))
        c->region = streq(j->region, "global") ? "" : j->region;
    if (job_spans_regions(j))
        c->region = multiregion_primary(j->multiregion, c->region);
    if (!isempty(j->ns))
        c->ns = j->ns;
}

int read_job(struct cli *c, const char *path, struct job **ret)
{
    struct str text;
    int r = read_text(c, path, &text);
    if (r < 0)
        return r;
    r = read_text_as_job(c, path, text, ret);
    if (r < 0)
        return r;
    follow_job(c, *ret);
    if (job_fill_vault_namespaces(*ret, flag_text(c, "vault-namespace")))
        return 0; /* The file is not submitted, because it no longer describes the job. */
    flag_warn_ignored(c, "vault-namespace", "on the vault blocks of this job");
    c->source = text;
    return 0;
}

/* {"Job": …, <more>}; more starts with a comma or is empty. */
const char *job_body(struct cli *c, const struct job *j, const char *more)
{
    struct buf b = {0};
    buf_addz(&b, "{\"Job\":");
    model_json(&job_schema, j, &b, 0);
    buf_printf(&b, "%s}", more);
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}

const char *job_hcl(struct cli *c, const struct job *j)
{
    struct buf b = {0};
    struct buf out = {0};
    if (job_print_hcl(j, &b) == 0)
        (void)hcl_format(buf_str(&b), &out);
    const char *r = arena_strndup(c->arena, nonull(out.p), out.n ? out.n - 1 : 0); /* say()'s */
    buf_free(&out);
    buf_free(&b);
    return r;
}

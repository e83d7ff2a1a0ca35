// SPDX-License-Identifier: Apache-2.0
/* Repositories, by the git program. */
#include <errno.h>
#include <stdio.h>

#include "base/child.h"
#include "base/percent.h"
#include "client/fetch/fetch_url.h"
#include "client/fetch/parts.h"

enum { OUTPUT_MAX = 8 << 20 };

struct git_command {
    const char *argv[24];
    size_t n;
};

static void add(struct git_command *c, const char *arg)
{
    assert(c->n + 1 < ARRAY_LEN(c->argv));
    c->argv[c->n++] = arg;
}

/* The last line that says what is wrong. */
static void take_reason(const char *text, char *ret, size_t cap)
{
    for (const char *p = text; *p; p += strcspn(p, "\n"), p += *p == '\n')
        if (has_prefix(p, "fatal: ") || has_prefix(p, "error: "))
            snprintf(ret, cap, "%.*s", (int)strcspn(p, "\n"), p);
}

static int run(struct git_command *c, nsec_t end, struct err *err)
{
    /* Nobody is there to ask for a password, and a repository may not name other ways to fetch. */
    setenv("GIT_TERMINAL_PROMPT", "0", 1);
    setenv("GIT_ALLOW_PROTOCOL", "https:http", 1);
    setenv("HOME", "/nonexistent", 1);
    setenv("LC_ALL", "C", 1);
    add(c, NULL);
    cleanup_buf struct buf text = {0};
    char reason[512] = "git failed without a word";
    const struct child_spec spec = {.argv = c->argv,
                                    .output_max = OUTPUT_MAX,
                                    .stderr_mode = CHILD_STDERR_MERGE,
                                    .timeout = end ? MAX(end - now_mono(), 1) : 0};
    const int r = child_run(&spec, &text, NULL, err);
    if (r == -ENOENT)
        return err_set(err, -EOPNOTSUPP, "the git program is not installed on this node");
    if (r == -ETIMEDOUT)
        return err_set(err, -EHOSTUNREACH, "git took too long");
    if (r != -EIO)
        return r < 0 ? err_wrap(err, r, "git") : 0;
    take_reason(nonull(text.p), reason, sizeof(reason));
    bool nobody = strstr(reason, "unable to access") || strstr(reason, "early EOF");
    return err_set(err, nobody ? -EHOSTUNREACH : -EREMOTEIO, "%s", reason);
}

static bool is_commit(const char *ref)
{
    size_t n = strspn(nonull(ref), "0123456789abcdef");
    return n >= 7 && n <= 40 && !ref[n];
}

struct checkout {
    const struct fetch_spec *spec;
    const char *dir, *url;
    struct git_command prefix; /* The program and its configuration. */
    nsec_t end;
};

static int run_git(const struct checkout *c, const char *const *args, struct err *err)
{
    struct git_command command = c->prefix;
    while (*args)
        add(&command, *args++);
    return run(&command, c->end, err);
}
#define GIT(c, err, ...) run_git((c), (const char *const[]){__VA_ARGS__, NULL}, (err))

/* git leaves no_proxy to libcurl, which knows neither ports nor "*.". The repository's own server
 * is therefore decided here, and the list is translated for the servers of submodules. */
static int configure_proxy(struct checkout *c, struct arena *a, const struct fetch_url *url)
{
    cleanup_buf struct buf list = {0};
    const char *given = nonull(smap_get(&c->spec->env, "no_proxy"));
    for (const char *p = given; *p; p++)
        if (*p != '*')
            buf_addc(&list, *p);
    buf_addz(&list, ",localhost,127.0.0.0/8,::1");
    const char *direct = arena_printf(a, "http.%s/.proxy=", url->origin);
    if (list.failed || !direct || setenv("no_proxy", list_has(given, "*") ? "*" : list.p, 1) < 0)
        return -ENOMEM;
    if (!*fetch_proxy_for(c->spec, url->text)) {
        add(&c->prefix, "-c");
        add(&c->prefix, direct);
    }
    return 0;
}

/* A credential helper answers only for its own server, and keeps the login out of .git/config,
 * which the task can read. */
static int configure_login(struct checkout *c, struct arena *a, const struct fetch_url *url)
{
    const char *helper =
        arena_printf(a,
                     "credential.%s.helper=!printf 'username=%%s\\npassword=%%s\\n' "
                     "\"${NETRC_LOGIN%%%%:*}\" \"${NETRC_LOGIN#*:}\" #",
                     url->origin);
    if (!helper || setenv("NETRC_LOGIN", c->spec->login, 1) < 0)
        return -ENOMEM;
    add(&c->prefix, "-c");
    add(&c->prefix, helper);
    return 0;
}

static const char *format_url(struct arena *a, const struct fetch_url *url)
{
    cleanup_buf struct buf text = {0};
    if (!url->login)
        return url->text;
    const char *host = strstr(url->text, "://") + strlen("://");
    const size_t user = strcspn(url->login, ":");
    buf_add(&text, url->text, (size_t)(host - url->text));
    percent_encode(&text, str_n(url->login, user));
    if (url->login[user]) {
        buf_addc(&text, ':');
        percent_encode(&text, str_of(url->login + user + 1));
    }
    buf_printf(&text, "@%s", host);
    return text.failed ? NULL : arena_str(a, buf_str(&text));
}

static int clone_branch(const struct checkout *c, struct err *err)
{
    const struct fetch_spec *s = c->spec;
    struct git_command clone = c->prefix;
    char depth[32];
    add(&clone, "clone");
    add(&clone, "--recurse-submodules");
    snprintf(depth, sizeof(depth), "--depth=%lld", (long long)s->depth);
    if (s->depth > 0)
        add(&clone, depth);
    if (!isempty(s->ref) && !streq(s->ref, "HEAD")) {
        add(&clone, "--branch");
        add(&clone, s->ref);
    }
    add(&clone, "--");
    add(&clone, c->url);
    add(&clone, c->dir);
    return run(&clone, c->end, err);
}

/* Handles a commit, "origin/dev" or "refs/tags/v1". A ref that a clone lacks, such as
 * "refs/heads/dev" or "refs/pull/1/head", is fetched by its name. */
static int clone_revision(const struct checkout *c, struct err *err)
{
    const char *ref = c->spec->ref;
    int r = GIT(c, err, "clone", "--", c->url, c->dir);
    if (r < 0)
        return r;
    r = GIT(c, err, "-C", c->dir, "checkout", ref, "--");
    if (r == -EREMOTEIO && (r = GIT(c, err, "-C", c->dir, "fetch", "--", "origin", ref)) == 0)
        r = GIT(c, err, "-C", c->dir, "checkout", "FETCH_HEAD", "--");
    return r < 0 ? r : GIT(c, err, "-C", c->dir, "submodule", "update", "--init", "--recursive");
}

int fetch_git(const struct fetch_spec *s, const char *dir, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct checkout c = {s, dir, .end = s->timeout > 0 ? now_mono() + s->timeout : 0};
    struct fetch_url url;
    add(&c.prefix, "git");
    if (s->insecure) {
        add(&c.prefix, "-c");
        add(&c.prefix, "http.sslVerify=false");
    }
    int r = a ? fetch_url_parse(a, s->url, &url, err) : -ENOMEM;
    if (r == 0)
        r = (c.url = format_url(a, &url)) ? configure_proxy(&c, a, &url) : -ENOMEM;
    if (r == 0 && !isempty(s->login))
        r = configure_login(&c, a, &url);
    if (r < 0)
        return r;
    if (is_commit(s->ref))
        return clone_revision(&c, err);
    r = clone_branch(&c, err);
    /* git only warns if the repository's default branch does not exist. */
    if (r == 0 && (r = GIT(&c, err, "-C", dir, "rev-parse", "--verify", "HEAD")) == -EREMOTEIO)
        return err_set(err, r, "the repository's HEAD names no commit; set the option \"ref\"");
    if (r != -EREMOTEIO || !strstr(err->text, "Remote branch"))
        return r;
    /* If the ref does not exist at all, the first message is the clearer one. */
    const struct err of_branch = *err;
    r = clone_revision(&c, err);
    if (r == -EREMOTEIO && strstr(err->text, "remote ref"))
        *err = of_branch;
    return r;
}

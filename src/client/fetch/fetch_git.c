// SPDX-License-Identifier: Apache-2.0
/* Repositories, by the git program. */
#include <errno.h>
#include <stdio.h>

#include "base/child.h"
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

int fetch_git(const struct fetch_spec *s, const char *dir, struct err *err)
{
    nsec_t end = s->timeout > 0 ? now_mono() + s->timeout : 0;
    char depth[32];
    struct git_command clone = {.n = 0}, checkout = {.n = 0};
    add(&clone, "git");
    if (s->insecure) {
        add(&clone, "-c");
        add(&clone, "http.sslVerify=false");
    }
    add(&clone, "clone");
    add(&clone, "--recurse-submodules");
    snprintf(depth, sizeof(depth), "--depth=%lld", (long long)s->depth);
    if (s->depth > 0 && !is_commit(s->ref))
        add(&clone, depth);
    if (!isempty(s->ref) && !is_commit(s->ref)) {
        add(&clone, "--branch");
        add(&clone, s->ref);
    }
    add(&clone, "--");
    add(&clone, s->url);
    add(&clone, dir);
    int r = run(&clone, end, err);
    if (r < 0 || !is_commit(s->ref))
        return r;
    const char *const words[] = {"git",  "-C", dir, "checkout", "--recurse-submodules",
                                 s->ref, "--"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        add(&checkout, words[i]);
    return run(&checkout, end, err);
}

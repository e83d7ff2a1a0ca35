// SPDX-License-Identifier: Apache-2.0
/* Implements `nomad ui` and the -ui flag, which open pages of the web UI in a browser. */
#include "base/percent.h"
#include "cli/node_names.h"
#include "cli/setup/setup.h"
#include "cli/verbs.h"
#include "rpc/messages_access.h"

/* Percent-encodes a path, except for "/" and "@". */
static const char *path_escape(struct cli *c, const char *path)
{
    cleanup_buf struct buf b = {0};
    for (;; path++) {
        size_t n = strcspn(path, "/@");
        percent_encode(&b, str_n(path, n));
        path += n;
        if (!*path)
            break;
        buf_addc(&b, *path);
    }
    return arena_strndup(c->arena, b.n ? b.p : "", b.n);
}

static const char *agent_url(struct cli *c, const char *path)
{
    struct setup_info_reply *info; /* A browser cannot open a Unix socket. */
    if (streq(c->address, SETUP_SOCKET_URL) && setup_fetch_info(c, NULL, &info) == 0)
        return arena_printf(c->arena, "https://%s%s", info->http_addr, path);
    size_t n = strlen(c->address);
    while (n > 0 && c->address[n - 1] == '/')
        n--;
    return arena_printf(c->arena, "%.*s%s", (int)n, c->address, path);
}

/* ---- -ui ---- */

void web_page(struct cli *c, const char *what, const char *path, const char *id, const char *ns)
{
    if (flag_on(c, "ui"))
        c->page = arena_printf(c->arena, "%s%s%s%s", path, path_escape(c, nonull(id)),
                               ns ? "@" : "", path_escape(c, nonull(ns)));
    c->page_about = what;
}

void web_show(struct cli *c)
{
    if (!c->page)
        return;
    const char *url = agent_url(c, arena_printf(c->arena, "/ui%s", c->page));
    c->page = NULL;
    if (!browser_open(url))
        fprintf(stderr, "Failed to open browser: cannot run xdg-open\n");
    fflush(stdout);
    fprintf(stderr, "\n\n==> %s in the Web UI: %s\n", c->page_about, url);
}

/* ---- ui ---- */

static const struct {
    const char *context, *title, *path;
} kinds[] = {
    {"jobs", "Jobs", "/ui/jobs/"},
    {"allocs", "Allocs", "/ui/allocations/"},
    {"nodes", "Nodes", "/ui/clients/"},
};

static int fail_ambiguous(struct cli *c, const char *id, const struct val *const *lists)
{
    fail(c, "Multiple matches found for id \"%s\"", id);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        struct strs ids = {0};
        for (size_t k = 0; lists[i] && k < lists[i]->list.n; k++)
            if (lists[i]->list.items[k].type == VAL_STR)
                strs_add(c->arena, &ids, lists[i]->list.items[k].s.p);
        if (ids.n)
            fail(c, "\n%s:\n%s", kinds[i].title, strs_text(c, &ids, ", "));
    }
    return 1;
}

static int find_node_page(struct cli *c, const char *name, const char **ret)
{
    struct node *n;
    const int r = find_node(c, name, &n);
    if (r == 0)
        *ret = arena_printf(c->arena, "/ui/clients/%s", UUID_Z(&n->id));
    return r;
}

/* Finds the page of the job, allocation or node with this ID or prefix. Returns the exit code. */
static int find_page(struct cli *c, const char *id, const char **ret)
{
    struct search_reply *found;
    const struct val *lists[ARRAY_LEN(kinds)];
    size_t which = 0, hits = 0;
    bool whole = false;
    if (api_search(c, id, "all", &found) || !found)
        return fail_api(c, "querying search with id");
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const struct val *l = val_get(found->matches, str_of(kinds[i].context));
        lists[i] =
            l && l->type == VAL_LIST && l->list.n && l->list.items[0].type == VAL_STR ? l : NULL;
        if (!lists[i] || whole)
            continue;
        whole = str_eqz(l->list.items[0].s, id);
        hits = whole ? 1 : hits + l->list.n;
        which = i;
    }
    const bool may_be_node = hits == 0 || (hits == 1 && streq(kinds[which].context, "nodes"));
    if (may_be_node && node_has_name(c, NULL, id))
        return find_node_page(c, id, ret);
    if (hits == 0)
        return fail(c, "Unable to resolve ID: \"%s\"", id);
    if (hits > 1)
        return fail_ambiguous(c, id, lists);
    bool with_ns = which == 0 && !isempty(c->ns);
    const char *full = lists[which]->list.items[0].s.p;
    *ret = path_escape(c, arena_printf(c->arena, "%s%s%s%s", kinds[which].path, full,
                                       with_ns ? "@" : "", with_ns ? c->ns : ""));
    return 0;
}

/* Creates a one-time token, which the web UI exchanges for the caller's ACL token. */
static int one_time_secret(struct cli *c, const char **ret)
{
    struct one_time_reply *r;
    if (api_send(c, "PUT", "/v1/acl/token/onetime", NULL, &one_time_reply_schema, (void **)&r) ||
        !r || !r->token)
        return fail(c, "Could not get one-time token: %s", c->err.text);
    *ret = arena_strdup(c->arena, UUID_Z(&r->token->secret_id));
    return 0;
}

static const char *with_query(struct cli *c, const char *url, const char *secret)
{
    const char *const query[][2] = {{"namespace", c->ns}, {"ott", secret}, {"region", c->region}};
    const char *glue = "?";
    for (size_t i = 0; i < ARRAY_LEN(query); i++)
        if (!isempty(query[i][1])) {
            url = arena_printf(c->arena, "%s%s%s=%s", url, glue, query[i][0],
                               url_escape(c, query[i][1]));
            glue = "&";
        }
    return url;
}

static int run_ui(struct cli *c)
{
    const char *path = "", *secret = NULL;
    if (flag_on(c, "authenticate") && one_time_secret(c, &secret))
        return 1;
    if (c->n_args && find_page(c, c->args[0], &path))
        return 1;
    const char *page = agent_url(c, path), *url = with_query(c, page, secret);
    if (flag_on(c, "show-url")) {
        say("URL for web UI: %s", url);
        return 0;
    }
    say("Opening URL \"%s\"%s", with_query(c, page, NULL), secret ? " with one-time token" : "");
    fflush(stdout);
    return browser_open(url) ? 0 : fail(c, "Error opening URL: cannot run xdg-open");
}

static const struct flag_def ui_flags[] = {
    {"authenticate", FLAG_BOOL, NULL,
     "Sign in with your ACL token, through a one-time token that is valid for ten minutes"},
    {"show-url", FLAG_BOOL, NULL, "Print the URL instead of opening it"},
    {NULL},
};

const struct cli_command web_commands[] = {
    {"ui", "[<identifier>]", 0, 1, ui_flags, run_ui, .synopsis = "Open the web UI",
     .help = "Opens the web UI in a browser, optionally at the page of a job, allocation or node.",
     .example = "nomad ui -authenticate web"},
    {NULL},
};

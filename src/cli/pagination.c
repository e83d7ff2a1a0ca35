// SPDX-License-Identifier: Apache-2.0
/* Implements -filter, -per-page and -page-token for list commands. */
#include "cli/internal.h"

static const struct {
    const char *flag, *param;
} params[] = {{"filter", "filter"}, {"per-page", "per_page"}, {"page-token", "next_token"}};

const char *list_path(struct cli *c, const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(params); i++) {
        const char *value = flag_text(c, params[i].flag);
        if (value)
            path = arena_printf(c->arena, "%s%s%s=%s", path, strchr(path, '?') ? "&" : "?",
                                params[i].param, url_escape(c, value));
    }
    return path;
}

void say_next_page(struct cli *c)
{
    if (isempty(c->next_token))
        return;
    const char *line = arena_printf(c->arena, "nomad %s", c->cmd->name);
    for (size_t i = 0; i < c->n_values; i++) {
        const char *name = c->values[i].def->name, *text = c->values[i].text;
        if (streq(name, "secret"))
            text = arena_printf(c->arena, "%.*s=<value>", (int)strcspn(text, "="), text);
        if (!streq(name, "page-token") && !streq(name, "token"))
            line = arena_printf(c->arena, "%s -%s=%s", line, name, shell_quote(c, text));
    }
    for (int i = 0; i < c->n_args; i++)
        line = arena_printf(c->arena, "%s %s", line, shell_quote(c, c->args[i]));
    say("\nResults have been paginated. To get the next page run:\n\n%s -page-token %s", line,
        shell_quote(c, c->next_token));
}

void say_next_token(const struct cli *c)
{
    if (isempty(c->next_token) || !flag_text(c, "per-page") ||
        !(flag_on(c, "json") || flag_on(c, "quiet")))
        return;
    fflush(stdout);
    fprintf(stderr, "Next page token: %s\n", c->next_token);
}

// SPDX-License-Identifier: Apache-2.0
/* libcurl's own parser is not used, because it needs the file inside the sandbox and always accepts
 * the `default` entry. */
#include "client/fetch/netrc.h"

#include <errno.h>
#include <strings.h>

#include "base/text.h"
#include "client/fetch/fetch_url.h"
#include "client/fetch/parts.h"

/* Returns an empty word at the end of the text. */
static struct str take_word(struct str *text)
{
    *text = text_trim_left(*text);
    size_t n = 0;
    while (n < text->n && (unsigned char)text->p[n] > ' ')
        n++;
    const struct str word = str_n(text->p, n);
    *text = str_n(text->p + n, text->n - n);
    return word;
}

/* The body of a macro ends with an empty line. */
static void skip_macro(struct str *text)
{
    if (text->n)
        (void)str_take_line(text);
    while (text->n && text_trim_left(str_take_line(text)).n)
        continue;
}

int netrc_find_login(struct arena *a, struct str netrc, const char *machine, const char **ret)
{
    struct str user = str_of(""), password = str_of("");
    bool matches = false;
    for (struct str word; (word = take_word(&netrc)).n;) {
        if (*word.p == '#') {
            if (netrc.n)
                (void)str_take_line(&netrc);
            continue;
        }
        if (matches && (str_eqz(word, "machine") || str_eqz(word, "default")))
            break;
        const struct str value = str_eqz(word, "default") ? word : take_word(&netrc);
        if (str_eqz(word, "machine"))
            matches = value.n == strlen(machine) && strncasecmp(value.p, machine, value.n) == 0;
        else if (str_eqz(word, "macdef"))
            skip_macro(&netrc);
        else if (matches && str_eqz(word, "login"))
            user = value;
        else if (matches && str_eqz(word, "password"))
            password = value;
    }
    const bool found = user.n || password.n;
    const char *login =
        found ? arena_printf(a, "%.*s:%.*s", STR_ARG(user), STR_ARG(password)) : NULL;
    if (found && !login)
        return -ENOMEM;
    *ret = login;
    return 0;
}

static int find_login_for_url(struct arena *a, struct str netrc, bool needs_tls, const char *text,
                              const char **ret)
{
    struct fetch_url url;
    const int r = fetch_url_parse(a, nonull(text), &url, NULL);
    if (r < 0 || url.login || (needs_tls && !url.is_tls))
        return r == -ENOMEM ? r : 0;
    return netrc_find_login(a, netrc, url.authority, ret);
}

int netrc_add_logins(struct arena *a, struct str netrc, bool own_network, struct fetch_spec *s)
{
    /* With its own Host header, a job could reach its own service behind a shared reverse proxy. */
    if (s->insecure || fetch_header(s, "Host") || fetch_header(s, "Authorization"))
        return 0;
    const int r = fetch_is_s3(s) ? 0 : find_login_for_url(a, netrc, own_network, s->url, &s->login);
    return r < 0 ? r : find_login_for_url(a, netrc, own_network, s->digest_url, &s->digest_login);
}

// SPDX-License-Identifier: Apache-2.0
#include "dns/resolv_conf.h"

bool resolv_conf_next(struct str *text, const char *keyword, struct str *ret)
{
    while (text->n) {
        struct str line = str_take_line(text);
        size_t n = strlen(keyword);
        line.n -= str_has_suffix(line, "\r");
        if (line.n <= n || !str_has_prefix(line, keyword) || !strchr(" \t", line.p[n]))
            continue;
        while (n < line.n && strchr(" \t", line.p[n]))
            n++;
        *ret = str_n(line.p + n, line.n - n);
        return true;
    }
    return false;
}

/* The text after the address is a comment. */
bool resolv_conf_next_server(struct str *text, struct str *ret)
{
    size_t n = 0;
    if (!resolv_conf_next(text, "nameserver", ret))
        return false;
    while (n < ret->n && !strchr(" \t#;", ret->p[n]))
        n++;
    *ret = str_n(ret->p, n);
    return true;
}

unsigned resolv_conf_timeout(struct str text)
{
    static const char option[] = "timeout:";
    unsigned seconds = 5;
    for (struct str line; resolv_conf_next(&text, "options", &line);) {
        const char *p = memmem(line.p, line.n, option, strlen(option));
        if (!p)
            continue;
        seconds = 0;
        for (p += strlen(option); p < line.p + line.n && *p >= '0' && *p <= '9' && seconds < 30;
             p++)
            seconds = 10 * seconds + (unsigned)(*p - '0');
    }
    return MAX(seconds, 1U);
}

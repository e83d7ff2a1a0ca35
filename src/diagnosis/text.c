// SPDX-License-Identifier: Apache-2.0
/* Formats the parts of a cause's sentences. cause.h declares the functions. */
#include "base/text.h"

#include <ctype.h>

#include "diagnosis/cause.h"

enum { QUOTE_MAX = 500, SENTENCE_MAX = 1200 };

static const char *checked(struct diagnoser *d, const char *text)
{
    d->is_out_of_memory |= !text;
    return nonull(text);
}

const char *phrase(struct diagnoser *d, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    const char *text = arena_vprintf(d->arena, fmt, ap);
    va_end(ap);
    return checked(d, text);
}

const char *phrase_sentence(struct diagnoser *d, const char *fmt, va_list ap)
{
    const char *clause =
        checked(d, text_shorten(d->arena, arena_vprintf(d->arena, fmt, ap), SENTENCE_MAX));
    const size_t n = strlen(clause);
    char *text = n ? arena_alloc(d->arena, n + 2) : NULL;
    if (!text)
        return checked(d, n ? NULL : "");
    memcpy(text, clause, n + 1);
    for (char *p = text; *p; p++)
        if ((signed char)*p < ' ' || *p == '\177')
            memset(p, ' ', *p == '\n' ? 1 : control_length(p));
    text[0] = (char)toupper((unsigned char)text[0]);
    if (!strchr(".?!", text[n - 1]))
        text[n] = '.';
    return text;
}

const char *phrase_clause(struct diagnoser *d, const char *summary)
{
    if (isempty(summary))
        return "";
    const bool has_stop = has_suffix(summary, ".") && !has_suffix(summary, "...");
    char *text = arena_strndup(d->arena, summary, strlen(summary) - has_stop);
    if (text && *text && !isupper((unsigned char)text[1]))
        text[0] = (char)tolower((unsigned char)text[0]);
    return checked(d, text);
}

/* Appends what follows "://" without the user information and the query. Returns the rest. */
static const char *append_url(struct buf *b, const char *url)
{
    const char *end = url + strcspn(url, " \t\r\n\"");
    const char *query = memchr(url, '?', (size_t)(end - url)) ?: end;
    const char *path = memchr(url, '/', (size_t)(query - url)) ?: query;
    const char *at = memrchr(url, '@', (size_t)(path - url));
    const char *host = at ? at + 1 : url;
    buf_add(b, host, (size_t)(query - host));
    return query < end && end[-1] == ':' ? end - 1 : end;
}

const char *phrase_quote(struct diagnoser *d, const char *message)
{
    cleanup_buf struct buf b = {0};
    const char *p = nonull(message);
    while (*p && b.n <= QUOTE_MAX + 4 && !b.failed) {
        const size_t spaces = strspn(p, " \t\r\n"), plain = MAX(strcspn(p, ": \t\r\n"), (size_t)1);
        if (spaces) {
            p += spaces;
            buf_addz(&b, b.n && *p ? " " : "");
        } else if (has_prefix(p, "://")) {
            buf_addz(&b, "://");
            p = append_url(&b, p + 3);
        } else {
            buf_add(&b, p, plain);
            p += plain;
        }
    }
    return checked(d, b.failed
                          ? NULL
                          : arena_strdup(d->arena, text_shorten(d->arena, nonull(b.p), QUOTE_MAX)));
}

const char *phrase_count(struct diagnoser *d, int64_t n, const char *noun)
{
    return phrase(d, "%lld %s%s", (long long)n, noun, n == 1 ? "" : "s");
}

const char *phrase_time(struct diagnoser *d, nsec_t t)
{
    cleanup_buf struct buf b = {0};
    time_format_ago(&b, MAX(t, (nsec_t)1), d->in.now);
    return checked(d, arena_strdup(d->arena, b.p));
}

const char *phrase_due(struct diagnoser *d, nsec_t t)
{
    return t < d->in.now + NSEC_SEC ? "now" : phrase_time(d, t);
}

const char *phrase_duration(struct diagnoser *d, nsec_t t)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, t);
    return checked(d, arena_strdup(d->arena, b.p));
}

/* A token that has a name needs no accessor ID. */
const char *phrase_actor(struct diagnoser *d, const char *actor)
{
    if (isempty(actor))
        return "";
    const char *id = has_prefix(actor, "token \"\"") ? NULL : strrchr(actor, '(');
    const size_t n = id && has_prefix(actor, "token ") ? (size_t)(id - actor) - 1 : strlen(actor);
    return phrase(d, " by %.*s", (int)n, actor);
}

const char *phrase_node(struct diagnoser *d, const struct node *n)
{
    return d->may_read_nodes ? phrase(d, "node \"%s\"", nonull(n->name)) : "a node";
}

const char *phrase_job(struct diagnoser *d, const char *ns, const char *id)
{
    if (!diagnoser_may(d, CAP_READ_JOB, ns))
        return "a job that this token may not read";
    return streq(ns, "default")
               ? phrase(d, "job \"%s\"", nonull(id))
               : phrase(d, "job \"%s\" in namespace \"%s\"", nonull(id), nonull(ns));
}

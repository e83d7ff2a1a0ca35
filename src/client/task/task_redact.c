// SPDX-License-Identifier: Apache-2.0
/* Removes a task's secrets from its events and from the agent's log. Any option of a job may have
 * one interpolated into it, so any message may quote one. */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "client/task/task_runner.h"

#define SECRET_MIN 4  /* Shorter values occur in every text. */
#define PREFIX_MIN 16 /* A message may quote only the beginning of a value. */

/* Messages are single lines, so a line break of a secret may have become a space. */
static size_t match_length(const char *text, const char *secret)
{
    size_t n = 0;
    while (secret[n] && (text[n] == secret[n] ||
                         (isspace((unsigned char)text[n]) && isspace((unsigned char)secret[n]))))
        n++;
    if (n < SECRET_MIN)
        return 0;
    const bool whole = !secret[n + strspn(secret + n, "\r\n")];
    return n >= PREFIX_MIN || whole || !text[n] ? n : 0;
}

static size_t longest_match(const struct task_runner *tr, const char *text)
{
    const struct smap *const maps[] = {&tr->secrets, &tr->template_env};
    size_t longest = 0, n;
    for (size_t k = 0; k < ARRAY_LEN(maps); k++)
        for (size_t i = 0; i < maps[k]->n; i++)
            if ((n = match_length(text, nonull(maps[k]->items[i].value))) > longest)
                longest = n;
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        if ((n = match_length(text, nonull(t->jwt))) > longest)
            longest = n;
    return longest;
}

/* All secrets are looked for at each position, so one that overlaps another is removed whole. */
void task_runner_redact(const struct task_runner *tr, char *text)
{
    char *to = text;
    size_t hidden = 0; /* The bytes from here on that belong to a secret. */
    for (const char *from = text; *from; from++) {
        const size_t n = longest_match(tr, from);
        if (!hidden)
            *to++ = n ? '*' : *from;
        hidden = MAX(hidden, n);
        hidden -= hidden > 0;
    }
    *to = '\0';
}

void task_runner_log(const struct task_runner *tr, enum log_level level, const char *fmt, ...)
{
    char text[LOG_LINE_MAX];
    va_list ap;
    if (level < log_threshold)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    task_runner_redact(tr, text);
    log_write(level, "client", "alloc_id=%s task=%s: %s", UUID_Z(&tr->home->id), tr->task->name,
              text);
}

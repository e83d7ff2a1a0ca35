// SPDX-License-Identifier: Apache-2.0
/* Removes a task's secrets from its events and from the agent's log. Any option of a job may have
 * one interpolated into it, so any message may quote one. */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include "client/task/task_runner.h"

#define SECRET_MIN 4      /* Shorter values occur in every text. */
#define PREFIX_MIN 16     /* A message may quote only the beginning of a value. */
#define STEPS_MAX 1000000 /* Secrets and texts that repeat themselves take the most steps. */
/* Beyond this many, tasks share STEPS_MAX, because one event can go to all of them. */
#define FULL_TASKS 16
#define BUCKET_BITS 10

/* The positions of a text are chained by the hash of their first SECRET_MIN bytes, so that a secret
 * is compared only where it may begin. Positions count from 1, and 0 ends a chain. */
struct search {
    const char *text;
    size_t first[1 << BUCKET_BITS];
    struct position {
        size_t next;
        size_t hidden; /* The length of the longest secret that begins here. */
    } * positions;
    size_t steps, steps_max;
};

/* Messages are single lines, so a line break of a secret may have become a space. */
static unsigned char normalize_char(char c)
{
    return isspace((unsigned char)c) ? ' ' : (unsigned char)c;
}

static size_t bucket_of(const char *text)
{
    uint32_t bytes = 0;
    for (size_t i = 0; i < SECRET_MIN; i++)
        bytes = bytes << 8 | normalize_char(text[i]);
    return (bytes * 2654435761U) >> (32 - BUCKET_BITS);
}

static size_t match_length(const char *text, const char *secret, size_t *steps)
{
    size_t n = 0;
    while (secret[n] && normalize_char(text[n]) == normalize_char(secret[n]))
        n++;
    const size_t breaks = n < SECRET_MIN ? 0 : strspn(secret + n, "\r\n");
    *steps += 1 + n + breaks;
    return n >= PREFIX_MIN || (n >= SECRET_MIN && (!secret[n + breaks] || !text[n])) ? n : 0;
}

static void find_secret(struct search *s, const char *secret)
{
    s->steps++;
    if (strnlen(secret, SECRET_MIN) < SECRET_MIN)
        return;
    for (size_t at = s->first[bucket_of(secret)]; at && s->steps <= s->steps_max;
         at = s->positions[at - 1].next) {
        const size_t n = match_length(s->text + at - 1, secret, &s->steps);
        s->positions[at - 1].hidden = MAX(s->positions[at - 1].hidden, n);
    }
}

static void find_secrets(struct search *s, const struct task_runner *tr, size_t length)
{
    const struct smap *const maps[] = {&tr->secrets.map, &tr->template_env.map};
    for (size_t i = 0; i + SECRET_MIN <= length; i++) {
        size_t *first = &s->first[bucket_of(s->text + i)];
        s->positions[i].next = *first;
        *first = i + 1;
    }
    for (size_t k = 0; k < ARRAY_LEN(maps); k++)
        for (size_t i = 0; i < maps[k]->n && s->steps <= s->steps_max; i++)
            find_secret(s, nonull(maps[k]->items[i].value));
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        find_secret(s, nonull(t->jwt));
}

/* All secrets are found before any is removed, so one that overlaps another is removed whole. */
static void redact(const struct task_runner *tr, struct strs more, char *text)
{
    const size_t length = strlen(text);
    cleanup_free struct position *positions = calloc(length + 1, sizeof(*positions));
    struct search s = {.text = text,
                       .positions = positions,
                       .steps_max = (size_t)STEPS_MAX * FULL_TASKS /
                                    MAX(tr->ctx->n_tasks, (size_t)FULL_TASKS)};
    if (positions)
        find_secrets(&s, tr, length);
    for (size_t i = 0; positions && i < more.n && s.steps <= s.steps_max; i++)
        find_secret(&s, more.items[i]);
    if (!positions || s.steps > s.steps_max) {
        snprintf(text, length + 1, "* (the text could not be searched for secrets)");
        return;
    }
    char *to = text;
    size_t hidden = 0; /* The bytes from here on that belong to a secret. */
    for (size_t i = 0; i < length; i++) {
        if (!hidden)
            *to++ = positions[i].hidden ? '*' : text[i];
        hidden = MAX(hidden, positions[i].hidden);
        hidden -= hidden > 0;
    }
    *to = '\0';
}

void task_runner_redact(const struct task_runner *tr, char *text)
{
    redact(tr, (struct strs){0}, text);
}

bool task_runner_redact_output(const struct task_runner *tr, char *text)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs rendered = {0};
    if (!a || hooks_list_secrets(&tr->hooks, a, &rendered) < 0)
        return false;
    redact(tr, rendered, text);
    return true;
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
    log_write(level, "client", "alloc_id=%s task=%s: %s", UUID_Z(&tr->ctx->id), tr->task->name,
              text);
}

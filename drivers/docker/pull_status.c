// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/pull_status.h"

#include <errno.h>
#include <stdio.h>

#include "model/json.h"

#define LINE_MAX_LEN ((size_t)1 << 20)

static int64_t number_at(const struct val *v, const char *key)
{
    const struct val *n = v ? val_get(*v, str_of(key)) : NULL;
    return n && n->type == VAL_INT ? n->i : 0;
}

static void on_layer(struct pull_status *s, const char *id, const struct val *detail)
{
    size_t i = 0;
    while (i < s->n_layers && !streq(s->layers[i].id, id))
        i++;
    if (i == PULL_LAYERS_MAX || number_at(detail, "total") <= 0)
        return;
    if (i == s->n_layers)
        snprintf(s->layers[s->n_layers++].id, sizeof(s->layers[i].id), "%s", id);
    s->done += number_at(detail, "current") - s->layers[i].done;
    s->total += number_at(detail, "total") - s->layers[i].total;
    s->layers[i].done = number_at(detail, "current");
    s->layers[i].total = number_at(detail, "total");
}

static int on_line(struct pull_status *s, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct val v = val_null();
    if (!a || val_from_json(a, buf_str(&s->line), &v, NULL) < 0)
        return 0;
    const char *error = val_text_or_null(v, "error"), *id = val_text_or_null(v, "id");
    if (error)
        return err_set(err, -EIO, "%s", error);
    if (id && val_get(v, str_of("images")))
        snprintf(s->image, sizeof(s->image), "%s", id);
    (void)sscanf(val_text_at(v, "stream"), "Trying to pull %255[^@]", s->candidate);
    /* Unpacking counts the same bytes again. */
    if (id && streq(val_text_at(v, "status"), "Downloading"))
        on_layer(s, id, val_get(v, str_of("progressDetail")));
    return 0;
}

int pull_status_feed(struct pull_status *s, struct str bytes, struct err *err)
{
    int r = 0;
    while (r == 0 && bytes.n > 0) {
        const char *end = memchr(bytes.p, '\n', bytes.n);
        size_t n = end ? (size_t)(end - bytes.p) + 1 : bytes.n;
        if (s->line.n < LINE_MAX_LEN)
            buf_add(&s->line, bytes.p, n);
        bytes = str_n(bytes.p + n, bytes.n - n);
        if (end) {
            r = on_line(s, err);
            buf_reset(&s->line);
        }
    }
    return r;
}

bool pull_error_is_final(const char *text)
{
    static const char *const words[] = {"not found",
                                        "manifest unknown",
                                        "no matching manifest",
                                        "does not exist",
                                        "denied",
                                        "unauthorized",
                                        "no basic auth",
                                        "invalid reference",
                                        "did not resolve to an alias"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (strcasestr(text, words[i]))
            return true;
    return false;
}

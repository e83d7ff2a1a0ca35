// SPDX-License-Identifier: Apache-2.0
/* What functions may ask of the engine. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

#include "template/format.h"
#include "template/run.h"
#include "template/zone.h"

/* ---- the world ---- */

nsec_t call_now(const struct call *c)
{
    return c->run->world ? c->run->world->now : now_wall();
}

const char *call_zone(const struct call *c)
{
    const char *zone = c->run->world ? c->run->world->zone : zone_local();
    return isempty(zone) ? "UTC" : zone;
}

const char *call_env(const struct call *c, const char *name)
{
    if (!c->run->world)
        return getenv(name);
    const struct val *v = val_get(c->run->world->env, str_of(name));
    return v && v->type == VAL_STR ? v->s.p : NULL;
}

int call_random(const struct call *c, void *ret, size_t n)
{
    for (size_t done = 0; done < n;) {
        ssize_t got = getrandom((char *)ret + done, n - done, 0);
        if (got < 0 && errno != EINTR)
            return call_fail(c, "no random numbers: %s", strerror(errno));
        done += (size_t)MAX(got, 0);
    }
    return 0;
}

struct any *call_scratch(const struct call *c)
{
    return &c->run->scratch;
}

int call_template(const struct call *c, struct str name, struct any data, struct buf *out)
{
    struct run *r = c->run;
    struct buf *outer = r->out;
    const struct definition *d = definition_named(r->t, name);
    if (!d)
        return call_fail(c, "template: no template \"" STR_FMT "\"", STR_ARG(name));
    r->out = out;
    int q = run_definition(r, d, data);
    r->out = outer;
    return q;
}

/* ---- answers ---- */

static bool is_plain(struct str word)
{
    for (size_t i = 0; i < word.n; i++)
        if ((unsigned char)word.p[i] <= ' ' || strchr("\"`\\", word.p[i]))
            return false;
    return word.n > 0;
}

static void add_key(struct buf *b, const char *function, const struct str *words, size_t n)
{
    buf_addz(b, function);
    for (size_t i = 0; i < n; i++) {
        buf_addc(b, ' ');
        if (is_plain(words[i]))
            buf_add_str(b, words[i]);
        else
            quote_add(b, words[i], '"', false);
    }
}

static int note_missing(struct run *r, const char *key)
{
    for (size_t i = 0; i < r->missing->n; i++)
        if (streq(r->missing->items[i], key))
            return 0;
    const char *copy = arena_strdup(r->keys, key);
    return copy ? strs_add(r->keys, r->missing, copy) : -ENOMEM;
}

int call_answer(const struct call *c, const char *function, const struct str *words, size_t n,
                struct val *ret)
{
    cleanup_buf struct buf key = {0};
    *ret = val_null();
    if (!c->run->world)
        return call_fail(c, "there is nobody to ask here");
    add_key(&key, function, words, n);
    if (key.failed)
        return -ENOMEM;
    const struct val *v = val_get(c->run->world->answers, buf_str(&key));
    if (!v)
        return note_missing(c->run, key.p);
    *ret = *v;
    return 1;
}

int call_wait(const struct call *c, const char *function, const struct str *words, size_t n)
{
    cleanup_buf struct buf key = {0};
    add_key(&key, function, words, n);
    return key.failed ? -ENOMEM : note_missing(c->run, key.p);
}

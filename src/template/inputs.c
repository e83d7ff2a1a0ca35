// SPDX-License-Identifier: Apache-2.0
/* Gives template functions access to external inputs: the time, the environment, random numbers and
 * the responses for keys. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

#include "template/format.h"
#include "template/run.h"
#include "template/zone.h"

/* ---- time, environment and rendering state ---- */

nsec_t call_now(const struct call *c)
{
    return c->run->inputs ? c->run->inputs->now : now_wall();
}

const char *call_zone(const struct call *c)
{
    const char *zone = c->run->inputs ? c->run->inputs->zone : zone_local();
    return isempty(zone) ? "UTC" : zone;
}

int call_env(const struct call *c, struct str name, const char **ret)
{
    const struct template_inputs *in = c->run->inputs;
    const char *text = call_strz(c, name);
    struct val version;
    if (!text)
        return -ENOMEM;
    const struct val *v = in ? val_get(in->env, str_of(text)) : NULL;
    const int r = v && val_get(in->watched, name) ? call_lookup(c, "env", &name, 1, &version) : 0;
    if (r < 0)
        return r;
    if (v)
        record_variable_read(c->run, text);
    *ret = !in ? getenv(text) : v && v->type == VAL_STR ? v->s.p : NULL;
    return 0;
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

/* ---- responses ---- */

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

static bool is_secret_key(const struct run *r, const struct str *words, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (may_hold_secret(r, words[i]))
            return true;
    return false;
}

static int record_missing(const struct call *c, struct str key, const struct str *words, size_t n)
{
    struct run *r = c->run;
    if (map_get(&r->missing_set, key))
        return 0;
    r->key_refused = r->missing->n == TEMPLATE_KEYS_MAX || key.n > TEMPLATE_KEY_BYTES_MAX;
    if (r->missing->n == TEMPLATE_KEYS_MAX)
        return call_fail(c, "the template reads too many keys (the limit is %d)",
                         TEMPLATE_KEYS_MAX);
    if (key.n > TEMPLATE_KEY_BYTES_MAX)
        return call_fail(c, "the arguments are too long (the limit is %d KiB)",
                         TEMPLATE_KEY_BYTES_MAX >> 10);
    char *copy = arena_str(r->keys, key);
    if (!copy || strs_add(r->keys, r->missing, copy) < 0 ||
        map_put(&r->missing_set, str_n(copy, key.n), copy, NULL) < 0)
        return -ENOMEM;
    struct template_report *report = r->inputs->report;
    return report && is_secret_key(r, words, n) ? strs_add(r->keys, &report->secret_keys, copy) : 0;
}

int call_lookup(const struct call *c, const char *function, const struct str *words, size_t n,
                struct val *ret)
{
    cleanup_buf struct buf key = {0};
    struct run *r = c->run;
    *ret = val_null();
    if (!r->inputs)
        return call_fail(c, "there is nobody to ask here");
    add_key(&key, function, words, n);
    if (key.failed)
        return -ENOMEM;
    const struct val *v = val_get(r->inputs->responses, buf_str(&key));
    if (!v)
        return record_missing(c, buf_str(&key), words, n);
    if (r->response_used)
        r->response_used[container_of(v, struct val_entry, value) -
                         r->inputs->responses.map.entries] = true;
    if (v->type != VAL_NULL)
        record_response_read(r, function);
    *ret = *v;
    return 1;
}

int call_wait(const struct call *c, const char *function, const struct str *words, size_t n)
{
    cleanup_buf struct buf key = {0};
    add_key(&key, function, words, n);
    return key.failed ? -ENOMEM : record_missing(c, buf_str(&key), words, n);
}

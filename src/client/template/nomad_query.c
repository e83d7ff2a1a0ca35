// SPDX-License-Identifier: Apache-2.0
#include "client/template/nomad_query.h"

#include <ctype.h>
#include <errno.h>

#include "base/name.h"
#include "model/json.h"
#include "rpc/messages_service.h"
#include "rpc/messages_variable.h"

typedef int read_cb(struct arena *a, const char *text, struct nomad_query *q);
typedef int write_cb(const struct nomad_query *q, const void *reply, struct json_writer *w);

static read_cb read_path, read_prefix, read_service, read_region;
static write_cb write_variable, write_variables, write_instances, write_services;

struct form {
    const char *function, *method, *field;
    read_cb *read; /* Returns 0, -EINVAL or -ENOMEM. */
    write_cb *write;
    bool variables, list;
};

/* The engine asks for nomadVarExists as "nomadVar", for nomadVarListSafe as "nomadVarList". */
static const struct form forms[] = {
    {"nomadVar", "Variables.Read", "Path", read_path, write_variable, .variables = true},
    {"nomadVarList", "Variables.List", "Prefix", read_prefix, write_variables, .variables = true,
     .list = true},
    {"nomadService", "ServiceRegistration.GetService", "ServiceName", read_service,
     write_instances},
    {"nomadServices", "ServiceRegistration.List", "Prefix", read_region, write_services,
     .list = true},
};

const char *const nomad_query_functions[] = {"nomadVar", "nomadVarList", "nomadService",
                                             "nomadServices", NULL};

/* ---- parsing ---- */

static bool is_name(const char *s, const char *more)
{
    return name_is_valid(str_of(s), more);
}

/* "path@namespace.region" */
static int read_location(struct arena *a, const char *text, struct nomad_query *q)
{
    char *own = arena_strdup(a, text), *at = own ? strchr(own, '@') : NULL;
    if (!own)
        return -ENOMEM;
    q->key.name = own;
    if (!at)
        return 0;
    char *dot = strchr(at, '.');
    if (dot) {
        *dot++ = '\0';
        q->key.region = dot;
    }
    *at++ = '\0';
    q->key.ns = *at ? at : q->key.ns;
    if ((*at && !is_name(at, "-_") && !(q->list && streq(at, "*"))) || (!*at && !dot) ||
        (dot && !is_name(dot, "-_")))
        return -EINVAL;
    return 0;
}

static int read_path(struct arena *a, const char *text, struct nomad_query *q)
{
    size_t n = strlen(text);
    while (n && (isspace((unsigned char)*text) || *text == '/'))
        text++, n--;
    while (n && (isspace((unsigned char)text[n - 1]) || text[n - 1] == '/'))
        n--;
    text = arena_strndup(a, text, n);
    int r = text ? read_location(a, text, q) : -ENOMEM;
    return r == 0 && !*q->key.name ? -EINVAL : r;
}

static int read_prefix(struct arena *a, const char *text, struct nomad_query *q)
{
    int r = read_location(a, *text == '/' ? text + 1 : text, q);
    if (r == 0 && !q->key.name[strspn(q->key.name, "/")])
        q->key.name = "";
    return r;
}

/* "tag.name@region" */
static int read_service(struct arena *a, const char *text, struct nomad_query *q)
{
    char *own = arena_strdup(a, text), *at = own ? strchr(own, '@') : NULL;
    if (!own)
        return -ENOMEM;
    if (at) {
        *at++ = '\0';
        q->key.region = at;
    }
    char *dot = strrchr(own, '.');
    if (dot) {
        *dot++ = '\0';
        q->tag = own;
    }
    q->key.name = dot ? dot : own;
    return is_name(q->key.name, "-_") && (!dot || is_name(own, "=:.-_")) &&
                   (!at || is_name(at, ".-_"))
               ? 0
               : -EINVAL;
}

static int read_region(struct arena *a unused_arg, const char *text, struct nomad_query *q)
{
    q->key.name = "";
    q->key.region = *text ? text + 1 : NULL;
    return !*text || (*text == '@' && is_name(text + 1, ".-_")) ? 0 : -EINVAL;
}

/* "2 key web" selects two instances, and different ones for each key. The query also fetches the
 * next ones in the servers' order, which stand in for instances whose checks fail. */
static int read_choice(struct arena *a, const struct strs *words, struct nomad_query *q)
{
    int64_t n;
    if (words->n != 4 || !streq(words->items[0], "nomadService") ||
        parse_i64(str_of(words->items[1]), &n) < 0)
        return -EINVAL;
    q->count = n;
    n = n > 0 && n < INT32_MAX ? 2 * n + 16 : n;
    q->key.choose = arena_printf(a, "%lld|%s", (long long)n, words->items[2]);
    return q->key.choose ? 0 : -ENOMEM;
}

static const struct form *find_form(const char *function)
{
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        if (streq(forms[i].function, function))
            return &forms[i];
    return NULL;
}

int nomad_query_parse(struct arena *a, const struct strs *words, const char *ns,
                      struct nomad_query *ret, struct err *err)
{
    const struct form *f = words->n ? find_form(words->items[0]) : NULL;
    if (!f)
        return err_set(err, -EINVAL, "not a function of the servers'");
    struct nomad_query q = {.key = {f->method, f->field, ns, ""},
                            .count = -1,
                            .variables = f->variables,
                            .list = f->list};
    const char *text = words->n > 1 ? words->items[words->n - 1] : "";
    int r = words->n > 2 ? read_choice(a, words, &q) : 0;
    if (r == 0)
        r = f->read(a, text, &q);
    if (r == 0)
        *ret = q;
    return r == -EINVAL
               ? err_set(err, r, "%s \"%s\": not in the form that it takes", f->function, text)
               : r;
}

/* ---- formatting replies ---- */

static int write_variable(const struct nomad_query *q unused_arg, const void *reply,
                          struct json_writer *w)
{
    jw_obj(w, &variable_schema, ((const struct variable_reply *)reply)->data);
    return 0;
}

static int write_variables(const struct nomad_query *q unused_arg, const void *reply,
                           struct json_writer *w)
{
    jw_objs(w, &variable_schema, &((const struct variables_reply *)reply)->data);
    return 0;
}

/* An instance that a template has caused to restart must stay in the list, or tasks that read their
 * own service, or each other's, would restart for ever. */
static bool is_listed(const struct nomad_query *q, const struct service_registration *s)
{
    return !streq(s->status, REGISTRATION_CRITICAL) || streq(s->phase, REGISTRATION_RESTARTING) ||
           (streq(s->phase, REGISTRATION_STARTING) && streq(s->job_id, q->job));
}

static int write_instances(const struct nomad_query *q, const void *reply, struct json_writer *w)
{
    int64_t n = 0;
    jw_arr_begin(w);
    OBJS_FOR (const struct service_registration, s,
              ((const struct services_reply *)reply)->services)
        if (is_listed(q, s) && (q->count < 0 || n++ < q->count) &&
            (!q->tag || strs_has(&s->tags, q->tag)))
            jw_obj(w, &service_registration_schema, s);
    jw_arr_end(w);
    return 0;
}

static int write_services(const struct nomad_query *q unused_arg, const void *reply,
                          struct json_writer *w)
{
    jw_objs(w, &namespace_services_schema, &((const struct services_reply *)reply)->services);
    return 0;
}

int nomad_query_to_json(const struct nomad_query *q, const void *reply, struct buf *ret)
{
    struct json_writer w = json_writer(ret, 0);
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        if (streq(forms[i].method, q->key.method)) {
            forms[i].write(q, reply, &w);
            break;
        }
    return ret->failed ? -ENOMEM : 0;
}

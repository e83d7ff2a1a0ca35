// SPDX-License-Identifier: Apache-2.0
/* Defaults and validation for the workload identities of tasks and services, as in Nomad's
 * structs/workload_id.go. */
#include <ctype.h>
#include <errno.h>

#include "base/signals.h"
#include "jobspec/validate.h"
#include "model/json.h"

enum { NAME_MAX_LEN = 128 };

static bool is_default(const struct identity *i)
{
    return streq(i->name, IDENTITY_DEFAULT);
}

int task_settle_identity(struct arena *a, struct task *t)
{
    struct objs others = {0};
    OBJS_FOR (struct identity, i, t->identities) {
        if (isempty(i->name))
            i->name = IDENTITY_DEFAULT;
        if (is_default(i))
            t->identity = i;
        else if (objs_add(a, &others, i) < 0)
            return -ENOMEM;
    }
    t->identities = others;
    return 0;
}

static int canonical_identity(struct arena *a, struct identity *i)
{
    if (isempty(i->name))
        i->name = IDENTITY_DEFAULT;
    if (is_default(i)) { /* The default identity is only for Nomad's own API. */
        i->audience = (struct strs){0};
        if (strs_add(a, &i->audience, IDENTITY_AUDIENCE) < 0)
            return -ENOMEM;
    }
    char *signal = arena_strdup(a, nonull(i->change_signal));
    for (char *p = signal; p && *p; p++)
        *p = (char)toupper((unsigned char)*p);
    i->change_signal = signal;
    return signal ? 0 : -ENOMEM;
}

/* A JSON job can put a named identity into the place of the default one. Nomad then writes its
 * token where the default token goes. */
static int move_named_identity(struct arena *a, struct task *t)
{
    struct identity *named = t->identity;
    if (!named || isempty(named->name) || is_default(named))
        return 0;
    if (named->file && isempty(named->filepath))
        named->filepath = "secrets/nomad_token";
    t->identity = NULL;
    if (named->env) {
        if (!(t->identity = model_new(&identity_schema, a)))
            return -ENOMEM;
        t->identity->env = true;
    }
    return objs_add(a, &t->identities, named);
}

int canonical_identities(struct arena *a, struct task *t)
{
    int r = task_settle_identity(a, t);
    if (r == 0)
        r = move_named_identity(a, t);
    if (r == 0 && t->identity)
        r = canonical_identity(a, t->identity);
    OBJS_FOR (struct identity, i, t->identities)
        r = r == 0 ? canonical_identity(a, i) : r;
    OBJS_FOR (struct service, s, t->services)
        r = r == 0 && s->identity ? canonical_identity(a, s->identity) : r;
    return r;
}

static void check_change(struct findings *f, const struct identity *i)
{
    bool signal = streq(i->change_mode, "signal");
    if (!isempty(i->change_mode) && !signal && !streq(i->change_mode, "noop") &&
        !streq(i->change_mode, "restart"))
        find(f, "identity \"%s\": change_mode must be noop, signal or restart, not \"%s\"", i->name,
             i->change_mode);
    else if (signal && isempty(i->change_signal))
        find(f, "identity \"%s\": change_mode \"signal\" needs a change_signal", i->name);
    else if (!signal && !isempty(i->change_signal))
        find(f, "identity \"%s\": change_signal has an effect only with change_mode \"signal\"",
             i->name);
    else if (signal_parse(i->change_signal, &(int){0}) < 0)
        find(f, "identity \"%s\": change_signal \"%s\" is no signal (such as \"SIGHUP\")", i->name,
             i->change_signal);
}

static void validate_identity(struct findings *f, const struct identity *i)
{
    size_t n = strspn(nonull(i->name), "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                       "0123456789_-");
    if (n == 0 || n > NAME_MAX_LEN || i->name[n])
        find(f,
             "identity \"%.140s\": a name has 1 to %d letters, digits, '-' and '_', as it is part "
             "of file names",
             nonull(i->name), NAME_MAX_LEN);
    for (size_t k = 0; k < i->audience.n; k++)
        if (isempty(i->audience.items[k]))
            find(f, "identity \"%s\": an audience is empty", i->name);
    check_change(f, i);
    if (i->ttl < 0)
        find(f, "identity \"%s\": ttl must not be negative", i->name);
    if (i->ttl > 0 && is_default(i))
        find(f, "identity \"default\" lasts as long as its allocation: it cannot have a ttl");
    if (!isempty(i->filepath) && !i->file)
        find(f, "identity \"%s\": filepath has an effect only with file = true", i->name);
}

void validate_identities(struct findings *f, const struct task *t)
{
    if (t->identity)
        validate_identity(f, t->identity);
    OBJS_FOR (const struct identity, i, t->identities)
        validate_identity(f, i);
}

void validate_service_identity(struct findings *f, const struct service *s)
{
    if (s->identity && s->identity->audience.n == 0)
        find(f, "service \"%s\": its identity needs an audience (aud)", nonull(s->name));
    if (s->identity)
        validate_identity(f, s->identity);
}

static void warn_identity(struct findings *f, const struct task *t, const struct identity *i)
{
    if (i->audience.n != 1)
        find(f,
             "identity \"%s\" of task \"%s\" has %zu audiences (aud): with exactly one, nobody who "
             "is shown it can use it elsewhere",
             i->name, nonull(t->name), i->audience.n);
    if (!i->ttl && !is_default(i))
        find(f, "identity \"%s\" of task \"%s\" never expires: give it a ttl", i->name,
             nonull(t->name));
    if (i->env && i->ttl && !streq(i->change_mode, "restart"))
        find(f,
             "identity \"%s\" of task \"%s\": a running task does not see a renewed environment: "
             "use file = true, or change_mode = \"restart\"",
             i->name, nonull(t->name));
}

static bool names_task_api(const char *text)
{
    return text && (strstr(text, "api.sock") || strstr(text, "NOMAD_UNIX_ADDR"));
}

static bool mentions_task_api(const struct task *t)
{
    cleanup_buf struct buf config = {0};
    val_to_json(t->config, &config, 0);
    bool found = !config.failed && names_task_api(config.p);
    for (size_t i = 0; i < t->env.n; i++)
        found |= names_task_api(t->env.items[i].value);
    OBJS_FOR (const struct template, x, t->templates)
        found |= names_task_api(x->data);
    OBJS_FOR (const struct action, x, t->actions)
        for (size_t i = 0; i < x->args.n; i++)
            found |= names_task_api(x->args.items[i]);
    return found;
}

static void warn_missing_task_api(struct findings *f, const struct task *t)
{
    bool has_socket = t->identity && (t->identity->env || t->identity->file);
    OBJS_FOR (const struct identity, i, t->identities)
        has_socket |= i->env || i->file;
    if (!has_socket && mentions_task_api(t))
        find(f,
             "task \"%s\" mentions api.sock or NOMAD_UNIX_ADDR, but gets the Task API socket only "
             "with an identity block that sets env or file",
             nonull(t->name));
}

void warn_identities(struct findings *f, const struct task *t)
{
    cleanup_map struct map seen = {0};
    warn_missing_task_api(f, t);
    if (t->identity)
        warn_identity(f, t, t->identity);
    for (size_t k = 0; k < t->identities.n; k++) {
        const struct identity *i = t->identities.items[k];
        warn_identity(f, t, i);
        if (first_named(f, &seen, i->name, k) != k)
            find(f, "task \"%s\" has several identities \"%s\": the last one counts",
                 nonull(t->name), i->name);
    }
}

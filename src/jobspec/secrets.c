// SPDX-License-Identifier: Apache-2.0
/* Validates `secret` blocks, which define the values of ${secret.NAME.KEY}. */
#include "jobspec/validate.h"
#include "model/provider.h"

enum { NAME_MAX_LEN = 128 };

static void validate_program(struct findings *f, const struct secret_source *s)
{
    if (!provider_name_is_valid(s->provider))
        find(f,
             "secret \"%s\": provider must be \"nomad\", \"vault\" or a program's name, not \"%s\"",
             nonull(s->name), nonull(s->provider));
    if (isempty(s->path))
        find(f, "secret \"%s\": path must be there", nonull(s->name));
    else if (*s->path == '-')
        find(f,
             "secret \"%s\": path must not begin with '-', which its provider may take for an "
             "option",
             nonull(s->name));
    if (s->config.type == VAL_MAP && s->config.map.n)
        find(f,
             "secret \"%s\": config is for the providers \"nomad\" and \"vault\"; \"%s\" has env",
             nonull(s->name), nonull(s->provider));
    for (size_t i = 0; i < s->env.n; i++)
        if (!provider_allows_env(s->env.items[i].key))
            find(f, "secret \"%s\": a job may not set the variable %s of its provider",
                 nonull(s->name), s->env.items[i].key);
}

static void validate_builtin(struct findings *f, const struct task *t,
                             const struct secret_source *s)
{
    if (isempty(s->path) || strpbrk(s->path, " \t\r\n\"`\\(){}"))
        find(f, "secret \"%s\": path must be there, without blanks, quotes and brackets",
             nonull(s->name));
    if (s->env.n)
        find(f, "secret \"%s\": env is for providers that are programs", nonull(s->name));
    if (streq(s->provider, "vault") && !t->vault)
        find(f, "secret \"%s\": the task needs a vault block for it", nonull(s->name));
}

static void validate_secret(struct findings *f, const struct task *t, const struct secret_source *s)
{
    size_t n = strspn(nonull(s->name), "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                       "0123456789_");
    if (n == 0 || n > NAME_MAX_LEN || s->name[n])
        find(f, "secret \"%.140s\": a name has 1 to %d letters, digits and '_'", nonull(s->name),
             NAME_MAX_LEN);
    if (provider_is_program(s->provider))
        validate_program(f, s);
    else
        validate_builtin(f, t, s);
}

void validate_secrets(struct findings *f, const struct task *t)
{
    OBJS_FOR (const struct secret_source, s, t->secrets)
        validate_secret(f, t, s);
}

void warn_secrets(struct findings *f, const struct task *t)
{
    OBJS_FOR (const struct secret_source, s, t->secrets) {
        const char *known = streq(s->provider, "vault") ? "engine" : "namespace";
        if (provider_is_program(s->provider) || s->config.type != VAL_MAP)
            continue;
        for (size_t i = 0; i < s->config.map.n; i++)
            if (!str_eqz(s->config.map.entries[i].key, known))
                find(f,
                     "secret \"%.140s\": \"%.140s\" in its config has no effect; this provider "
                     "takes only \"%s\"",
                     nonull(s->name), s->config.map.entries[i].key.p, known);
    }
}

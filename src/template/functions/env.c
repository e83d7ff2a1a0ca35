// SPDX-License-Identifier: Apache-2.0
/* The template functions env, mustEnv, envOrDefault and file. */
#include <errno.h>

#include "template/response.h"

static int fn_env(const struct call *c, struct any *ret)
{
    const char *value = NULL;
    int r = call_env(c, c->args[0].s, &value);
    if (r < 0)
        return r;
    if (streq(c->name, "mustEnv") && isempty(value))
        return call_fail(c, "required environment variable " STR_FMT " is empty",
                         STR_ARG(c->args[0].s));
    *ret = !value && c->n > 1 ? c->args[1] : any_strz(value);
    return 0;
}

static int fn_file(const struct call *c, struct any *ret)
{
    struct str path = response_trim(c->args[0].s, ' ');
    struct val v;
    *ret = any_strz("");
    if (!path.n)
        return 0;
    int r = call_lookup(c, "file", &path, 1, &v);
    if (r <= 0)
        return r;
    if (v.type != VAL_STR)
        return call_wait(c, "file", &path, 1);
    *ret = any_str(v.s);
    return 0;
}

const struct function fn_environment[] = {{"env", "s", fn_env},
                                          {"envOrDefault", "ss", fn_env},
                                          {"file", "s", fn_file},
                                          {"mustEnv", "s", fn_env},
                                          {0}};

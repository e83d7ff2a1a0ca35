// SPDX-License-Identifier: Apache-2.0
#include "model/provider.h"

#include "base/name.h"

bool provider_is_program(const char *provider)
{
    return !streq(provider, "nomad") && !streq(provider, "vault");
}

bool provider_name_is_valid(const char *provider)
{
    return name_is_valid(str_of(nonull(provider)), "._-") && *provider != '.';
}

/* The variables that sudo removes or ld.so(8) ignores in secure mode, and their equivalents for
 * newer languages. */
static const char *const unsafe_variables[] = {
    "BASH*",       "CDPATH",   "CLASSPATH",     "CPI_OPERATION", "ENV",
    "GCONV_PATH",  "GETCONF*", "GLIBC_*",       "GLOBIGNORE",    "HOME",
    "HOSTALIASES", "IFS",      "JAVA_*",        "JDK_JAVA_*",    "LD_*",
    "LOCALDOMAIN", "LOCPATH",  "LUA_*",         "MALLOC_*",      "NIS_PATH",
    "NLSPATH",     "NODE_*",   "OPENSSL_*",     "PATH",          "PERL*",
    "PHPRC",       "PHP_INI*", "PS4",           "PYTHON*",       "RESOLV_HOST_CONF",
    "RES_OPTIONS", "RUBY*",    "SHELLOPTS",     "TMPDIR",        "TZDIR",
    "XDG_*",       "ZDOTDIR",  "_JAVA_OPTIONS",
};

bool provider_allows_env(const char *name)
{
    if (isempty(name) || strchr(name, '='))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(unsafe_variables); i++)
        if (glob_matches(unsafe_variables[i], name))
            return false;
    return true;
}

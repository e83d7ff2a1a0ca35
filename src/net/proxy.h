// SPDX-License-Identifier: Apache-2.0
/* Selects the HTTP proxy for a URL, for the CLI and for downloads. It follows Go's rules rather
 * than libcurl's: entries of NO_PROXY may have a wildcard or a port, and loopback addresses are
 * never proxied. Pass the result to CURLOPT_PROXY, and set CURLOPT_NOPROXY to "". */
#pragma once
#include <stdbool.h>

/* Each text may be NULL. */
struct proxy_settings {
    const char *http, *https, *no_proxy;
    bool dot_includes_domain; /* The entry ".x.org" also matches "x.org", as it does in git. */
};

/* Returns one of the proxies in `settings`, or "" for a direct connection. The function is pure. */
const char *proxy_select(const struct proxy_settings *settings, const char *url);

typedef char *(*proxy_env_fn)(const char *name);
/* Works like proxy_select() with the settings from `env`, which is normally getenv(). */
const char *proxy_for(const char *url, proxy_env_fn env);

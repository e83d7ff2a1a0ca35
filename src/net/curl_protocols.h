// SPDX-License-Identifier: Apache-2.0
/* Restricts a libcurl handle to HTTP and HTTPS, also after redirects. */
#pragma once
#include <curl/curl.h>

static inline void curl_protocols_http_only(CURL *h)
{
#if CURL_AT_LEAST_VERSION(7, 85, 0) /* This version deprecates the bit masks. */
    curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(h, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
#else
    curl_easy_setopt(h, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
    curl_easy_setopt(h, CURLOPT_REDIR_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

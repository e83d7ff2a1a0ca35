// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/fetch_url.h"

#include <curl/curl.h>
#include <errno.h>
#include <strings.h>

#include "client/fetch/parts.h"

/* Percent signs stay, because the text may be escaped already. A query keeps its punctuation,
 * because it may be signed. */
static void add_escaped(struct buf *out, const char *text)
{
    bool in_query = false;
    for (const unsigned char *p = (const unsigned char *)text; *p && *p != '#'; p++) {
        in_query |= *p == '?';
        if (*p <= ' ' || *p > '~' || (!in_query && strchr("\"<>\\^`{|}", *p)))
            buf_printf(out, "%%%02X", *p);
        else
            buf_addc(out, (char)*p);
    }
}

int fetch_url_parse(struct arena *a, const char *text, struct fetch_url *ret, struct err *err)
{
    cleanup_buf struct buf escaped = {0};
    struct fetch_url url = {.is_tls = has_prefix(text, "https://")};
    if (!url.is_tls && !has_prefix(text, "http://"))
        return err_set(err, -EINVAL, "the URL is neither HTTP nor HTTPS");
    for (const char *p = text; *p; p++)
        if ((unsigned char)*p < ' ' || *p == '\x7f')
            return err_set(err, -EINVAL,
                           "the URL contains a line break or another control character");
    const char *start = strstr(text, "://") + strlen("://"), *end = start + strcspn(start, "/?#");
    const char *at = memrchr(start, '@', (size_t)(end - start)), *host = at ? at + 1 : start;
    const char *colon = memrchr(host, ':', (size_t)(end - host));
    if (!colon || memchr(colon, ']', (size_t)(end - colon)))
        colon = end;
    if (colon == host)
        return err_set(err, -EINVAL, "the URL has no host");
    url.authority = arena_strndup(a, host, (size_t)(end - host));
    url.host = arena_strndup(a, host, (size_t)(colon - host));
    url.port = colon + 1 < end ? arena_strndup(a, colon + 1, (size_t)(end - colon - 1))
               : url.is_tls    ? "443"
                               : "80";
    url.login = at && at > start ? fetch_unescape(a, str_n(start, (size_t)(at - start))) : NULL;
    buf_printf(&escaped, "%s://%s", url.is_tls ? "https" : "http", nonull(url.authority));
    url.origin = arena_str(a, buf_str(&escaped));
    add_escaped(&escaped, end);
    url.text = arena_str(a, buf_str(&escaped));
    if (escaped.failed || !url.authority || !url.host || !url.port || !url.origin || !url.text ||
        (at && at > start && !url.login))
        return -ENOMEM;
    *ret = url;
    return 0;
}

int fetch_url_resolve(struct arena *a, const struct fetch_url *base, const char *location,
                      struct fetch_url *ret, struct err *err)
{
    cleanup_buf struct buf escaped = {0};
    char *text = NULL;
    CURLU *resolver = curl_url();
    add_escaped(&escaped, location);
    const bool is_valid =
        resolver && !escaped.failed &&
        curl_url_set(resolver, CURLUPART_URL, base->text, 0) == CURLUE_OK &&
        curl_url_set(resolver, CURLUPART_URL, nonull(escaped.p), 0) == CURLUE_OK &&
        curl_url_get(resolver, CURLUPART_URL, &text, 0) == CURLUE_OK;
    const int r =
        is_valid ? fetch_url_parse(a, text, ret, err) : err_set(err, -EINVAL, "the URL is invalid");
    curl_free(text);
    curl_url_cleanup(resolver);
    return r < 0 ? err_wrap(err, r, "cannot follow the redirect") : 0;
}

bool fetch_url_shares_credentials(const struct fetch_url *source, const struct fetch_url *target)
{
    return strcasecmp(source->host, target->host) == 0 &&
           (source->is_tls == target->is_tls ? streq(source->port, target->port) : target->is_tls);
}

/* The names are those of Amazon S3 and CloudFront, Google Cloud, Azure and GitHub. */
static bool is_signature_parameter(const char *parameter)
{
    static const char *const prefixes[] = {"X-Amz-",
                                           "X-Goog-",
                                           "AWSAccessKeyId=",
                                           "GoogleAccessId=",
                                           "Key-Pair-Id=",
                                           "Policy=",
                                           "Signature=",
                                           "Expires=",
                                           "sig=",
                                           "se=",
                                           "st=",
                                           "ske=",
                                           "skt=",
                                           "jwt=",
                                           "X-Artifactory-traceId="};
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++)
        if (strncasecmp(parameter, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

const char *fetch_url_resource(struct arena *a, const struct fetch_url *url)
{
    cleanup_buf struct buf resource = {0};
    const char *p = url->text + strcspn(url->text, "?");
    buf_add(&resource, url->text, (size_t)(p - url->text));
    for (size_t n; *p; p += n) {
        n = strcspn(++p, "&");
        if (!is_signature_parameter(p))
            buf_printf(&resource, "?%.*s", (int)n, p);
    }
    return resource.failed ? NULL : arena_str(a, buf_str(&resource));
}

// SPDX-License-Identifier: Apache-2.0
/* The spellings and options of an S3 source are those of go-getter, which Nomad uses. */
#include <ctype.h>
#include <errno.h>

#include "base/percent.h"
#include "client/fetch/s3.h"

#define DEFAULT_REGION "us-east-1"
#define REGION_MAX 64 /* This is libcurl's limit. */
#define SOURCE_FORM "s3::https://HOST/BUCKET/KEY"

/* [BUCKET.]SERVICE[.REGION].DOMAIN, or [BUCKET.]s3-REGION.DOMAIN */
struct amazon_host {
    struct str bucket, service, region;
    const char *domain;
};

static struct str take_last_label(struct str *host)
{
    const char *dot = memrchr(host->p, '.', host->n), *from = dot ? dot + 1 : host->p;
    const struct str label = str_n(from, (size_t)(host->p + host->n - from));
    host->n = dot ? (size_t)(dot - host->p) : 0;
    return label;
}

static bool is_service(struct str label)
{
    return str_eqz(label, "s3") || str_has_prefix(label, "s3-");
}

static bool ends_with_digit(struct str s)
{
    return s.n && isdigit((unsigned char)s.p[s.n - 1]);
}

static bool parse_amazon_host(struct str host, struct amazon_host *ret)
{
    struct amazon_host h = {.region = str_of("")};
    h.domain = str_has_suffix(host, ".cn") ? ".amazonaws.com.cn" : ".amazonaws.com";
    if (!str_has_suffix(host, h.domain))
        return false;
    host.n -= strlen(h.domain);
    struct str label = take_last_label(&host);
    if (!is_service(label) && ends_with_digit(label)) {
        h.region = label;
        label = take_last_label(&host);
    }
    const char *service_end = label.p + label.n;
    if (str_eqz(label, "dualstack"))
        label = take_last_label(&host);
    if (!is_service(label))
        return false;
    h.bucket = host;
    h.service = str_n(label.p, (size_t)(service_end - label.p));
    if (!h.region.n && str_has_prefix(label, "s3-") && ends_with_digit(label) &&
        !str_eqz(label, "s3-external-1")) {
        h.region = str_n(label.p + strlen("s3-"), label.n - strlen("s3-"));
        h.service = str_of("s3");
    }
    *ret = h;
    return true;
}

static struct str host_at(const char *p)
{
    return str_n(p, strcspn(p, "/?"));
}

bool s3_is_source(const char *source)
{
    struct amazon_host h;
    const struct str host = host_at(source);
    return has_prefix(source, "s3::") || has_prefix(source, "s3://") ||
           (!memchr(host.p, ':', host.n) && parse_amazon_host(host, &h));
}

int s3_source_url(struct arena *a, const char *source, const char **ret, struct err *err)
{
    const char *url = source + (has_prefix(source, "s3::") ? strlen("s3::") : 0);
    if (!has_prefix(url, "http://") && !has_prefix(url, "https://")) {
        url += has_prefix(url, "s3://") ? strlen("s3://") : 0;
        const struct str host = host_at(url);
        if (strcspn(url, ".:") >= host.n || str_has_suffix(host, ":"))
            return err_set(
                err, -EOPNOTSUPP,
                "not supported: an S3 source without an HTTP server's name; write " SOURCE_FORM
                " or BUCKET.s3.REGION.amazonaws.com/KEY");
        if (!(url = arena_printf(a, "https://%s", url)))
            return -ENOMEM;
    }
    *ret = url;
    return 0;
}

/* Amazon's certificates do not cover a bucket with dots in the host name, so it goes in the path.
 */
static const char *amazon_url(struct arena *a, const struct amazon_host *h)
{
    const char *server = arena_printf(a, "%.*s%s%.*s%s", STR_ARG(h->service),
                                      h->region.n ? "." : "", STR_ARG(h->region), h->domain);
    if (!server)
        return NULL;
    if (!h->bucket.n)
        return arena_printf(a, "https://%s", server);
    return memchr(h->bucket.p, '.', h->bucket.n)
               ? arena_printf(a, "https://%s/%.*s", server, STR_ARG(h->bucket))
               : arena_printf(a, "https://%.*s.%s", STR_ARG(h->bucket), server);
}

int s3_check_key(const char *key, struct err *err)
{
    for (const char *p = key; *(p += strspn(p, "/")); p += strcspn(p, "/")) {
        const struct str segment = str_n(p, strcspn(p, "/"));
        if (str_eqz(segment, ".") || str_eqz(segment, ".."))
            return err_set(err, -EOPNOTSUPP, "not supported: an S3 key with the segment \"%.*s\"",
                           STR_ARG(segment));
    }
    return 0;
}

int s3_locate(struct arena *a, struct fetch_spec *s, struct err *err)
{
    struct amazon_host amazon = {0};
    const struct str host = host_at(strstr(s->url, "://") + strlen("://"));
    const char *path = host.p + host.n, *query = path + strcspn(path, "?");
    if (strcspn(host.p, "@#") < host.n)
        return err_set(err, -EINVAL,
                       "an S3 source has only a host and a port before its path; credentials go in "
                       "the options aws_access_key_id and aws_access_key_secret");
    if (strstr(path, "%00"))
        return err_set(err, -EINVAL, "an S3 source must not contain a NUL character");
    const char *base = parse_amazon_host(host, &amazon)
                           ? amazon_url(a, &amazon)
                           : arena_strndup(a, s->url, (size_t)(path - s->url));
    const bool path_style = !amazon.bucket.n;
    const size_t n = path_style && *path == '/' ? strcspn(path + 1, "/?") : 0;
    if (base && n) {
        const char *bucket = fetch_unescape(a, str_n(path + 1, n));
        base = bucket ? s3_object_url(a, base, bucket, NULL) : NULL;
        path += 1 + n;
    }
    if (!host.n || (path_style && !n) || *path != '/')
        return err_set(err, -EINVAL,
                       "URL is not a valid S3 URL: write " SOURCE_FORM
                       ", or end it with a slash for a whole bucket");
    s->s3.bucket_url = base;
    s->s3.key = fetch_unescape(a, str_n(path + 1, (size_t)(query - path - 1)));
    if (!base || !s->s3.key || (amazon.region.n && !(s->s3.region = arena_str(a, amazon.region))))
        return -ENOMEM;
    const char *url = s3_object_url(a, base, s->s3.key, NULL);
    s->url = url ? arena_printf(a, "%s%s", url, query) : NULL;
    return s->url ? s3_check_key(s->s3.key, err) : -ENOMEM;
}

/* ---- options ---- */

bool s3_key_is_prefix(const char *key)
{
    return isempty(key) || has_suffix(key, "/");
}

static bool is_region(const char *name)
{
    for (const char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p) && !strchr("-_.", *p))
            return false;
    return strlen(name) <= REGION_MAX;
}

int s3_check_options(struct fetch_spec *s, struct err *err)
{
    if (isempty(s->s3.region))
        s->s3.region = DEFAULT_REGION;
    if (!is_region(s->s3.region))
        return err_set(err, -EINVAL, "\"%s\" is not the name of an S3 region", s->s3.region);
    if (s3_key_is_prefix(s->s3.key)) {
        if (s->mode == FETCH_FILE || fetch_is_archive(s))
            return err_set(err, -EINVAL, "%s needs an object, but the source ends with a slash",
                           s->mode == FETCH_FILE ? "mode \"file\"" : "the option \"archive\"");
        s->mode = FETCH_DIR;
    }
    if (s->mode == FETCH_DIR && !fetch_is_archive(s) &&
        (fetch_has_checksum(s) || !isempty(s->s3.version)))
        return err_set(err, -EINVAL, "%s cannot be specified for directory download",
                       fetch_has_checksum(s) ? "checksum" : "version");
    return s3_check_credentials(s, err);
}

/* ---- credentials ---- */

static const struct s3_credentials option_names = {"aws_access_key_id", "aws_access_key_secret",
                                                   "aws_access_token"};
static const struct s3_credentials variable_names = {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY",
                                                     "AWS_SESSION_TOKEN"};

static bool is_anonymous(const struct s3_credentials *c)
{
    return isempty(c->key_id) && isempty(c->secret) && isempty(c->token);
}

struct s3_credentials s3_credentials_of(const struct fetch_spec *s)
{
    if (!is_anonymous(&s->s3.credentials))
        return s->s3.credentials;
    return (struct s3_credentials){smap_get(&s->env, variable_names.key_id),
                                   smap_get(&s->env, variable_names.secret),
                                   smap_get(&s->env, variable_names.token)};
}

static bool has_control_character(const char *text)
{
    for (const char *p = nonull(text); *p; p++)
        if (control_length(p))
            return true;
    return false;
}

int s3_check_credentials(const struct fetch_spec *s, struct err *err)
{
    const bool of_agent = is_anonymous(&s->s3.credentials);
    const struct s3_credentials c = s3_credentials_of(s);
    const struct s3_credentials *names = of_agent ? &variable_names : &option_names;
    if (is_anonymous(&c))
        return 0;
    if (isempty(c.key_id) || isempty(c.secret))
        return err_set(err, -EINVAL, "the S3 credentials lack %s%s",
                       isempty(c.key_id) ? names->key_id : names->secret,
                       of_agent ? " (see client.artifact.set_environment_variables)" : "");
    const char *bad = has_control_character(c.key_id)   ? names->key_id
                      : has_control_character(c.secret) ? names->secret
                      : has_control_character(c.token)  ? names->token
                                                        : NULL;
    return bad ? err_set(err, -EINVAL, "%s contains a line break or another control character", bad)
               : 0;
}

/* ---- URLs of requests ---- */

const char *s3_object_url(struct arena *a, const char *bucket_url, const char *key,
                          const char *version)
{
    cleanup_buf struct buf url = {0};
    buf_printf(&url, "%s/", bucket_url);
    for (const char *p = nonull(key); *p; p++)
        if (*p == '/')
            buf_addc(&url, '/');
        else
            percent_encode(&url, str_n(p, 1));
    if (!isempty(version)) {
        buf_addz(&url, "?versionId=");
        percent_encode(&url, str_of(version));
    }
    return url.failed ? NULL : arena_str(a, buf_str(&url));
}

const char *s3_list_url(struct arena *a, const char *bucket_url, const char *prefix,
                        const char *token)
{
    cleanup_buf struct buf url = {0};
    buf_printf(&url, "%s/?", bucket_url);
    if (!isempty(token)) {
        buf_addz(&url, "continuation-token=");
        percent_encode(&url, str_of(token));
        buf_addc(&url, '&');
    }
    buf_addz(&url, "encoding-type=url&list-type=2");
    if (!isempty(prefix)) {
        buf_addz(&url, "&prefix=");
        percent_encode(&url, str_of(prefix));
    }
    return url.failed ? NULL : arena_str(a, buf_str(&url));
}

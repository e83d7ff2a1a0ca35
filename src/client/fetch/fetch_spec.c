// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <strings.h>

#include "base/name.h"
#include "base/text.h"
#include "client/fetch/s3.h"
#include "model/job.h"
#include "model/table.h"

#define S struct fetch_spec
static const struct field fields[] = {
    F(1, url, "Url", NULL, FT_STR, CHG_NONE),
    F(2, target, "Target", NULL, FT_STR, CHG_NONE),
    F(3, file_name, "FileName", NULL, FT_STR, CHG_NONE),
    F(4, mode, "Mode", NULL, FT_INT, CHG_NONE),
    F(5, digest_type, "DigestType", NULL, FT_STR, CHG_NONE),
    F(6, digest, "Digest", NULL, FT_STR, CHG_NONE),
    F(7, archive, "Archive", NULL, FT_STR, CHG_NONE),
    F(8, headers, "Headers", NULL, FT_SMAP, CHG_NONE),
    F(9, insecure, "Insecure", NULL, FT_BOOL, CHG_NONE),
    F(10, max_bytes, "MaxBytes", NULL, FT_INT, CHG_NONE),
    F(11, max_files, "MaxFiles", NULL, FT_INT, CHG_NONE),
    F(12, tries, "Tries", NULL, FT_INT, CHG_NONE),
    F(13, backoff, "Backoff", NULL, FT_DUR, CHG_NONE),
    F(14, git, "Git", NULL, FT_BOOL, CHG_NONE),
    F(15, ref, "Ref", NULL, FT_STR, CHG_NONE),
    F(16, depth, "Depth", NULL, FT_INT, CHG_NONE),
    F(17, subdir, "Subdir", NULL, FT_STR, CHG_NONE),
    F(18, local, "Local", NULL, FT_STR, CHG_NONE),
    F(19, digest_url, "DigestUrl", NULL, FT_STR, CHG_NONE),
    F(20, env, "Env", NULL, FT_SMAP, CHG_NONE),
    F(21, max_download, "MaxDownload", NULL, FT_INT, CHG_NONE),
    F(22, timeout, "Timeout", NULL, FT_DUR, CHG_NONE),
    F(23, moved, "Moved", NULL, FT_STRS, CHG_NONE),
    F(24, uid, "Uid", NULL, FT_INT, CHG_NONE),
    F(25, gid, "Gid", NULL, FT_INT, CHG_NONE),
    F(26, ca, "Ca", NULL, FT_STR, CHG_NONE),
    F(27, cert, "Cert", NULL, FT_STR, CHG_NONE),
    F(28, key, "Key", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(29, connect_to, "ConnectTo", NULL, FT_STR, CHG_NONE),
    F(30, allowed_paths, "AllowedPaths", NULL, FT_STRS, CHG_NONE),
    F(31, scope, "Scope", NULL, FT_STR, CHG_NONE),
    F(32, other_name_url, "OtherNameUrl", NULL, FT_STR, CHG_NONE),
    F(33, max_silence, "MaxSilence", NULL, FT_DUR, CHG_NONE),
    F(34, s3.bucket_url, "S3BucketUrl", NULL, FT_STR, CHG_NONE),
    F(35, s3.key, "S3Key", NULL, FT_STR, CHG_NONE),
    F(36, s3.region, "S3Region", NULL, FT_STR, CHG_NONE),
    F(37, s3.version, "S3Version", NULL, FT_STR, CHG_NONE),
    F(38, s3.credentials.key_id, "S3KeyID", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(39, s3.credentials.secret, "S3Secret", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(40, s3.credentials.token, "S3Token", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(41, login, "Login", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(42, digest_login, "DigestLogin", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(43, extra_ca_dir, "ExtraCaDir", NULL, FT_STR, CHG_NONE),
    F(44, stall_time, "StallTime", NULL, FT_DUR, CHG_NONE),
    F(45, stages, "Stages", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(fetch_spec_schema, "FetchSpec", fields);
#undef S

/* ---- parameters of the source ---- */

const char *fetch_local_path(struct arena *a, const char *url)
{
    return has_prefix(nonull(url), "file://")
               ? nonull(fetch_unescape(a, str_of(url + strlen("file://"))))
               : NULL;
}

/* The parameters that are meant for us, not for the server. */
static bool is_ours(const char *key, bool git)
{
    return streq(key, "checksum") || streq(key, "archive") || streq(key, "filename") ||
           (git && (streq(key, "ref") || streq(key, "depth")));
}

/* Splits "?a=b&checksum=..." into the URL without ours, and ours. */
static int split_query(struct arena *a, struct fetch_spec *s, struct smap *ret_ours)
{
    const char *q = strchr(s->url, '?');
    if (!q)
        return 0;
    cleanup_buf struct buf b = {0};
    buf_add(&b, s->url, (size_t)(q - s->url));
    char glue = '?';
    for (const char *p = q + 1; *p;) {
        size_t n = strcspn(p, "&"), eq = strcspn(p, "=&");
        const char *key = fetch_unescape(a, str_n(p, eq));
        const char *value = fetch_unescape(a, str_n(p + eq + (eq < n), n - eq - (eq < n)));
        if (!key || !value)
            return -ENOMEM;
        if (fetch_is_s3(s) || is_ours(key, s->git)) {
            if (smap_set(a, ret_ours, key, value) < 0)
                return -ENOMEM;
        } else {
            buf_addc(&b, glue);
            buf_add(&b, p, n);
            glue = '&';
        }
        p += n + (p[n] == '&');
    }
    s->url = arena_strndup(a, nonull(b.p), b.n);
    return s->url && !b.failed ? 0 : -ENOMEM;
}

/* ---- options ---- */

static int take_checksum(struct arena *a, const char *text, struct fetch_spec *s, struct err *err)
{
    return isempty(text) ? 0 : fetch_digest_parse(a, text, s, err);
}

static int take_archive(struct arena *a unused_arg, const char *text, struct fetch_spec *s,
                        struct err *err)
{
    bool unpacks;
    if (isempty(text))
        return 0;
    if (parse_bool(str_of(text), &unpacks) == 0 && !unpacks) {
        s->archive = "false";
        return 0;
    }
    s->archive = fetch_archive_named(text);
    if (s->archive)
        return 0;
    const char *near = fetch_archive_nearest(text);
    return err_set(err, -EINVAL, "archive type \"%s\" is not known%s%s", text,
                   near ? "; did you mean " : "", nonull(near));
}

static int take_filename(struct arena *a unused_arg, const char *text, struct fetch_spec *s,
                         struct err *err unused_arg)
{
    s->file_name = text;
    return 0;
}

static int take_ref(struct arena *a unused_arg, const char *text, struct fetch_spec *s,
                    struct err *err)
{
    s->ref = text;
    return *text == '-' ? err_set(err, -EINVAL, "ref \"%s\" is no name of git's", text) : 0;
}

static int take_depth(struct arena *a unused_arg, const char *text, struct fetch_spec *s,
                      struct err *err)
{
    return parse_i64(str_of(text), &s->depth) == 0 && s->depth >= 0
               ? 0
               : err_set(err, -EINVAL, "depth \"%s\" is no number", text);
}

static const struct {
    const char *name;
    bool git;
    int (*take)(struct arena *a, const char *text, struct fetch_spec *s, struct err *err);
} options[] = {
    {"checksum", false, take_checksum}, {"archive", false, take_archive},
    {"filename", false, take_filename}, {"ref", true, take_ref},
    {"depth", true, take_depth},
};

/* Returns 1 if the option is one of S3's. An empty key, as from a missing value, must not make the
 * download fall back on the agent's credentials. */
static int take_s3_option(const struct skv *option, struct s3_source *s3, struct err *err)
{
    const struct {
        const char *name, **field;
        bool may_be_empty;
    } known[] = {
        {"aws_access_key_id", &s3->credentials.key_id, false},
        {"aws_access_key_secret", &s3->credentials.secret, false},
        {"aws_access_token", &s3->credentials.token, true},
        {"region", &s3->region, true},
        {"version", &s3->version, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (!streq(option->key, known[i].name))
            continue;
        if (isempty(option->value) && !known[i].may_be_empty)
            return err_set(err, -EINVAL, "artifact option \"%s\" is empty", option->key);
        *known[i].field = option->value;
        return 1;
    }
    return 0;
}

/* A value from a variable often ends with a line feed, which Nomad's `secret` block removes. */
static const char *trim_value(struct arena *a, const char *value)
{
    return arena_str(a, text_trim_right(text_trim_left(str_of(nonull(value)))));
}

static int take_options(struct arena *a, const struct smap *given, struct fetch_spec *s,
                        struct err *err)
{
    for (size_t i = 0; i < given->n; i++) {
        const char *key = given->items[i].key;
        const struct skv option = {key, trim_value(a, given->items[i].value)};
        if (!option.value)
            return -ENOMEM;
        int r = fetch_is_s3(s) ? take_s3_option(&option, &s->s3, err) : 0;
        if (r < 0)
            return r;
        if (r > 0)
            continue;
        size_t k = 0;
        while (k < ARRAY_LEN(options) && !(streq(key, options[k].name) && options[k].git == s->git))
            k++;
        if (k == ARRAY_LEN(options))
            return err_set(err, -EOPNOTSUPP, "not supported: artifact option \"%s\"%s", key,
                           s->git                    ? " of a git repository"
                           : fetch_is_s3(s)          ? " of an S3 source"
                           : has_prefix(key, "aws_") ? " of a source without \"s3::\""
                                                     : "");
        r = options[k].take(a, option.value, s, err);
        if (r < 0)
            return r;
    }
    return 0;
}

/* ---- headers ---- */

const char *fetch_header(const struct fetch_spec *s, const char *name)
{
    for (size_t i = 0; i < s->headers.n; i++)
        if (strcasecmp(s->headers.items[i].key, name) == 0)
            return nonull(s->headers.items[i].value);
    return NULL;
}

int fetch_check_header(const char *name, const char *value, struct err *err)
{
    if (!name_has_only(str_of(name), "!#$%&'*+-.^_`|~"))
        return err_set(err, -EINVAL, "\"%s\" is not a valid header name", nonull(name));
    for (const char *p = nonull(value); *p; p++)
        if (((unsigned char)*p < ' ' && *p != '\t') || *p == '\x7f')
            return err_set(err, -EINVAL,
                           "the header \"%s\" contains a line break or another control character",
                           name);
    return 0;
}

/* An empty Authorization means that the job has no credential. */
static int take_headers(struct arena *a, const struct smap *given, struct fetch_spec *s,
                        struct err *err)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < given->n; i++) {
        const char *name = given->items[i].key, *value = trim_value(a, given->items[i].value);
        r = value ? fetch_check_header(name, value, err) : -ENOMEM;
        if (r == 0 && (*value || strcasecmp(name, "Authorization") != 0))
            r = smap_set(a, &s->headers, name, value);
    }
    return r;
}

/* ---- the whole block ---- */

/* Returns the last part of the decoded path. */
static const char *base_name(struct arena *a, const char *url)
{
    const char *path = nonull(fetch_path_of(a, url));
    size_t n = strlen(path);
    while (n > 0 && path[n - 1] == '/')
        n--;
    size_t from = n;
    while (from > 0 && path[from - 1] != '/')
        from--;
    const char *name = arena_strndup(a, path + from, n - from);
    return isempty(name) || streq(name, ".") || streq(name, "..") ? "artifact" : name;
}

/* A URL without a path gives its file no name, so in Nomad the destination is the file. That cannot
 * be meant by a destination that is plainly a directory. */
static bool destination_is_file(const struct fetch_spec *s, const char *destination)
{
    const char *host = strstr(s->url, "://") + 3, *slash = strrchr(nonull(destination), '/');
    return s->mode == FETCH_ANY && !s->git && !fetch_is_s3(s) && !fetch_is_archive(s) &&
           isempty(s->file_name) && host[strcspn(host, "/?#")] != '/' && slash && slash[1] &&
           !list_has("local alloc secrets tmp data . ..", slash + 1);
}

static int take_mode(const char *mode, struct fetch_spec *s, struct err *err)
{
    if (isempty(mode) || streq(mode, "any"))
        s->mode = FETCH_ANY;
    else if (streq(mode, "file"))
        s->mode = FETCH_FILE;
    else if (streq(mode, "dir"))
        s->mode = FETCH_DIR;
    else
        return err_set(err, -EINVAL, "artifact mode \"%s\" must be any, file or dir", mode);
    return s->mode == FETCH_FILE && s->git
               ? err_set(err, -EINVAL, "artifact mode \"file\" does not fit a git repository")
               : 0;
}

int fetch_spec_of(struct arena *a, const struct artifact *art, struct fetch_spec *ret,
                  struct err *err)
{
    struct fetch_spec s = {.insecure = art->insecure, .tries = 3, .backoff = NSEC_SEC};
    struct smap ours = {0};
    if (isempty(art->source))
        return err_set(err, -EINVAL, "artifact has no source");
    int r = fetch_locate(a, art->source, &s, err);
    const char *region_of_host = s.s3.region;
    if (r == 0)
        r = split_query(a, &s, &ours);
    if (r == 0)
        r = take_mode(art->mode, &s, err);
    if (r == 0)
        r = take_options(a, &ours, &s, err);
    if (r == 0)
        r = take_options(a, &art->options, &s, err);
    if (r == 0)
        r = take_headers(a, &art->headers, &s, err);
    if (r == 0 && fetch_is_archive(&s) && !fetch_is_s3(&s))
        r = fetch_split_subdir(a, &s, err);
    if (r < 0)
        return r;
    if (region_of_host)
        s.s3.region = region_of_host;
    s.local = fetch_local_path(a, s.url);
    const char *name = base_name(a, s.url);
    if (isempty(s.archive) && !(fetch_is_s3(&s) && s3_key_is_prefix(s.s3.key)))
        s.archive = fetch_archive_of(name);
    if (isempty(s.archive))
        s.archive = "false";
    if (destination_is_file(&s, art->destination))
        s.mode = FETCH_FILE;
    if (isempty(s.file_name))
        s.file_name = name;
    if (strchr(s.file_name, '/') || streq(s.file_name, "..") || streq(s.file_name, "."))
        return err_set(err, -EINVAL, "artifact file name \"%s\" is not a plain name", s.file_name);
    if (fetch_is_s3(&s) && (r = s3_check_options(&s, err)) < 0)
        return r;
    *ret = s;
    return 0;
}

bool fetch_may_go_away(int error)
{
    return error == -EHOSTUNREACH || error == -ENOSPC || error == -ENOMEM;
}

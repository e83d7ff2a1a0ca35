// SPDX-License-Identifier: Apache-2.0
/* From what people write to a URL. Forms and short cuts are go-getter's, which Nomad uses. */
#include <errno.h>

#include "client/fetch/s3.h"

static const struct {
    const char *name, *advice;
} refused[] = {
    {"gcs", "Google Cloud Storage; use the object's https URL"},
    {"hg", "Mercurial"},
};

static int refuse(const char *source, struct str scheme, struct err *err)
{
    for (size_t i = 0; i < ARRAY_LEN(refused); i++)
        if (str_eqz(scheme, refused[i].name))
            return err_set(err, -EOPNOTSUPP, "not supported: artifact source \"%s::\" (%s)",
                           refused[i].name, refused[i].advice);
    return err_set(err, -EOPNOTSUPP,
                   "not supported: artifact source \"%.*s\" (http, https and file URLs are, and "
                   "git::https and s3::https)",
                   (int)strcspn(source, "?"), source);
}

/* "github.com/owner/name/rest" -> "https://github.com/owner/name.git//rest" */
static const char *expand_forge(struct arena *a, const char *source)
{
    static const char *const forges[] = {"github.com/", "gitlab.com/", "bitbucket.org/"};
    for (size_t i = 0; i < ARRAY_LEN(forges); i++) {
        if (!has_prefix(source, forges[i]))
            continue;
        const char *owner = source + strlen(forges[i]), *slash = strchr(owner, '/');
        size_t n = slash ? strcspn(slash + 1, "/?") : 0;
        if (n == 0)
            return NULL;
        const char *end = slash + 1 + n;
        const char *rest = end + strspn(end, "/");
        bool has_git = n > 4 && memcmp(end - 4, ".git", 4) == 0;
        return arena_printf(a, "https://%.*s%s%s%s", (int)(end - source), source,
                            has_git ? "" : ".git", rest > end ? "//" : "", rest);
    }
    return NULL;
}

/* "https://host/a.zip//b/c?x=1" -> "https://host/a.zip?x=1" and "b/c". */
static int split_subdir(struct arena *a, struct fetch_spec *s, bool has_directories,
                        struct err *err)
{
    const char *path = strstr(s->url, "://") + 3, *at = strstr(path, "//");
    size_t query = strcspn(path, "?");
    if (!at || at >= path + query)
        return 0;
    const char *url = arena_printf(a, "%.*s%s", (int)(at - s->url), s->url, path + query);
    const char *before = arena_strndup(a, path, (size_t)(at - path));
    const char *subdir = arena_strndup(a, at + 2, (size_t)(path + query - at - 2));
    if (!url || !before || !subdir)
        return -ENOMEM;
    if (!has_directories && !fetch_archive_of(before))
        return 0; /* a path that holds an empty part, nothing more */
    for (const char *p = subdir; *(p += strspn(p, "/"));) {
        size_t n = strcspn(p, "/");
        if (n == 2 && p[0] == '.' && p[1] == '.')
            return err_set(err, -EINVAL, "artifact source: \"//%s\" leads out of it", subdir);
        p += n;
    }
    s->url = url;
    s->subdir = subdir;
    return 0;
}

int fetch_split_subdir(struct arena *a, struct fetch_spec *s, struct err *err)
{
    /* In "host//app" and "host/a//app.zip", the archive comes after the slashes. */
    const char *path = fetch_path_of(a, s->url);
    if (!path)
        return -ENOMEM;
    return has_prefix(path, "//") || fetch_archive_of(path) ? 0 : split_subdir(a, s, true, err);
}

static int locate_s3(struct arena *a, const char *source, struct fetch_spec *s, struct err *err)
{
    int r = s3_source_url(a, source, &s->url, err);
    if (r == 0)
        r = split_subdir(a, s, true, err);
    return r < 0 ? r : s3_locate(a, s, err);
}

int fetch_locate(struct arena *a, const char *source, struct fetch_spec *s, struct err *err)
{
    if (s3_is_source(source))
        return locate_s3(a, source, s, err);
    const char *forge = expand_forge(a, source);
    const char *url = forge ? forge : source, *forced = strstr(url, "::");
    size_t scheme = strcspn(url, ":/");
    s->git = forge != NULL;
    if (forced && forced == url + scheme) {
        struct str name = str_n(url, scheme);
        s->git = str_eqz(name, "git");
        if (!s->git && !str_eqz(name, "http") && !str_eqz(name, "https") && !str_eqz(name, "file"))
            return refuse(source, name, err);
        url = forced + 2;
        forge = expand_forge(a, url);
        url = forge ? forge : url;
    }
    if (s->git && !has_prefix(url, "https://") && !has_prefix(url, "http://"))
        return err_set(err, -EOPNOTSUPP,
                       "not supported: artifact source \"%s\" (git repositories are read over "
                       "https)",
                       source);
    if (!has_prefix(url, "http://") && !has_prefix(url, "https://") && !has_prefix(url, "file:///"))
        return refuse(source, str_n(url, strcspn(url, ":")), err);
    s->url = url;
    return split_subdir(a, s, s->git, err);
}

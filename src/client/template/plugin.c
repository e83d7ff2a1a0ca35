// SPDX-License-Identifier: Apache-2.0
#include "client/template/plugin.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/name.h"
#include "base/text.h"
#include "model/json.h"
#include "model/provider.h"

#define VERSION_MAX 64

/* ---- requests ---- */

/* Variables by which tools are commonly told what to run, which files to use and where to connect.
 * No list can know every tool, so the operator can extend it, up to "*". */
static const char *const steering_variables[] = {
    "*CMD*,*COMMAND*,*EXEC*,*PROGRAM*,*PROCESS,*SCRIPT,*HELPER*,*PLUGIN*,*MODULE*,*PRELOAD*,*_BIN,"
    "*BINARY,*SHELL,*EDITOR,*PAGER,*ASKPASS,VISUAL,BROWSER,*OPTS,*OPTIONS,*FLAGS,*ARGS",
    "*PATH,*FILE,*FILES,*DIR,*DIRS,*DIRECTORY,*HOME,*ROOT,*CONF,*CONFIG*,*RC,*_LIB,*CREDENTIALS,"
    "TMP,TEMP",
    "*PROXY*,*ADDR,*ADDRESS,*URL*,*URI,*ENDPOINT*,*HOST,*SERVER,*SOCK,*SOCKET,*CERT,*CERTS,*_CA,"
    "*_CA_*,*VERIFY*,*INSECURE*",
    "SOPS_*,GIT_*,GPG*,GNUPG*,SSH_*,SSL*,CURL_*,SYSTEMD_*,DBUS_*,KRB5*,PASSWORD_STORE_*,LESS*,"
    "DOTNET_*,CORECLR_*,COMPLUS_*,GODEBUG,GEM_*,BUNDLE_*,DENO_*,BUN_*",
};

static char *copy_upper(struct arena *a, const char *text)
{
    char *copy = arena_strdup(a, nonull(text));
    for (char *p = copy; p && *p; p++)
        *p = (char)toupper((unsigned char)*p);
    return copy;
}

/* Ignores case, because tools also read names such as http_proxy. Returns 1, 0 or -ENOMEM. */
static int matches_any(const char *patterns, const char *name)
{
    cleanup_arena struct arena *a = arena_new(0);
    char *list = a ? copy_upper(a, patterns) : NULL, *upper = a ? copy_upper(a, name) : NULL, *rest;
    if (!list || !upper)
        return -ENOMEM;
    for (char *p = strtok_r(list, ", ", &rest); p; p = strtok_r(NULL, ", ", &rest))
        if (glob_matches(p, upper))
            return 1;
    return 0;
}

static int check_variable(const char *name, const struct smap *options, struct err *err)
{
    if (!provider_allows_env(name))
        return err_set(err, -EINVAL, "a job may not set the variable %s of its provider", name);
    int r = matches_any(smap_get(options, PLUGIN_ENV_ALLOWLIST), name);
    if (r != 0)
        return MIN(r, 0);
    r = matches_any(smap_get(options, PLUGIN_ENV_DENYLIST), name);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(steering_variables); i++)
        r = matches_any(steering_variables[i], name);
    return r <= 0 ? r
                  : err_set(err, -EINVAL,
                            "a job may not set the variable %s of its provider, which runs as "
                            "root; \"" PLUGIN_ENV_ALLOWLIST "\" in client.options allows it",
                            name);
}

int plugin_check_request(const struct secret_source *s, const struct smap *options, struct err *err)
{
    int r = 0;
    if (has_prefix(nonull(s->path), "-"))
        return err_set(err, -EINVAL, "the path of a secret must not begin with '-'");
    for (size_t i = 0; r == 0 && i < s->env.n; i++)
        r = check_variable(s->env.items[i].key, options, err);
    return r;
}

/* ---- files ---- */

static int check_owner(const char *part, struct err *err)
{
    struct stat st;
    if (stat(part, &st) < 0)
        return err_errno(err, -errno, "%s", part);
    bool shared = (st.st_mode & 022) && !(S_ISDIR(st.st_mode) && (st.st_mode & S_ISVTX));
    if (shared || (st.st_uid != 0 && st.st_uid != geteuid()))
        return err_set(err, -EPERM, "%s must belong to root, and nobody else may write there",
                       part);
    return 0;
}

/* Checks every component, because write access to a parent directory allows replacing the file. */
static int check_path_owners(const char *path, struct err *err)
{
    char part[PATH_MAX];
    size_t end = 1;
    int r;
    do {
        snprintf(part, sizeof(part), "%.*s", (int)end, path);
        r = check_owner(part, err);
        end += path[end] == '/';
        end += strcspn(path + end, "/");
    } while (r == 0 && strlen(part) < strlen(path));
    return r;
}

int plugin_find(struct arena *a, const char *dir, const char *name, const char **ret,
                struct err *err)
{
    char real[PATH_MAX];
    struct stat st;
    if (isempty(dir) || !provider_name_is_valid(name))
        return err_set(err, -ENOENT, "this node has no provider \"%s\"", nonull(name));
    const char *path = arena_printf(a, "%s/" PLUGIN_SECRETS "/%s", dir, name);
    if (!path)
        return -ENOMEM;
    if (!realpath(path, real) || stat(real, &st) < 0)
        return errno == ENOENT ? err_set(err, -ENOENT, "this node has no provider \"%s\"", name)
                               : err_errno(err, -errno, "%s", path);
    if (!S_ISREG(st.st_mode) || !(st.st_mode & 0111))
        return err_set(err, -EACCES, "%s is no program", path);
    int r = check_path_owners(path, err);
    if (r == 0)
        r = check_path_owners(real, err);
    if (r == 0)
        *ret = path;
    return r;
}

static int is_plugin_name(const struct dirent *e)
{
    return provider_name_is_valid(e->d_name) && provider_is_program(e->d_name);
}

static uint64_t hash_file_stat(const char *path, uint64_t before)
{
    struct stat st = {0};
    (void)stat(path, &st);
    const int64_t facts[] = {(int64_t)st.st_ino, st.st_size,         st.st_mode,
                             st.st_mtim.tv_sec,  st.st_mtim.tv_nsec, st.st_ctim.tv_sec,
                             st.st_ctim.tv_nsec};
    return hash_bytes(facts, sizeof(facts), hash_bytes(path, strlen(path), before));
}

int plugin_list(struct arena *a, const char *dir, struct strs *ret, uint64_t *ret_mark)
{
    char path[PATH_MAX];
    struct dirent **all = NULL;
    int r = 0;
    snprintf(path, sizeof(path), "%s/" PLUGIN_SECRETS, nonull(dir));
    int n = isempty(dir) ? 0 : scandir(path, &all, is_plugin_name, alphasort);
    *ret_mark = 0;
    for (int i = 0; i < n; i++) {
        snprintf(path, sizeof(path), "%s/" PLUGIN_SECRETS "/%s", dir, all[i]->d_name);
        *ret_mark = hash_file_stat(path, *ret_mark);
        const char *name = arena_strdup(a, all[i]->d_name);
        r = name && r == 0 ? strs_add(a, ret, name) : -ENOMEM;
        free(all[i]);
    }
    free(all);
    return n < 0 && errno != ENOENT ? -errno : r;
}

/* ---- responses ---- */

/* The parser's message is dropped, because it could quote a part of a secret. */
static int parse_response(struct arena *a, struct str json, struct val *ret, struct err *err)
{
    int r = a ? val_from_json(a, json, ret, NULL) : -ENOMEM;
    return r == 0 && ret->type == VAL_MAP ? 0
           : r == -ENOMEM                 ? r
                                          : err_set(err, -EBADMSG, "its answer is no JSON object");
}

int plugin_read_version(struct arena *a, struct str json, const char **ret, struct err *err)
{
    struct val all;
    int r = parse_response(a, json, &all, err);
    if (r < 0)
        return r;
    const struct val type = val_at(all, "type"), version = val_at(all, "version");
    if (type.type != VAL_STR || !str_eqz(type.s, "secrets"))
        return err_set(err, -EBADMSG, "its answer has no \"type\": \"secrets\"");
    if (version.type != VAL_STR || !version.s.n || version.s.n > VERSION_MAX ||
        strspn(version.s.p, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.+-~") !=
            version.s.n)
        return err_set(err, -EBADMSG, "its answer has no version");
    *ret = version.s.p;
    return 0;
}

static int set_plugin_error(struct str text, struct err *err)
{
    cleanup_buf struct buf b = {0};
    utf8_add_clean(&b, text);
    for (size_t i = 0; i < b.n; i++)
        if ((unsigned char)b.p[i] < ' ')
            b.p[i] = ' ';
    return err_set(err, -EIO, "%s", b.n ? b.p : "it has failed");
}

int plugin_read_secret(struct str json, struct buf *ret, struct err *err)
{
    struct val all;
    cleanup_arena struct arena *a = arena_new(0);
    int r = parse_response(a, json, &all, err);
    if (r < 0)
        return r;
    const struct val error = val_at(all, "error"), result = val_at(all, "result");
    if (error.type == VAL_STR)
        return set_plugin_error(error.s, err);
    if (result.type != VAL_MAP)
        return err_set(err, -EBADMSG, "its answer has no \"result\"");
    struct json_writer w = json_writer(ret, 0);
    jw_obj_begin(&w);
    jw_key(&w, "Items");
    jw_val(&w, result);
    jw_obj_end(&w);
    return ret->failed ? -ENOMEM : 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "drivers/unveil.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <sys/stat.h>

#include "drivers/command.h"
#include "systemd/volume_open.h"

enum { ENTRIES_MAX = 256 };

struct entry {
    const char *text, *path;
    bool reads, writes, creates;
    bool is_agents;
};

static int parse_entry(const char *text, struct entry *ret, struct err *err)
{
    const size_t n = strspn(text, "rwxc");
    if (n == 0 || text[n] != ':' || !text[n + 1])
        return err_set(err, -EINVAL,
                       "unveil \"%.200s\" is not of the form \"MODES:/path\", with modes from "
                       "\"rwxc\"",
                       text);
    *ret = (struct entry){text, text + n + 1, memchr(text, 'r', n) != NULL,
                          memchr(text, 'w', n) != NULL, memchr(text, 'c', n) != NULL};
    return 0;
}

int unveil_check_syntax(const struct strs *entries, struct err *err)
{
    struct entry e;
    if (entries->n > ENTRIES_MAX)
        return err_set(err, -EINVAL, "unveil has too many paths (the limit is %d)", ENTRIES_MAX);
    for (size_t i = 0; i < entries->n; i++)
        if (!strstr(entries->items[i], "${") && !text_awaits_value(entries->items[i]) &&
            parse_entry(entries->items[i], &e, err) < 0)
            return -EINVAL;
    return 0;
}

/* A mount that allowed more than the operator has written is refused, unless any task could ask for
 * it anyway. */
static int check_enforceable(const struct unveil_rules *rules, const struct entry *e,
                             bool is_directory, struct err *err)
{
    if (rules->by_task || (e->reads && (e->writes ? e->creates || !is_directory : !e->creates)))
        return 0;
    return err_set(err, -EINVAL,
                   "not supported: the modes of \"%.200s\"; a path is read-only (r, rx) or fully "
                   "writable (rwc, or rw for a file)",
                   e->text);
}

int unveil_check_rules(const struct unveil_rules *rules, struct err *err)
{
    for (size_t i = 0; i < rules->paths.n; i++) {
        struct entry e = {0};
        if (parse_entry(rules->paths.items[i], &e, err) < 0 ||
            check_enforceable(rules, &e, false, err) < 0)
            return -EINVAL;
        if (*e.path != '/')
            return err_set(err, -EINVAL, "\"%.200s\" has no absolute path", e.text);
    }
    return 0;
}

/* ---- paths ---- */

static bool is_within_any(const char *path, const char *const *dirs)
{
    while (*dirs && !path_is_within(path, *dirs))
        dirs++;
    return *dirs;
}

/* Returns whether every sandbox has the path, or its own version of it. */
static bool is_in_sandbox(const struct entry *e)
{
    static const char *const own[] = {"/local",      "/alloc",      "/secrets",     "/proc",
                                      "/sys",        "/dev/null",   "/dev/zero",    "/dev/full",
                                      "/dev/random", "/dev/tty",    "/dev/urandom", "/dev/fd",
                                      "/dev/stdin",  "/dev/stdout", "/dev/stderr",  "/dev/pts",
                                      "/dev/ptmx",   "/dev/shm",    "/dev/mqueue",  NULL};
    return is_within_any(e->path, own) || list_has("/tmp, /dev", e->path) ||
           (exec_is_host_path(e->path) && !e->writes && !e->creates);
}

static bool overlaps(const char *path, const char *dir)
{
    char real[PATH_MAX];
    if (!isempty(dir) && path_resolve(dir, 0, real) == 0)
        dir = real;
    return !isempty(dir) && (path_is_within(path, dir) || path_is_within(dir, path));
}

/* The tasks of other allocations may have the same user. */
static bool is_reserved(const struct driver_host *h, const struct driver_task *t, const char *path,
                        struct arena *a)
{
    static const char *const of_kernel[] = {"/proc", "/sys", "/dev", NULL};
    char *allocations = arena_strdup(a, t->alloc_dir);
    return !allocations || overlaps(path, dirname(dirname(allocations))) ||
           overlaps(path, h->state_dir) || overlaps(path, h->run_dir) ||
           is_within_any(path, of_kernel) || exec_overlaps_secrets(path);
}

/* The launcher has privileges, so the directories above the mount would not stop the task. */
static bool may_reach(uid_t user, char *path)
{
    bool is_open = true;
    for (char *slash = path; is_open && (slash = strchr(slash + 1, '/'));) {
        struct stat st;
        *slash = '\0';
        is_open =
            stat(path, &st) == 0 && st.st_mode & (st.st_uid == user && user ? S_IXUSR : S_IXOTH);
        *slash = '/';
    }
    return is_open;
}

static int make_bind(const struct driver_host *h, const struct driver_task *t,
                     const struct entry *e, struct arena *a, struct launch_bind *ret,
                     struct err *err)
{
    const char *kind = e->writes || e->creates
                           ? LAUNCH_MOUNT_VOLUME
                           : arena_printf(a, LAUNCH_MOUNT_VOLUME "%c", LAUNCH_VOLUME_READ);
    char real[PATH_MAX];
    struct stat st;
    const int r = path_resolve(e->path, 0, real);
    if (r < 0 || stat(real, &st) < 0)
        return err_errno(err, r < 0 ? r : -errno, "unveil \"%.200s\"", e->text);
    if (is_reserved(h, t, real, a))
        return err_set(err, -EPERM,
                       "unveil \"%.200s\" is not allowed: the path overlaps the agent's "
                       "directories, the host's secrets, /dev, /proc or /sys",
                       e->text);
    if (!may_reach(t->uid, real))
        return err_set(err, -EACCES,
                       "unveil \"%.200s\": a directory above it is neither the user's own nor open "
                       "to all users",
                       e->text);
    if (e->is_agents && check_enforceable(h->own.settings, e, S_ISDIR(st.st_mode), err) < 0)
        return -EINVAL;
    /* No link is followed any more, because a task may have replaced a directory meanwhile. */
    *ret =
        (struct launch_bind){kind, arena_printf(a, VOLUME_NOFOLLOW_MARK "%s", real + 1), e->path};
    return kind && ret->source ? 0 : -ENOMEM;
}

/* ---- all entries ---- */

/* Modes add up, so a read-only entry below a writable one has no effect. */
static bool is_covered(const struct entry *e, const struct entry *others, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (path_is_within(e->path, others[i].path) &&
            (others[i].writes || others[i].creates || !(e->writes || e->creates)))
            return true;
    return false;
}

/* A directory is mounted before the paths in it. Of equal paths, the agent's comes first. */
static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    return strcmp(x->path, y->path) ?: y->is_agents - x->is_agents;
}

int unveil_make_binds(const struct driver_host *h, const struct driver_task *t,
                      const struct strs *of_task, struct arena *a, struct exec_call *call,
                      struct err *err)
{
    const struct unveil_rules *rules = h->own.settings;
    const size_t n = rules->paths.n + of_task->n;
    struct entry *all = arena_array(a, struct entry, n + 1);
    struct launch_bind *binds = arena_array(a, struct launch_bind, n + 1);
    if (!all || !binds)
        return -ENOMEM;
    for (size_t i = 0; i < n; i++) {
        const bool is_agents = i < rules->paths.n;
        if (parse_entry(is_agents ? rules->paths.items[i] : of_task->items[i - rules->paths.n],
                        &all[i], err) < 0)
            return -EINVAL;
        all[i].is_agents = is_agents;
        if (!(all[i].path = path_clean(a, all[i].path)))
            return -ENOMEM;
    }
    qsort(all, n, sizeof(*all), compare_entries);
    call->binds = binds;
    for (size_t i = 0; i < n; i++) {
        const struct entry *e = &all[i];
        if (is_in_sandbox(e) || is_covered(e, all, i))
            continue;
        if (!e->is_agents && !rules->by_task)
            return err_set(err, -EPERM,
                           "unveil \"%.200s\" is not allowed on this node (unveil_paths or "
                           "unveil_by_task in the agent's configuration of the driver)",
                           e->text);
        const int r = make_bind(h, t, e, a, &binds[call->n_binds], err);
        if (r < 0)
            return r;
        call->n_binds++;
    }
    return 0;
}

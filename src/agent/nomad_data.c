// SPDX-License-Identifier: Apache-2.0
#include "agent/nomad_data.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "agent/config_parts.h"
#include "base/dir.h"
#include "base/read.h"

enum { PROC_FILE_MAX = 4 << 20, STATE_DB_MAX = 1 << 30 };

static bool exists_in(struct arena *a, const char *dir, const char *name)
{
    const char *path = arena_printf(a, "%s/%s", dir, name);
    return path && access(path, F_OK) == 0;
}

/* A directory with our manifest is ours, even if Nomad's files have stayed beside it. */
static int check_server(struct arena *a, const struct agent_config *c, struct err *err)
{
    static const char *const signs[] = {"raft/raft.db", "raft/wal", "raft/peers.info"};
    const char *dir = nonull(config_server_dir(a, c));
    for (size_t i = 0; i < ARRAY_LEN(signs) && !exists_in(a, dir, "raft/MANIFEST"); i++)
        if (exists_in(a, dir, signs[i]))
            return err_set(err, -EEXIST,
                           "%s has the data of a HashiCorp Nomad server (%s), which this program "
                           "cannot read. Starting would create an empty cluster, whose clients "
                           "would stop their tasks. Reinstall Nomad, or follow " MIGRATION_GUIDE
                           ". If those data are no longer needed, move the directory away",
                           dir, signs[i]);
    return 0;
}

/* --- tasks --- */

/* Collects the IDs of the allocation directories that Nomad's database names and that have no
 * record of ours. The database keeps IDs as text. If it cannot be read, all directories count. */
static int list_foreign_allocs(struct arena *a, const struct agent_config *c, int database,
                               struct strs *ret)
{
    const char *records = arena_printf(a, "%s/allocs", nonull(config_client_dir(a, c)));
    cleanup_dir DIR *dir = opendir(nonull(config_alloc_dir(a, c)));
    cleanup_buf struct buf state = {0};
    bool has_tried = false, is_read = false;
    struct uuid id;
    for (const struct dirent *e; (e = dir_next(dir));) {
        if (uuid_parse(str_of(e->d_name), &id) < 0 || exists_in(a, nonull(records), e->d_name))
            continue;
        is_read = has_tried ? is_read : read_all(database, STATE_DB_MAX, &state) == 0;
        has_tried = true;
        if (is_read && !memmem(nonull(state.p), state.n, e->d_name, UUID_TEXT_LEN))
            continue;
        const char *copy = arena_strdup(a, e->d_name);
        if (!copy || strs_add(a, ret, copy) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* A task that has overwritten its environment still has its cgroup, its container's mount of
 * /alloc, or an executor whose arguments name a log file in the allocation's directory. */
static const struct {
    const char *file, *before, *after;
    const char *required; /* If it is not NULL, the file must have this text too. */
} traces[] = {
    {"cgroup", "/", "."},
    {"environ", "NOMAD_ALLOC_ID=", ""},
    {"mountinfo", "/", "/alloc /alloc "},
    {"cmdline", "/", "/", "/executor.out\""},
};

/* Returns the allocation of the process whose directory in /proc is `name`, or NULL. */
static const char *find_alloc_of_process(DIR *proc, const char *name, struct strs ids)
{
    char text[PATH_MAX];
    for (size_t i = 0; i < ARRAY_LEN(traces); i++) {
        snprintf(text, sizeof(text), "%s/%s", name, traces[i].file);
        cleanup_fd int fd = openat(dirfd(proc), text, O_RDONLY | O_CLOEXEC);
        cleanup_buf struct buf content = {0};
        if (fd >= 0)
            (void)read_all(fd, PROC_FILE_MAX, &content);
        const char *required = traces[i].required;
        if (required && !memmem(nonull(content.p), content.n, required, strlen(required)))
            continue;
        for (size_t k = 0; content.n && k < ids.n; k++) {
            snprintf(text, sizeof(text), "%s%s%s", traces[i].before, ids.items[k], traces[i].after);
            if (memmem(content.p, content.n, text, strlen(text)))
                return ids.items[k];
        }
    }
    return NULL;
}

static int check_tasks(struct arena *a, const struct agent_config *c, struct err *err)
{
    const char *path = arena_printf(a, "%s/state.db", nonull(config_client_dir(a, c)));
    cleanup_fd int database = open(nonull(path), O_RDONLY | O_CLOEXEC);
    struct strs ids = {0};
    int64_t pid;
    if (database < 0)
        return 0;
    if (flock(database, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK)
        return err_set(err, -EEXIST,
                       "a HashiCorp Nomad agent is running on %s. Drain its node and stop it "
                       "first; see " MIGRATION_GUIDE,
                       path);
    if (list_foreign_allocs(a, c, database, &ids) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    cleanup_dir DIR *proc = ids.n ? opendir("/proc") : NULL;
    for (const struct dirent *e; (e = dir_next(proc));) {
        const char *id = parse_i64(str_of(e->d_name), &pid) == 0
                             ? find_alloc_of_process(proc, e->d_name, ids)
                             : NULL;
        if (id)
            return err_set(
                err, -EEXIST,
                "HashiCorp Nomad still runs tasks on this machine, such as process %s of "
                "allocation %.8s. This program cannot adopt them, and would start second "
                "copies. Reinstall Nomad and drain the node, or end those tasks, as a "
                "reboot does; see " MIGRATION_GUIDE,
                e->d_name, id);
    }
    return 0;
}

/* --- the directories to examine --- */

typedef int (*check_fn)(struct arena *a, const struct agent_config *c, struct err *err);

/* These include the copies that package managers save, such as nomad.hcl.dpkg-old, and preinst's.
 */
#define CONFIG_FILES "{/etc,/var/backups/nomad-config.*}/nomad.d/*.{hcl,json}*"
#define PACKAGED_DATA "/var/lib/nomad"
#define HASHICORP_DATA "/opt/nomad/data"

/* The other directories may come from the same file, or from the files that the agent has read. */
static int check_data_dir(struct arena *a, const struct agent_config *c,
                          const struct agent_config *named, check_fn check, struct err *err)
{
    struct agent_config combined = *c;
    combined.data_dir = named->data_dir;
    const int r = check(a, named, err);
    return r < 0 ? r : check(a, &combined, err);
}

/* The package's nomad.hcl may have replaced Nomad's, or override a file that is read before it. An
 * agent on the package's directory therefore examines every directory that any file names, and that
 * of Nomad's unedited nomad.hcl, which leaves no copy. */
static int check_directories(struct arena *a, const struct agent_config *c, check_fn check,
                             struct err *err)
{
    glob_t files = {0};
    int r = check(a, c, err);
    if (r < 0 || !streq(c->data_dir, PACKAGED_DATA))
        return r;
    r = check_data_dir(a, c, &(struct agent_config){.data_dir = HASHICORP_DATA}, check, err);
    (void)glob(CONFIG_FILES, GLOB_BRACE, NULL, &files);
    for (size_t i = 0; r == 0 && i < files.gl_pathc; i++) {
        struct agent_config *named = agent_config_new(a);
        const char *path = arena_strdup(a, files.gl_pathv[i]);
        if (!named || !path) {
            r = err_set(err, -ENOMEM, "out of memory");
            break;
        }
        /* The settings before an unknown one are still useful. */
        (void)agent_config_read(a, named, path, &(struct err){0});
        if (!isempty(named->data_dir))
            r = check_data_dir(a, c, named, check, err);
    }
    globfree(&files);
    return r;
}

/* A server that has its own log starts no empty cluster. */
int nomad_data_check_server(struct arena *a, const struct agent_config *c, struct err *err)
{
    return exists_in(a, nonull(config_server_dir(a, c)), "raft/MANIFEST")
               ? 0
               : check_directories(a, c, check_server, err);
}

int nomad_data_check_tasks(struct arena *a, const struct agent_config *c, struct err *err)
{
    return check_directories(a, c, check_tasks, err);
}

int nomad_data_check(struct arena *a, const struct agent_config *c, struct err *err)
{
    const int r = c->server.enabled ? nomad_data_check_server(a, c, err) : 0;
    return r == 0 && c->client.enabled ? nomad_data_check_tasks(a, c, err) : r;
}

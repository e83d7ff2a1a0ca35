// SPDX-License-Identifier: Apache-2.0
/* Writes the files of `nomad setup`, or shows them in a dry run. */
#include <errno.h>
#include <libgen.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/write.h"
#include "cli/setup/setup.h"

int setup_memory_file(struct cli *c, const char *text, const char **ret)
{
    cleanup_fd int fd = memfd_create("setup", MFD_CLOEXEC);
    const int r = fd < 0 ? -errno : write_all(fd, str_of(text));
    if (r < 0)
        return err_errno(&c->err, r, "cannot create a file in memory");
    *ret = arena_printf(c->arena, "/proc/self/fd/%d", take_fd(&fd));
    return 0;
}

const char *setup_backup_path(struct cli *c, const char *path)
{
    for (unsigned i = 1;; i++) {
        const char *backup = arena_printf(c->arena, "%s.old-%u", path, i);
        if (access(backup, F_OK) < 0)
            return backup;
    }
}

/* Files that this command generated, and that nothing needs any more, are not worth a backup. */
static bool needs_backup(const struct setup *s, const char *path, struct str old)
{
    if (streq(path, SETUP_CONFIG))
        return !str_eqz(old, setup_plan_render(s->cli->arena, &s->old_plan));
    return has_prefix(path, SETUP_CREDENTIALS_DIR) ||
           (has_prefix(path, SETUP_TLS_DIR) && !s->is_enrolled);
}

int setup_write_file(struct setup *s, const char *path, const char *text)
{
    struct cli *c = s->cli;
    const char *dir = dirname(arena_strdup(c->arena, path));
    struct str old;
    const bool exists = read_bytes(c, path, &old) == 0;
    if (exists && str_eqz(old, text))
        return 0;
    s->changed = true;
    if (s->dry_run) {
        setup_say(s, "Would %s %s", exists ? "replace" : "write", path);
        return 0;
    }
    int r = mkdir_parents(dir, streq(dir, SETUP_TLS_DIR) ? 0755 : 0700);
    if (r == 0 && exists && needs_backup(s, path, old)) {
        const char *backup = setup_backup_path(c, path);
        if ((r = write_file_durable(dir, backup, old)) == 0)
            setup_say(s, "The previous %s is kept as %s.", path, backup);
    }
    if (r == 0)
        r = write_file_durable(dir, path, str_of(text));
    if (r == 0 && streq(path, SETUP_CA) && chmod(path, 0644) < 0)
        r = -errno;
    return r < 0 ? err_errno(&c->err, r, "cannot write %s", path) : 0;
}

bool setup_plan_has_changed(const struct setup *s)
{
    struct arena *a = s->cli->arena;
    return !s->is_enrolled ||
           !streq(setup_plan_render(a, &s->old_plan), setup_plan_render(a, &s->plan));
}

static int write_config(struct setup *s)
{
    struct setup_plan plan = s->plan;
    if (s->dry_run && plan.server)
        plan.gossip_key = "(the gossip key)";
    const char *text = setup_plan_render(s->cli->arena, &plan);
    const int r = setup_write_file(s, SETUP_CONFIG, text);
    if (s->dry_run)
        setup_say(s, "\n%s", text);
    return r;
}

/* A machine that was a server of another cluster must not present that cluster's token here. */
static int set_credentials_aside(struct setup *s)
{
    const char *backup = setup_backup_path(s->cli, SETUP_CREDENTIALS_DIR);
    if (access(SETUP_CREDENTIALS_DIR, F_OK) < 0)
        return 0;
    setup_say(s, "%s the credentials of an earlier cluster to %s",
              s->dry_run ? "Would move" : "Moving", backup);
    return s->dry_run || rename(SETUP_CREDENTIALS_DIR, backup) == 0
               ? 0
               : err_errno(&s->cli->err, -errno, "cannot create %s", backup);
}

int setup_install(struct setup *s, const struct setup_files *files)
{
    struct arena *a = s->cli->arena;
    const struct skv all[] = {
        {SETUP_CA, files->ca},
        {SETUP_KEY, files->key},
        {SETUP_CERTIFICATE, files->certificate},
        {SETUP_MANAGEMENT_TOKEN, files->management_token},
        {SETUP_RECOVERY_KEY, files->recovery_key},
        {arena_printf(a, "%s/intro_token.jwt", s->client_dir),
         s->plan.no_client ? NULL : files->intro_token},
    };
    const bool is_joining = !s->is_enrolled && s->plan.servers.n && !streq(s->old_ca, files->ca);
    int r = setup_stop_agent(s) || (is_joining && set_credentials_aside(s));
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(all); i++)
        if (all[i].value)
            r = setup_write_file(
                s, all[i].key,
                arena_printf(a, "%s%s", all[i].value, has_suffix(all[i].value, "\n") ? "" : "\n"));
    /* The stored keyring would take precedence over the gossip key in the configuration. */
    if (r == 0 && files->certificate && s->plan.server && !s->dry_run)
        (void)unlink(arena_printf(a, "%s/serf.keyring", s->server_dir));
    if (r == 0 && setup_plan_has_changed(s))
        r = write_config(s);
    if (r == 0 && !s->dry_run && unlink(SETUP_STAGING_CONFIG) < 0 && errno != ENOENT)
        r = err_errno(&s->cli->err, -errno, "cannot remove " SETUP_STAGING_CONFIG);
    return r;
}

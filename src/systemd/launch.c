// SPDX-License-Identifier: Apache-2.0
#include "systemd/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "base/write.h"

static uint32_t add_list(struct buf *b, const char *const *v)
{
    uint32_t n = 0;
    for (; v && *v; v++, n++)
        buf_add(b, *v, strlen(*v) + 1);
    return n;
}

static void add_text(struct buf *b, const char *z)
{
    buf_add(b, nonull(z), strlen(nonull(z)) + 1);
}

static void add_binds(struct buf *b, const struct launch_bind *binds, size_t n,
                      struct launch_header *h)
{
    h->n_mounts = (uint32_t)n;
    for (size_t i = 0; i < n; i++) {
        add_text(b, binds[i].kind);
        add_text(b, binds[i].source);
        add_text(b, binds[i].target);
    }
}

static void add_sandbox(struct buf *b, const struct launch *l, struct launch_header *h)
{
    const struct launch_sandbox *s = l->sandbox;
    if (l->session)
        h->flags |= LAUNCH_FLAG_SESSION | (l->terminal ? LAUNCH_FLAG_TERMINAL : 0) |
                    (l->raw_terminal ? LAUNCH_FLAG_RAW_TERMINAL : 0);
    if (s)
        h->caps = s->caps;
    if (s && l->session)
        h->flags |= LAUNCH_FLAG_JOIN;
    add_text(b, s ? s->root : NULL);
    if (!s && l->n_host_binds) {
        h->flags |= LAUNCH_FLAG_HOST_VIEW;
        add_binds(b, l->host_binds, l->n_host_binds, h);
    }
    if (!s || l->session)
        return;
    h->flags |= LAUNCH_FLAG_SANDBOX | (s->host_pids ? 0 : LAUNCH_FLAG_OWN_PIDS) |
                (s->host_ipc ? 0 : LAUNCH_FLAG_OWN_IPC);
    add_binds(b, s->binds, s->n_binds, h);
}

/* The kernel would refuse the command without saying which text is too long. */
static int check_lengths(const struct launch *l, struct err *err)
{
    const size_t max = 32 * (size_t)getpagesize();
    for (size_t i = 0; l->argv[i]; i++)
        if (strlen(l->argv[i]) >= max)
            return err_set(err, -E2BIG, "argument %zu is too large (the kernel's limit is %zu KiB)",
                           i, max >> 10);
    for (const char *const *e = l->env; e && *e; e++)
        if (strlen(*e) >= max)
            return err_set(err, -E2BIG,
                           "environment variable %.*s is too large (the kernel's limit is %zu KiB)",
                           (int)MIN(strcspn(*e, "="), (size_t)200), *e, max >> 10);
    return 0;
}

int launch_encode(const struct launch *l, struct buf *b, struct err *err)
{
    if (!l->argv || !l->argv[0])
        return err_set(err, -EINVAL, "command: nothing to run");
    if (check_lengths(l, err) < 0)
        return -E2BIG;
    struct launch_header h = {.magic = LAUNCH_MAGIC, .flags = LAUNCH_FLAG_RESET_SIGNALS};
    h.flags |= l->more_files ? LAUNCH_FLAG_MORE_FILES : 0;
    h.flags |= l->keep_projects ? LAUNCH_FLAG_KEEP_PROJECTS : 0;
    h.flags |= l->keep_input ? LAUNCH_FLAG_KEEP_INPUT : 0;
    h.flags |= l->has_sockets ? LAUNCH_FLAG_SOCKETS : 0;
    size_t start = b->n;
    buf_add(b, &h, sizeof(h));
    add_text(b, l->cwd);
    add_text(b, l->path);
    add_sandbox(b, l, &h);
    h.argc = add_list(b, l->argv);
    h.envc = add_list(b, l->env);
    size_t size = b->n - start - sizeof(h);
    if (b->failed)
        return err_errno(err, -ENOMEM, "command");
    if (size > LAUNCH_MAX_SIZE)
        return err_set(err, -E2BIG, "command: arguments and environment exceed 64 MiB");
    h.size = (uint32_t)size;
    memcpy(b->p + start, &h, sizeof(h));
    return 0;
}

int launch_seal(struct str bytes, struct err *err, int *ret_fd)
{
    cleanup_fd int fd = memfd_create("nomad-task", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return err_errno(err, -errno, "command: memfd");
    int r = write_all(fd, bytes);
    if (r < 0)
        return err_errno(err, r, "command: memfd");
    const int seals = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL;
    if (fcntl(fd, F_ADD_SEALS, seals) < 0 || lseek(fd, 0, SEEK_SET) < 0)
        return err_errno(err, -errno, "command: memfd");
    *ret_fd = take_fd(&fd);
    return 0;
}

int launch_memfd(const struct launch *l, struct err *err, int *ret_fd)
{
    cleanup_buf struct buf b = {0};
    int r = launch_encode(l, &b, err);
    return r < 0 ? r : launch_seal(buf_str(&b), err, ret_fd);
}

void launch_lend(const struct launch_sandbox *s, struct unit_spec *spec)
{
    uint64_t caps = s->caps | LAUNCH_LENT_CAPS;
    for (size_t i = 0; i < s->n_binds; i++) {
        caps |= strchr(s->binds[i].kind, LAUNCH_MOUNT_OWNER) ? LAUNCH_OWNER_CAPS : 0;
        caps |= *s->binds[i].kind == *LAUNCH_MOUNT_NODE ? LAUNCH_NODE_CAPS : 0;
    }
    spec->notify = "main";
    spec->sandbox.no_new_privileges = true;
    spec->sandbox.set_cap_bounding = true;
    spec->sandbox.cap_bounding = spec->sandbox.cap_ambient = caps;
}

const char *launch_status_text(int status)
{
    switch (status) {
    case LAUNCH_EXIT_SANDBOX:
        return "the task's file system could not be set up";
    case LAUNCH_EXIT_BAD_INPUT:
        return "the launcher could not read the command";
    case LAUNCH_EXIT_CHDIR:
        return "the task's directory (work_dir) is not there or is closed to its user";
    case LAUNCH_EXIT_NOT_FOUND:
        return "command, or the interpreter it names, not found in the task's PATH or file system";
    case LAUNCH_EXIT_EXEC:
        return "the command could not be executed; a script begins with #! and its interpreter";
    case LAUNCH_EXIT_DRIVER:
        return "the task could not be started";
    default:
        return NULL;
    }
}

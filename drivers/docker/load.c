// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/load.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/plain_file.h"
#include "drivers/docker/archive_filter.h"
#include "drivers/docker/sibling.h"

static int open_archive(const struct docker_pull *o, struct err *err)
{
    /* No link may lead out of the directory, which the task can write. */
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS};
    cleanup_fd int dir = open(o->dir, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const bool is_on_host = o->is_native && *o->load == '/';
    cleanup_fd int fd = is_on_host ? open(o->load, O_PATH | O_CLOEXEC)
                                   : (int)syscall(SYS_openat2, dir, o->load, &how, sizeof(how));
    if (fd < 0 && errno == EXDEV)
        return err_set(err, -EXDEV, "load: %s is not below the task's local directory", o->load);
    if (fd < 0 && errno == ENOENT && !is_on_host)
        return err_set(err, -ENOENT,
                       "load: there is no /local/%s; an artifact stays an archive only with "
                       "options { archive = false }",
                       o->load);
    struct stat st = {0};
    cleanup_fd int file = fd < 0 ? -errno : plain_file_open(fd, &st);
    if (file == -EINVAL)
        return err_set(err, file, "load: %s is not a regular file", o->load);
    if (file < 0)
        return err_errno(err, file, "load: %s", o->load);
    if (st.st_size > IMAGE_ARCHIVE_MAX)
        return err_set(err, -EINVAL, "load: %s is larger than 100 GB", o->load);
    return take_fd(&file);
}

static int start_filter(int file, const char *owner, struct load_source *ret, struct err *err)
{
    char program[PATH_MAX];
    int ends[2];
    sibling_find_program(IMAGE_FILTER_PROGRAM, program);
    cleanup_fd int message = memfd_create("message", MFD_CLOEXEC);
    if (message < 0 || pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, -errno, "%s", program);
    cleanup_fd int from = ends[0], to = ends[1];
    const pid_t pid = fork();
    if (pid == 0) {
        if (dup2(file, STDIN_FILENO) >= 0 && dup2(to, STDOUT_FILENO) >= 0 &&
            dup2(message, STDERR_FILENO) >= 0)
            execl(program, IMAGE_FILTER_PROGRAM, owner, NULL);
        _exit(EXIT_FAILURE);
    }
    if (pid < 0)
        return err_errno(err, -errno, "%s", program);
    *ret = (struct load_source){take_fd(&from), pid, take_fd(&message)};
    return 0;
}

int load_source_open(const struct docker_pull *o, struct load_source *ret, struct err *err)
{
    cleanup_fd int file = open_archive(o, err);
    if (file < 0)
        return file;
    if (o->is_shared_node)
        return start_filter(file, o->owner, ret, err);
    *ret = (struct load_source){.fd = take_fd(&file), .message = -1};
    return 0;
}

int load_source_close(struct load_source *s, int result, struct err *err)
{
    char text[400] = "";
    int status = 0;
    cleanup_fd int message = s->message;
    if (s->filter) { /* The pipe ends only when the filter exits, which keeps its own status. */
        (void)kill(s->filter, SIGKILL);
        (void)waitpid(s->filter, &status, 0);
    }
    close(s->fd);
    if (!WIFEXITED(status) || WEXITSTATUS(status) == 0)
        return result;
    return err_set(
        err, -EINVAL, "load: %s",
        pread(message, text, sizeof(text) - 1, 0) > 0 ? text : "cannot run " IMAGE_FILTER_PROGRAM);
}

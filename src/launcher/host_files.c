// SPDX-License-Identifier: Apache-2.0
/* Keeps a task from modifying the host's files through references that it inherits. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "base/mount_api.h"

#define SELF "/proc/self/exe"

/* A task can have the launcher execute itself, and then open it as /proc/PID/exe. That path refers
 * to the mount that the program was started from (compare runc's CVE-2019-5736). */
void host_files_seal_program(char **argv)
{
    struct statvfs fs;
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_RDONLY};
    if (statvfs(SELF, &fs) == 0 && fs.f_flag & ST_RDONLY)
        return;
    int program = open_tree(AT_FDCWD, SELF, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    if (program >= 0 && mount_setattr(program, "", AT_EMPTY_PATH, &attr, sizeof(attr)) == 0 &&
        lseek(0, 0, SEEK_SET) == 0)
        syscall(SYS_execveat, program, "", argv, environ, AT_EMPTY_PATH);
    fail(LAUNCH_EXIT_SANDBOX, "mounting the launcher read-only", "", errno);
}

void host_files_reopen_null(void)
{
    struct stat st;
    for (int fd = 1; fd <= 2; fd++) {
        if (fstat(fd, &st) < 0 || !S_ISCHR(st.st_mode))
            continue;
        int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
        if (null < 0 || dup2(null, fd) < 0)
            fail(LAUNCH_EXIT_SANDBOX, "opening", "/dev/null", errno);
        close(null);
    }
}

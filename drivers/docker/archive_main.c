// SPDX-License-Identifier: Apache-2.0
/* nomad-docker-archive NAMESPACE runs archive_filter.h from its standard input to its standard
 * output. It gives up root's privileges first, because the archive is a tenant's. */
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "drivers/docker/archive_filter.h"

enum { NOBODY = 65534 };

int main(int argc, char **argv)
{
    struct err err = {0};
    if (argc != 2) {
        fprintf(stderr, "usage: " IMAGE_FILTER_PROGRAM " NAMESPACE <archive >archive\n");
        return 2;
    }
    if (geteuid() == 0 && (setgroups(0, NULL) < 0 || setgid(NOBODY) < 0 || setuid(NOBODY) < 0)) {
        perror("cannot change the user");
        return 1;
    }
    (void)signal(SIGPIPE, SIG_DFL); /* The engine has stopped reading, and reports the reason. */
    const int r = archive_filter_run(STDIN_FILENO, STDOUT_FILENO, argv[1], IMAGE_ARCHIVE_MAX, &err);
    if (r < 0)
        fprintf(stderr, "%s", *err.text ? err.text : strerror(-r));
    return r < 0;
}

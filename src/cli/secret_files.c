// SPDX-License-Identifier: Apache-2.0
/* Reads and protects the files in which the CLI keeps secrets. */
#include <errno.h>
#include <sys/stat.h>

#include "cli/internal.h"

const char *read_first_line(struct cli *c, const char *path)
{
    struct str text;
    return read_text(c, path, &text) < 0 ? NULL
                                         : arena_strndup(c->arena, text.p, strcspn(text.p, "\r\n"));
}

int protect_output_file(struct cli *c)
{
    struct stat to;
    if (fstat(STDOUT_FILENO, &to) == 0 && S_ISREG(to.st_mode) && to.st_mode & 077 &&
        fchmod(STDOUT_FILENO, 0600) < 0)
        return err_errno(&c->err, -errno,
                         "others may read the file that the secret would be written to");
    return 0;
}

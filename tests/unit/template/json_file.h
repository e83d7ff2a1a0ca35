// SPDX-License-Identifier: Apache-2.0
/* Loads the JSON files that hold the cases and inputs of the template tests and benchmarks. */
#pragma once
#include <errno.h>
#include <stdio.h>

#include "model/json.h"

/* Parses the file into `a`. With `lines`, each line is a JSON value and the result is their list.
 * Returns 0 or a negative errno. */
static inline int json_file_read(struct arena *a, const char *path, bool lines, struct val *ret,
                                 struct err *err)
{
    cleanup_buf struct buf all = {0};
    char *line = NULL;
    size_t size = 0;
    FILE *f = fopen(path, "re");
    if (!f)
        return err_errno(err, -errno, "%s", path);
    for (ssize_t n; (n = getline(&line, &size, f)) > 0;) {
        if (lines)
            buf_addc(&all, all.n ? ',' : '[');
        buf_add(&all, line, (size_t)n);
    }
    free(line);
    fclose(f);
    if (lines)
        buf_addz(&all, all.n ? "]" : "[]");
    return val_from_json(a, buf_str(&all), ret, err);
}

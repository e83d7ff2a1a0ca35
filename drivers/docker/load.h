// SPDX-License-Identifier: Apache-2.0
/* Opens the archive of a task's `load` option, for the shim's pull. */
#pragma once
#include <sys/types.h>

#include "drivers/docker/order.h"

struct load_source {
    int fd;       /* The archive for the engine: a regular file, or a pipe from the filter. */
    pid_t filter; /* The process of archive_filter.h, or 0. */
    int message;  /* The filter's standard error, or -1. */
};

/* On a node that separates image names, the result has only the private names of the namespace. */
int load_source_open(const struct docker_pull *o, struct load_source *ret, struct err *err);
/* Returns the filter's error if it has failed, and otherwise `result`. */
int load_source_close(struct load_source *s, int result, struct err *err);

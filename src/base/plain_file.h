// SPDX-License-Identifier: Apache-2.0
/* Opens files that an untrusted user may have replaced with a link, a FIFO or a device. */
#pragma once
#include <sys/stat.h>

/* Reopens an O_PATH descriptor for reading and returns the new descriptor, with the file's status
 * in `ret`. Returns -EINVAL unless it is a regular file. Use this for every file that a task
 * controls: a container can replace the file with a device at any moment, and merely opening a
 * device or a FIFO has side effects. */
int plain_file_open(int path_fd, struct stat *ret);

// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <sys/stat.h>

/* Opens for reading what an O_PATH descriptor stands for, or returns -EINVAL unless that is a
 * regular file. Use it for every file that a task controls: a container can put a device in its
 * place at any moment, and opening a device or a FIFO already has effects. */
int plain_file_open(int path_fd, struct stat *ret);

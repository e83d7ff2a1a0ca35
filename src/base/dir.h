// SPDX-License-Identifier: Apache-2.0
/* Creates, opens and lists directories. The functions block and may be called from any thread. */
#pragma once
#include <dirent.h>
#include <sys/types.h>

/* Creates a directory and its missing parents with this mode. Returns 0 or a negative errno. */
int mkdir_parents(const char *dir, mode_t mode);
/* Opens a directory for reading, and refuses a symbolic link as the last component of `path`.
 * `parent` may be AT_FDCWD. Returns the descriptor or a negative errno. */
int dir_open_nofollow(int parent, const char *path);
/* Starts a listing of `fd` and takes ownership of it, also on failure. Returns NULL with errno set.
 * For a negative `fd` it returns NULL and leaves errno unchanged. */
DIR *dir_from_fd(int fd);
/* Works like readdir(), but skips "." and "..". A NULL listing is empty. */
struct dirent *dir_next(DIR *dir);

/* Closes the listing unless it is NULL. */
void dir_close(DIR **dir);
#define cleanup_dir __attribute__((cleanup(dir_close)))

// SPDX-License-Identifier: Apache-2.0
/* The files with which the tasks that want the same image wait for each other. */
#pragma once
#include "base/err.h"

/* Returns a descriptor that holds the image's lock, or -EAGAIN if the caller has to try again. */
int image_lock_try(const char *dir, const char *image, struct err *err);
/* Removes the locks that nobody holds. */
void image_locks_tidy(const char *dir);

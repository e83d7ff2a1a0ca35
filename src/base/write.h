// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "base/str.h"

/* All of it, however many calls the kernel takes for it. -errno. */
int write_all(int fd, struct str bytes);

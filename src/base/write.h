// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "base/str.h"

/* Writes all of `bytes`, retrying after short writes and EINTR. Returns 0 or a negative errno. */
int write_all(int fd, struct str bytes);

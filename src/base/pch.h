// SPDX-License-Identifier: Apache-2.0
/* The precompiled header of libraries that need only src/base. No source file includes it or may
 * rely on it. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/value.h"

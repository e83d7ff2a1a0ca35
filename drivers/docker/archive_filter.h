// SPDX-License-Identifier: Apache-2.0
/* Rewrites a Docker or OCI archive so that its images have only the private names of one Nomad
 * namespace (image_ref_private()). An engine applies every name in an archive that it loads, even
 * after the caller has gone away, so the names cannot be corrected afterwards.
 *
 * The shim runs this in the program nomad-docker-archive, which alone needs libarchive. */
#pragma once
#include "base/err.h"

#define IMAGE_FILTER_PROGRAM "nomad-docker-archive"
/* The limit of an archive's size, also after decompression. It is the default for an artifact. */
#define IMAGE_ARCHIVE_MAX (INT64_C(100) * 1000 * 1000 * 1000)

/* Reads a tar file, which may be compressed, and writes an uncompressed one. Returns -EINVAL for
 * an archive that is damaged or has entries that no image needs, and -EFBIG if its files have more
 * than `max` bytes. */
int archive_filter_run(int in, int out, const char *owner, int64_t max, struct err *err);

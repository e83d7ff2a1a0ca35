// SPDX-License-Identifier: Apache-2.0
/* Lets the servers find out whether two nodes share a volume's directory, for example over NFS,
 * before they move the volume. Each node reports the directory's inode and birth time. The servers
 * can also have one node create a marker file and the other remove it. */
#pragma once
#include "client/volume/backend.h"

/* Sets `inode` and `birth_time` for `ret->path`, and creates or removes the marker that the request
 * names. `marker_done` says whether the marker was created or found. It blocks, and runs on the
 * worker thread after BACKEND_MEASURE. */
int volume_identify(const struct backend_request *req, struct backend_result *ret, struct err *err);

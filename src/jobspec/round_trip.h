// SPDX-License-Identifier: Apache-2.0
/* Keeps a job unchanged that has passed through Nomad's servers or through its Go library. The
 * former spell out defaults, and the latter drops the settings that it does not know. The server
 * calls these pure functions with a submitted job and the stored one of the same ID. */
#pragma once
#include "model/job.h"

/* Where the canonical job `j` differs from `stored` only in the spelling of a default, it takes the
 * stored spelling, so that no allocation is replaced for it. Returns 0 or -ENOMEM. */
int job_adopt_spelling(struct arena *a, struct job *j, const struct job *stored);

/* Returns 1 if `j` is the stopped job `stored`, read back and started, but without its FF_EXTENSION
 * settings. Nomad's `job start` sends that. Otherwise returns 0 or -ENOMEM. */
int job_is_lossy_start(struct arena *a, const struct job *j, const struct job *stored);

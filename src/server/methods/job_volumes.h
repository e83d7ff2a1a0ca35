// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "rpc/gate.h"
#include "model/job.h"

/* May the caller have the volumes of nodes that the job asks for (`host_volume` in policies)?
 * False: the call has failed. */
bool job_may_mount(struct rpc_call *call, const struct job *j);

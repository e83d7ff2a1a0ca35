// SPDX-License-Identifier: Apache-2.0
/* The handler of Eval.Delete. eval_endpoint.c lists it in its method table. */
#pragma once
#include "rpc/rpc.h"

void server_delete_evals(void *impl, struct rpc_call *call);

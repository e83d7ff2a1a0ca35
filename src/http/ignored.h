// SPDX-License-Identifier: Apache-2.0
/* Finds the parts of a request that have no effect. They are not refused, because Nomad's libraries
 * send the same options to every route, and newer ones send fields that we do not know. */
#pragma once
#include "http/router.h"

/* Returns the value of the header X-Nomad-Warning in the request's arena, or NULL if everything is
 * used. Call it once the arguments of the method are complete. */
const char *http_ignored_input(const struct http_request *req, const struct rpc_method *method);

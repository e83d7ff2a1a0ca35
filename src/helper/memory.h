// SPDX-License-Identifier: Apache-2.0
/* Directories of tasks whose content is in memory and not on disk: for secrets. */
#pragma once
#include "helper/message.h"

/* HELPER_HIDE and HELPER_SHOW, for all of the request's directories. */
int memory_do(const struct helper_request *q, struct err *err);

// SPDX-License-Identifier: Apache-2.0
/* Writes the resource fields of Nomad 1.0, which Nomad still sends and many programs still read.
 * They are derived from NodeResources and AllocatedResources. Both functions add their keys to the
 * open JSON object of a node or an allocation, and fit http_route.more. */
#pragma once
#include "model/json.h"

void legacy_write_node(struct json_writer *w, const void *node);
void legacy_write_alloc(struct json_writer *w, const void *allocation);

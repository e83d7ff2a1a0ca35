// SPDX-License-Identifier: Apache-2.0
/* Converts CSI calls to and from Protocol Buffers. The messages do not include gRPC's length
 * prefix. All functions are pure, and allocate their results in the arena. */
#pragma once
#include "base/err.h"
#include "model/csi_call.h"

/* The index of each access mode is its number in the specification. The first is NULL. */
extern const char *const csi_access_modes[8];

/* Returns a path such as "/csi.v1.Identity/Probe", or NULL if memory is short. */
const char *csi_method_path(struct arena *a, enum csi_method method);

/* Returns 0 or -ENOMEM. An unknown mode is left for the plugin to refuse. If a request names both
 * a snapshot and a volume as its source, only the snapshot is sent. */
int csi_encode_request(struct arena *a, const struct csi_request *request, struct str *ret);

/* Decodes the response to a successful call. A missing string is NULL. Other strings end at their
 * first NUL, and have "?" for each byte that is not UTF-8. Returns 0, -ENOMEM, or -EBADMSG if the
 * message is malformed or lacks a required field. */
int csi_decode_response(struct arena *a, enum csi_method method, struct str message,
                        struct csi_response *ret, struct err *err);

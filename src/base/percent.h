// SPDX-License-Identifier: Apache-2.0
/* Text as URLs and forms carry it (RFC 3986): all but letters, digits and "-_.~" as "%2F". */
#pragma once
#include "base/buf.h"

void percent_encode(struct buf *out, struct str bytes);

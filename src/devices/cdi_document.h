// SPDX-License-Identifier: Apache-2.0
/* Parses the text of a Container Device Interface (CDI) specification. The function is pure. */
#pragma once
#include "base/err.h"
#include "base/value.h"

/* Reads JSON or YAML. Each scalar of YAML becomes a string or null. Returns 0 or a negative errno.
 */
int cdi_document_parse(struct arena *a, struct str text, struct val *ret, struct err *err);

// SPDX-License-Identifier: Apache-2.0
/* Writes strings and keys so that the HCL parser reads the same text back. */
#pragma once
#include "base/buf.h"

/* HCL2 needs "${" and "%{" escaped. In HCL1 they have no meaning, and the escape would stay. */
enum hcl_dialect { HCL_DIALECT_1, HCL_DIALECT_2 };

/* Appends one byte of a quoted string, with a backslash escape if it needs one. */
void hcl_write_char(struct buf *out, char c);
/* Appends a quoted string without interpolations, which is also valid as a label. */
void hcl_write_string(struct buf *out, const char *text, enum hcl_dialect dialect);
/* Appends the name of an attribute or the key of an object, quoted only if necessary. */
void hcl_write_key(struct buf *out, const char *key, enum hcl_dialect dialect);

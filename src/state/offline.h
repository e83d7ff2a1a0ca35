// SPDX-License-Identifier: Apache-2.0
/* Lets CLI commands inspect and redact a state store that they have loaded from files, such as a
 * snapshot, without a running server. */
#pragma once
#include "state/image.h"

/* Returns the type of a table's objects, or NULL if the table is derived or its number unused. */
const struct schema *state_stored_schema(enum state_table table);
const char *state_table_name(enum state_table table);

/* Removes the key material from all root keys of a finished reader. The keys become inactive,
 * and servers treat them like keys whose key-encryption key (KEK) is lost. */
void state_reader_redact_keys(struct state_reader *r);
/* Returns whether state_reader_redact_keys() has been applied to this state. */
bool state_is_redacted(const struct snap *v);

// SPDX-License-Identifier: Apache-2.0
/* Reads and writes cause records (model/diagnosis.h), one for each job. A record may outlive its
 * job. The write functions need an open transaction (state/write.h). */
#pragma once
#include "model/diagnosis.h"
#include "state/state.h"

/* Returns NULL also if the record belongs to an earlier job or namespace of the same name. */
const struct cause_record *state_get_cause_record(const struct snap *v, const char *ns,
                                                  const char *job_id);
void state_upsert_cause_record(struct state *st, const struct cause_record *r);
void state_delete_cause_record(struct state *st, const char *ns, const char *job_id);

// SPDX-License-Identifier: Apache-2.0
/* What nomad-helper does for makers. */
#pragma once
#include "client/volume/maker.h"
#include "helper/message.h"

/* What the volume is to be limited to; 0: nothing. */
int64_t volume_size_of(const struct volume_record *v);
/* -EINVAL: more is in it, and that is not its size yet. Root may have got past a limit. */
int volume_size_check(const struct volume_record *v, int64_t used, struct err *err);
/* HELPER_LIMIT for what is at v->path below the volumes' directory. ret_used may be NULL. */
int volume_limit_ask(const struct maker_order *o, struct arena *a, struct helper_volume *v,
                     int64_t *ret_used, struct err *err);

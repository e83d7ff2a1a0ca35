// SPDX-License-Identifier: Apache-2.0
#include "state/offline.h"

#include "state/enrollment.h"
#include "state/tables.h"

const struct schema *state_stored_schema(enum state_table table)
{
    return table_defs[table].derived ? NULL : table_defs[table].schema;
}

const char *state_table_name(enum state_table table)
{
    return state_tables[table].name;
}

void state_reader_redact_keys(struct state_reader *r)
{
    cleanup_snap struct snap *snap = state_reader_pin(r);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ROOT_KEYS);
    /* The reader has not shared its objects yet, so they may be changed in place. */
    for (struct root_key *k; (k = (struct root_key *)state_next(&it));) {
        k->sealed = (struct str){0};
        /* A server that still caches the key must not encrypt new data with it. */
        k->state = ROOT_KEY_INACTIVE;
        /* A server that had the named KEK would try to decrypt the missing material. */
        memset(&k->kek_id, 0xff, sizeof(k->kek_id));
    }
    struct cluster_ca *ca = (struct cluster_ca *)state_cluster_ca(snap);
    if (ca) {
        ca->sealed = (struct str){0};
        memset(&ca->kek_id, 0xff, sizeof(ca->kek_id));
    }
}

bool state_is_redacted(const struct snap *v)
{
    struct state_iter it;
    state_iter_all(&it, v, TABLE_ROOT_KEYS);
    const struct root_key *k = state_next(&it);
    return k && k->sealed.n == 0 && !state_active_root_key(v);
}

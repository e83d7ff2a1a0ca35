// SPDX-License-Identifier: Apache-2.0
/* Writes the ACL state that model/kinds.def does not cover. */
#include "state/state_impl.h"

int state_upsert_one_time_token(struct state *st, const struct one_time_token *t)
{
    struct key k = key_of_uuid(&t->accessor_id);
    return upsert_plain(st, TABLE_ONE_TIME_TOKENS, &k, t);
}

int state_delete_one_time_token(struct state *st, const struct uuid *accessor)
{
    struct key k = key_of_uuid(accessor);
    return delete_plain(st, TABLE_ONE_TIME_TOKENS, &k);
}

int state_reseal_auth_method(struct state *st, const struct auth_method *m)
{
    return put_record(st, TABLE_AUTH_METHODS, record_new(st->scratch, &auth_method_schema, m));
}

int state_note_bootstrap(struct state *st)
{
    struct key k = {1, "1"};
    return upsert_plain(st, TABLE_ACL_BOOTSTRAP, &k, &(struct acl_bootstrap){0});
}

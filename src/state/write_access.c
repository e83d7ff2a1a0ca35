// SPDX-License-Identifier: Apache-2.0
#include "state/state_impl.h"

int state_upsert_token(struct state *st, const struct acl_token *t)
{
    struct key k = key_of_uuid(&t->accessor_id);
    return upsert_plain(st, TABLE_ACL_TOKENS, &k, t);
}

int state_delete_token(struct state *st, const struct uuid *accessor)
{
    struct key k = key_of_uuid(accessor);
    state_delete_one_time_token(st, accessor);
    return delete_plain(st, TABLE_ACL_TOKENS, &k);
}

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

int state_upsert_role(struct state *st, const struct acl_role *r)
{
    struct key k = key_of_uuid(&r->id);
    return upsert_plain(st, TABLE_ACL_ROLES, &k, r);
}

int state_delete_role(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_ACL_ROLES, &k);
}

int state_upsert_auth_method(struct state *st, const struct auth_method *m)
{
    struct key k = key_of_text(m->name);
    return upsert_plain(st, TABLE_AUTH_METHODS, &k, m);
}

int state_reseal_auth_method(struct state *st, const struct auth_method *m)
{
    return put_record(st, TABLE_AUTH_METHODS, record_new(st->scratch, &auth_method_schema, m));
}

int state_delete_auth_method(struct state *st, const char *name)
{
    struct key k = key_of_text(name);
    return delete_plain(st, TABLE_AUTH_METHODS, &k);
}

int state_upsert_binding_rule(struct state *st, const struct binding_rule *r)
{
    struct key k = key_of_uuid(&r->id);
    return upsert_plain(st, TABLE_BINDING_RULES, &k, r);
}

int state_delete_binding_rule(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_BINDING_RULES, &k);
}

int state_note_bootstrap(struct state *st)
{
    struct key k = {1, "1"};
    return upsert_plain(st, TABLE_ACL_BOOTSTRAP, &k, &(struct acl_bootstrap){0});
}

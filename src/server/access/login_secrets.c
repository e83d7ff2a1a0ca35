// SPDX-License-Identifier: Apache-2.0
#include "server/access/login_secrets.h"

#include <errno.h>

enum { SECRETS = 2 };
static const char *const names[SECRETS] = {"client_secret", "private_key"};

/* Returns pointers to the secret fields, with NULL for a field that the method lacks. */
static void find_secret_fields(const struct auth_method *m, const char **ret[SECRETS])
{
    struct auth_config *c = m->config;
    struct client_key *k = c && c->assertion ? c->assertion->key : NULL;
    ret[0] = c ? &c->client_secret : NULL;
    ret[1] = k ? &k->pem : NULL;
}

/* Returns the associated data, which binds the ciphertext to this method. It cannot collide with a
 * variable's, because no namespace has such a name. */
static struct str method_aad(struct arena *a, const struct auth_method *m)
{
    return str_of(nonull(arena_printf(a, "auth method/%s", m->name)));
}

bool login_has_secret(const struct auth_method *m, bool redacted)
{
    const char **fields[SECRETS];
    find_secret_fields(m, fields);
    for (size_t i = 0; i < SECRETS; i++)
        if (fields[i] && !isempty(*fields[i]) && streq(*fields[i], LOGIN_REDACTED) == redacted)
            return true;
    return false;
}

void login_redact(struct auth_method *m)
{
    const char **fields[SECRETS];
    find_secret_fields(m, fields);
    for (size_t i = 0; i < SECRETS; i++)
        if (fields[i] && !isempty(*fields[i]))
            *fields[i] = LOGIN_REDACTED;
    m->key_id = (struct uuid){{0}};
    m->sealed = (struct str){0};
}

int login_encrypt(struct region_keys *r, const struct snap *snap, struct arena *a,
                  struct auth_method *m, struct err *err)
{
    cleanup_ring_key struct ring_key *k = NULL;
    const char **fields[SECRETS];
    struct smap secrets = {0};
    struct str sealed;
    int q = 0;
    find_secret_fields(m, fields);
    for (size_t i = 0; q == 0 && i < SECRETS; i++)
        if (fields[i] && !isempty(*fields[i]))
            q = smap_push(a, &secrets, names[i], *fields[i]);
    if (q == 0 && !secrets.n) {
        login_redact(m);
        return 0;
    }
    if (q == 0 && (q = keyring_active(r, snap, &k, err)) < 0)
        return q;
    if (q < 0 || (q = ring_key_encrypt(k, a, method_aad(a, m), &secrets, &sealed)) < 0)
        return err_set(err, q, "out of memory");
    login_redact(m);
    m->key_id = k->id;
    m->sealed = sealed;
    return 0;
}

int login_decrypt(struct region_keys *r, const struct snap *snap, struct arena *a,
                  struct auth_method *m, struct err *err)
{
    cleanup_ring_key struct ring_key *k = NULL;
    const char **fields[SECRETS];
    struct smap secrets;
    if (!m->sealed.n)
        return 0;
    int q = keyring_find(r, snap, &m->key_id, &k, err);
    if (q < 0)
        return err_wrap(err, q, "the secrets of auth method \"%s\" cannot be decrypted", m->name);
    if ((q = ring_key_decrypt(k, a, method_aad(a, m), m->sealed, &secrets)) < 0)
        return err_set(err, q, "the secrets of auth method \"%s\" cannot be decrypted: %s", m->name,
                       q == -ENOMEM ? "out of memory" : "they are damaged");
    find_secret_fields(m, fields);
    for (size_t i = 0; i < SECRETS; i++)
        if (fields[i])
            *fields[i] = smap_get(&secrets, names[i]);
    m->key_id = (struct uuid){{0}};
    m->sealed = (struct str){0};
    return 0;
}

bool login_needs_rekey(const struct auth_method *m, const struct root_key *k)
{
    return m->sealed.n ? uuid_eq(&m->key_id, &k->id) : login_has_secret(m, false);
}

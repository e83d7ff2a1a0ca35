// SPDX-License-Identifier: Apache-2.0
#include "server/keys/authority.h"

#include <errno.h>

#include "base/address.h"
#include "base/name.h"
#include "net/certificate.h"
#include "server/keys/aead.h"

#define CA_LIFETIME (NSEC_HOUR * 24 * 365 * 20)
enum { NAMES_MAX = 100, DNS_NAME_MAX = 253 };

/* The ciphertext is bound to the CA's certificate. */
static int wrap_key(struct region_keys *keys, const struct snap *snap, struct arena *a,
                    struct str key, struct cluster_ca *ca, struct err *err)
{
    const struct root_key *active = state_active_root_key(snap);
    if (!active)
        return err_set(err, -ENOKEY, "the region has no root key yet");
    ca->kek_id = active->kek_id;
    return keyring_wrap(keys, a, &ca->kek_id, str_of(ca->certificate), key, &ca->sealed, err);
}

static int unwrap_key(struct region_keys *keys, const struct cluster_ca *ca, struct buf *out,
                      struct err *err)
{
    const struct wrapped_key key = {"the CA's key", ca->kek_id, str_of(ca->certificate),
                                    ca->sealed};
    return keyring_unwrap(keys, &key, out, err);
}

int authority_generate(struct region_keys *keys, const struct snap *snap, struct arena *a,
                       nsec_t now, struct cluster_ca *ret, struct err *err)
{
    const struct certificate_request request = {.common_name = "Nomad Cluster CA",
                                                .not_before = now - 24 * NSEC_HOUR,
                                                .not_after = now + CA_LIFETIME};
    cleanup_buf struct buf certificate = {0};
    cleanup_secret struct buf key = {0};
    int r = certificate_new_ca(&request, &certificate, &key, err);
    if (r < 0)
        return r;
    struct cluster_ca ca = {.certificate = arena_str(a, buf_str(&certificate))};
    if (!ca.certificate)
        return err_set(err, -ENOMEM, "out of memory");
    if ((r = wrap_key(keys, snap, a, buf_str(&key), &ca, err)) == 0)
        *ret = ca;
    return r;
}

bool authority_accepts_name(const char *name)
{
    const struct str text = str_of(nonull(name));
    return address_is_ip(name) ||
           (name_has_only(text, "-._") && text.n <= DNS_NAME_MAX && text.p[0] != '.');
}

/* Both lists end with NULL. */
struct alternative_names {
    const char *dns[NAMES_MAX + 4], *ips[NAMES_MAX + 3];
};

static void add_name(struct alternative_names *names, const char *name)
{
    const char **slot = address_is_ip(name) ? names->ips : names->dns;
    while (*slot && !streq(*slot, name))
        slot++;
    *slot = name;
}

static int list_names(struct arena *a, const struct authority_request *request,
                      struct alternative_names *names, struct err *err)
{
    const char *role =
        arena_printf(a, "%s.%s.nomad", join_role_text(request->server), request->region);
    const size_t n = request->server ? request->names.n : 0;
    if (!role)
        return err_set(err, -ENOMEM, "out of memory");
    if (n > NAMES_MAX)
        return err_set(err, -EINVAL, "a certificate can have at most %d names", NAMES_MAX);
    *names = (struct alternative_names){{role, "localhost"}, {"127.0.0.1", "::1"}};
    for (size_t i = 0; i < n; i++) {
        const char *name = nonull(request->names.items[i]);
        if (!authority_accepts_name(name))
            return err_set(err, -EINVAL, "\"%s\" is neither a DNS name nor an IP address", name);
        add_name(names, name);
    }
    return 0;
}

int authority_sign(struct region_keys *keys, const struct snap *snap, struct arena *a,
                   const struct authority_request *request, const char **ret, struct err *err)
{
    const struct cluster_ca *ca = state_cluster_ca(snap);
    struct alternative_names names = {0};
    cleanup_buf struct buf certificate = {0};
    cleanup_secret struct buf key = {0};
    if (!ca)
        return err_set(err, -ENOENT, "this server has not received the cluster's CA");
    int r = list_names(a, request, &names, err);
    if (r < 0 || (r = unwrap_key(keys, ca, &key, err)) < 0)
        return r;
    const struct certificate_request fields = {
        .common_name = names.dns[0],
        .dns_names = names.dns,
        .ip_addresses = names.ips,
        .not_before = request->now - certificate_backdating(ca->certificate_ttl),
        .not_after = request->now + ca->certificate_ttl,
        .csr = nonull(request->csr),
    };
    if ((r = certificate_new(&fields, str_of(ca->certificate), buf_str(&key), &certificate, NULL,
                             err)) < 0)
        return r;
    *ret = arena_str(a, buf_str(&certificate));
    return *ret ? 0 : err_set(err, -ENOMEM, "out of memory");
}

struct cluster_ca *authority_rewrap(struct region_keys *keys, const struct snap *snap,
                                    struct arena *a)
{
    const struct cluster_ca *old = state_cluster_ca(snap);
    const struct root_key *active = state_active_root_key(snap);
    cleanup_secret struct buf key = {0};
    if (!old || !active || uuid_eq(&old->kek_id, &active->kek_id) ||
        unwrap_key(keys, old, &key, NULL) < 0)
        return NULL;
    struct cluster_ca *ca = model_copy(&cluster_ca_schema, a, old);
    return ca && wrap_key(keys, snap, a, buf_str(&key), ca, NULL) == 0 ? ca : NULL;
}

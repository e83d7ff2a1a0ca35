// SPDX-License-Identifier: Apache-2.0
/* Computes the IDs of checks, compatibly with Nomad. */
#include <endian.h>
#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>

#include "base/hex.h"
#include "client/check/internal.h"

static void add_duration(struct buf *b, nsec_t d)
{
    uint64_t little = htole64((uint64_t)d);
    buf_add(b, &little, sizeof(little));
}

int check_make_id(const struct allocation *alloc, const struct service_check *c, const char *salt,
                  char ret[CHECK_ID_SIZE])
{
    cleanup_buf struct buf b = {0};
    unsigned char digest[32];
    const char *const first[] = {alloc->task_group, c->task_name, c->name,        c->type,
                                 c->port_label,     c->on_update, c->address_mode};
    const char *const last[] = {c->protocol, c->path, c->method,
                                c->tls_skip_verify ? "true" : "false", salt};
    buf_addz(&b, UUID_Z(&alloc->id));
    for (size_t i = 0; i < ARRAY_LEN(first); i++)
        buf_addz(&b, nonull(first[i]));
    add_duration(&b, c->interval);
    add_duration(&b, c->timeout);
    for (size_t i = 0; i < ARRAY_LEN(last); i++)
        buf_addz(&b, nonull(last[i]));
    if (b.failed || !EVP_Digest(b.p, b.n, digest, NULL, EVP_sha256(), NULL))
        return -ENOMEM;
    hex_format(digest, sizeof(digest), ret);
    return 0;
}

const char *check_consul_id(const struct check *c, struct buf *ret)
{
    buf_reset(ret);
    buf_printf(ret, CONSUL_CHECK_PREFIX "%s", c->id);
    return nonull(ret->p);
}

// SPDX-License-Identifier: Apache-2.0
/* Fuzzes every kind of Vault response, and the path and key=value arguments of template queries. */
#include "vault/vault.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_response(struct arena *a, struct str bytes)
{
    struct vault_response x;
    struct smap attributes = {0};
    cleanup_buf struct buf b = {0};
    struct err err;
    if (vault_response_parse(a, 200, bytes, &x, &err) < 0)
        return;
    vault_format_secret(&x, &b);
    vault_format_certificate(&x, &b);
    vault_format_names(&x, &b);
    struct vault_mount m = vault_mount_of(x.all);
    if (m.is_kv2 && x.data.type != VAL_MAP)
        abort();
    if (vault_refresh_delay(&x, NSEC_HOUR, NSEC_MIN) < 0)
        abort();
    (void)vault_is_deleted(&x, NSEC_HOUR);
    (void)vault_attributes(a, "x", x.all, &attributes);
}

/* A path must not break the request line or leave /v1/. */
static void fuzz_path(struct arena *a, struct str bytes)
{
    const char *text = arena_strndup(a, (const char *)bytes.p, bytes.n);
    const struct vault_mount m = {"kv/", true};
    struct vault_request q;
    struct err err;
    for (enum vault_verb verb = VAULT_READ; text && verb <= VAULT_WRITE; verb++)
        if (vault_request_secret(a, verb, text, &m, &(struct strs){&text, 1}, &q, &err) == 0 &&
            (!has_prefix(q.path, "/v1/") || strpbrk(q.path, " \r\n\t")))
            abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct str bytes = str_n((const char *)data, size);
    if (a) {
        fuzz_response(a, bytes);
        fuzz_path(a, bytes);
    }
    return 0;
}

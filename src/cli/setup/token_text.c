// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/token_text.h"

#include <errno.h>
#include <openssl/sha.h>

#include "base/hex.h"
#include "model/enrollment.h"

#define SPACE " \t\r\n"
#define HEX_DIGITS "0123456789abcdef"
enum { HASH_DIGITS = 2 * SHA256_DIGEST_LENGTH };

const char *token_text_ca_hash(struct arena *a, const char *ca)
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    char text[HASH_DIGITS + 1] = "";
    if (ca && SHA256((const unsigned char *)ca, strlen(ca), digest))
        hex_format(digest, sizeof(digest), text);
    return arena_strdup(a, text);
}

const char *token_text_format(struct arena *a, const struct token_text *t)
{
    return arena_printf(a, "nomad-%s-%s-%s", join_role_text(t->server), t->ca_hash, t->secret);
}

int token_text_parse(struct arena *a, const char *text, struct token_text *ret, struct err *err)
{
    text += strspn(text, SPACE);
    const bool server = has_prefix(text, "nomad-server-");
    if (!server && !has_prefix(text, "nomad-client-"))
        return err_set(err, -EINVAL,
                       "this is not a join token, which begins with \"nomad-client-\" or "
                       "\"nomad-server-\"; `nomad setup token` on a server creates one");
    const char *hash = text + strlen("nomad-client-");
    const char *secret = strspn(hash, HEX_DIGITS) == HASH_DIGITS && hash[HASH_DIGITS] == '-'
                             ? hash + HASH_DIGITS + 1
                             : "";
    const char *rest = secret + strspn(secret, HEX_DIGITS);
    if (rest - secret != JOIN_SECRET_DIGITS || rest[strspn(rest, SPACE)])
        return err_set(err, -EINVAL, "the join token is incomplete or mistyped; copy it again");
    *ret = (struct token_text){server, arena_strndup(a, hash, HASH_DIGITS),
                               arena_strndup(a, secret, JOIN_SECRET_DIGITS)};
    return 0;
}

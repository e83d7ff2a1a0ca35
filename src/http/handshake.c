// SPDX-License-Identifier: Apache-2.0
#include "http/handshake.h"

#include <openssl/sha.h>

#include "base/base64.h"
#include "http/cross_site.h"

#define GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

/* "keep-alive, Upgrade" has it. */
static bool has_token(const char *list, const char *token)
{
    size_t len = strlen(token);
    for (const char *p = nonull(list); *p;) {
        p += strspn(p, " \t,");
        size_t n = strcspn(p, " \t,");
        if (n == len && strncasecmp(p, token, n) == 0)
            return true;
        p += n;
    }
    return false;
}

int ws_check(const struct ws_headers *h, struct err *err)
{
    struct str key;
    cleanup_arena struct arena *a = arena_new(0);
    if (!has_token(h->upgrade, "websocket") || !has_token(h->connection, "upgrade"))
        err_set(err, 0, "this address speaks WebSocket: \"Upgrade: websocket\" is missing");
    else if (!streq(h->version, "13"))
        err_set(err, 0, "only version 13 of WebSocket is spoken here");
    else if (!a || isempty(h->key) || base64_decode(a, str_of(h->key), &key) < 0 || key.n != 16)
        err_set(err, 0, "Sec-WebSocket-Key must be 16 bytes in base64");
    else if (!isempty(h->origin) && !origin_is_host(h->origin, h->host))
        return (void)err_set(err, 0, "a page of %s may not open this", h->origin), 403;
    else
        return 0;
    return 400;
}

void ws_accept(struct buf *b, const char *key)
{
    unsigned char digest[SHA_DIGEST_LENGTH];
    cleanup_buf struct buf text = {0};
    buf_printf(&text, "%s" GUID, key);
    SHA1((const unsigned char *)nonull(text.p), text.n, digest);
    base64_encode(b, str_n((const char *)digest, sizeof(digest)));
}

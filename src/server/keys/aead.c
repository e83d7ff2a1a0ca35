// SPDX-License-Identifier: Apache-2.0
#include "server/keys/aead.h"

#include <errno.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <sys/random.h>

void buf_wipe(struct buf *b)
{
    if (b->p)
        OPENSSL_cleanse(b->p, b->cap);
    buf_free(b);
}

static unsigned char *as_bytes(const char *p)
{
    return (unsigned char *)(uintptr_t)p;
}

static EVP_CIPHER *cipher;

static void fetch_cipher(void)
{
    cipher = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL);
}

/* OpenSSL would look the cipher up for each message. */
static const EVP_CIPHER *aes_gcm(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, fetch_cipher);
    return cipher ?: EVP_aes_256_gcm();
}

int aead_encrypt(const uint8_t key[32], struct str aad, struct str text, struct buf *out)
{
    unsigned char *p = (unsigned char *)buf_reserve(out, AEAD_NONCE + text.n + AEAD_TAG);
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    int n;
    bool ok = p && c && getrandom(p, AEAD_NONCE, 0) == AEAD_NONCE &&
              EVP_EncryptInit_ex(c, aes_gcm(), NULL, key, p) == 1 &&
              EVP_EncryptUpdate(c, NULL, &n, as_bytes(aad.p), (int)aad.n) == 1 &&
              EVP_EncryptUpdate(c, p + AEAD_NONCE, &n, as_bytes(text.p), (int)text.n) == 1 &&
              EVP_EncryptFinal_ex(c, p + AEAD_NONCE + text.n, &n) == 1 &&
              EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, AEAD_TAG, p + AEAD_NONCE + text.n) == 1;
    EVP_CIPHER_CTX_free(c);
    if (ok)
        out->n += AEAD_NONCE + text.n + AEAD_TAG;
    return ok ? 0 : -ENOMEM;
}

int aead_decrypt(const uint8_t key[32], struct str aad, struct str sealed, struct buf *out)
{
    if (sealed.n < AEAD_NONCE + AEAD_TAG)
        return -EBADMSG;
    size_t size = sealed.n - AEAD_NONCE - AEAD_TAG;
    const unsigned char *from = as_bytes(sealed.p);
    unsigned char *p = (unsigned char *)buf_reserve(out, size);
    EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    int n;
    bool ready = p && c && EVP_DecryptInit_ex(c, aes_gcm(), NULL, key, from) == 1;
    bool ok = ready && EVP_DecryptUpdate(c, NULL, &n, as_bytes(aad.p), (int)aad.n) == 1 &&
              EVP_DecryptUpdate(c, p, &n, from + AEAD_NONCE, (int)size) == 1 &&
              EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, AEAD_TAG,
                                  as_bytes(sealed.p) + AEAD_NONCE + size) == 1 &&
              EVP_DecryptFinal_ex(c, p + size, &n) == 1;
    EVP_CIPHER_CTX_free(c);
    if (ok)
        out->n += size;
    return ok ? 0 : ready ? -EBADMSG : -ENOMEM;
}

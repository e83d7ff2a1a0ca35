// SPDX-License-Identifier: Apache-2.0
#include "server/keys/sha256.h"

#include <openssl/evp.h>
#include <pthread.h>

static EVP_MD *algorithm;

static void fetch_algorithm(void)
{
    algorithm = EVP_MD_fetch(NULL, "SHA256", NULL);
}

bool sha256_digest(struct str bytes, uint8_t ret[SHA256_SIZE])
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, fetch_algorithm);
    return EVP_Digest(bytes.p, bytes.n, ret, NULL, algorithm ?: EVP_sha256(), NULL) == 1;
}

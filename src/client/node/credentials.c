// SPDX-License-Identifier: Apache-2.0
#include "client/node/credentials.h"

#include <stdlib.h>

#include "base/str.h"

const char *credentials_to_register(const struct credentials *c)
{
    if (c->identity)
        return c->identity;
    return c->denials % 2 ? "" : nonull(c->intro);
}

const char *credentials_to_call(const struct credentials *c)
{
    return c->identity ? c->identity : c->secret;
}

bool credentials_renew(struct credentials *c, const char *identity)
{
    if (isempty(identity) || streq(identity, c->identity))
        return false;
    char *copy = strdup(identity);
    if (!copy)
        return false;
    free(c->identity);
    c->identity = copy;
    return true;
}

void credentials_accepted(struct credentials *c)
{
    c->denials = 0;
}

void credentials_denied(struct credentials *c)
{
    if (!c->identity)
        c->denials++;
    credentials_free(c);
}

void credentials_free(struct credentials *c)
{
    free(c->identity);
    c->identity = NULL;
}

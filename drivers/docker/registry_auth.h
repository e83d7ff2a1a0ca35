// SPDX-License-Identifier: Apache-2.0
/* Who the registry is told to be speaking with. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "model/schema.h"

struct registry_auth {
    const char *username, *password, *email, *server_address;
    const char *token; /* instead of a password */
};
extern const struct schema registry_auth_schema;

static inline bool registry_auth_is_set(const struct registry_auth *a)
{
    return a && (!isempty(a->username) || !isempty(a->token));
}

/* What a file such as ~/.docker/config.json says of a registry. 1: found; 0: nothing, but
 * *ret_helper, if it names one, is to be asked. -EBADMSG. Pure. `image` is a registry, or a name
 * that begins with one. */
int registry_auth_of_file(struct arena *a, struct str json, const char *image,
                          struct registry_auth *ret, const char **ret_helper, struct err *err);
/* What `docker-credential-<helper> get` answers. 1: found; 0: it knows nothing. -EBADMSG. Pure. */
int registry_auth_of_helper(struct arena *a, struct str json, struct registry_auth *ret,
                            struct err *err);
/* As dockerd wants it in X-Registry-Auth. Pure. */
void registry_auth_header(const struct registry_auth *a, struct buf *out);
/* With this form of the header, podman sends the credentials to that registry only. */
void registry_auth_header_for(const struct registry_auth *a, const char *registry, struct buf *out);

/* The first of: the file, if any, and the helper, if any. 1: found; 0: nothing. */
int registry_auth_find(struct arena *a, const char *file, const char *helper, const char *image,
                       struct registry_auth *ret, struct err *err);

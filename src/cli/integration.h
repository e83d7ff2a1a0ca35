// SPDX-License-Identifier: Apache-2.0
/* The common part of `setup vault` and `setup consul`, which create and delete the objects that let
 * workloads log in to those systems. Each command describes its system (the "peer") in a struct
 * integration_peer and calls integration_run(). Unless stated otherwise, functions return 0, or a
 * negative errno with the message in the command's `err`. */
#pragma once
#include "cli/internal.h"
#include "net/remote.h"

#define INTEGRATION_NAME "nomad-workloads"
/* This metadata marks a namespace that -destroy may delete. Nomad uses the same. */
#define CREATOR_KEY "created-by"
#define CREATOR_VALUE "nomad-setup"
#define CREATOR_JSON "{\"" CREATOR_KEY "\":\"" CREATOR_VALUE "\"}"

#define INTEGRATION_FLAGS                                                                          \
    {"jwks-url", FLAG_TEXT, "<url>",                                                               \
     "URL of the signing keys (default http://localhost:4646/.well-known/jwks.json)"},             \
        {"jwks-ca-file", FLAG_TEXT, "<path>", "CA certificate that verifies an HTTPS -jwks-url"},  \
        {"destroy", FLAG_BOOL, NULL, "Delete the objects that this command creates"},              \
    {                                                                                              \
        "y", FLAG_BOOL, NULL, "Do not ask for confirmation"                                        \
    }

/* An object in Vault or Consul. Paths are relative to /v1/. */
struct integration_object {
    const char *title; /* Such as `policy "x"`, or NULL to skip the object. */
    const char *ns;
    const char *create_path, *body; /* The body is JSON. */
    const char *preview;            /* Optional text to show instead of the body. */
    const char *delete_path;        /* NULL if -destroy keeps the object. */
    const char *conflict;           /* The input that the existing object contradicts, or NULL. */
    bool exists;
};

struct integration;
/* Describes an object in the zeroed `o`, and looks up whether it exists. */
typedef int (*integration_lookup_cb)(struct integration *s, struct integration_object *o);

struct integration_peer {
    const char *name; /* The display name, such as "Vault". */
    const char *address_variable, *token_header, *namespace_header;
    /* Fills in `config`, `token`, `ns` and `extra_header` from the environment. */
    int (*configure)(struct integration *s);
    /* Decodes a response. Returns -ENOENT for status 404, and -EACCES for a refused token. */
    int (*decode)(struct cli *c, int status, struct str body, struct val *ret);
    /* The objects are in the order of their creation, and the list ends with NULL. */
    const integration_lookup_cb *objects;
    /* Prints the block that the user must add to the agent configuration. */
    void (*print_agent_config)(const struct integration *s);
};

struct integration {
    struct cli *c;
    const struct integration_peer *peer;
    struct remote_config config;
    struct remote_header extra_header;
    const char *token;
    const char *ns;  /* The namespace, or NULL if the peer has no namespaces. */
    bool ns_missing; /* The namespace does not exist, so nothing can be looked up in it. */
    const char *jwks_url, *jwks_ca;
    uv_loop_t loop;
    struct remote *remote;
};

/* Runs the command and returns its exit code. */
int integration_run(struct cli *c, const struct integration_peer *peer);

/* Reads a path in a namespace, which may be NULL. `*ret` is null if nothing is there. */
int integration_get(struct integration *s, const char *ns, const char *path, struct val *ret);
/* Returns the given JWKS flag that differs from these stored values, or NULL. */
const char *integration_jwks_conflict(const struct integration *s, const char *url, const char *ca);
/* Returns an environment variable, or `fallback` if it is unset or empty. */
const char *integration_env(const char *name, const char *fallback);
/* Parses a boolean environment variable. Leaves `*value` unchanged if it is unset or empty. */
int integration_env_bool(struct integration *s, const char *name, bool *value);

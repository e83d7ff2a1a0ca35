// SPDX-License-Identifier: Apache-2.0
/* The state and the helpers that the parts of spec.h's translation share. */
#pragma once
#include "drivers/podman/spec.h"
#include "model/json.h"

struct spec_writer {
    const struct docker_order *order;
    const struct image_choice *image;
    const struct podman_host *host;
    struct val config, host_config; /* They are the request, and its member HostConfig. */
    struct json_writer *w;
    struct arena *a;
    struct err *err;
    struct podman_spec result;
};

/* Each of these writes some members of the body, and returns 0 or a negative errno. */
int spec_put_mounts(struct spec_writer *s);
int spec_put_devices(struct spec_writer *s);
int spec_put_network(struct spec_writer *s);
int spec_put_limits(struct spec_writer *s);
int spec_put_security(struct spec_writer *s);
int spec_put_user_namespace(struct spec_writer *s);

/* These write nothing for an empty text or a null. */
void spec_put_text(struct json_writer *w, const char *key, const char *text);
void spec_put_value(struct json_writer *w, const char *key, struct val v);
void spec_put_list(struct json_writer *w, const char *key, const struct strs *list);
void spec_open_object(struct json_writer *w, const char *key);
void spec_open_list(struct json_writer *w, const char *key);
/* Writes a mode such as "host", "container:NAME" or "ns:PATH", unless it is empty. */
void spec_put_namespace(struct json_writer *w, const char *key, const char *mode);

/* Returns the integer, or 0 if the key has none. */
int64_t spec_number_at(struct val v, const char *key);
/* Returns the list or the map, or an empty one if the key has none. */
struct val spec_list_at(struct val v, const char *key);
struct val spec_map_at(struct val v, const char *key);
/* Adds the parts of the text that are not empty. Returns 0 or -ENOMEM. */
int spec_split(struct arena *a, const char *text, const char *separator, struct strs *list);

// SPDX-License-Identifier: Apache-2.0
/* One container, from its request to its removal. */
#pragma once
#include "drivers/docker/engine.h"
#include "model/schema.h"

/* Ours on a container: the unit of the attempt it belongs to, and the node. */
#define LABEL_UNIT "nomad.unit"
#define LABEL_NODE "nomad.node_id"
/* Nomad's. */
#define LABEL_ALLOC "com.hashicorp.nomad.alloc_id"

struct container_state {
    bool running, oom_killed;
    int64_t pid, exit_code;
    const char *error; /* why it could not start */
};
struct container_config {
    struct smap labels;
    const char *stop_signal; /* the image's; "": SIGTERM */
    const char *hostname;
};
struct container_host {
    int64_t memory; /* the most it may use, in bytes; 0: no limit */
    int64_t reservation;
};
struct container_endpoint {
    const char *address, *address6;
};
struct container_networks {
    struct omap by_name; /* container_endpoint */
};
struct container {
    const char *id;
    const char *image; /* its ID */
    struct container_state *state;
    struct container_config *config;
    struct container_host *host;
    struct container_networks *networks; /* It may be NULL. */
};

/* Returns the container's own address, or "". As in Nomad, services use it by default unless it is
 * an IPv4 address on the engine's default bridge. */
const char *container_address(const struct container *c, bool prefers_ipv6, bool *ret_advertised);

/* What dockerd knows of a container by name or id. -ENOENT: there is none. */
int container_get(struct engine *e, struct arena *a, const char *name, struct container **ret,
                  struct err *err);
/* Finds the container of that name if it belongs to the unit, even if its image has metadata that
 * container_get() cannot read. Returns -ENOENT if there is none. */
int container_find_of_unit(struct engine *e, struct arena *a, const char *name, const char *unit,
                           const char **ret_id, struct err *err);
/* This is what the engine knows about the container's last run. */
struct container_history {
    bool has_start, has_end; /* dockerd forgets both when it restarts, and after 256 events. */
    bool was_restarted;      /* dockerd has been restarted since the container's start. */
    /* Somebody has made the engine stop the container. The shim itself never does, because it sends
     * signals to the process. dockerd does when it stops or starts without live-restore. */
    bool was_stopped;
};
/* Reads dockerd's events of one container, which are lines of JSON. */
struct container_history container_parse_events(struct str events, int stop_signal);
/* Queries dockerd for those events. Returns 0 or a negative errno. */
int container_get_history(struct engine *e, const struct container *c,
                          struct container_history *ret);
/* Finds out whether dockerd lets its containers run on when it stops. */
int container_get_live_restore(struct engine *e, bool *ret);
/* It ends at once, with what it wrote to anonymous volumes. Gone already is fine. */
int container_remove(struct engine *e, const char *id, struct err *err);
/* Posts to <api>/containers/<id>/<action>, where `api` is "" or "/libpod". `body` may be NULL.
 * Returns as engine_call(). */
int container_post(struct engine *e, const char *api, const char *id, const char *action,
                   const char *body, struct err *err);

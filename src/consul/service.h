// SPDX-License-Identifier: Apache-2.0
/* A service as Consul's agent is told of it, and whether it has it so. Pure. */
#pragma once
#include "base/buf.h"
#include "model/job.h"

/* All its ids begin so, and so do those of Nomad's agents: what an agent has left behind is known
 * by that. */
#define CONSUL_TASK_PREFIX "_nomad-task-"
#define CONSUL_CHECK_PREFIX "_nomad-check-"
/* Consul gives a script's result up after its interval and this. */
#define CONSUL_TTL_MORE (31 * NSEC_SEC)
/* The same for a network check that the client runs. It is long enough that a restart or an upgrade
 * of the client takes no service out of Consul. */
#define CONSUL_NETWORK_TTL_MORE (10 * NSEC_MIN)

struct consul_check {
    const char *id;
    const struct service_check *check; /* its texts interpolated */
    const char *address;
    int64_t port;
    const char *status; /* "passing", ...: how it stood; NULL: what the job says */
    bool run_by_client; /* Consul gets a TTL check, as it always does for a script. */
};
struct consul_service {
    const char *id, *name, *address, *ns; /* ns: NULL or "": the agent's */
    const char *kind;                     /* This is empty, or a gateway such as "api-gateway". */
    int64_t port;
    struct strs tags;
    struct smap meta, tagged_addresses;
    const struct service_weights *weights;
    bool enable_tag_override;
    const struct consul_check *checks;
    size_t n_checks;
};

/* The body of /v1/agent/service/register. */
void consul_service_write(const struct consul_service *s, struct buf *out);
/* The body of /v1/agent/check/update. */
void consul_check_result_write(const char *status, const char *output, struct buf *out);
/* body: such a text, read; there: of /v1/agent/services; checks: all of /v1/agent/checks. */
bool consul_service_is_there(struct val body, struct val there, struct val checks);

// SPDX-License-Identifier: Apache-2.0
/* Builds the JSON that registers a service and its checks with the Consul agent, and compares it
 * with Consul's listing. consul/sync.h sends the requests. All functions are pure. */
#pragma once
#include "base/buf.h"
#include "model/job.h"

/* The prefixes of service and check IDs, which are the same as Nomad's. They identify the
 * registrations that an earlier agent has left behind. */
#define CONSUL_TASK_PREFIX "_nomad-task-"
#define CONSUL_CHECK_PREFIX "_nomad-check-"
/* The TTL of a script check is its interval plus this margin. */
#define CONSUL_TTL_MARGIN (31 * NSEC_SEC)
/* The TTL margin for a network check that the client runs. It is long enough that a restart or an
 * upgrade of the client takes no service out of Consul. */
#define CONSUL_NETWORK_TTL_MARGIN (10 * NSEC_MIN)

struct consul_check {
    const char *id;
    const struct service_check *check; /* The check from the job, already interpolated. */
    const char *address;
    int64_t port;
    /* The last known status, such as "passing", or NULL for the job's initial_status. */
    const char *status;
    bool run_by_client; /* Consul gets a TTL check, as it always does for a script. */
};
struct consul_service {
    const char *id, *name, *address, *ns; /* An empty or NULL `ns` selects the agent's namespace. */
    const char *kind;                     /* This is empty, or a gateway such as "api-gateway". */
    int64_t port;
    struct strs tags;
    struct smap meta, tagged_addresses;
    const struct service_weights *weights;
    bool enable_tag_override;
    const struct consul_check *checks;
    size_t n_checks;
};

/* Appends the request body for /v1/agent/service/register. */
void consul_service_write(const struct consul_service *s, struct buf *out);
/* Appends the request body for /v1/agent/check/update. */
void consul_check_result_write(const char *status, const char *output, struct buf *out);
/* Returns whether Consul has the service and its checks as registered. `body` is the parsed output
 * of consul_service_write(), `listed` is the service's entry in /v1/agent/services, and `checks` is
 * the whole response of /v1/agent/checks. */
bool consul_service_matches(struct val body, struct val listed, struct val checks);

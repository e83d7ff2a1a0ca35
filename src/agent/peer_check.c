// SPDX-License-Identifier: Apache-2.0
/* Implements the local peer check. While ACLs are disabled, the user and cgroup of a caller on this
 * machine decide whether it may make changes (rpc/local_policy.h). */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "agent/group_member.h"
#include "agent/parts.h"
#include "base/log.h"
#include "client/env/user.h"
#include "jobspec/follow.h"
#include "jwt/jwt.h"
#include "rpc/local_policy.h"
#include "rpc/peer_check.h"
#include "systemd/unit_name.h"
#include "systemd/units.h"

struct agent_entrance {
    struct rpc_peer_check rpc;
    struct local_policy people, agents; /* Group membership counts only for `people`. */
    struct cgroup_tree cgroups;
    bool acls_enabled;
};

enum { MEMBER_TIMED_OUT = -2 };

/* An HTTP thread blocks for the lookup, which delays its other connections. */
#define MEMBER_TIMEOUT (2 * NSEC_SEC)

static bool is_member(const char *group, struct net_owner *o)
{
    if (!o->member) {
        const int r = group_has_member(group, o->uid, o->gid, MEMBER_TIMEOUT);
        o->member = (int8_t)(r < 0 ? MEMBER_TIMED_OUT : r > 0 ? 1 : -1);
    }
    return o->member > 0;
}

struct cgroup_tree agent_cgroups(void)
{
    return (struct cgroup_tree){units_cgroup_root(), UNIT_ROOT_SLICE};
}

static int check_owner(const struct agent_entrance *e, const struct rpc_origin *origin,
                       struct err *err)
{
    struct net_owner *o = origin->owner(origin, &e->cgroups);
    if (!o)
        return err_set(err, -ENOMEM, "out of memory");
    /* A check acts for a task, although its socket is in the control group of an agent. */
    if (o->uid == OWNER_UID_HEALTH_CHECK)
        return err_set(err, -EPERM, "Permission denied: a health check may not change anything");
    const int r = local_policy_check(origin->via_rpc_port ? &e->agents : &e->people, o, err);
    if (o->member != MEMBER_TIMED_OUT)
        return r;
    o->member = 0;
    return err_set(err, r,
                   "Permission denied: the user database has not said in time whether user %u is "
                   "in the group \"%s\"",
                   o->uid, e->people.group);
}

/* A plan or a validation changes nothing, but its response can quote the variables that the job
 * follows. */
static bool submits_following_job(const struct rpc_call *call)
{
    const struct job *const *job =
        call->subject && call->subject->sub == &job_schema ? rpc_subject_of(call) : NULL;
    return job && *job && follow_reads_variables(*job);
}

/* With ACLs, only bootstrapping is checked, because it yields a management token. Without ACLs,
 * tasks may read variables with their workload identity, which the server verifies. */
static bool needs_peer_check(const struct agent_entrance *e, struct rpc_call *call)
{
    const struct rpc_method *m = call->method;
    if (e->acls_enabled)
        return streq(m->name, "ACL.Bootstrap");
    if (m->capability == CAP_READ_VARIABLE)
        return !jwt_is_token(str_of(nonull(rpc_common_of(call)->auth_token)));
    return rpc_is_privileged(m) || submits_following_job(call);
}

static int check_call(void *ctx, struct rpc_call *call, const struct rpc_origin *origin)
{
    if (!needs_peer_check(ctx, call))
        return 0;
    int r = check_owner(ctx, origin, &call->err);
    if (r < 0)
        log_info("agent", "refused: method=%s remote_addr=%s: %s", call->method->name,
                 origin->address, call->err.text);
    return r;
}

static struct net_owner *owner_of_stream(const struct rpc_origin *origin,
                                         const struct cgroup_tree *cgroups)
{
    return net_peer_owner(((const struct net_stream *)origin->ctx)->peer, cgroups);
}

void agent_take_raft(void *agent, struct net_stream *s, const void *p, size_t n)
{
    struct agent *a = agent;
    const struct rpc_origin origin = {
        .address = s->peer->text, .via_rpc_port = true, .owner = owner_of_stream, .ctx = s};
    struct err err;
    if (!a->entrance || check_owner(a->entrance, &origin, &err) == 0) {
        server_take_raft(a->server, s, p, n);
        return;
    }
    log_warn("agent", "refused a Raft connection: remote_addr=%s: %s", s->peer->text, err.text);
    net_reset(s);
}

/* ---- start ---- */

/* Warns if the kernel does not identify the owner of a test connection. A modified unit or a
 * container can prevent that. */
static void probe_owner_lookup(const struct cgroup_tree *cgroups)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)},
                       from;
    socklen_t n = sizeof(at);
    struct net_owner o = {0};
    cleanup_fd int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cleanup_fd int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(listener, (const void *)&at, sizeof(at)) < 0 || listen(listener, 1) < 0 ||
        getsockname(listener, (void *)&at, &n) < 0 ||
        connect(client, (void *)&at, sizeof(at)) < 0 || getsockname(client, (void *)&from, &n) < 0)
        return;
    net_owner_of_tcp(cgroups, (const void *)&from, (const void *)&at, &o);
    if (o.location != OWNER_LOCAL)
        log_warn(
            "agent",
            "local_operators: the kernel does not say who calls on this machine (%s), so nobody "
            "there may change anything; it takes Linux 5.9, cgroup v2 and AF_NETLINK",
            strerror(-o.error));
}

static bool group_exists(const char *name)
{
    gid_t gid;
    return group_find(name, &gid) == 0;
}

static bool wants_certificates(const struct agent_config *c)
{
    return c->tls.http && c->tls.verify_https_client && c->tls.rpc;
}

int agent_watch_entrance(struct agent *a)
{
    const struct agent_config *c = a->config;
    if (isempty(c->local_operators)) {
        if (!c->acl.enabled && !wants_certificates(c))
            log_warn(
                "agent",
                "every user and task of this machine can change the cluster and run programs as "
                "root; to keep that to root and a group: local_operators = \"nomad\"");
        return 0;
    }
    struct agent_entrance *e = a->entrance = arena_new_of(a->arena, struct agent_entrance);
    if (!e)
        return -ENOMEM;
    e->cgroups = agent_cgroups();
    e->people = e->agents = (struct local_policy){
        .group = c->local_operators,
        .task_cgroup = "/" UNIT_ROOT_SLICE,
        .bridge = c->client.bridge_network_name,
        .agent_uid = geteuid(),
    };
    e->people.is_member = is_member;
    e->acls_enabled = c->acl.enabled;
    e->rpc = (struct rpc_peer_check){e, check_call};
    rpc_set_peer_check(a->rpc, &e->rpc);
    if (streq(c->local_operators, "*"))
        return 0;
    if (!group_exists(c->local_operators))
        log_warn("agent", "local_operators: there is no group \"%s\": only root may change things",
                 c->local_operators);
    probe_owner_lookup(&e->cgroups);
    return 0;
}

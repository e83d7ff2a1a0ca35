// SPDX-License-Identifier: Apache-2.0
/* Judges the connections to the servers, and the difference between their clocks and ours. */
#include <errno.h>

#include "agent/listen.h"
#include "agent/renewal_policy.h"
#include "doctor/judge.h"
#include "doctor/targets.h"

#define CHECK "server"
#define SKEW_WARNING (2 * NSEC_SEC)
#define SKEW_FAILURE NSEC_MIN

static const char *advise_on_rpc_error(const struct agent_config *c, const char *error)
{
    if (strstr(error, "not of our CA"))
        return "Install the cluster's CA as tls.ca_file, and a certificate that it has signed.";
    if (strstr(error, "hostname mismatch") || strstr(error, "region"))
        return "Set `region` to the server's region, and check the server's certificate with "
               "`nomad doctor` there.";
    if (strstr(error, "refuses our certificate") && c->tls.auto_renew && !c->server.enabled)
        return "Compare the clocks. If the certificate is expired or revoked, " REJOIN_HINT ".";
    if (strstr(error, "refuses our certificate"))
        return "Install a valid certificate from the server's CA on this machine.";
    if (strstr(error, "its certificate"))
        return "Compare the clocks, and check the server's certificate with `nomad doctor` there.";
    return c->tls.rpc ? "Check that this is the RPC port, that the server has tls.rpc too, and "
                        "that our certificate is an agent's."
                      : "The server probably requires TLS, but tls.rpc is off here. Otherwise, "
                        "this is not its RPC port.";
}

/* The errors of the network layer usually name the peer already. */
static void report_error(struct doctor_report *r, const struct server_facts *f,
                         enum doctor_status severity, const char *error)
{
    if (strstr(error, f->address))
        doctor_add(r, CHECK, severity, "%s", error);
    else
        doctor_add(r, CHECK, severity, "%s: %s", f->address, error);
}

static bool advertises_loopback(struct arena *a, const struct server_facts *f)
{
    const char *host = doctor_host_of(a, f->address);
    return !f->is_local && !address_is_loopback(host) && !streq(host, "localhost") &&
           address_is_loopback(doctor_host_of(a, f->leader));
}

static void judge_server(struct doctor_report *r, const struct agent_config *c,
                         const struct server_facts *f, enum doctor_status severity)
{
    if (f->lookup != LOOKUP_FOUND) {
        report_error(r, f, severity,
                     f->lookup == LOOKUP_TIMEOUT ? "the name server does not respond"
                                                 : "the name cannot be resolved");
        doctor_set_fix(r, "Check the name and /etc/resolv.conf, or add the name to /etc/hosts.");
    } else if (!f->is_connected) {
        report_error(r, f, severity, f->tcp_error ?: strerror(ETIMEDOUT));
        doctor_set_fix(
            r, "%s Run `nomad doctor` there.",
            strstr(nonull(f->tcp_error), strerror(ECONNREFUSED))
                ? "The server is stopped, listens only on loopback, or its firewall rejects the "
                  "port."
                : "The machine is down, there is no route to it, or a firewall blocks the port.");
    } else if (f->lacks_key) {
        doctor_add(r, CHECK, DOCTOR_INCOMPLETE,
                   "not checked: %s accepts connections, but a request needs the agent's TLS files",
                   f->address);
    } else if (f->rpc_error) {
        report_error(r, f, severity, f->rpc_error);
        doctor_set_fix(r, "%s", advise_on_rpc_error(c, f->rpc_error));
    } else if (!f->leader) {
        doctor_add(r, CHECK, severity, "%s accepts connections, but does not respond in %d s",
                   f->address, DOCTOR_PROBE_SECONDS);
        doctor_set_fix(r, "Check that this is the RPC port, and that the server is neither frozen "
                          "nor overloaded.");
    } else if (!*f->leader) {
        doctor_add(r, CHECK, severity, "%s responds, but has no leader", f->address);
        doctor_set_fix(r, "A majority of the servers must run and reach each other. %s",
                       c->tls.auto_renew
                           ? "If most are lost for good, use `nomad operator raft recover`. If all "
                             "have lost their state, use `nomad setup server -restore`."
                           : "A new cluster waits for bootstrap_expect servers.");
    } else if (advertises_loopback(r->arena, f)) {
        doctor_add(r, CHECK, DOCTOR_FAILED,
                   "%s advertises its leader as %s, which this machine cannot reach", f->address,
                   f->leader);
        doctor_set_fix(r,
                       "Set advertise.rpc on that server to its network address, and restart it.");
    } else {
        doctor_add(r, CHECK, DOCTOR_OK, "%s responds%s; the leader is %s", f->address,
                   c->tls.rpc ? " over TLS" : "", f->leader);
    }
}

void judge_servers(struct doctor_report *r, const struct agent_config *c,
                   const struct server_facts *servers, size_t n)
{
    bool may_have_leader = false;
    for (const struct server_facts *f = servers; f < servers + n; f++)
        may_have_leader |= !isempty(f->leader) || (f->is_connected && f->lacks_key);
    for (const struct server_facts *f = servers; f < servers + n; f++)
        judge_server(r, c, f, may_have_leader && !f->is_local ? DOCTOR_WARNING : DOCTOR_FAILED);
    if (!n)
        doctor_add(r, CHECK, DOCTOR_SKIPPED, "not checked: %s",
                   c->server.enabled ? "the agent is not running"
                                     : "no server is configured or remembered");
}

/* Returns how far our clock is ahead at least. A Date header is rounded down to the second. */
static nsec_t compute_skew(const struct server_facts *f)
{
    if (f->date > f->received)
        return f->received - f->date;
    return MAX(f->sent - f->date - NSEC_SEC, (nsec_t)0);
}

void judge_skew(struct doctor_report *r, const struct server_facts *servers, size_t n)
{
    const struct server_facts *worst = NULL;
    size_t remote = 0, measured = 0;
    for (const struct server_facts *f = servers; f < servers + n; f++) {
        remote += !f->is_local;
        measured += f->date != 0;
        if (f->date && (!worst || llabs(compute_skew(f)) > llabs(compute_skew(worst))))
            worst = f;
    }
    if (!worst) {
        if (remote)
            doctor_add(r, "clock-skew", DOCTOR_SKIPPED,
                       "not checked: the HTTP API of no other server responds to this machine");
        return;
    }
    const nsec_t skew = compute_skew(worst);
    if (llabs(skew) < SKEW_WARNING) {
        doctor_add(r, "clock-skew", DOCTOR_OK,
                   "the clock agrees with the servers (%zu of %zu compared)", measured, remote);
        return;
    }
    doctor_add(r, "clock-skew", llabs(skew) < SKEW_FAILURE ? DOCTOR_WARNING : DOCTOR_FAILED,
               "the clock is %lld s %s that of %s", (llabs(skew) + NSEC_SEC - 1) / NSEC_SEC,
               skew > 0 ? "ahead of" : "behind", doctor_host_of(r->arena, worst->address));
    doctor_set_fix(r, "Enable time synchronization on both machines.");
    doctor_add_command(r, "timedatectl", "set-ntp", "true");
}

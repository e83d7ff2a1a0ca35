// SPDX-License-Identifier: Apache-2.0
/* Judges the agent's ports and addresses, and name resolution. */
#include <arpa/nameser.h>
#include <errno.h>

#include "agent/listen.h"
#include "base/address.h"
#include "dns/resolv_conf.h"
#include "doctor/judge.h"
#include "doctor/targets.h"

static void report_conflict(struct doctor_report *r, const struct port_facts *f, const char *port)
{
    if (!f->owner) { /* It may be an agent that was started by hand. */
        doctor_add(r, "ports", DOCTOR_WARNING, "%s is in use, but not by nomad.service", port);
        doctor_set_fix(r, "Run this command as root to identify the program.");
        return;
    }
    doctor_add(r, "ports", DOCTOR_FAILED, "%s is in use by %s (PID %d)", port, f->owner_name,
               f->owner);
    doctor_set_fix(r, "Stop that program, or set ports.%s to a free port.", f->port->name);
}

void judge_ports(struct doctor_report *r, const struct port_facts *ports, size_t n, pid_t agent_pid)
{
    const char *good = NULL, *hidden = NULL, *unbound = NULL;
    for (const struct port_facts *f = ports; f < ports + n; f++) {
        const char *port = needed_port_text(r->arena, f->port);
        if (f->error) {
            doctor_add(r, "ports", DOCTOR_INCOMPLETE, "not checked: %s: %s", port,
                       strerror(-f->error));
        } else if (f->foreign_address) {
            doctor_add(r, "ports", DOCTOR_FAILED,
                       "%s cannot be bound, because this machine does not have the address %s",
                       port, f->foreign_address);
            doctor_set_fix(r, "Correct bind_addr or addresses.%s.", f->port->name);
        } else if (f->is_bound && (!agent_pid || (f->owner && f->owner != agent_pid))) {
            report_conflict(r, f, port);
        } else if (agent_pid && (!f->is_bound || f->is_partly_bound)) {
            unbound = doctor_join(r->arena, unbound, port);
        } else if (f->is_bound && !f->owner) {
            hidden = doctor_join(r->arena, hidden, port);
        } else {
            good = doctor_join(r->arena, good, port);
        }
    }
    if (unbound) {
        doctor_add(r, "ports", DOCTOR_WARNING,
                   "the agent does not listen on the configured addresses for %s", unbound);
        doctor_set_fix(r, "Restart the agent to apply the configuration. Tasks keep running.");
        doctor_add_command(r, "systemctl", "restart", "nomad");
    }
    if (hidden)
        doctor_add_needs_root(r, "ports",
                              arena_printf(r->arena, "see which program has %s", hidden));
    if (good)
        doctor_add(r, "ports", DOCTOR_OK, "%s %s",
                   agent_pid ? "the agent listens on" : "no other program uses", good);
}

static bool is_loopback_host(const char *host)
{
    return address_is_loopback(host) || list_has("localhost localhost.localdomain", host);
}

void judge_addresses(struct doctor_report *r, const struct address_facts *all, size_t n,
                     bool has_peers)
{
    const size_t before = r->findings.n;
    const char *reachable = NULL;
    for (const struct address_facts *f = all; f < all + n; f++) {
        const char *name = f->port->name;
        const bool advertises_loopback = is_loopback_host(doctor_host_of(r->arena, f->advertised));
        if (!f->port->is_public && (has_peers || !advertises_loopback)) {
            doctor_add(r, "addresses", DOCTOR_FAILED,
                       "%s listens only on loopback, where %s cannot reach it", name,
                       f->port->callers);
            doctor_set_fix(r, "Set `addresses { %s = \"0.0.0.0\" }`, and restart the agent.", name);
        } else if (f->port->is_public && advertises_loopback) {
            doctor_add(r, "addresses", DOCTOR_FAILED,
                       "%s is advertised as %s, where %s cannot reach it", name, f->advertised,
                       f->port->callers);
            doctor_set_fix(
                r, "Set advertise.%s to this machine's network address, and restart the agent.",
                name);
        } else if (f->port->is_public) {
            reachable = doctor_join(r->arena, reachable,
                                    arena_printf(r->arena, "%s as %s", name, f->advertised));
        }
    }
    if (reachable)
        doctor_add(r, "addresses", DOCTOR_OK, "the server advertises %s", reachable);
    else if (r->findings.n == before)
        doctor_add(r, "addresses", DOCTOR_OK,
                   "a single server on loopback, which other machines cannot join");
}

void judge_advertised(struct doctor_report *r, const struct agent_config *c,
                      const struct links *links)
{
    const char *const all[] = {c->advertise.http, c->advertise.rpc, c->advertise.serf};
    for (size_t i = 0; links->n && i < ARRAY_LEN(all); i++) {
        const char *ip = doctor_host_of(r->arena, all[i]);
        if (!address_is_ip(ip) || address_is_loopback(ip) || address_is_wildcard(ip) ||
            doctor_find_link(links, ip))
            continue;
        doctor_add(r, "addresses", DOCTOR_WARNING,
                   "the agent advertises %s, but this machine does not have that address", ip);
        doctor_set_fix(r, "Unless NAT forwards it here, %s.",
                       c->tls.auto_renew
                           ? "repeat this machine's `nomad setup` command with -advertise=IP"
                           : "correct the advertise block, and restart the agent");
        return;
    }
}

void judge_host_name(struct doctor_report *r, const char *host_name, const char *agent_name,
                     enum lookup_result lookup)
{
    if (is_loopback_host(agent_name)) {
        doctor_add(r, "host-name", DOCTOR_WARNING,
                   "the agent is named %s, which is not unique in a cluster", agent_name);
        doctor_set_fix(r,
                       "Run `hostnamectl set-hostname NAME`, or set `name` in the configuration.");
    } else if (lookup != LOOKUP_FOUND) {
        doctor_add(r, "host-name", DOCTOR_WARNING,
                   "%s does not resolve%s, which delays or breaks some tasks", host_name,
                   lookup == LOOKUP_TIMEOUT ? " in time" : "");
        doctor_set_fix(r, "Add the name to /etc/hosts.");
        doctor_add_command(r, "sh", "-c", "(echo; echo 127.0.1.1 $(uname -n)) >>/etc/hosts");
    } else {
        doctor_add(r, "host-name", DOCTOR_OK, "%s resolves", host_name);
    }
}

void judge_resolver(struct doctor_report *r, int error, struct str resolv_conf)
{
    const char *servers = NULL;
    for (struct str one; !error && resolv_conf_next_server(&resolv_conf, &one);)
        servers = doctor_join(r->arena, servers, arena_str(r->arena, one));
    if (servers) {
        doctor_add(r, "resolver", DOCTOR_OK, "/etc/resolv.conf lists %s", servers);
        return;
    }
    doctor_add(r, "resolver", DOCTOR_WARNING, "/etc/resolv.conf: %s",
               error ? strerror(-error) : "no name server is listed");
    doctor_set_fix(
        r,
        "Configure a name server in a file that all users can read. Tasks and downloads need it.");
}

static bool has_authoritative_answer(struct str response)
{
    HEADER header;
    if (response.n < sizeof(header))
        return false;
    memcpy(&header, response.p, sizeof(header));
    return header.qr && header.aa && header.rcode == NOERROR && header.ancount;
}

void judge_service_dns(struct doctor_report *r, const struct agent_config *c, int error,
                       struct str response)
{
    const char *address = c->client.names_address, *domain = c->client.names_domain;
    if (!error && has_authoritative_answer(response)) {
        doctor_add(r, "service-dns", DOCTOR_OK, "%s serves the domain \"%s\"", address, domain);
        return;
    }
    doctor_add(r, "service-dns", DOCTOR_WARNING, "%s does not serve the domain \"%s\": %s", address,
               domain, error ? strerror(-error) : "the response has no SOA record");
    doctor_set_fix(r, "Restart the responder and the agent. If that does not help, read "
                      "`journalctl -u nomad -u nomad-dns`.");
    doctor_add_command(r, "systemctl", "restart", "nomad-dns", "nomad");
}

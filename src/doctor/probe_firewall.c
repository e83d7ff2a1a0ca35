// SPDX-License-Identifier: Apache-2.0
/* Reads the kernel's packet filter, and finds the interfaces on which the ports' traffic arrives.
 */
#include <errno.h>

#include "agent/agent.h"
#include "agent/listen.h"
#include "base/address.h"
#include "base/child.h"
#include "doctor/probe.h"
#include "helper/iptables.h"
#include "helper/nft_listing.h"

/* nomad-helper has libnftables, whereas the nft program need not be installed. */
static int read_nftables(struct ruleset *s, struct err *err)
{
    const char *helper = agent_helper_path(s->arena);
    const struct child_spec spec = {.argv = (const char *[]){helper, NFT_LISTING_OPTION, NULL},
                                    .output_max = 64 << 20,
                                    .timeout = DOCTOR_PROBE_TIMEOUT};
    cleanup_buf struct buf json = {0};
    if (!helper)
        return err_set(err, -ENOENT, "nomad-helper is not installed");
    int r = child_run(&spec, &json, NULL, err);
    if (r == 0)
        r = ruleset_parse_nft(s, buf_str(&json), err);
    return r < 0 ? err_wrap(err, r, "listing the rules of nftables") : 0;
}

static int read_filter_table(struct ruleset *s, const char *program, const char *family,
                             struct err *err)
{
    cleanup_buf struct buf saved = {0};
    const int r = iptables_save(program, "filter", &saved, err);
    if (r < 0)
        return err_wrap(err, r, "listing the rules of %s", program);
    return ruleset_parse_iptables(s, program, family, buf_str(&saved))
               ? 0
               : err_set(err, -EINVAL, "%s lists no INPUT chain", program);
}

static int read_iptables(struct ruleset *s, bool six, struct err *err)
{
    const char *family = six ? "ip6" : "ip";
    /* nftables lists the rules of iptables-nft too, but without the options of their matches. */
    struct ruleset_chain *duplicate = ruleset_get_chain(s, NULL, family, "filter", "INPUT");
    if (duplicate->is_input &&
        read_filter_table(s, six ? "ip6tables-nft" : "iptables-nft", family, NULL) == 0)
        duplicate->is_input = false;
    if (!iptables_has_legacy_table(six, "filter"))
        return 0;
    return read_filter_table(s, six ? "ip6tables-legacy" : "iptables-legacy", family, err);
}

static const char *find_task_address(const struct doctor_context *x)
{
    const struct client_settings *s = &x->config->client;
    const char *name = isempty(s->network_interface) ? x->links.default_name : s->network_interface;
    const int family = streq(s->preferred_address_family, "ipv6") ? AF_INET6 : AF_INET;
    for (size_t i = 0; i < x->links.n; i++) {
        const struct link *l = &x->links.items[i];
        for (size_t k = 0; streq(l->name, name) && k < l->n_addresses; k++)
            if (l->addresses[k].family == family)
                return l->addresses[k].text;
    }
    return "0.0.0.0";
}

/* The advertised address counts unless it is a name, loopback, or that of a NAT gateway. */
static struct firewall_port locate_port(struct arena *a, const struct doctor_context *x,
                                        const struct needed_port *p)
{
    const char *address = doctor_host_of(a, p->advertised);
    if (!doctor_find_link(&x->links, address) || address_is_loopback(address))
        address = doctor_host_of(
            a, listen_advertised(a, NULL, p->external ?: find_task_address(x), p->first));
    const struct link *link = doctor_find_link(&x->links, address);
    return (struct firewall_port){p, address, link && !link->loopback ? link->name : NULL};
}

void probe_firewall(struct doctor_report *r, const struct doctor_context *x)
{
    struct firewall_facts f = {.rules.arena = r->arena,
                               .has_services =
                                   access("/usr/lib/firewalld/services/nomad.xml", F_OK) == 0};
    struct err err = {{0}};
    for (size_t i = 0; i < x->n_ports; i++)
        if (x->ports[i].is_public)
            f.ports[f.n_ports++] = locate_port(r->arena, x, &x->ports[i]);
    for (size_t i = 0; i < x->servers.n; i++) {
        const char *host = doctor_host_of(r->arena, x->servers.items[i]);
        if (address_is_ip(host) && !doctor_find_link(&x->links, host))
            (void)strs_add(r->arena, &f.peers, host);
    }
    if (!f.n_ports)
        return;
    if (!x->is_root)
        doctor_add_needs_root(r, "firewall", "read the firewall's rules");
    else if (read_nftables(&f.rules, &err) < 0 || read_iptables(&f.rules, false, &err) < 0 ||
             read_iptables(&f.rules, true, &err) < 0)
        doctor_add(r, "firewall", DOCTOR_INCOMPLETE, "not checked: %s", err.text);
    else
        judge_firewall(r, x->config, &f);
}

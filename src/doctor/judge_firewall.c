// SPDX-License-Identifier: Apache-2.0
/* Finds the input chains that block needed ports, and the commands that open those ports. */
#include "doctor/judge.h"

#define CHECK "firewall"

/* The ports that one input chain blocks. */
struct blockage {
    const struct ruleset_chain *input;
    const struct needed_port *ports[NEEDED_PORTS_MAX];
    struct ruleset_verdict verdicts[NEEDED_PORTS_MAX];
    size_t n;
    const char *closed, *uncertain; /* Lists of ports, for messages. */
    bool is_fatal;
};

static bool is_for_agents(const struct needed_port *p)
{
    return p->purpose == PORT_FOR_RPC || p->purpose == PORT_FOR_GOSSIP;
}

/* Tests the known servers as sources. Without any, this machine's own address stands for its
 * network. `ret_source` describes the blocked source, and is empty if all sources are blocked. */
static struct ruleset_verdict evaluate_port(struct arena *a, const struct firewall_facts *f,
                                            const struct ruleset_chain *input,
                                            const struct firewall_port *p, const char **ret_source,
                                            bool *ret_is_fatal)
{
    struct ruleset_packet packet = {.protocol = p->port->protocol,
                                    .destination = p->address,
                                    .interface = p->interface,
                                    .first_port = p->port->first,
                                    .last_port = p->port->last};
    const bool blocks_all = ruleset_evaluate(input, &packet).outcome == RULESET_CLOSED;
    struct ruleset_verdict worst = {RULESET_OPEN};
    const char *peer = NULL;
    for (size_t i = 0; is_for_agents(p->port) && i < f->peers.n; i++) {
        if (!strchr(f->peers.items[i], ':') != !strchr(p->address, ':'))
            continue;
        packet.source = f->peers.items[i];
        const struct ruleset_verdict v = ruleset_evaluate(input, &packet);
        if (!peer || v.outcome > worst.outcome) {
            worst = v;
            peer = packet.source;
        }
    }
    if (!peer) {
        packet.source = p->address;
        worst = ruleset_evaluate(input, &packet);
    }
    *ret_source = blocks_all ? "" : arena_printf(a, " from %s", peer ?: "some sources");
    *ret_is_fatal = is_for_agents(p->port) && (blocks_all || peer);
    return worst;
}

static struct blockage find_blockage(struct arena *a, const struct firewall_facts *f,
                                     const struct ruleset_chain *input)
{
    struct blockage b = {input};
    for (const struct firewall_port *p = f->ports; p < f->ports + f->n_ports; p++) {
        const char *source, *text = needed_port_text(a, p->port);
        bool is_fatal;
        const struct ruleset_verdict v = evaluate_port(a, f, input, p, &source, &is_fatal);
        if (v.outcome == RULESET_UNCERTAIN)
            b.uncertain = doctor_join(a, b.uncertain, text);
        if (v.outcome != RULESET_CLOSED)
            continue;
        b.closed = doctor_join(a, b.closed, arena_printf(a, "%s%s", text, source));
        b.is_fatal |= is_fatal;
        b.ports[b.n] = p->port;
        b.verdicts[b.n++] = v;
    }
    return b;
}

enum manager { BY_NFTABLES, BY_IPTABLES, BY_FIREWALLD, BY_UFW };

/* A disabled ufw leaves its chains behind, but empty. */
static enum manager find_manager(const struct ruleset_chain *input)
{
    if (has_prefix(input->table, "firewalld"))
        return BY_FIREWALLD;
    OBJS_FOR (const struct ruleset_rule, rule, input->rules) {
        if (!rule->target || !rule->target->rules.n)
            continue;
        if (has_prefix(rule->target->name, "ufw"))
            return BY_UFW;
        if (list_has("INPUT_ZONES INPUT_POLICIES", rule->target->name))
            return BY_FIREWALLD;
    }
    return input->program ? BY_IPTABLES : BY_NFTABLES;
}

static const char *describe_chain(struct arena *a, const struct ruleset_chain *input)
{
    const enum manager m = find_manager(input);
    if (m == BY_FIREWALLD || m == BY_UFW)
        return m == BY_UFW ? "ufw" : "firewalld";
    return input->program
               ?: arena_printf(a, "the nftables chain \"%s %s %s\"", input->family, input->table,
                               input->name);
}

/* Returns a chain with an administrator's denial, which takes precedence over an opened port. */
static const char *find_denial(const struct blockage *b, enum manager m)
{
    for (size_t i = 0; i < b->n; i++) {
        const char *chain = nonull(b->verdicts[i].chain);
        if (m == BY_UFW && *chain && !has_suffix(chain, "-reject-input"))
            return chain;
        if (m == BY_FIREWALLD && (has_suffix(chain, "_deny") || has_suffix(chain, "_pre")))
            return chain;
    }
    return NULL;
}

static const char *firewalld_option(struct arena *a, const struct agent_config *c,
                                    const struct needed_port *p, bool has_services)
{
    if (has_services && p->first == DEFAULT_FIRST_TASK_PORT && p->last == DEFAULT_LAST_TASK_PORT)
        return "--add-service=nomad-tasks";
    if (has_services && c->server.enabled && p->purpose != PORT_FOR_TASKS &&
        c->ports.http == 4646 && c->ports.rpc == 4647 && c->ports.serf == 4648)
        return "--add-service=nomad";
    return arena_printf(a, "--add-port=%s", needed_port_text(a, p));
}

static void add_commands(struct doctor_report *r, const struct agent_config *c,
                         const struct blockage *b, bool has_services)
{
    struct arena *a = r->arena;
    const struct ruleset_chain *in = b->input;
    const enum manager m = find_manager(in);
    for (size_t i = 0; i < b->n; i++) {
        const struct needed_port *p = b->ports[i];
        const char *zone = b->verdicts[i].zone;
        const char *range = needed_port_range(a, p, m == BY_NFTABLES ? '-' : ':');
        if (m == BY_FIREWALLD)
            doctor_add_command(r, "firewall-cmd", "--permanent",
                               firewalld_option(a, c, p, has_services),
                               zone ? arena_printf(a, "--zone=%s", zone) : NULL);
        else if (m == BY_UFW)
            doctor_add_command(r, "ufw", "allow", arena_printf(a, "%s/%s", range, p->protocol));
        else if (m == BY_IPTABLES)
            doctor_add_command(r, in->program, "-I", in->name, "-p", p->protocol, "--dport", range,
                               "-j", "ACCEPT");
        else
            doctor_add_command(r, "nft", "insert", "rule", in->family, in->table, in->name,
                               p->protocol, "dport", range, "accept");
    }
    if (m == BY_FIREWALLD)
        doctor_add_command(r, "firewall-cmd", "--reload");
}

static bool exposes_open_api(const struct agent_config *c, const struct blockage *b)
{
    const bool is_protected[] = {
        [PORT_FOR_HTTP] = c->acl.enabled || (c->tls.http && c->tls.verify_https_client),
        [PORT_FOR_RPC] = c->tls.rpc,
        [PORT_FOR_GOSSIP] = !isempty(c->server.encrypt),
        [PORT_FOR_TASKS] = true,
    };
    for (size_t i = 0; i < b->n; i++)
        if (!is_protected[b->ports[i]->purpose])
            return true;
    return false;
}

static void report_blockage(struct doctor_report *r, const struct agent_config *c,
                            const struct blockage *b, bool has_services)
{
    const enum manager m = find_manager(b->input);
    const char *denial = find_denial(b, m);
    doctor_add(r, CHECK, b->is_fatal ? DOCTOR_FAILED : DOCTOR_WARNING, "%s blocks %s",
               describe_chain(r->arena, b->input), b->closed);
    if (denial) {
        doctor_set_fix(
            r, "Remove the rule in the chain %s that denies this traffic. `%s` lists the rules.",
            denial, m == BY_UFW ? "ufw show raw" : "firewall-cmd --list-all-zones");
        return;
    }
    doctor_set_fix(
        r, "%sThese commands open the ports to all sources.%s",
        exposes_open_api(c, b)
            ? "Unless the network is trusted, first enable TLS, ACLs and gossip encryption. "
            : "",
        m == BY_NFTABLES || m == BY_IPTABLES
            ? " Also add the rules to the file that is loaded at boot."
            : "");
    add_commands(r, c, b, has_services);
}

void judge_firewall(struct doctor_report *r, const struct agent_config *c,
                    const struct firewall_facts *f)
{
    const size_t before = r->findings.n;
    const char *all = NULL;
    for (size_t i = 0; i < f->rules.chains.n; i++) {
        const struct ruleset_chain *chain = f->rules.chains.items[i].value;
        if (streq(chain->table, "firewalld_policy_drop") && streq(chain->name, "raw_prerouting")) {
            doctor_add(r, CHECK, DOCTOR_FAILED, "firewalld is in panic mode and drops all packets");
            doctor_set_fix(r, "End the panic mode.");
            doctor_add_command(r, "firewall-cmd", "--panic-off");
        }
        if (!chain->is_input)
            continue;
        const struct blockage b = find_blockage(r->arena, f, chain);
        if (b.n)
            report_blockage(r, c, &b, f->has_services);
        if (b.uncertain) {
            doctor_add(r, CHECK, DOCTOR_SKIPPED,
                       "not checked: %s has rules for %s whose effect cannot be predicted",
                       describe_chain(r->arena, chain), b.uncertain);
            doctor_set_fix(r, "Test these ports from another machine.");
        }
    }
    for (size_t i = 0; i < f->n_ports; i++)
        all = doctor_join(r->arena, all, needed_port_text(r->arena, f->ports[i].port));
    if (r->findings.n == before)
        doctor_add(r, CHECK, DOCTOR_OK, "no input rule blocks %s", nonull(all));
}

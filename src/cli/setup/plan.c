// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/plan.h"

#include "agent/config_parts.h"
#include "agent/listen.h"
#include "base/address.h"
#include "cli/setup/paths.h"
#include "hcl/write.h"

static void add_text(struct buf *b, const char *key, const char *value)
{
    if (isempty(value))
        return;
    buf_printf(b, "%s = ", key);
    hcl_write_string(b, value, HCL_DIALECT_1);
    buf_addc(b, '\n');
}

static void add_list(struct buf *b, const char *key, const struct strs *list)
{
    if (!list->n)
        return;
    buf_printf(b, "%s = [", key);
    for (size_t i = 0; i < list->n; i++) {
        hcl_write_string(b, list->items[i], HCL_DIALECT_1);
        buf_addz(b, i + 1 < list->n ? ", " : "]\n");
    }
}

static void add_identity(struct buf *b, const struct setup_plan *p)
{
    add_text(b, "name      ", p->name);
    add_text(b, "region    ", p->region);
    add_text(b, "datacenter", p->datacenter);
}

static void add_addresses(struct buf *b, const char *block, const char *http, const char *others)
{
    buf_printf(b, "\n%s {\n", block);
    add_text(b, "  http", http);
    add_text(b, "  rpc ", others);
    add_text(b, "  serf", others);
    buf_addz(b, "}\n");
}

const char *setup_plan_bind_address(const struct setup_plan *p)
{
    return p->bind ?: strchr(nonull(p->advertise), ':') ? "::" : "0.0.0.0";
}

static void add_network(struct arena *a, struct buf *b, const struct setup_plan *p)
{
    const char *bind = setup_plan_bind_address(p);
    const bool has_loopback = streq(bind, "0.0.0.0") || streq(bind, "127.0.0.1");
    const char *http =
        arena_printf(a, "%s%s " SETUP_SOCKET_URL, bind, has_loopback ? "" : " 127.0.0.1");
    add_addresses(b, "addresses", http, p->server ? bind : NULL);
    if (p->advertise)
        add_addresses(b, "advertise", p->advertise, p->server ? p->advertise : NULL);
}

static void add_roles(struct buf *b, const struct setup_plan *p)
{
    buf_printf(b, "\nserver {\n  enabled = %s\n", p->server ? "true" : "false");
    add_text(b, "  encrypt", p->gossip_key);
    if (p->server)
        buf_addz(b, "\n  # A server that has lost its data waits for the others, and never starts "
                    "a new cluster.\n"
                    "  bootstrap_expect = 0\n");
    if (p->server && p->omit_critical_services)
        buf_addz(b, "\n  # Routers such as Traefik do not see instances with a failing check.\n"
                    "  omit_critical_services = true\n");
    if (p->server && p->servers.n) {
        add_list(b, "  server_join {\n    retry_join", &p->servers);
        buf_addz(b, "  }\n");
    }
    buf_printf(b, "}\n\nclient {\n  enabled = %s\n", p->no_client ? "false" : "true");
    if (!p->server)
        add_list(b, "  servers", &p->servers);
    add_text(b, "\n  node_pool", p->node_pool);
    buf_addz(b, "}\n");
}

const char *setup_plan_render(struct arena *a, const struct setup_plan *p)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b,
             "# `nomad setup` wrote this file, and rewrites it when it is run with other options.\n"
             "# Put your own settings into site.hcl, which the agent reads after this file.\n");
    add_identity(&b, p);
    add_network(a, &b, p);
    add_roles(&b, p);
    buf_addz(&b, "\nacl {\n  enabled = true\n}\n\ntls {\n"
                 "  http                   = true\n"
                 "  rpc                    = true\n"
                 "  verify_server_hostname = true\n"
                 "  auto_renew             = true\n"
                 "  ca_file                = \"" SETUP_CA "\"\n"
                 "  cert_file              = \"" SETUP_CERTIFICATE "\"\n"
                 "  key_file               = \"" SETUP_KEY "\"\n");
    add_list(&b, "  additional_names      ", &p->names);
    buf_addz(&b, "}\n");
    return arena_str(a, buf_str(&b));
}

const char *setup_plan_render_staging(struct arena *a, const struct setup_plan *p,
                                      bool pause_client)
{
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "# `nomad setup server` is running or was interrupted. Run it again to finish.\n");
    add_identity(&b, p);
    add_addresses(&b, "addresses", SETUP_SOCKET_URL, "127.0.0.1");
    add_addresses(&b, "advertise", "127.0.0.1", "127.0.0.1");
    buf_addz(&b, "\nserver {\n  enabled          = true\n  bootstrap_expect = 1\n}\n"
                 "\nacl {\n  enabled = true\n}\n"
                 "\ntls {\n  http       = false\n  rpc        = false\n  auto_renew = false\n}\n");
    if (pause_client)
        buf_addz(&b, "\nclient {\n  enabled = false\n}\n");
    return arena_str(a, buf_str(&b));
}

struct setup_plan setup_plan_of(struct arena *a, const struct agent_config *own)
{
#define IF_SET(member) (agent_config_names(own, #member) ? own->member : NULL)
    const char *http = nonull(own->addresses.http),
               *bind = arena_strndup(a, http, strcspn(http, " "));
    return (struct setup_plan){
        .server = own->server.enabled,
        .omit_critical_services = own->server.omit_critical_services,
        .no_client = !own->client.enabled,
        .name = IF_SET(name),
        .region = IF_SET(region),
        .datacenter = IF_SET(datacenter),
        .node_pool = IF_SET(client.node_pool),
        .advertise = IF_SET(advertise.http),
        .bind = address_is_ip(bind) && !address_is_wildcard(bind) ? bind : NULL,
        .gossip_key = IF_SET(server.encrypt),
        .servers = own->server.enabled ? own->server.server_join.retry_join : own->client.servers,
        .names = own->tls.additional_names,
    };
#undef IF_SET
}

int setup_check_standalone(const struct agent_config *c, struct err *err)
{
    const struct {
        const void *member;
        bool is_set;
    } signs[] = {
        {&c->tls.rpc, c->tls.rpc},
        {&c->tls.http, c->tls.http},
        {&c->tls.rpc_upgrade_mode, c->tls.rpc_upgrade_mode},
        {&c->tls.verify_https_client, c->tls.verify_https_client},
        {&c->server.encrypt, !isempty(c->server.encrypt)},
        {&c->server.bootstrap_expect, c->server.bootstrap_expect > 1},
        {&c->server.authoritative_region, !isempty(c->server.authoritative_region) &&
                                              !streq(c->server.authoritative_region, c->region)},
        {&c->server.retry_join, c->server.retry_join.n},
        {&c->server.start_join, c->server.start_join.n},
        {&c->server.server_join.retry_join, c->server.server_join.retry_join.n},
        {&c->server.server_join.start_join, c->server.server_join.start_join.n},
        {&c->client.servers, !c->server.enabled && c->client.servers.n},
        {&c->client.server_join.retry_join, c->client.server_join.retry_join.n},
        {&c->client.server_join.start_join, c->client.server_join.start_join.n},
    };
    for (size_t i = 0; i < ARRAY_LEN(signs); i++)
        if (signs[i].is_set)
            return config_refuse(c, signs[i].member, err,
                                 "shows that this machine is configured for a cluster that `nomad "
                                 "setup` did not create. "
                                 "If that cluster is gone, remove the setting");
    return 0;
}

int setup_check_overrides(const struct agent_config *old, const struct agent_config *own,
                          const struct agent_config *all, struct err *err)
{
    for (size_t i = 0; i < n_settings; i++) {
        const struct field *f = &settings[i].f;
        const struct schema alone = {.fields = f, .n_fields = 1};
        if (!own->places[i].range.src || !setting_has_value(&settings[i]) || f->type == FT_STRS ||
            (old->places[i].range.src && model_equal(&alone, old, own, true)))
            continue;
        if (!model_equal(&alone, own, all, true))
            return config_refuse(
                all, field_ptr(f, all), err,
                "would override the value that `nomad setup` needs; remove the setting");
    }
    return 0;
}

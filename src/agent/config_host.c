// SPDX-License-Identifier: Apache-2.0
/* What this machine has to say to the configuration: its files, interfaces, processors, memory. */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <sys/socket.h>

#include "agent/config_parts.h"
#include "fingerprint/fingerprint.h"
#include "net/tls.h"

/* Read as the agent will, one more of them at a time: so what is wrong has its place. */
static int check_tls(const struct agent_config *c, struct err *err)
{
    struct tls_options o = {0};
    const struct {
        const char *const *from;
        const char **to;
    } steps[] = {
        {&c->tls.ca_file, &o.ca_file},           {&c->tls.cert_file, &o.cert_file},
        {&c->tls.key_file, &o.key_file},         {&c->tls.tls_min_version, &o.min_version},
        {&c->tls.tls_cipher_suites, &o.ciphers},
    };
    for (size_t i = 0; i < ARRAY_LEN(steps) && (c->tls.http || c->tls.rpc); i++) {
        struct tls_config *t;
        struct err why = {{0}};
        *steps[i].to = *steps[i].from;
        if (tls_config_new(&o, &t, &why) < 0)
            return config_refuse(c, steps[i].from, err, "cannot be used: %s", why.text);
        tls_config_free(t);
    }
    return 0;
}

/* What the fingerprint would refuse when the client starts. */
static int check_fingerprint(const struct agent_config *c, struct err *err)
{
    const struct {
        const void *member;
        struct fingerprint_input in;
    } steps[] = {
        {&c->client.preferred_address_family,
         {.preferred_address_family = c->client.preferred_address_family}},
        {&c->client.reservable_cores, {.reservable_cores = c->client.reservable_cores}},
        {&c->client.reserved.cores, {.reserved_cores = c->client.reserved.cores}},
        {&c->client.host_network, {.host_networks = c->client.host_network}},
    };
    struct err why;
    for (size_t i = 0; i < ARRAY_LEN(steps); i++)
        if (fingerprint_check(&steps[i].in, &why) < 0)
            return config_refuse(c, steps[i].member, err, "cannot be used: %s", why.text);
    return 0;
}

static int check_interface(const struct agent_config *c, struct err *err)
{
    const char *const *name = &c->client.network_interface;
    cleanup_buf struct buf have = {0};
    if (isempty(*name) || if_nametoindex(*name))
        return 0;
    struct if_nameindex *all = if_nameindex();
    for (struct if_nameindex *i = all; i && i->if_index; i++)
        buf_printf(&have, "%s%s", have.n ? ", " : "", i->if_name);
    if (all)
        if_freenameindex(all);
    return config_refuse(c, name, err, "\"%s\" is no interface of this machine (it has: %s)", *name,
                         nonull(have.p));
}

static int check_reserved(struct arena *a, const struct agent_config *c, struct err *err)
{
    const struct fingerprint_input in = {
        .only = "cpu,memory",
        .cpu_total = c->client.cpu_total_compute,
        .memory_total_mb = c->client.memory_total_mb,
    };
    const int64_t *cpu = &c->client.reserved.cpu, *memory = &c->client.reserved.memory;
    struct node *n = model_new(&node_schema, a);
    if (!n || fingerprint_run(&in, false, a, n, err) < 0)
        return -ENOMEM;
    const struct node_resources *has = n->resources;
    if (has->cpu && *cpu > has->cpu->shares)
        return config_refuse(c, cpu, err, "= %lld is more than the %lld MHz of this machine",
                             (long long)*cpu, (long long)has->cpu->shares);
    if (has->memory && *memory > has->memory->mb)
        return config_refuse(c, memory, err, "= %lld is more than the %lld MB of this machine",
                             (long long)*memory, (long long)has->memory->mb);
    return 0;
}

static bool is_elsewhere(const char *ip)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_v4 = inet_pton(AF_INET, ip, &v4.sin_addr) == 1;
    if (!is_v4 && inet_pton(AF_INET6, ip, &v6.sin6_addr) != 1)
        return false;
    cleanup_fd int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int r = is_v4 ? bind(fd, (struct sockaddr *)&v4, sizeof(v4))
                  : bind(fd, (struct sockaddr *)&v6, sizeof(v6));
    return fd >= 0 && r < 0 && errno == EADDRNOTAVAIL;
}

int config_warn_addresses(struct arena *a, struct agent_config *c)
{
    const char *const *members[] = {&c->bind_addr, &c->addresses.http, &c->addresses.rpc,
                                    &c->addresses.serf};
    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        for (const char *p = nonull(*members[i]); *p; p += strspn(p, " ")) {
            size_t n = strcspn(p, " ");
            const char *ip = arena_strndup(a, p, n);
            struct err why = {{0}};
            p += n;
            if (!ip)
                return -ENOMEM;
            if (!is_elsewhere(ip))
                continue;
            config_refuse(c, members[i], &why, "= \"%s\" is no address of this machine", ip);
            const char *text = arena_strdup(a, why.text);
            if (!text || strs_add(a, &c->warnings, text) < 0)
                return -ENOMEM;
        }
    return 0;
}

int config_check_host(struct arena *a, const struct agent_config *c, struct err *err)
{
    int r = check_tls(c, err);
    if (r == 0)
        r = check_fingerprint(c, err);
    if (r < 0 || !c->client.enabled)
        return r;
    r = check_interface(c, err);
    return r == 0 ? check_reserved(a, c, err) : r;
}

const char *config_server_dir(struct arena *a, const struct agent_config *c)
{
    return isempty(c->server.data_dir) ? arena_printf(a, "%s/server", nonull(c->data_dir))
                                       : c->server.data_dir;
}

const char *config_client_dir(struct arena *a, const struct agent_config *c)
{
    return isempty(c->client.state_dir) ? arena_printf(a, "%s/client", nonull(c->data_dir))
                                        : c->client.state_dir;
}

const char *config_alloc_dir(struct arena *a, const struct agent_config *c)
{
    return isempty(c->client.alloc_dir) ? arena_printf(a, "%s/alloc", nonull(c->data_dir))
                                        : c->client.alloc_dir;
}

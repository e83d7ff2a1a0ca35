// SPDX-License-Identifier: Apache-2.0
#include "doctor/targets.h"

#include <arpa/inet.h>

#include "base/address.h"
#include "net/net.h"

enum { DEFAULT_RPC_PORT = 4647, DEFAULT_GOSSIP_PORT = 4648 };

const char *doctor_host_of(struct arena *a, const char *address)
{
    return arena_str(a, address_split(nonull(address)).host);
}

const struct link *doctor_find_link(const struct links *links, const char *ip)
{
    char canonical[INET6_ADDRSTRLEN];
    struct in6_addr bytes;
    if (inet_pton(AF_INET6, ip, &bytes) == 1)
        ip = inet_ntop(AF_INET6, &bytes, canonical, sizeof(canonical));
    for (size_t i = 0; i < links->n; i++)
        for (size_t k = 0; k < links->items[i].n_addresses; k++)
            if (streq(links->items[i].addresses[k].text, ip))
                return &links->items[i];
    return NULL;
}

/* Gossip addresses do not reveal the RPC port, so the servers are assumed to use the same ports.
 * Returns NULL for this server, and for a remembered one that contradicts the assumption. */
static const char *find_peer_address(struct arena *a, const struct agent_config *c,
                                     const char *address, bool is_gossip, const struct links *links)
{
    const char *host = doctor_host_of(a, address);
    int64_t port;
    if (parse_i64(address_split(address).port, &port) < 0 || port == c->ports.serf)
        port = c->ports.rpc;
    else if (port == DEFAULT_GOSSIP_PORT)
        port = DEFAULT_RPC_PORT;
    else if (is_gossip)
        return NULL;
    return port == c->ports.rpc && doctor_find_link(links, host)
               ? NULL
               : net_with_port(a, host, (unsigned)port);
}

struct strs doctor_list_servers(struct arena *a, const struct agent_config *c,
                                const struct strs *remembered, const struct links *links)
{
    const struct strs *const of_server[] = {&c->server.server_join.start_join,
                                            &c->server.start_join,
                                            &c->server.server_join.retry_join,
                                            &c->server.retry_join,
                                            remembered,
                                            NULL};
    const struct strs *const of_client[] = {&c->client.servers, &c->client.server_join.start_join,
                                            &c->client.server_join.retry_join, remembered, NULL};
    struct strs all = {0};
    for (const struct strs *const *list = c->server.enabled ? of_server : of_client; *list;
         list++) {
        /* A client with configured servers ignores those that it has stored, unless `nomad setup`
         * has configured it. */
        if (*list == remembered && !c->server.enabled && !c->tls.auto_renew && all.n)
            break;
        for (size_t i = 0; i < (*list)->n; i++) {
            const char *given = (*list)->items[i];
            const char *address = c->server.enabled
                                      ? find_peer_address(a, c, given, *list == remembered, links)
                                      : net_with_port(a, given, DEFAULT_RPC_PORT);
            if (address && !text_in_array(address, all.items, all.n))
                (void)strs_add(a, &all, address);
        }
    }
    return all;
}

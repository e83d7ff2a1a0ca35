// SPDX-License-Identifier: Apache-2.0
/* Finds this machine's address, and checks ports before anything is changed. */
#include <curl/curl.h>
#include <errno.h>
#include <netdb.h>

#include "base/address.h"
#include "cli/setup/setup.h"
#include "doctor/targets.h"
#include "fingerprint/links.h"

const char *setup_default_address(struct cli *c)
{
    struct links links = {0};
    const char *best = "127.0.0.1";
    int best_rank = 0;
    (void)links_read(c->arena, &links, NULL);
    for (size_t i = 0; i < links.n; i++) {
        const struct link *link = &links.items[i];
        if (link->loopback || list_has("nomad, docker0, podman0, cni-podman0", link->name))
            continue;
        for (size_t k = 0; k < link->n_addresses; k++) {
            const struct link_address *address = &link->addresses[k];
            const int rank =
                1 + (address->family == AF_INET) + 2 * streq(link->name, links.default_name);
            if (rank > best_rank && !cidr_list_contains("169.254.0.0/16,fe80::/10", address)) {
                best = address->text;
                best_rank = rank;
            }
        }
    }
    return best;
}

int setup_probe(struct cli *c, const char *address, const char **ret_local)
{
    CURL *h = curl_easy_init();
    const char *local = NULL;
    curl_easy_setopt(h, CURLOPT_URL, arena_printf(c->arena, "http://%s", address));
    curl_easy_setopt(h, CURLOPT_PROXY, "");
    curl_easy_setopt(h, CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT, 5L);
    const CURLcode r = curl_easy_perform(h);
    if (r == CURLE_OK && curl_easy_getinfo(h, CURLINFO_LOCAL_IP, &local) == CURLE_OK)
        *ret_local = arena_strdup(c->arena, local);
    curl_easy_cleanup(h);
    return r == CURLE_OK
               ? 0
               : err_set(&c->err, -EIO,
                         "cannot reach the server's RPC port at %s (%s). Open that TCP port in "
                         "its firewall, or correct its address there with `nomad setup server "
                         "-advertise`",
                         address, curl_easy_strerror(r));
}

/* Port 0 checks only the address. */
static int try_binding(struct setup *s, int type, int64_t port)
{
    const char *ip = setup_plan_bind_address(&s->plan);
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = type};
    struct addrinfo *at;
    if (getaddrinfo(ip, number(s->cli, port), &hints, &at) != 0)
        return err_set(&s->cli->err, -EINVAL, "the agent cannot listen on %s", ip);
    cleanup_fd int fd = socket(at->ai_family, type | SOCK_CLOEXEC, 0);
    const int reuse = type == SOCK_STREAM;
    const bool ok = fd >= 0 &&
                    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse)) == 0 &&
                    bind(fd, at->ai_addr, at->ai_addrlen) == 0;
    const int r = ok ? 0 : -errno;
    freeaddrinfo(at);
    if (r == -EADDRINUSE)
        return err_set(&s->cli->err, r,
                       "another program uses %s port %lld; `ss -tulpn` shows which",
                       type == SOCK_STREAM ? "TCP" : "UDP", (long long)port);
    return r < 0 ? err_errno(&s->cli->err, r, "the agent cannot listen on %s", ip) : 0;
}

/* A running agent holds its own ports. */
int setup_check_ports(struct setup *s)
{
    const struct agent_config *c = s->after;
    const int r = try_binding(s, SOCK_STREAM, s->had_process ? 0 : c->ports.http);
    if (r || !c->server.enabled || (s->had_process && s->before->server.enabled))
        return r;
    return try_binding(s, SOCK_STREAM, c->ports.rpc) ||
           try_binding(s, SOCK_STREAM, c->ports.serf) || try_binding(s, SOCK_DGRAM, c->ports.serf);
}

void setup_warn_of_address(struct setup *s)
{
    struct links links;
    const char *ip = doctor_host_of(s->cli->arena, s->after->advertise.http);
    if (address_is_ip(ip) && links_read(s->cli->arena, &links, NULL) == 0 &&
        !doctor_find_link(&links, ip))
        fail(s->cli,
             "Warning: this machine advertises %s, but does not have that address. Unless NAT "
             "forwards it here, "
             "repeat the command with -advertise=%s.",
             ip, setup_default_address(s->cli));
}

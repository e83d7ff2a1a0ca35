// SPDX-License-Identifier: Apache-2.0
/* Writes the network, the published ports and the name resolution of a container. */
#include <errno.h>

#include "drivers/podman/spec_writer.h"

/* An empty mode leaves the choice between slirp4netns and pasta to a rootless podman. */
static const char *find_mode(const struct spec_writer *s)
{
    const char *mode = val_text_at(s->host_config, "NetworkMode");
    if (!streq(mode, "default"))
        return mode;
    return s->host->user ? val_text_at(s->host_config, "RootlessNetworkMode") : "bridge";
}

static int put_bridge(struct spec_writer *s, const char *mode)
{
    static const char *const families[] = {"IPv4Address", "IPv6Address"};
    const struct val endpoints =
        spec_map_at(val_at(s->config, "NetworkingConfig"), "EndpointsConfig");
    const struct val own = endpoints.map.n ? endpoints.map.entries[0].value : val_null();
    const struct val more = spec_list_at(s->host_config, "StaticIps");
    struct strs addresses = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(families); i++)
        r = spec_split(s->a, val_text_at(val_at(own, "IPAMConfig"), families[i]), "", &addresses);
    for (size_t i = 0; r == 0 && i < more.list.n; i++)
        r = strs_add(s->a, &addresses, more.list.items[i].s.p);
    spec_open_object(s->w, "Networks");
    spec_open_object(s->w, streq(mode, "bridge") ? "default" : mode);
    spec_put_list(s->w, "static_ips", &addresses);
    spec_put_value(s->w, "static_mac", val_at(s->config, "MacAddress"));
    spec_put_value(s->w, "aliases", val_at(own, "Aliases"));
    jw_obj_end(s->w);
    jw_obj_end(s->w);
    return r;
}

/* The keys have the form "8080/tcp". */
static void put_ports(struct spec_writer *s)
{
    const struct val all = spec_map_at(s->host_config, "PortBindings");
    spec_open_list(s->w, "portmappings");
    for (size_t i = 0; i < all.map.n; i++) {
        const struct val_entry *e = &all.map.entries[i];
        for (size_t k = 0; k < e->value.list.n; k++) {
            const struct val host = e->value.list.items[k];
            jw_obj_begin(s->w);
            spec_put_text(s->w, "host_ip", val_text_at(host, "HostIp"));
            spec_put_value(s->w, "host_port",
                           val_int(strtol(val_text_at(host, "HostPort"), NULL, 10)));
            spec_put_value(s->w, "container_port", val_int(strtol(e->key.p, NULL, 10)));
            spec_put_text(s->w, "protocol", has_suffix(e->key.p, "udp") ? "udp" : "tcp");
            jw_obj_end(s->w);
        }
    }
    jw_arr_end(s->w);
}

/* dockerd lets every user of a container bind the ports below 1024. */
static void put_sysctls(struct spec_writer *s, bool has_own_network)
{
    static const char first_port[] = "net.ipv4.ip_unprivileged_port_start";
    const struct val all = spec_map_at(s->host_config, "Sysctls");
    spec_open_object(s->w, "sysctl");
    if (has_own_network && !s->order->is_native && !val_get(all, str_of(first_port)))
        spec_put_text(s->w, first_port, "0");
    for (size_t i = 0; i < all.map.n; i++)
        spec_put_value(s->w, all.map.entries[i].key.p, all.map.entries[i].value);
    jw_obj_end(s->w);
}

int spec_put_network(struct spec_writer *s)
{
    const char *mode = find_mode(s);
    const bool joins = str_has_prefix(str_of(mode), "container:");
    const bool has_path = str_has_prefix(str_of(mode), "ns:");
    const bool is_usermode = !*mode || list_has("slirp4netns, pasta", mode);
    const bool is_bridge = !joins && !has_path && !is_usermode && !list_has("host, none", mode);
    spec_put_namespace(s->w, "netns", is_bridge ? "bridge" : mode);
    put_sysctls(s, has_path ? strstr(mode, nonull(s->order->alloc)) != NULL
                            : !joins && !streq(mode, "host"));
    spec_put_value(s->w, "hostadd", val_at(s->host_config, "ExtraHosts"));
    if (!joins && !streq(mode, "none")) {
        spec_put_value(s->w, "dns_server", val_at(s->host_config, "Dns"));
        spec_put_value(s->w, "dns_search", val_at(s->host_config, "DnsSearch"));
        spec_put_value(s->w, "dns_option", val_at(s->host_config, "DnsOptions"));
    }
    if (is_bridge || is_usermode)
        put_ports(s);
    return is_bridge ? put_bridge(s, mode) : 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "helper/elements.h"

#include <arpa/inet.h>
#include <assert.h>

#include "base/vec.h"

/* The kernel pads each part to a multiple of four bytes. */
static void put_padded(struct element_data *d, const void *part, size_t n)
{
    assert(d->n + n <= sizeof(d->bytes));
    memcpy(d->bytes + d->n, part, n);
    d->n += (uint8_t)((n + 3) / 4 * 4);
}

static bool put_address(struct element_data *d, bool six, const char *ip)
{
    struct in6_addr address;
    if (inet_pton(six ? AF_INET6 : AF_INET, ip, &address) != 1)
        return false;
    put_padded(d, &address, six ? sizeof(struct in6_addr) : sizeof(struct in_addr));
    return true;
}

static void put_port(struct element_data *d, int64_t port)
{
    const uint16_t number = htons((uint16_t)port);
    put_padded(d, &number, sizeof(number));
}

void elements_add(struct elements *list, const struct element *e)
{
    list->failed |= vec_push(list, *e) < 0;
}

bool element_of_port(bool six, const struct helper_port *p, uint8_t protocol, struct element *ret)
{
    static const char *const maps[2][2] = {{"ports4", "ports6"},
                                           {"address_ports4", "address_ports6"}};
    struct element e = {.set = maps[!isempty(p->address)][six]};
    if (!isempty(p->address) && !put_address(&e.key, six, p->address))
        return false;
    put_padded(&e.key, &protocol, sizeof(protocol));
    put_port(&e.key, p->host);
    *ret = e;
    return true;
}

bool element_of_sender(bool six, const char *ip, int64_t port, struct element *ret)
{
    const struct helper_port source = {.address = ip, .host = port};
    if (!element_of_port(six, &source, IPPROTO_UDP, ret))
        return false;
    ret->set = six ? "senders6" : "senders4";
    return true;
}

static void add_port(struct elements *list, bool six, const struct helper_port *p, const char *ip)
{
    static const uint8_t protocols[] = {IPPROTO_TCP, IPPROTO_UDP};
    struct element e;
    for (size_t i = 0; i < ARRAY_LEN(protocols); i++) {
        if (!element_of_port(six, p, protocols[i], &e) || !put_address(&e.value, six, ip))
            return;
        put_port(&e.value, p->inside);
        elements_add(list, &e);
    }
    if (isempty(p->address) && p->host == p->inside && element_of_sender(six, ip, p->host, &e))
        elements_add(list, &e);
}

void elements_add_ports(struct elements *list, const struct objs *ports, const struct address *at)
{
    OBJS_FOR (const struct helper_port, p, *ports) {
        add_port(list, false, p, at->ip);
        add_port(list, true, p, at->ip6);
    }
}

void elements_add_link(struct elements *list, const struct address *at)
{
    const struct link_name name = link_name_of(at->ip);
    struct element link = {.in_bridge_table = true, .set = "links"};
    struct element address = {.in_bridge_table = true, .set = "addresses"};
    if (!put_address(&address.key, true, at->ip6))
        return;
    put_padded(&link.key, name.z, sizeof(name.z));
    put_padded(&address.key, name.z, sizeof(name.z));
    elements_add(list, &link);
    elements_add(list, &address);
}

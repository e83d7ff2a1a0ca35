// SPDX-License-Identifier: Apache-2.0
/* Builds nftables set and map elements in the kernel's binary encoding, for the sets that rules.c
 * declares. nomad-helper maps and unmaps ports by passing these elements to nft.h. All functions
 * are pure. `six` selects IPv6, and the functions that take it return false if an address is of the
 * other IP version. */
#pragma once
#include "helper/address.h"
#include "helper/message.h"

struct element_data {
    uint8_t bytes[32];
    uint8_t n;
};

struct element {
    bool in_bridge_table; /* Otherwise the table is of the inet family. */
    const char *set;
    struct element_data key, value;
};

struct elements {
    struct element *items; /* The caller frees this array. */
    size_t n, cap;
    /* Set if memory ran out. */
    bool failed;
};

void elements_add(struct elements *list, const struct element *e);
/* Gets the map name and the key under which a host port is mapped. */
bool element_of_port(bool six, const struct helper_port *p, uint8_t protocol, struct element *ret);
/* Gets the element that permits the allocation at `ip` to send from a mapped UDP port. */
bool element_of_sender(bool six, const char *ip, int64_t port, struct element *ret);
/* Adds the elements that map `ports` (helper_port) to the allocation with the address `at`. */
void elements_add_ports(struct elements *list, const struct objs *ports, const struct address *at);
/* Adds the elements that bind an allocation's veth to its IPv6 address, if it has one. A veth is
 * named after its address, so stale elements do no harm. */
void elements_add_link(struct elements *list, const struct address *at);

// SPDX-License-Identifier: Apache-2.0
/* The elements of the sets and maps that rules.c declares, in the kernel's encoding. This code is
 * pure. The functions that return false do so if an address is not of the given IP version. */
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
    struct element *items; /* The caller frees them. */
    size_t n, cap;
    bool failed;
};

void elements_add(struct elements *list, const struct element *e);
/* Gives the map and the key of a port. */
bool element_of_port(bool six, const struct helper_port *p, uint8_t protocol, struct element *ret);
/* Gives the right of an allocation to send from a mapped UDP port. */
bool element_of_sender(bool six, const char *ip, int64_t port, struct element *ret);
/* Adds the mappings of these helper_port to an allocation with that address. */
void elements_add_ports(struct elements *list, const struct objs *ports, const struct address *at);
/* Ties an allocation's link to its IPv6 address, if it has one. A link is named after its address,
 * so elements that are left behind do no harm. */
void elements_add_link(struct elements *list, const struct address *at);

// SPDX-License-Identifier: Apache-2.0
/* The cached instances ("members") of one service in nomad-dns. To build a response, zone.c makes
 * one pass over them in random order with dns_service_next(), and skips duplicates with
 * dns_service_claim(). The shuffle is incremental, so a response costs time only for the members
 * that it visits. There is no I/O. */
#pragma once
#include "dns/control.h"
#include "dns/name.h"

struct dns_member {
    struct dns_instance instance;
    struct dns_address address; /* Its family is 0 if the instance has a host name. */
    /* Pass these to dns_service_claim(). Members with the same address share `address_pass`, and
     * members with the same address and port share `endpoint_pass`. Each counter holds the number
     * of the last pass that claimed it. */
    uint64_t *address_pass, *endpoint_pass;
};

struct dns_service {
    struct arena *arena;
    struct objs members; /* dns_member, in an order that each pass changes */
    uint64_t pass, random;
};

/* Copies the instances (dns_instance) that have a valid address. Returns NULL if memory is short.
 */
struct dns_service *dns_service_new(const struct objs *instances, uint64_t seed);
struct dns_service *dns_service_free(struct dns_service *s); /* Accepts NULL and returns NULL. */

/* Returns the next member with the tag in a random order, or NULL at the end. A pass starts with
 * `*cursor` at 0. An empty tag matches all members. */
struct dns_member *dns_service_next(struct dns_service *s, const char *tag, size_t *cursor);
/* Detects duplicates. `counter` is a member's `address_pass` or `endpoint_pass`. Returns false if
 * the current pass has already claimed that address or endpoint, and otherwise claims it. */
bool dns_service_claim(const struct dns_service *s, uint64_t *counter);

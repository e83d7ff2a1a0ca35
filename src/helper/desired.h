// SPDX-License-Identifier: Apache-2.0
/* Stores the desired network state, so that nomad-helper can restore it while the agent is down.
 * Each record is an encoded request of the agent, or a marker, in a file next to the network
 * namespaces, and lasts until the host reboots. In all functions, `dir` is that directory and
 * `name` is the record's file name. */
#pragma once
#include "helper/message.h"

/* The record of the last HELPER_DNS request. */
#define DESIRED_DNS ".dns"
#define DESIRED_DNS_NAT ".dns-nat" /* Exists once a CNI plugin has mapped port 53. */

struct desired_name {
    char z[48];
};
/* Returns the name of the record with an allocation's addresses and ports. */
struct desired_name desired_name_of(const struct uuid *alloc);
struct desired_name desired_name_of_bridge(const char *bridge);
/* Returns the name of an empty marker file that exists once the bridge has had a network. */
struct desired_name desired_name_of_table(const char *bridge);
/* Appends the helper_bridge of each recorded bridge to `ret`. There are several if the agent's
 * bridge has been renamed, or if the machine has several agents. */
int desired_bridges(const char *dir, struct arena *a, struct objs *ret);

/* Replaces the file atomically, unless it already has that content. Creates the directory if
 * needed. */
int desired_write(const char *dir, const char *name, struct str content, struct err *err);
/* Appends the file's content. Returns whether it exists. */
bool desired_read(const char *dir, const char *name, struct buf *out);
bool desired_exists(const char *dir, const char *name);
void desired_remove(const char *dir, const char *name);

/* Encodes the request and writes it with desired_write(). */
int desired_save(const char *dir, const char *name, const struct helper_request *q,
                 struct err *err);
/* Returns the saved request, allocated in `a`, or NULL if there is no valid record. */
struct helper_request *desired_load(const char *dir, const char *name, struct arena *a);

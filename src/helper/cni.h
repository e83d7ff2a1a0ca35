// SPDX-License-Identifier: Apache-2.0
/* The data formats of CNI 1.0: parses the operator's network configurations, builds each plugin's
 * input and interprets its output. All functions are pure; plugins.h runs the plugins.
 *
 * An allocation's network is described by one JSON object, its record, which holds the plugin list,
 * the arguments, the port mappings and the latest result. Every operation up to the network's
 * removal uses the record, even if the configuration files have changed since. */
#pragma once
#include <jansson.h>

#include "base/buf.h"
#include "helper/message.h"

/* The size limit of a configuration file or a plugin's output. */
#define CNI_BYTES_MAX ((size_t)1 << 20)

static inline void cni_free_p(json_t **j)
{
    json_decref(*j);
}
#define cleanup_json __attribute__((cleanup(cni_free_p)))

/* Returns whether the name starts with a letter or a digit and otherwise has only those and
 * "_.-". */
bool cni_name_is_valid(const char *name);
/* Parses a configuration file into a plugin list, which the caller releases. A single plugin's
 * configuration becomes a list of one. Returns -EINVAL if the text is invalid or a plugin's type is
 * not a plain file name. */
int cni_list_read(struct str text, json_t **ret, struct err *err);
const char *cni_list_name(const json_t *list);
/* Returns whether a plugin of the list has the capability "portMappings". */
bool cni_list_maps_ports(const json_t *list);

/* Creates the record for the request's network, with a new reference to `list`. Returns NULL if
 * memory runs out. */
json_t *cni_record_new(json_t *list, const struct helper_request *q);
/* Returns the number of plugins. The `plugin` parameters below are indexes up to that number. */
size_t cni_record_plugins(const json_t *record);
const char *cni_record_type(const json_t *record, size_t plugin);
bool cni_record_maps_ports(const json_t *record, size_t plugin);
/* Returns a string member such as "Path" or "Args", or "" if it is missing. */
const char *cni_record_text(const json_t *record, const char *key);
/* Adds a helper_port with the host's port for each mapping. Returns 0 or -ENOMEM. */
int cni_record_ports(const json_t *record, struct arena *a, struct objs *ret);
/* Builds a plugin's standard input: its configuration and the result of the preceding plugins. */
int cni_input(const json_t *record, size_t plugin, struct buf *ret);
/* Stores the standard output of a successful ADD as the record's result. */
int cni_store_result(json_t *record, struct str output, struct err *err);
/* Sets `err` for a failed plugin, to "message: details" from its output or else to a description of
 * its wait status. */
void cni_failure(struct str output, int status, struct err *err);
/* Gets the allocation's addresses from the record's result. Returns -ENOENT if there are none. */
int cni_addresses(const json_t *record, struct arena *a, struct helper_response *ret,
                  struct err *err);
/* Gets the result's DNS settings, or NULL if it names no server. Returns 0 or -ENOMEM. */
int cni_dns(const json_t *record, struct arena *a, struct dns_config **ret);

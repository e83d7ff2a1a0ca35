// SPDX-License-Identifier: Apache-2.0
/* Networks of CNI plugins: what the owner's files say of them, what each plugin reads and what it
 * has answered, by the specification 1.0. Pure.
 *
 * An allocation's network is one JSON object, its record: what it is made of, and what became of
 * it. All is done by that until it is removed, whatever the files say by then. */
#pragma once
#include <jansson.h>

#include "base/buf.h"
#include "helper/message.h"

#define CNI_BYTES_MAX ((size_t)1 << 20) /* of a file, or an answer */

static inline void cni_free_p(json_t **j)
{
    json_decref(*j);
}
#define cleanup_json __attribute__((cleanup(cni_free_p)))

/* Letters, digits, "_", "." and "-"; the first is a letter or a digit. */
bool cni_name_is_valid(const char *name);
/* The list of plugins in a file; a configuration alone becomes a list of one. Each has a type that
 * is a file's name. -EINVAL */
int cni_list_read(struct str text, json_t **ret, struct err *err);
const char *cni_list_name(const json_t *list);
/* Returns whether a plugin of the list has the capability "portMappings". */
bool cni_list_maps_ports(const json_t *list);

/* NULL: memory is short. Takes a reference of the list. */
json_t *cni_record_new(json_t *list, const struct helper_request *q);
size_t cni_record_plugins(const json_t *record);
const char *cni_record_type(const json_t *record, size_t plugin);
bool cni_record_maps_ports(const json_t *record, size_t plugin);
const char *cni_record_text(const json_t *record, const char *key); /* "Path", "Args"; "" if none */
/* Adds a helper_port with the host's port for each mapping. Returns 0 or -ENOMEM. */
int cni_record_ports(const json_t *record, struct arena *a, struct objs *ret);
/* Standard input of a plugin: its configuration with the result of those before it. */
int cni_input(const json_t *record, size_t plugin, struct buf *ret);
/* Standard output of one that adds: the record's result from then on. */
int cni_take_result(json_t *record, struct str output, struct err *err);
/* ... and of one that failed: "its message: details", or the name of the wait status. */
void cni_failure(struct str output, int status, struct err *err);
/* The addresses of the allocation in the record's result. -ENOENT: it has none. */
int cni_addresses(const json_t *record, struct arena *a, struct helper_answer *ret,
                  struct err *err);
/* Gives the result's DNS settings, or NULL if it names no server. Returns 0 or -ENOMEM. */
int cni_dns(const json_t *record, struct arena *a, struct dns_config **ret);

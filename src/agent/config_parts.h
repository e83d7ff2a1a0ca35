// SPDX-License-Identifier: Apache-2.0
/* What the files of the configuration share. */
#pragma once
#include "agent/settings.h"
#include "hcl/hcl.h"

struct config_place {
    struct hcl_range range; /* nowhere: a flag, or the default */
    const char *flag;
};

/* Of struct agent_config with all that is behind it. */
size_t agent_config_size(void);
/* An error about the setting whose member is at `member` of `c`, with the place where it was set;
 * -EINVAL. */
int config_refuse(const struct agent_config *c, const void *member, struct err *err,
                  const char *fmt, ...) printf_like(4, 5);
/* A number's or duration's limits by the table. */
int config_check_range(const struct agent_config *c, const struct setting *s, struct err *err);
/* Works like agent_config_finish(), but does not read the files of the `tls` block. */
int config_finish_without_tls(struct arena *a, struct agent_config *c, struct err *err);
/* These return the directories of the server's and the client's state, or NULL if out of memory. */
const char *config_server_dir(struct arena *a, const struct agent_config *c);
const char *config_client_dir(struct arena *a, const struct agent_config *c);
const char *config_alloc_dir(struct arena *a, const struct agent_config *c);
/* Puts this machine's addresses where the configuration describes them (go-sockaddr). */
int config_find_addresses(struct arena *a, struct agent_config *c, struct err *err);
/* Names, addresses and ports that nobody could use; and what this machine does not have. */
int config_check_net(const struct agent_config *c, struct err *err);
/* Removes the `exec=` and `provider=` entries from the lists of servers, with a warning. Fails if
 * the agent is left without an address. */
int config_drop_discovery(struct arena *a, struct agent_config *c, struct err *err);
int config_check_host(struct arena *a, const struct agent_config *c, struct err *err);
/* Warns of addresses to listen on that this machine does not have: the file may be another's. */
int config_warn_addresses(struct arena *a, struct agent_config *c);
/* Adds a warning if a server protects RPC with TLS, but opens its gossip port without a key. */
int config_warn_gossip(struct arena *a, struct agent_config *c);
/* Adds a warning if the dynamic or own ports overlap the source ports of the bridge. */
int config_warn_source_ports(struct arena *a, struct agent_config *c);
/* Sets a setting from text, as a flag does. `name` stands for the setting in errors. */
int config_set_from_text(struct arena *a, struct agent_config *c, const struct setting *s,
                         const char *name, const char *text, struct err *err);
/* Returns whether the value of a USE_FIXED setting asks for what the agent does anyway. */
bool setting_matches_fixed(const struct setting *s, struct val value);
/* Returns the setting that a key of `client.options` stands for, or NULL. */
const struct setting *setting_by_legacy_option(const char *key);
/* Copies values that are written in an older form to the settings that the agent reads. */
int config_apply_legacy(struct arena *a, struct agent_config *c);
/* Warns of the settings that another setting, or its absence, leaves without effect. */
int config_warn_dependent(struct arena *a, struct agent_config *c);

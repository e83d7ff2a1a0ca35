// SPDX-License-Identifier: Apache-2.0
/* Chooses the logins from the agent's netrc file that a download may use. The agent calls this, so
 * that the fetcher gets only the logins for its own URLs. The functions are pure. */
#pragma once
#include "client/fetch/fetch.h"

enum { NETRC_SIZE_MAX = 1 << 20 };

/* Sets `*ret` to the "user:password" for "host" or "host:port", or to NULL. The `default` entry is
 * ignored, because a job could collect it by naming a server of its own. Returns 0 or -ENOMEM. */
int netrc_find_login(struct arena *a, struct str netrc, const char *machine, const char **ret);
/* Sets s->login and s->digest_login. `own_network` says that the job controls the download's
 * network, where only a verified certificate proves a server's name. Returns 0 or -ENOMEM. */
int netrc_add_logins(struct arena *a, struct str netrc, bool own_network, struct fetch_spec *s);

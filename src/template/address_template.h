// SPDX-License-Identifier: Apache-2.0
/* Evaluates the language of HashiCorp's go-sockaddr, which selects addresses of a machine:
 * `GetPrivateIP`, or `GetAllInterfaces | include "name" "eth" | attr "address"`. The agent's
 * configuration and the template function `sockaddr` use it. All functions are pure.
 *
 * The caller passes the machine's `addresses` as a list such as [{"Interface": "eth0", "CIDR":
 * "10.0.0.7/8", "Default": true}], where Default marks the interface of the default route. */
#pragma once
#include "base/err.h"
#include "base/value.h"

/* Evaluates one expression. The result is "" if no address matches. Returns -EINVAL with text, or
 * -ENOMEM. */
int address_expression(struct arena *a, struct val addresses, struct str expression,
                       const char **ret, struct err *err);

static inline bool is_address_template(const char *text)
{
    return strstr(nonull(text), "{{") != NULL;
}
/* Replaces each expression between "{{" and "}}" by its result. An empty result is -EINVAL. */
int address_template(struct arena *a, struct val addresses, const char *text, const char **ret,
                     struct err *err);

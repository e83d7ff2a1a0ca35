// SPDX-License-Identifier: Apache-2.0
#pragma once
#include "template/function.h"

/* OpenSSL's name of the digest; the result in hexadecimal. */
int text_digest(const struct call *c, const char *name, struct str s, struct any *ret);
/* 1 and the place of the first bad byte, as Go says it. -ENOMEM. */
int text_from_base64(const struct call *c, struct str s, bool url, struct any *ret,
                     size_t *ret_bad);

// SPDX-License-Identifier: Apache-2.0
/* The template function sockaddr. It selects among the machine's addresses, which are the response
 * for the key "sockaddr". */
#include <errno.h>

#include "template/address_template.h"
#include "template/functions/text.h"

static int fn_sockaddr(const struct call *c, struct any *ret)
{
    struct any expression;
    struct val addresses;
    struct err err = {0};
    const char *text = "";
    *ret = any_strz(text);
    int r = text_join(c, any_list_of(&any_type_strings, c->args, c->n), str_of(" "), &expression);
    if (r == 0)
        r = call_lookup(c, "sockaddr", NULL, 0, &addresses);
    if (r <= 0)
        return r;
    r = address_expression(c->arena, addresses, expression.s, &text, &err);
    *ret = any_strz(text);
    return r == -EINVAL ? call_fail(c, "%s", err.text) : r;
}

const struct function fn_addresses[] = {{"sockaddr", "s*", fn_sockaddr}, {0}};

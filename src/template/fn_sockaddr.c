// SPDX-License-Identifier: Apache-2.0
/* sockaddr: an address of the machine that renders, which is asked for as keys are. The key is
 * `sockaddr GetPrivateIP` or `sockaddr "GetInterfaceIP \"eth0\""`; the answer is a text, null where
 * no address is like that. */
#include <errno.h>

#include "template/fn_text.h"

static int fn_sockaddr(const struct call *c, struct any *ret)
{
    struct any words = any_list_of(&any_type_strings, c->args, c->n), joined;
    struct val answer;
    int r = text_join(c, words, str_of(" "), &joined);
    *ret = any_strz("");
    if (r < 0)
        return r;
    struct str question = text_trim(joined.s);
    r = call_answer(c, "sockaddr", &question, 1, &answer);
    if (r <= 0)
        return r;
    if (answer.type != VAL_STR)
        return call_fail(c, "no address of this machine is like \"" STR_FMT "\"",
                         STR_ARG(question));
    return call_str(c, answer.s, ret);
}

const struct function fn_addresses[] = {{"sockaddr", "s*", fn_sockaddr}, {0}};

// SPDX-License-Identifier: Apache-2.0
/* Replaces websocket.c in a build without wslay. No connection opens, so only the first function
 * is ever called. */
#include <errno.h>

#include "cli/websocket.h"

int websocket_open(struct cli *c, const char *path,
                   void (*on_message)(void *user, struct str message), void *user,
                   struct websocket **ret)
{
    return err_set(
        &c->err, -EOPNOTSUPP,
        "not supported: commands in tasks, because this program was built without wslay");
}

void websocket_close(struct websocket *w)
{
    abort();
}

void websocket_send(struct websocket *w, struct str message)
{
    abort();
}

size_t websocket_queued(struct websocket *w)
{
    abort();
}

bool websocket_work(struct websocket *w, int *ret_fd, short *ret_events, const char **ret_reason)
{
    abort();
}

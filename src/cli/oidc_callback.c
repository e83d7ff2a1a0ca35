// SPDX-License-Identifier: Apache-2.0
/* Opens the browser for an OIDC login, and runs the local HTTP listener that receives the
 * provider's redirect. */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/address.h"
#include "base/child.h"
#include "cli/verbs.h"
#include "http/uri.h"
#include "rpc/messages_login.h"

enum { REQUEST_MAX = 16384, READ_TIMEOUT_MS = 5000 };

struct callback {
    int fd;
    const char *url;
};

static int listen_at(const char *host, const char *port)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *all;
    int fd = -1, r = -EADDRNOTAVAIL, one = 1;
    if (getaddrinfo(host, port, &hints, &all) != 0)
        return r;
    for (struct addrinfo *a = all; a && fd < 0; a = a->ai_next) {
        if ((fd = socket(a->ai_family, a->ai_socktype | SOCK_CLOEXEC, 0)) < 0)
            continue;
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
        if (bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, 8) == 0)
            break;
        r = -errno;
        close(fd);
        fd = -1;
    }
    freeaddrinfo(all);
    return fd < 0 ? r : fd;
}

int callback_listen(struct cli *c, const char *address, struct callback **ret)
{
    const struct address at = address_split(address);
    struct callback *cb = arena_new_of(c->arena, struct callback);
    if (!at.port.n)
        return err_set(&c->err, -EINVAL, "%s: missing port; expected <host>:<port>", address);
    const char *host = arena_strndup(c->arena, at.host.p, at.host.n);
    cb->fd = listen_at(isempty(host) ? NULL : host, at.port.p);
    if (cb->fd < 0)
        return err_errno(&c->err, cb->fd, "listening at %s", address);
    cb->url = arena_printf(c->arena, "http://%s/oidc/callback", address);
    *ret = cb;
    return 0;
}

const char *callback_url(const struct callback *cb)
{
    return cb->url;
}

const char *callback_nonce(struct cli *c)
{
    struct uuid a, b;
    uuid_random(&a);
    uuid_random(&b);
    const char *first = arena_strdup(c->arena, UUID_Z(&a));
    return arena_printf(c->arena, "n_%s-%s", first, UUID_Z(&b));
}

void callback_close(struct callback *cb)
{
    close(cb->fd);
}

bool browser_open(const char *url)
{
    const struct child_spec spec = {.argv = (const char *[]){"xdg-open", url, NULL},
                                    .stderr_mode = CHILD_STDERR_MERGE};
    struct child browser; /* The browser outlives this command, so it is never reaped. */
    return child_start(&spec, &browser, NULL) == 0;
}

/* Returns the request header, or as much of it as arrived before an error or timeout. */
static const char *read_head(struct cli *c, int fd)
{
    char *text = arena_alloc(c->arena, REQUEST_MAX);
    size_t n = 0;
    while (n < REQUEST_MAX - 1 && !strstr(text, "\r\n\r\n")) {
        struct pollfd p = {.fd = fd, .events = POLLIN};
        if (poll(&p, 1, READ_TIMEOUT_MS) <= 0)
            break;
        ssize_t got = read(fd, text + n, REQUEST_MAX - 1 - n);
        if (got <= 0)
            break;
        n += (size_t)got;
    }
    return text;
}

static void send_response(int fd, const char *status, const char *text)
{
    char all[1024];
    int n = snprintf(all, sizeof(all),
                     "HTTP/1.1 %s\r\nContent-Type: text/html; charset=utf-8\r\n"
                     "Content-Length: %zu\r\nConnection: close\r\n\r\n%s",
                     status, strlen(text), text);
    if (send(fd, all, (size_t)n, MSG_NOSIGNAL) == n)
        shutdown(fd, SHUT_WR);
}

/* Reads the provider's result from the query string. Returns false for an unrelated request, such
 * as one for the favicon. */
static bool handle_redirect(struct cli *c, int fd, struct login_args *args)
{
    static const char path[] = "GET /oidc/callback?";
    const char *head = read_head(c, fd);
    struct uri uri;
    if (!has_prefix(head, path) ||
        uri_parse(c->arena, str_n(head + 4, strcspn(head + 4, " \r\n")), &uri) < 0) {
        send_response(fd, "404 Not Found", "Not found");
        return false;
    }
    args->state = uri_param(&uri, "state");
    args->code = uri_param(&uri, "code");
    args->iss = uri_param(&uri, "iss");
    const char *error = uri_param(&uri, "error"), *more = uri_param(&uri, "error_description");
    if (!isempty(args->code)) {
        send_response(fd, "200 OK",
                      "<!doctype html><title>Nomad</title><p>You are signed in at your provider. "
                      "You can close this page and return to the terminal.");
        return true;
    }
    err_set(&c->err, -EACCES, "the provider returned: %.200s%s%.500s",
            isempty(error) ? "nothing" : error, isempty(more) ? "" : ", ", nonull(more));
    send_response(fd, "200 OK",
                  "<!doctype html><title>Nomad</title><p>You are not signed in. See the terminal "
                  "for details.");
    return true;
}

int callback_wait(struct cli *c, struct callback *cb, struct login_args *args)
{
    for (;;) {
        int fd = accept4(cb->fd, NULL, NULL, SOCK_CLOEXEC);
        if (fd < 0 && errno != EINTR && errno != ECONNABORTED)
            return err_errno(&c->err, -errno, "waiting for the browser");
        if (fd < 0)
            continue;
        bool handled = handle_redirect(c, fd, args);
        close(fd);
        if (handled)
            return isempty(args->code) ? -EACCES : 0;
    }
}

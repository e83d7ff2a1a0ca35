// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/dial.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/child.h"
#include "base/macros.h"
#include "base/str.h"

#define TCP "tcp://"
#define MAX_ARGS 8

/* ---- the address string ---- */

static int tcp_address(const struct dial_target *t, struct arena *a, const char **ret,
                       struct err *err)
{
    const char *host = t->endpoint + strlen(TCP), *port = strrchr(host, ':');
    bool tls = !isempty(t->ca) || !isempty(t->cert) || !isempty(t->key);
    if (!port || port == host || !port[1])
        return err_set(err, -EINVAL, "docker: endpoint \"%s\" has no port", t->endpoint);
    if (tls && isempty(t->cert) != isempty(t->key))
        return err_set(err, -EINVAL, "docker: tls.cert and tls.key belong together");
    if (tls && isempty(t->program))
        return err_set(err, -ENOENT, "the program " DIAL_TLS_PROGRAM " is not installed");
    *ret = !tls ? t->endpoint
                : arena_printf(a, "%s-tls\n%s\n%s\n%s\n%s", t->program, host, nonull(t->ca),
                               nonull(t->cert), nonull(t->key));
    return *ret ? 0 : -ENOMEM;
}

int dial_address(const struct dial_target *t, struct arena *a, const char **ret, struct err *err)
{
    struct sockaddr_un un;
    const char *path = isempty(t->endpoint) ? DIAL_SOCKET : t->endpoint;
    if (has_prefix(path, TCP))
        return tcp_address(t, a, ret, err);
    if (has_prefix(path, "unix://"))
        path += strlen("unix://");
    if (*path != '/' || strlen(path) >= sizeof(un.sun_path))
        return err_set(err, -EINVAL,
                       "docker: endpoint \"%s\" is no dockerd on this host, such as "
                       "\"unix:///var/run/docker.sock\" or \"tcp://127.0.0.1:2376\"",
                       t->endpoint);
    if (!isempty(t->ca) || !isempty(t->cert) || !isempty(t->key))
        return err_set(err, -EINVAL,
                       "docker: tls is for an endpoint like \"tcp://127.0.0.1:2376\"");
    *ret = path;
    return 0;
}

const char *dial_name(const char *address, char *buf, size_t n)
{
    const char *line = strchr(address, '\n');
    if (has_prefix(address, DIAL_PODMAN))
        return address + strlen(DIAL_PODMAN);
    if (!line)
        return address;
    snprintf(buf, n, TCP "%.*s", (int)strcspn(line + 1, "\n"), line + 1);
    return buf;
}

/* ---- sockets ---- */

static int dial_unix(const char *path)
{
    struct sockaddr_un un = {.sun_family = AF_UNIX};
    snprintf(un.sun_path, sizeof(un.sun_path), "%s", path);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&un, sizeof(un)) < 0)
        return errno == ENOENT ? -ECONNREFUSED : -errno;
    return take_fd(&fd);
}

uid_t dial_expected_user(const char *path)
{
    static const char dir[] = "/run/user/";
    return has_prefix(path, dir) ? (uid_t)strtoul(path + strlen(dir), NULL, 10) : 0;
}

int dial_peer_user(int fd, uid_t *ret)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
        return -errno;
    *ret = peer.uid;
    return 0;
}

static int dial_podman(const char *path)
{
    const uid_t expected = dial_expected_user(path);
    uid_t user = 0;
    cleanup_fd int fd = dial_unix(path);
    if (fd >= 0 && expected && (dial_peer_user(fd, &user) < 0 || user != expected))
        return -EPERM;
    return take_fd(&fd);
}

static int connect_within(const struct addrinfo *at, int timeout_ms)
{
    int error = 0;
    socklen_t n = sizeof(error);
    cleanup_fd int fd =
        socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, at->ai_protocol);
    if (fd < 0)
        return -errno;
    if (connect(fd, at->ai_addr, at->ai_addrlen) < 0) {
        struct pollfd p = {.fd = fd, .events = POLLOUT};
        if (errno != EINPROGRESS)
            return -errno;
        if (poll(&p, 1, timeout_ms) <= 0)
            return -ETIMEDOUT;
        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &n) < 0 || error)
            return error ? -error : -errno;
    }
    return take_fd(&fd);
}

const char *dial_split(const char *host_port, char host[DIAL_HOST_MAX])
{
    const char *port = strrchr(host_port, ':');
    bool v6 = *host_port == '[';
    snprintf(host, DIAL_HOST_MAX, "%.*s", port ? (int)(port - host_port) - 2 * v6 : 0,
             host_port + v6);
    return port ? port + 1 : "";
}

int dial_tcp(const char *host_port, int timeout_ms)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all = NULL;
    char host[DIAL_HOST_MAX];
    const char *port = dial_split(host_port, host);
    int r = -EINVAL;
    if (getaddrinfo(host, port, &hints, &all) != 0)
        return -EHOSTUNREACH;
    for (const struct addrinfo *at = all; at && r < 0; at = at->ai_next)
        r = connect_within(at, timeout_ms);
    freeaddrinfo(all);
    return r;
}

/* ---- TLS, through a proxy process that runs until either side closes ---- */

static int start_tls_proxy(const char *const *argv, int fd)
{
    int status = 0;
    const struct child_spec spec = {
        .argv = argv, .input_fd = fd, .stderr_mode = CHILD_STDERR_INHERIT};
    const int r = child_run(&spec, NULL, &status, NULL);
    return r != -EIO ? r : WIFEXITED(status) ? -WEXITSTATUS(status) : -ECONNRESET;
}

static int dial_tls(const char *address, int timeout_ms)
{
    const char *argv[MAX_ARGS + 1] = {0};
    char timeout[16];
    cleanup_free char *text = strdup(address);
    int pair[2];
    size_t n = 0;
    for (char *rest = text, *line; n < MAX_ARGS - 1 && (line = strsep(&rest, "\n"));)
        argv[n++] = line;
    snprintf(timeout, sizeof(timeout), "%d", timeout_ms);
    argv[n] = timeout;
    if (!text || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
        return text ? -errno : -ENOMEM;
    int r = start_tls_proxy(argv, pair[1]);
    close(pair[1]);
    if (r == 0)
        return pair[0];
    close(pair[0]);
    return r;
}

int dial(const char *address, int timeout_ms)
{
    if (has_prefix(address, DIAL_PODMAN))
        return dial_podman(address + strlen(DIAL_PODMAN));
    if (strchr(address, '\n'))
        return dial_tls(address, timeout_ms);
    return has_prefix(address, TCP) ? dial_tcp(address + strlen(TCP), timeout_ms)
                                    : dial_unix(address);
}

// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/client/raw_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>

#include "base/read.h"
#include "base/write.h"
#include "tests/unit/cmocka_all.h"

static void serve_connection(const struct raw_server *server, int fd)
{
    cleanup_buf struct buf out = {0};
    char request[8192] = "";
    size_t used = 0;
    for (ssize_t n; !strstr(request, "\r\n\r\n"); used += (size_t)n)
        if ((n = read(fd, request + used, sizeof(request) - 1 - used)) <= 0 || *request != 'G')
            return;
    server->respond(server->user, request, &out);
    (void)send(fd, out.p, out.n, MSG_NOSIGNAL);
}

static void *accept_connections(void *arg)
{
    const struct raw_server *server = arg;
    for (int fd; (fd = accept4(server->fd, NULL, NULL, SOCK_CLOEXEC)) >= 0; close(fd))
        serve_connection(server, fd);
    return NULL;
}

void raw_server_start(struct raw_server *server)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(at);
    server->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(server->fd, (struct sockaddr *)&at, size), 0);
    assert_int_equal(listen(server->fd, 8), 0);
    assert_int_equal(getsockname(server->fd, (struct sockaddr *)&at, &size), 0);
    snprintf(server->origin, sizeof(server->origin), "http://127.0.0.1:%u", ntohs(at.sin_port));
    assert_int_equal(pthread_create(&server->thread, NULL, accept_connections, server), 0);
}

void raw_server_stop(struct raw_server *server)
{
    shutdown(server->fd, SHUT_RDWR);
    pthread_join(server->thread, NULL);
    close(server->fd);
}

struct str raw_header(const char *request, const char *name)
{
    char prefix[64];
    snprintf(prefix, sizeof(prefix), "\r\n%s:", name);
    const char *line = strcasestr(request, prefix);
    if (!line)
        return (struct str){0};
    line += strlen(prefix);
    line += strspn(line, " ");
    return str_n(line, strcspn(line, "\r"));
}

int raw_fetch(struct fetch_spec s, struct buf *ret)
{
    char directory[] = "/tmp/nomad-raw-XXXXXX";
    cleanup_buf struct buf order = {0}, lines = {0};
    cleanup_fd int in = memfd_create("in", MFD_CLOEXEC), out = memfd_create("out", MFD_CLOEXEC);
    assert_non_null(s.target = mkdtemp(directory));
    s.backoff = NSEC_USEC;
    model_encode(&fetch_spec_schema, &s, &order);
    assert_int_equal(write_all(in, buf_str(&order)), 0);
    lseek(in, 0, SEEK_SET);
    const bool failed = fetch_main(in, out);
    cleanup_fd int dir = open(directory, O_DIRECTORY | O_CLOEXEC);
    cleanup_fd int file = openat(dir, s.file_name, O_RDONLY | O_CLOEXEC);
    lseek(out, 0, SEEK_SET);
    buf_reset(ret);
    assert_int_equal(failed ? read_all(out, 1 << 20, &lines) : read_all(file, 1 << 20, ret), 0);
    assert_int_equal(unlinkat(dir, s.file_name, 0), failed ? -1 : 0);
    assert_int_equal(rmdir(directory), 0); /* No temporary file is left. */
    if (!failed)
        return 0;
    char *message;
    const long error = strtol(lines.p + strlen("FAIL "), &message, 10);
    buf_addz(ret, message + 1);
    return (int)-error;
}

void raw_gzip(struct buf *out, struct str data)
{
    z_stream z = {.next_in = (Bytef *)(uintptr_t)data.p, .avail_in = (uInt)data.n};
    deflateInit2(&z, 1, Z_DEFLATED, MAX_WBITS + 16, 1, Z_DEFAULT_STRATEGY);
    z.avail_out = (uInt)deflateBound(&z, data.n);
    z.next_out = (Bytef *)buf_reserve(out, z.avail_out);
    deflate(&z, Z_FINISH);
    out->n += z.total_out;
    deflateEnd(&z);
}

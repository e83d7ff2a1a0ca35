// SPDX-License-Identifier: Apache-2.0
/* The web server of docs/static-binary.md. It uses socket activation, sd_notify, the watchdog, a
 * credential and syslog priorities, and needs no library for any of them. It responds to each
 * request with its first argument and the credential "greeting". */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum { LISTEN_FD = 3 };

static long number_from_env(const char *name)
{
    const char *value = getenv(name);
    return value ? strtol(value, NULL, 10) : 0;
}

static void notify(const char *message)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    const int fd = path ? socket(AF_UNIX, SOCK_DGRAM, 0) : -1;
    if (fd < 0)
        return;
    snprintf(to.sun_path, sizeof(to.sun_path), "%s", path);
    sendto(fd, message, strlen(message), 0, (struct sockaddr *)&to, sizeof(to));
    close(fd);
}

static void read_greeting(char *to, int size)
{
    char path[256];
    const char *directory = getenv("CREDENTIALS_DIRECTORY");
    snprintf(path, sizeof(path), "%s/greeting", directory ? directory : "");
    FILE *file = directory ? fopen(path, "r") : NULL;
    if (!file || !fgets(to, size, file))
        snprintf(to, (size_t)size, "no greeting");
    if (file)
        fclose(file);
}

static void serve_request(const char *version)
{
    static const struct timeval timeout = {.tv_sec = 1};
    static unsigned long served;
    char text[4096];
    const int fd = accept(LISTEN_FD, NULL, NULL);
    if (fd < 0)
        return;
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    if (read(fd, text, sizeof(text)) > 0) {
        read_greeting(text, sizeof(text));
        dprintf(fd, "HTTP/1.0 200 OK\r\n\r\n%s: %s\n", version, text);
        snprintf(text, sizeof(text), "STATUS=Requests served: %lu", ++served);
        notify(text);
    }
    close(fd);
}

int main(int argc, char **argv)
{
    if (argc != 2 || number_from_env("LISTEN_PID") != getpid() ||
        number_from_env("LISTEN_FDS") < 1) {
        fprintf(stderr, "<3>shop needs a version as its argument, and a socket in LISTEN_FDS\n");
        return 2;
    }
    /* The stop signals are read between requests, so no request is cut off. */
    sigset_t stop_signals;
    sigemptyset(&stop_signals);
    sigaddset(&stop_signals, SIGINT);
    sigaddset(&stop_signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop_signals, NULL);
    signal(SIGPIPE, SIG_IGN);
    struct pollfd fds[] = {{.fd = signalfd(-1, &stop_signals, 0), .events = POLLIN},
                           {.fd = LISTEN_FD, .events = POLLIN}};

    fprintf(stderr, "<5>shop %s is open\n", argv[1]);
    notify("READY=1\nSTATUS=Open");
    const int ping_ms = (int)(number_from_env("WATCHDOG_USEC") / 2000);
    while (poll(fds, 2, ping_ms ? ping_ms : -1) >= 0 && !fds[0].revents) {
        if (fds[1].revents)
            serve_request(argv[1]);
        notify("WATCHDOG=1");
    }
    return 0;
}

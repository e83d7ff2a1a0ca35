// SPDX-License-Identifier: Apache-2.0
#include "base/signals.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *name;
    int sig;
} signals[] = {
    {"SIGABRT", SIGABRT}, {"SIGALRM", SIGALRM}, {"SIGBUS", SIGBUS},       {"SIGCHLD", SIGCHLD},
    {"SIGCONT", SIGCONT}, {"SIGFPE", SIGFPE},   {"SIGHUP", SIGHUP},       {"SIGILL", SIGILL},
    {"SIGINT", SIGINT},   {"SIGIO", SIGIO},     {"SIGIOT", SIGIOT},       {"SIGKILL", SIGKILL},
    {"SIGPIPE", SIGPIPE}, {"SIGPROF", SIGPROF}, {"SIGQUIT", SIGQUIT},     {"SIGSEGV", SIGSEGV},
    {"SIGSTOP", SIGSTOP}, {"SIGSYS", SIGSYS},   {"SIGTERM", SIGTERM},     {"SIGTRAP", SIGTRAP},
    {"SIGTSTP", SIGTSTP}, {"SIGTTIN", SIGTTIN}, {"SIGTTOU", SIGTTOU},     {"SIGURG", SIGURG},
    {"SIGUSR1", SIGUSR1}, {"SIGUSR2", SIGUSR2}, {"SIGWINCH", SIGWINCH},   {"SIGXCPU", SIGXCPU},
    {"SIGXFSZ", SIGXFSZ}, {"SIGPWR", SIGPWR},   {"SIGVTALRM", SIGVTALRM}, {"SIGSTKFLT", SIGSTKFLT},
};

/* Parses names such as "SIGRTMIN+3" and "rtmax". */
static int parse_realtime(const char *name, int *ret)
{
    int64_t offset = 0;
    name += strncasecmp(name, "SIG", 3) == 0 ? 3 : 0;
    const bool is_min = strncasecmp(name, "RTMIN", 5) == 0;
    if (!is_min && strncasecmp(name, "RTMAX", 5) != 0)
        return -EINVAL;
    name += 5;
    if (*name && (*name != (is_min ? '+' : '-') || parse_i64(str_of(name + 1), &offset) < 0 ||
                  offset < 0 || offset > SIGRTMAX - SIGRTMIN))
        return -EINVAL;
    *ret = is_min ? SIGRTMIN + (int)offset : SIGRTMAX - (int)offset;
    return 0;
}

int signal_parse(const char *name, int *ret)
{
    int64_t number;
    if (isempty(name)) {
        *ret = 0;
        return 0;
    }
    if (parse_i64(str_of(name), &number) == 0) {
        if (number < 1 || number > SIGRTMAX)
            return -EINVAL;
        *ret = (int)number;
        return 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(signals); i++)
        if (strcasecmp(name, signals[i].name) == 0 || strcasecmp(name, signals[i].name + 3) == 0) {
            *ret = signals[i].sig;
            return 0;
        }
    return parse_realtime(name, ret);
}

const char *signal_name(int sig, char buf[24])
{
    for (size_t i = 0; i < ARRAY_LEN(signals); i++)
        if (signals[i].sig == sig)
            return signals[i].name;
    snprintf(buf, 24, "signal %d", sig);
    return buf;
}

static bool ends_a_process(int sig)
{
    static const int harmless[] = {SIGCHLD, SIGCONT, SIGSTOP, SIGTSTP,
                                   SIGTTIN, SIGTTOU, SIGURG,  SIGWINCH};
    for (size_t i = 0; i < ARRAY_LEN(harmless); i++)
        if (sig == harmless[i])
            return false;
    return true;
}

/* Copies the rest of the line that begins with `key`. Returns false unless it is complete. */
static bool status_line(struct str status, const char *key, char *to, size_t size)
{
    const char *at = status.n ? memmem(status.p, status.n, key, strlen(key)) : NULL;
    if (!at)
        return false;
    at += strlen(key);
    const char *end = memchr(at, '\n', (size_t)(status.p + status.n - at));
    return end && (size_t)snprintf(to, size, "%.*s", (int)(end - at), at) < size;
}

bool signal_is_withheld(struct str status, int sig)
{
    static const char *const masks[] = {"\nSigBlk:", "\nSigIgn:", "\nSigCgt:"};
    char line[512];
    int outside, inside;
    if (!status_line(status, "\nNSpid:", line, sizeof(line)) ||
        sscanf(line, "%d%d", &outside, &inside) != 2 || inside != 1)
        return false;
    for (size_t i = 0; i < ARRAY_LEN(masks); i++)
        if (!status_line(status, masks[i], line, sizeof(line)) ||
            strtoull(line, NULL, 16) >> (sig - 1) & 1)
            return false;
    return ends_a_process(sig);
}

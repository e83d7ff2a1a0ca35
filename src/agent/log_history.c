// SPDX-License-Identifier: Apache-2.0
#include "agent/log_history.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <syslog.h>
#include <systemd/sd-journal.h>

#include "base/log.h"

enum { CHUNK_BYTES = 32 * 1024, BATCH_ENTRIES = 256, UNRELIABLE_POLL_MS = 2000 };

static int send_all(int socket_fd, struct str text)
{
    while (text.n) {
        ssize_t n = send(socket_fd, text.p, text.n, MSG_NOSIGNAL);
        if (n < 0 && errno != EINTR)
            return errno == ECONNRESET ? -EPIPE : -errno;
        if (n > 0)
            text = str_n(text.p + n, text.n - (size_t)n);
    }
    return 0;
}

int log_history_copy_file(int fd, int socket_fd)
{
    char chunk[CHUNK_BYTES];
    for (;;) {
        ssize_t n = read(fd, chunk, sizeof(chunk));
        if (n <= 0)
            return n < 0 ? -errno : 0;
        int r = send_all(socket_fd, str_n(chunk, (size_t)n));
        if (r < 0)
            return r;
    }
}

/* The value is valid until the next call. A missing field is empty. */
static struct str journal_field(sd_journal *j, const char *name)
{
    const size_t prefix = strlen(name) + 1;
    const void *data;
    size_t n;
    int r = sd_journal_get_data(j, name, &data, &n);
    if (r < 0)
        return str_of(r == -ENOENT ? "" : "(unreadable)");
    return str_n((const char *)data + prefix, n - prefix);
}

static enum log_level journal_level(sd_journal *j)
{
    int64_t priority = LOG_INFO;
    (void)parse_i64(journal_field(j, "PRIORITY"), &priority);
    if (priority <= LOG_WARNING)
        return priority == LOG_WARNING ? LOGL_WARN : LOGL_ERROR;
    return priority == LOG_DEBUG ? LOGL_DEBUG : LOGL_INFO;
}

static int journal_format_entry(sd_journal *j, struct buf *out)
{
    const size_t start = out->n;
    uint64_t usec;
    /* agent:read permits to see neither the requests of all users nor the events of all tasks. */
    if (str_eqz(journal_field(j, "SYSLOG_IDENTIFIER"), "nomad-audit") ||
        journal_field(j, "NOMAD_ALLOC_ID").n)
        return 0;
    int r = sd_journal_get_realtime_usec(j, &usec);
    if (r < 0)
        return r;
    time_format_rfc3339(out, (nsec_t)usec * NSEC_USEC);
    buf_printf(out, " [%s] ", log_level_name(journal_level(j)));
    buf_add_str(out, journal_field(j, "SYSLOG_IDENTIFIER"));
    buf_addc(out, '[');
    buf_add_str(out, journal_field(j, "_PID"));
    buf_addz(out, "]: ");
    buf_add_str(out, journal_field(j, "MESSAGE"));
    if (!out->failed)
        blank_control_characters(out->p + start);
    buf_addc(out, '\n');
    return out->failed ? -ENOMEM : 0;
}

/* Each alternative has a field with a leading underscore, which only journald can set. */
static int journal_match_unit(sd_journal *j, const char *unit)
{
    cleanup_buf struct buf from = {0}, about = {0};
    buf_printf(&from, "_SYSTEMD_UNIT=%s", unit);
    buf_printf(&about, "UNIT=%s", unit);
    int r = from.failed || about.failed ? -ENOMEM : sd_journal_add_match(j, from.p, from.n);
    if (r >= 0)
        r = sd_journal_add_disjunction(j);
    if (r >= 0)
        r = sd_journal_add_match(j, "_PID=1", strlen("_PID=1"));
    return r < 0 ? r : sd_journal_add_match(j, about.p, about.n);
}

/* Returns 1 if more entries may be ready, and 0 at the end of the journal. */
static int journal_send_batch(sd_journal *j, int socket_fd)
{
    cleanup_buf struct buf text = {0};
    int more = 1;
    for (int i = 0; i < BATCH_ENTRIES && (more = sd_journal_next(j)) > 0; i++) {
        int r = journal_format_entry(j, &text);
        if (r < 0)
            return r;
    }
    int r = send_all(socket_fd, buf_str(&text));
    return r < 0 ? r : more;
}

/* Checks whether the reader has left and picks up rotated files. With `wait` it first blocks until
 * something has happened. */
static int journal_poll(sd_journal *j, int socket_fd, bool wait)
{
    struct pollfd fds[] = {{.fd = socket_fd}, {.fd = sd_journal_get_fd(j), .events = POLLIN}};
    const int timeout = sd_journal_reliable_fd(j) > 0 ? -1 : UNRELIABLE_POLL_MS;
    if (poll(fds, ARRAY_LEN(fds), wait ? timeout : 0) < 0 && errno != EINTR)
        return -errno;
    return fds[0].revents ? -EPIPE : sd_journal_process(j);
}

int log_history_copy_journal(const char *unit, nsec_t since, bool follow, int socket_fd)
{
    __attribute__((cleanup(sd_journal_closep))) sd_journal *j = NULL;
    int r = sd_journal_open(&j, SD_JOURNAL_LOCAL_ONLY);
    if (r >= 0)
        r = sd_journal_set_data_threshold(j, 0); /* The default truncates long messages. */
    if (r >= 0)
        r = journal_match_unit(j, unit);
    if (r >= 0)
        r = sd_journal_get_fd(j); /* Changes are noticed only from this call on. */
    if (r >= 0)
        r = sd_journal_seek_realtime_usec(j, (uint64_t)(MAX(since, (nsec_t)0) / NSEC_USEC));
    while (r >= 0) {
        r = journal_send_batch(j, socket_fd);
        if (r < 0 || (r == 0 && !follow))
            break;
        r = journal_poll(j, socket_fd, r == 0);
    }
    return r;
}

// SPDX-License-Identifier: Apache-2.0
#include "relay/journal_writer.h"

#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/log.h"
#include "relay/fd_pass.h"
#include "relay/journal_format.h"

#define QUEUE_BYTES ((size_t)64 << 20)
#define STOP_TIMEOUT NSEC_SEC
#define RETRY_MS 100
/* After a small batch, lines accumulate for this long, so that journald wakes up less often. */
#define BATCH_DELAY_MS 20

static struct {
    int fd; /* It is -1 until the thread runs. */
    pthread_t thread;
    _Atomic nsec_t stop_at; /* It is 0 until the writer stops. */
    pthread_mutex_t lock;   /* It guards the queue. */
    pthread_cond_t changed;
    struct journal_queue queue;
} writer = {.fd = -1, .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

static bool is_out_of_time(void)
{
    return writer.stop_at && now_mono() > writer.stop_at;
}

/* Returns false if the writer stops and nothing more can be sent. */
static bool await_batch(struct buf *batch)
{
    pthread_mutex_lock(&writer.lock);
    for (buf_reset(batch); !is_out_of_time();) {
        journal_queue_take(&writer.queue, now_mono(), batch);
        if (batch->n || writer.stop_at)
            break;
        const nsec_t next = journal_queue_next(&writer.queue);
        const struct timespec until = {next / NSEC_SEC, next % NSEC_SEC};
        pthread_cond_clockwait(&writer.changed, &writer.lock, CLOCK_MONOTONIC, &until);
    }
    pthread_mutex_unlock(&writer.lock);
    return batch->n;
}

/* The socket is not connected, so it finds a journald whose socket has been created again. */
static bool send_batch(const struct buf *batch)
{
    struct fd_address to;
    (void)fd_pass_address(JOURNAL_SOCKET, &to);
    while (sendto(writer.fd, batch->p, batch->n, MSG_NOSIGNAL, (struct sockaddr *)&to.un, to.len) <
           0) {
        if (is_out_of_time())
            return false;
        poll(NULL, 0, RETRY_MS);
    }
    return true;
}

static uint64_t count_entries(const struct buf *batch)
{
    uint64_t n = 0;
    for (size_t i = 1; i < batch->n; i++)
        n += batch->p[i - 1] == '\n' && batch->p[i] == '\n';
    return n;
}

static void *writer_main(void *arg unused_arg)
{
    cleanup_buf struct buf batch = {0};
    while (await_batch(&batch) && send_batch(&batch))
        if (batch.n < JOURNAL_BATCH_SIZE && !writer.stop_at)
            poll(NULL, 0, BATCH_DELAY_MS);
    const uint64_t lost = count_entries(&batch) + journal_queue_clear(&writer.queue);
    if (lost)
        log_warn("journal",
                 "%" PRIu64
                 " entries about tasks are lost, because journald did not take them in time",
                 lost);
    return NULL;
}

static bool start_thread(void)
{
    const struct timeval timeout = {.tv_usec = RETRY_MS * 1000L};
    writer.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (writer.fd < 0)
        return false;
    (void)setsockopt(writer.fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    journal_queue_init(&writer.queue, QUEUE_BYTES);
    if (pthread_create(&writer.thread, NULL, writer_main, NULL) != 0)
        close(take_fd(&writer.fd));
    return writer.fd >= 0;
}

struct journal_source *journal_writer_open(const struct journal_options *o)
{
    pthread_mutex_lock(&writer.lock);
    struct journal_source *s =
        writer.fd >= 0 || start_thread() ? journal_queue_open(&writer.queue, o, now_mono()) : NULL;
    pthread_mutex_unlock(&writer.lock);
    return s;
}

void journal_writer_add(struct journal_source *s, struct str output)
{
    pthread_mutex_lock(&writer.lock);
    const nsec_t before = journal_queue_next(&writer.queue);
    journal_queue_add(&writer.queue, s, output, now_mono());
    const bool is_sooner = journal_queue_next(&writer.queue) < before;
    pthread_mutex_unlock(&writer.lock);
    if (is_sooner)
        pthread_cond_signal(&writer.changed);
}

void journal_writer_close(struct journal_source *s)
{
    if (!s)
        return;
    pthread_mutex_lock(&writer.lock);
    journal_queue_close(&writer.queue, s, now_mono());
    pthread_mutex_unlock(&writer.lock);
    pthread_cond_signal(&writer.changed);
}

void journal_writer_stop(void)
{
    if (writer.fd < 0)
        return;
    pthread_mutex_lock(&writer.lock);
    writer.stop_at = now_mono() + STOP_TIMEOUT;
    pthread_mutex_unlock(&writer.lock);
    pthread_cond_signal(&writer.changed);
    pthread_join(writer.thread, NULL);
    close(take_fd(&writer.fd));
    writer.stop_at = 0;
}

// SPDX-License-Identifier: Apache-2.0
/* The input that a task gives the relay: its output and its sd_notify messages. No output may add a
 * field to a journal entry. */
#include "relay/journal_queue.h"
#include "relay/notify_state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_entries(struct str batch)
{
    static const char *const prefixes[] = {"F=1\n", "PRIORITY=", "MESSAGE=", "\n"};
    for (size_t i = 0; batch.n; i++) {
        assert(str_has_prefix(batch, prefixes[i % ARRAY_LEN(prefixes)]));
        (void)str_take_line(&batch);
    }
}

static void fuzz_output(struct str in)
{
    struct journal_queue q;
    journal_queue_init(&q, SIZE_MAX);
    struct journal_source *s =
        journal_queue_open(&q, &(struct journal_options){str_of("F=1\n")}, 0);
    journal_queue_add(&q, s, in, 0);
    journal_queue_add(&q, s, in, 0);
    journal_queue_close(&q, s, 0);
    while (journal_queue_next(&q) == 0) {
        cleanup_buf struct buf batch = {0};
        journal_queue_take(&q, 0, &batch);
        check_entries(buf_str(&batch));
    }
    (void)journal_queue_clear(&q);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str in = str_n((const char *)data, size);
    struct notify_state s;
    notify_state_init(&s, &(struct notify_report){0}, 0);
    for (nsec_t now = 0; now < 3 * NSEC_SEC; now += NSEC_SEC) {
        notify_state_receive(&s, in, now);
        (void)notify_state_advance(&s, now);
        assert(notify_state_next(&s) > now);
    }
    fuzz_output(in);
    return 0;
}

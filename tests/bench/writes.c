// SPDX-License-Identifier: Apache-2.0
/* Registers jobs that ask for nothing as fast as they are taken; how many and how long each took is
 * reported.
 *   writes [-r] SERVER IN_FLIGHT [JOBS [BYTES]]
 * -r: reads them instead.
 * JOBS: how many different ones there are, BYTES: about how large each is. */
#include <stdio.h>

#include "load.h"
#include "rpc/messages_job.h"

static struct load load;
static struct rpc_wire *wire;
static size_t in_flight, n_jobs = 1000, n_bytes, n_written, n_errors;
static struct load_times times;
static bool reads;

static void write_one(void);

static void on_written(void *ctx, struct rpc_call *call)
{
    if (call->code && n_errors++ < 5)
        fprintf(stderr, "writes: %s\n", call->err.text);
    if (!call->code)
        load_took(&times, *(nsec_t *)ctx);
    write_one();
}

static void read_one(void)
{
    struct rpc_call *call = load_call(&load, "Job.GetJob");
    struct job_args *args = call->args;
    args->job_id = arena_printf(call->arena, "write-%zu", n_written++ % n_jobs);
    args->c.region = "global";
    nsec_t *sent = arena_new_of(call->arena, nsec_t);
    *sent = now_mono();
    load_ask(&load, wire, call, on_written, sent);
}

static void write_one(void)
{
    if (reads) {
        read_one();
        return;
    }
    struct rpc_call *call = load_call(&load, "Job.Register");
    struct job_register_args *args = call->args;
    struct job *j = args->job =
        load_job(call->arena, arena_printf(call->arena, "write-%zu", n_written++ % n_jobs), 0);
    if (n_bytes) {
        char *text = arena_alloc(call->arena, n_bytes + 1);
        load_check(text, "out of memory");
        memset(text, 'x', n_bytes);
        text[n_bytes] = '\0';
        smap_set(call->arena, &j->meta, "text", text);
    }
    nsec_t *sent = arena_new_of(call->arena, nsec_t);
    *sent = now_mono();
    args->c.region = "global";
    load_ask(&load, wire, call, on_written, sent);
}

static void report(struct load *l)
{
    printf("{\"errors\": %zu, \"written\": %zu, ", n_errors, n_written);
    load_print_times(&times);
    printf("}\n");
}

static void start(struct load *l)
{
    wire = load_wire(l);
    for (size_t i = 0; i < in_flight; i++)
        write_one();
}

int main(int argc, char **argv)
{
    reads = argc > 1 && streq(argv[1], "-r");
    argc -= reads;
    argv += reads;
    load_check(argc > 2, "usage: writes [-r] SERVER IN_FLIGHT [JOBS [BYTES]]");
    load.server = argv[1];
    load.report = report;
    in_flight = strtoul(argv[2], NULL, 10);
    if (argc > 3)
        n_jobs = strtoul(argv[3], NULL, 10);
    if (argc > 4)
        n_bytes = strtoul(argv[4], NULL, 10);
    load_run(&load, start);
}

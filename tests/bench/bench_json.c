// SPDX-License-Identifier: Apache-2.0
/* Compares the speed of the schema-driven JSON encoder with a hand-written one for /v1/jobs. */
#include <stdio.h>

#include "load.h"
#include "model/json.h"
#include "model/json_plain.h"
#include "rpc/messages_stub.h"

enum { ROWS = 1000, ROUNDS = 200 };

#define KEY(name) PUT(p, ",\"" name "\":")
#define TEXT(name, z) p = put_text(KEY(name), nonull(z))
#define NUMBER(name, n) p = put_decimal(KEY(name), (uint64_t)(n))
#define TRUTH(name, b) p = (b) ? PUT(KEY(name), "true") : PUT(KEY(name), "false")

static void encode_by_hand(const struct job_stub *j, struct buf *out)
{
    char *p = put_text(PUT(buf_reserve(out, 4096), "{\"ID\":"), j->id);
    TEXT("ParentID", j->parent_id);
    TEXT("Name", j->name);
    TEXT("Namespace", j->ns);
    p = PUT(put_text(PUT(KEY("Datacenters"), "["), j->datacenters.items[0]), "]");
    TEXT("NodePool", j->node_pool);
    TEXT("Type", enum_text(&job_type_texts, j->type));
    NUMBER("Priority", j->priority);
    TRUTH("Periodic", j->periodic);
    TRUTH("ParameterizedJob", j->parameterized);
    TRUTH("Stop", j->stop);
    TEXT("Status", enum_text(&job_status_texts, j->status));
    TEXT("StatusDescription", j->status_description);
    p = PUT(KEY("JobSummary"), "null");
    NUMBER("CreateIndex", j->create_index);
    NUMBER("ModifyIndex", j->modify_index);
    NUMBER("JobModifyIndex", j->job_modify_index);
    NUMBER("SubmitTime", j->submit_time);
    out->n = (size_t)(PUT(KEY("Multiregion"), "null}") - out->p);
}

static void encode_by_schema(const struct job_stub *j, struct buf *out)
{
    model_json(&job_stub_schema, j, out, JSONF_AGENT);
}

/* Returns the throughput of the best round in MB/s. */
static double measure_rate(void (*print)(const struct job_stub *, struct buf *),
                           const struct job_stub *rows, struct buf *out)
{
    nsec_t best = INT64_MAX;
    for (int round = 0; round < ROUNDS; round++) {
        nsec_t began = now_mono();
        buf_reset(out);
        for (size_t i = 0; i < ROWS; i++)
            print(&rows[i], out);
        best = MIN(best, now_mono() - began);
    }
    return (double)out->n * 1000 / (double)best;
}

int main(void)
{
    static struct job_stub rows[ROWS];
    static const char *datacenter = "dc1";
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf one = {0}, other = {0};
    for (size_t i = 0; i < ROWS; i++) {
        const char *id = arena_printf(a, "service-%zu", i);
        rows[i] = (struct job_stub){.id = id,
                                    .name = id,
                                    .ns = "default",
                                    .datacenters = {&datacenter, 1},
                                    .node_pool = "default",
                                    .type = JOB_SERVICE,
                                    .priority = 50,
                                    .create_index = 17 * i,
                                    .modify_index = 19 * i,
                                    .job_modify_index = 18 * i,
                                    .submit_time = now_wall()};
    }
    double tables = measure_rate(encode_by_schema, rows, &one),
           hand = measure_rate(encode_by_hand, rows, &other);
    printf("from the tables %.0f MB/s, by hand %.0f MB/s: %.1f times that\n", tables, hand,
           hand / tables);
    return !str_eq(buf_str(&one), buf_str(&other));
}

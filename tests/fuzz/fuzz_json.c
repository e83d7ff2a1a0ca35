// SPDX-License-Identifier: Apache-2.0
/* Any bytes as a job in JSON: what is read must print, and read again to the same. The same
 * holds for the bytes as a value with exact numbers. */
#include "model/job.h"
#include "model/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_exact(struct arena *a, struct str text)
{
    cleanup_buf struct buf first = {0}, second = {0};
    struct val v;
    if (val_from_json_exact(a, text, &v, NULL) < 0) {
        if (val_from_json(a, text, &v, NULL) == 0)
            abort();
        return;
    }
    val_to_json(v, &first, JSONF_EXACT);
    if (val_from_json_exact(a, buf_str(&first), &v, NULL) < 0)
        abort();
    val_to_json(v, &second, JSONF_EXACT);
    if (!str_eq(buf_str(&first), buf_str(&second)))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct err err;
    void *job, *again;
    check_exact(a, str_n((const char *)data, size));
    if (model_from_json(&job_schema, a, str_n((const char *)data, size), "Job", 0, &job, &err) < 0)
        return 0;
    model_json(&job_schema, job, &b, JSONF_PRETTY);
    if (model_from_json(&job_schema, a, buf_str(&b), "Job", 0, &again, &err) < 0 ||
        !model_equal(&job_schema, job, again, true))
        abort();
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
/* The tests of `node drain` share these objects, and run the command against canned answers. */
#pragma once
#include <string.h>

#include "tests/unit/cli/fake.h"
#include "tests/unit/cmocka_all.h"

#define ID "11111111-2222-3333-4444-555555555555"
#define RUNS "aaaaaaaa-2222-3333-4444-555555555555"
#define THERE "bbbbbbbb-2222-3333-4444-555555555555"
#define NODE "{\"ID\":\"" ID "\",\"Name\":\"n1\",\"Status\":\"ready\"}"
#define OF_WEB ",\"Namespace\":\"team\",\"JobID\":\"web\""
#define WEB "group \"app\" of job \"web\" in namespace \"team\""

static inline struct ran run_against(const struct canned *answers, const char *line, int code,
                                     const char *text)
{
    fake_start(answers);
    struct ran r = run_cli(line);
    fake_stop();
    if (r.code != code || (!strstr(r.out, text) && !strstr(r.err, text)))
        fail_msg("expected %d and \"%s\", but got %d:\n%s%s", code, text, r.code, r.out, r.err);
    return r;
}

// SPDX-License-Identifier: Apache-2.0
#include "suite.h"

#include <stdio.h>
#include <string.h>

#undef main

static struct test_suite *suites;

void test_suite_register(struct test_suite *suite)
{
    struct test_suite **last = &suites;

    while (*last)
        last = &(*last)->next;
    *last = suite;
}

int main(int argc, char **argv)
{
    for (const struct test_suite *s = suites; s && argc > 1; s = s->next) {
        if (strcmp(basename(s->path), basename(argv[1])) != 0)
            continue;
        argv[1] = argv[0];
        return s->run ? s->run() : s->run_with_arguments(argc - 1, argv + 1);
    }
    fprintf(stderr, "usage: %s FILE [ARGUMENT...]\nFILE is one of:\n", argv[0]);
    for (const struct test_suite *s = suites; s; s = s->next)
        fprintf(stderr, "  %s\n", basename(s->path));
    return 2;
}

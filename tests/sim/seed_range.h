// SPDX-License-Identifier: Apache-2.0
/* The command line and the main loop that all seeded simulators share:
 *
 *   PROGRAM [--seed FIRST] [--seeds COUNT] [--failures N] [flags of the program]
 *
 * The default is seed 1 alone. `--failures N` stops the run after N failing seeds. The amount of
 * work depends on the command line only, never on the clock. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct seed_range {
    uint64_t first, count;
    uint64_t max_failures; /* 0 means no limit. */
    uint64_t done, failed; /* seed_range_run() counts these. */
};

/* A flag of one program. Exactly one of `is_set` and `value` is not NULL. */
struct seed_flag {
    const char *name;
    bool *is_set;       /* The flag takes no argument. */
    const char **value; /* The flag takes one argument. */
};

/* `flags` ends with an entry whose name is NULL. An unknown flag or a malformed number ends the
 * process with status 2. */
struct seed_range seed_range_parse(int argc, char **argv, const struct seed_flag *flags);

/* Parses the decimal argument of a flag. Anything else ends the process with status 2. */
uint64_t seed_range_number(const char *text);

/* Calls `run` for each seed. When a seed fails, `run` prints the line "seed N: reason" and returns
 * false. If the process crashes instead, that line is printed on its behalf. */
void seed_range_run(struct seed_range *range, bool (*run)(uint64_t seed, void *ctx), void *ctx);

/* Prints the result of a test case in the format of cmocka, and returns `passed`. */
bool seed_range_report(const char *name, bool passed);

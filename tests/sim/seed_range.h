// SPDX-License-Identifier: Apache-2.0
/* The command line and the main loop that all seeded simulators share:
 *
 *   PROGRAM [--seed FIRST] [--seeds COUNT] [--failures N] [--timing N] [--check-streams] [FLAG...]
 *
 * The default is seed 1 alone. `--failures N` stops the run after N failing seeds. `--timing N`
 * runs the same scenarios with other delays, losses and random numbers of the product. The amount
 * of work depends on the command line only, never on the clock.
 *
 * `--check-streams` runs each seed three times. The second run has another timing and must have
 * the same schedule, the third must repeat the first exactly. See digest.h for these terms. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/digest.h"

/* The random number streams of one run are derived from these two numbers. */
struct seed {
    uint64_t scenario; /* The seed of the command line: parameters, users' actions and faults. */
    uint64_t timing;   /* Delays, losses, and the random numbers that the product draws. */
};

struct seed_range {
    uint64_t first, count;
    uint64_t max_failures; /* 0 means no limit. */
    uint64_t timing;
    bool check_streams;
    /* seed_range_run() sets the following members. */
    uint64_t done, failed;
    struct digest digest; /* The sums of the seeds' digests. */
};

/* A flag of one program. A feature is on unless `--without NAME[,NAME...]` or `--without all` turns
 * it off, and a later `--NAME` turns it on again. A flag with both `is_set` and `feature` selects a
 * scenario for that feature alone, so it also turns the other features off. */
struct seed_flag {
    const char *name;
    bool *is_set;       /* The flag takes no argument. */
    const char **value; /* The flag takes one argument. */
    bool *feature;
};

/* `flags` ends with an entry whose name is NULL. An unknown flag or a malformed number ends the
 * process with status 2. */
struct seed_range seed_range_parse(int argc, char **argv, const struct seed_flag *flags);

/* Parses the decimal argument of a flag. Anything else ends the process with status 2. */
uint64_t seed_range_number(const char *text);

/* Calls `run` for each seed. When a seed fails, `run` prints the line "seed N: reason" and returns
 * false. If the process crashes instead, that line is printed on its behalf. */
typedef bool (*seed_run_cb)(struct seed seed, void *ctx);
void seed_range_run(struct seed_range *range, seed_run_cb run, void *ctx);

/* Prints the summary line: "seeds FIRST..LAST: history HEX, schedule HEX, N steps, " and then the
 * text. `steps` is the number of simulated events, which must be the same in every build. */
__attribute__((format(printf, 3, 4))) void
seed_range_summary(const struct seed_range *range, uint64_t steps, const char *format, ...);

/* Prints the result of a test case in the format of cmocka, and returns `passed`. */
bool seed_range_report(const char *name, bool passed);

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/seed_range.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/str.h"

/* This function exists only in builds with a sanitizer. */
extern void
set_sanitizer_death_callback(void (*callback)(void)) __asm__("__sanitizer_set_death_callback")
    __attribute__((weak));

/* The line is formatted in advance because a signal handler prints it. */
static char crash_line[64];
static size_t crash_line_length;

static void print_crash_line(void)
{
    if (write(STDOUT_FILENO, crash_line, crash_line_length) >= 0)
        crash_line_length = 0;
}

static void crash_signal_cb(int number)
{
    print_crash_line();
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/* A sanitizer keeps the signals that it handles, so that its report is not lost. */
static void install_crash_handlers(void)
{
    static const int signals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
        struct sigaction old;
        if (sigaction(signals[i], NULL, &old) == 0 && old.sa_handler == SIG_DFL)
            (void)signal(signals[i], crash_signal_cb);
    }
    if (set_sanitizer_death_callback)
        set_sanitizer_death_callback(print_crash_line);
}

static _Noreturn void usage_error(const char *argument, const char *problem)
{
    (void)fprintf(stderr, "%s: %s: %s\n", program_invocation_short_name, argument, problem);
    exit(2);
}

uint64_t seed_range_number(const char *text)
{
    char *end = NULL;
    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    if (!isdigit((unsigned char)text[0]) || *end || errno)
        usage_error(text, "not a number");
    return number;
}

static const struct seed_flag *find_flag(const struct seed_flag *flags, const char *name)
{
    for (; flags->name; flags++)
        if (strcmp(flags->name, name) == 0)
            return flags;
    return NULL;
}

/* `name` may be "all". Returns false if the program has no such feature. */
static bool set_feature(const struct seed_flag *flags, struct str name, bool is_on)
{
    bool is_known = false;
    for (; flags->name; flags++)
        if (flags->feature && (str_eqz(name, "all") || str_eqz(name, flags->name + strlen("--")))) {
            *flags->feature = is_on;
            is_known = true;
        }
    return is_known;
}

static void disable_features(const struct seed_flag *flags, const char *list)
{
    for (const char *name = list; name;) {
        const size_t length = strcspn(name, ",");
        if (!set_feature(flags, str_n(name, length), false))
            usage_error(list, "unknown feature");
        name = name[length] ? name + length + 1 : NULL;
    }
}

static void set_flag(const struct seed_flag *flags, const struct seed_flag *flag)
{
    if (flag->is_set && flag->feature)
        disable_features(flags, "all");
    if (flag->is_set)
        *flag->is_set = true;
    if (flag->feature)
        *flag->feature = true;
}

struct seed_range seed_range_parse(int argc, char **argv, const struct seed_flag *flags)
{
    const char *first = "1", *count = "1", *failures = "0", *timing = "0", *without = NULL;
    bool streams = false;
    const struct seed_flag common[] = {{"--seed", .value = &first},
                                       {"--seeds", .value = &count},
                                       {"--failures", .value = &failures},
                                       {"--timing", .value = &timing},
                                       {"--without", .value = &without},
                                       {"--check-streams", .is_set = &streams},
                                       {0}};
    (void)set_feature(flags, str_of("all"), true);
    for (int i = 1; i < argc; i++) {
        const struct seed_flag *flag = find_flag(common, argv[i]);
        if (!flag)
            flag = find_flag(flags, argv[i]);
        if (!flag)
            usage_error(argv[i], "unknown flag");
        if (!flag->value)
            set_flag(flags, flag);
        else if (i + 1 < argc)
            *flag->value = argv[++i];
        else
            usage_error(argv[i], "the flag needs an argument");
        if (flag->value == &without)
            disable_features(flags, without);
    }
    struct seed_range range = {.first = seed_range_number(first),
                               .count = seed_range_number(count),
                               .max_failures = seed_range_number(failures),
                               .timing = seed_range_number(timing),
                               .check_streams = streams};
    if (range.count == 0)
        usage_error("--seeds", "at least one seed must run");
    return range;
}

static struct seed make_seed(uint64_t scenario, uint64_t timing)
{
    return (struct seed){scenario, scenario ^ timing << 48};
}

static bool check_streams(uint64_t seed, uint64_t timing, struct digest first, seed_run_cb run,
                          void *ctx)
{
    bool passed = run(make_seed(seed, timing + 1), ctx);
    struct digest other = digest_take();
    if (!passed) {
        printf("That failure occurred with --timing %" PRIu64 ".\n", timing + 1);
        return false;
    }
    if (!run(make_seed(seed, timing), ctx))
        return false;
    struct digest again = digest_take();
    const char *problem = NULL;
    if (again.history != first.history || again.schedule != first.schedule)
        problem = "a second run in the same process differs from the first";
    else if (other.history == first.history)
        problem = "another timing does not change the history";
    else if (!first.schedule)
        problem = "the simulator records no schedule";
    else if (other.schedule != first.schedule)
        problem = "another timing changes the users' actions or the faults";
    if (problem)
        printf("seed %" PRIu64 ": %s\n", seed, problem);
    return !problem;
}

static bool run_one(struct seed_range *range, uint64_t seed, seed_run_cb run, void *ctx)
{
    (void)digest_take();
    bool passed = run(make_seed(seed, range->timing), ctx);
    struct digest digest = digest_take();
    range->digest.history += digest.history;
    range->digest.schedule += digest.schedule;
    return passed &&
           (!range->check_streams || check_streams(seed, range->timing, digest, run, ctx));
}

void seed_range_run(struct seed_range *range, seed_run_cb run, void *ctx)
{
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    install_crash_handlers();
    while (range->done < range->count &&
           (!range->max_failures || range->failed < range->max_failures)) {
        uint64_t seed = range->first + range->done++;
        crash_line_length = (size_t)snprintf(crash_line, sizeof(crash_line),
                                             "seed %" PRIu64 ": the process crashed\n", seed);
        range->failed += !run_one(range, seed, run, ctx);
    }
    crash_line_length = 0;
}

void seed_range_summary(const struct seed_range *range, uint64_t steps, const char *format, ...)
{
    va_list arguments;
    printf("seeds %" PRIu64 "..%" PRIu64 ": history %016" PRIx64 ", schedule %016" PRIx64 ", ",
           range->first, range->first + range->done - 1, range->digest.history,
           range->digest.schedule);
    printf("%" PRIu64 " steps, ", steps);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

bool seed_range_report(const char *name, bool passed)
{
    printf("[ RUN      ] %s\n[  %s ] %s\n", name, passed ? "     OK" : "FAILED ", name);
    return passed;
}

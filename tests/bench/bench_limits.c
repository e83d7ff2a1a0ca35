// SPDX-License-Identifier: Apache-2.0
/* Feeds each parser and validator an input of a usual size, then ten and a hundred times as much,
 * and prints a Markdown table of CPU time and peak memory. It fails when the last tenfold step
 * costs much more than tenfold and the input is not refused.
 *
 *   bench-limits [FACTOR [NAME]]    FACTOR multiplies all sizes; NAME selects cases by a substring
 */
#include <malloc.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>

#include "tests/bench/limits_cases.h"

enum { SIZES = 3, RATIO_MAX = 25, SECONDS_MAX = 60 };
/* Below these, a ratio shows caches and the page size, and the cost harms nobody. */
enum { RELEVANT_KIB = 1024, RELEVANT_MICROSECONDS = 5000 };

struct sample {
    bool finished, refused;
    size_t input_bytes;
    double microseconds, kib;
};

static double cpu_microseconds(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

static double peak_kib(void)
{
    static const char name[] = "VmHWM:";
    char line[256];
    double kib = 0;
    FILE *f = fopen("/proc/self/status", "re");
    while (f && fgets(line, sizeof(line), f))
        if (has_prefix(line, name))
            kib = strtod(line + strlen(name), NULL);
    if (f)
        fclose(f);
    return kib;
}

static void reset_peak(void)
{
    malloc_trim(0);
    FILE *f = fopen("/proc/self/clear_refs", "we");
    if (!f || fputs("5", f) < 0 || fclose(f) != 0)
        abort();
}

static bool is_refused(const struct limits_case *c, struct str input, double *ret_peak_kib)
{
    cleanup_arena struct arena *a = arena_new(0);
    int r = c->run(a, input);
    if (ret_peak_kib)
        *ret_peak_kib = peak_kib();
    return r < 0;
}

static void measure_case(const struct limits_case *c, size_t n, struct sample *s)
{
    cleanup_buf struct buf input = {0}, smallest = {0};
    limits_case_input(c, 1, &smallest);
    limits_case_input(c, n, &input);
    is_refused(c, buf_str(&smallest), NULL); /* Loads the code, whose pages would count. */
    reset_peak();
    double before = peak_kib(), spent = 0;
    s->input_bytes = input.n;
    s->refused = is_refused(c, buf_str(&input), &s->kib);
    s->kib -= before;
    for (int i = 0; i < 100 && spent < 50000; i++) {
        double start = cpu_microseconds();
        is_refused(c, buf_str(&input), NULL);
        double one = cpu_microseconds() - start;
        s->microseconds = i ? MIN(s->microseconds, one) : one;
        spent += one;
    }
    s->finished = true;
}

/* A process of its own has a fresh heap, and its crash or timeout is a result like any other. */
static void measure_in_child(const struct limits_case *c, size_t n, struct sample *shared)
{
    *shared = (struct sample){0};
    pid_t pid = fork();
    if (pid == 0) {
        alarm(SECONDS_MAX);
        measure_case(c, n, shared);
        _exit(0);
    }
    if (pid < 0 || waitpid(pid, NULL, 0) < 0)
        abort();
}

static const char *classify_growth(const struct limits_case *c, const struct sample *before,
                                   const struct sample *last, bool *ret_good)
{
    bool slow = last->microseconds > MAX(RATIO_MAX * before->microseconds, RELEVANT_MICROSECONDS);
    bool large = last->kib > RATIO_MAX * MAX(before->kib, RELEVANT_KIB / 10.0);
    *ret_good = last->finished && (last->refused || ((!slow || c->memory_only) && !large));
    if (!last->finished)
        return "CRASHED OR TIMED OUT";
    if (last->refused)
        return "refused";
    return !*ret_good ? "NOT LINEAR" : c->memory_only ? "linear memory" : "linear";
}

static bool report_case(const struct limits_case *c, size_t factor, struct sample *s)
{
    bool good;
    for (size_t i = 0, n = c->usual * factor; i < SIZES; i++, n *= 10)
        measure_in_child(c, n, &s[i]);
    const struct sample *before = &s[SIZES - 2], *last = &s[SIZES - 1];
    printf("| %s | %zu | %.0f | %.2f / %.2f / %.1f | %.1f | %.0f / %.0f / %.0f | %.1f | %s |\n",
           c->name, c->usual * factor, (double)last->input_bytes / 1024, s[0].microseconds / 1e3,
           before->microseconds / 1e3, last->microseconds / 1e3,
           last->microseconds / MAX(before->microseconds, 1), s[0].kib, before->kib, last->kib,
           last->kib / MAX(before->kib, 4), classify_growth(c, before, last, &good));
    fflush(stdout);
    return good;
}

int main(int argc, char **argv)
{
    uint64_t factor = 1;
    bool good = true;
    struct sample *shared = mmap(NULL, SIZES * sizeof(*shared), PROT_READ | PROT_WRITE,
                                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED || (argc > 1 && parse_u64(str_of(argv[1]), &factor) < 0))
        return 2;
    puts("| input | usual items | KiB at 100× | CPU ms at 1× / 10× / 100× | last ratio | peak KiB "
         "at 1× / 10× / 100× | last ratio | at 100× |\n"
         "| --- | --- | --- | --- | --- | --- | --- | --- |");
    fflush(stdout);
    for (const struct limits_case *c = limits_cases; c->name; c++)
        if (argc < 3 || strstr(c->name, argv[2]))
            good &= report_case(c, factor, shared);
    return !good;
}

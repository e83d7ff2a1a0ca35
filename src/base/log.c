// SPDX-License-Identifier: Apache-2.0
#include "base/log.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>

#include "base/str.h"
#include "base/write.h"

enum log_level log_threshold = LOGL_INFO;

static const struct {
    const char *name, *label;
    int journal;
} levels[LOGL_MAX] = {
    [LOGL_TRACE] = {"TRACE", "[TRACE]", 7}, [LOGL_DEBUG] = {"DEBUG", "[DEBUG]", 7},
    [LOGL_INFO] = {"INFO", "[INFO] ", 6},   [LOGL_WARN] = {"WARN", "[WARN] ", 4},
    [LOGL_ERROR] = {"ERROR", "[ERROR]", 3},
};

int log_level_parse(const char *name)
{
    if (!name)
        return -1;
    if (strcasecmp(name, "WARNING") == 0 || strcasecmp(name, "ERR") == 0)
        return strcasecmp(name, "ERR") ? LOGL_WARN : LOGL_ERROR;
    for (int i = 0; i < LOGL_MAX; i++)
        if (strcasecmp(name, levels[i].name) == 0)
            return i;
    return -1;
}

const char *log_level_name(enum log_level level)
{
    return levels[level].name;
}

/* $JOURNAL_STREAM names the device and inode of the journal's socket when stderr is one. */
static bool to_journal(void)
{
    static int cached = -1;
    if (cached < 0) {
        const char *env = getenv("JOURNAL_STREAM");
        unsigned long long dev, ino;
        struct stat st;
        cached = env && sscanf(env, "%llu:%llu", &dev, &ino) == 2 && fstat(2, &st) == 0 &&
                 st.st_dev == dev && st.st_ino == ino;
    }
    return cached;
}

int log_begin_line(char *to, size_t size, enum log_level level, const char *subsystem)
{
    struct timespec ts;
    struct tm tm;
    clock_gettime(CLOCK_REALTIME, &ts);
    gmtime_r(&ts.tv_sec, &tm);
    int n = (int)strftime(to, size, "    %Y-%m-%dT%H:%M:%S", &tm);
    return n + snprintf(to + n, size - (size_t)n, ".%03ldZ %s %s: ", ts.tv_nsec / 1000000,
                        levels[level].label, subsystem);
}

/* ---- who listens ---- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static enum log_level own_level = LOGL_INFO, tap_level = LOGL_MAX;
static log_tap_fn tap;

static void set_levels(enum log_level own, enum log_level tapped)
{
    __atomic_store_n(&own_level, own, __ATOMIC_RELAXED);
    tap_level = tapped;
    __atomic_store_n(&log_threshold, MIN(own, tapped), __ATOMIC_RELAXED);
}

void log_set_level(enum log_level level)
{
    pthread_mutex_lock(&lock);
    set_levels(level, tap_level);
    pthread_mutex_unlock(&lock);
}

void log_tap(enum log_level level, log_tap_fn fn)
{
    pthread_mutex_lock(&lock);
    tap = fn;
    set_levels(own_level, fn ? level : LOGL_MAX);
    pthread_mutex_unlock(&lock);
}

static void to_tap(enum log_level level, const char *subsystem, const char *message)
{
    pthread_mutex_lock(&lock);
    if (tap && level >= tap_level)
        tap(level, subsystem, message);
    pthread_mutex_unlock(&lock);
}

/* ---- writing ---- */

static log_tap_fn output = log_to_stderr;

void log_set_output(log_tap_fn fn)
{
    __atomic_store_n(&output, fn ? fn : log_to_stderr, __ATOMIC_RELEASE);
}

void log_to_stderr(enum log_level level, const char *subsystem, const char *message)
{
    char line[LOG_LINE_MAX];
    int n = to_journal()
                ? snprintf(line, sizeof(line), "<%d>%s: ", levels[level].journal, subsystem)
                : log_begin_line(line, sizeof(line), level, subsystem);
    n += snprintf(line + n, sizeof(line) - (size_t)n, "%s\n", message);
    n = MIN(n, (int)sizeof(line) - 1);
    line[n - 1] = '\n';
    (void)write_all(STDERR_FILENO, str_n(line, (size_t)n));
}

void log_line_to_stderr(enum log_level level, const char *line)
{
    char prefix[8] = "";
    if (to_journal())
        snprintf(prefix, sizeof(prefix), "<%d>", levels[level].journal);
    dprintf(2, "%s%s", prefix, line);
}

void log_write(enum log_level level, const char *subsystem, const char *fmt, ...)
{
    char message[LOG_LINE_MAX - 100]; /* leaves room for what stands before it */
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(message, sizeof(message), fmt, ap);
    va_end(ap);
    blank_control_characters(message); /* An event is one line, and it may quote users' text. */
    to_tap(level, subsystem, message);
    if (level >= __atomic_load_n(&own_level, __ATOMIC_RELAXED))
        __atomic_load_n(&output, __ATOMIC_ACQUIRE)(level, subsystem, message);
}

// SPDX-License-Identifier: Apache-2.0
/* Logging: one line per event to stderr (the journal when run as a unit), with the subsystem and
 * key=value fields. Libraries stay at debug; a function either logs or returns an error, not both.
 */
#pragma once
#include "base/macros.h"

enum log_level { LOGL_TRACE, LOGL_DEBUG, LOGL_INFO, LOGL_WARN, LOGL_ERROR, LOGL_MAX };

enum { LOG_LINE_MAX = 4096 };

/* The lowest level anybody listens to: see log_set_level() and log_tap(). */
extern enum log_level log_threshold;

/* "TRACE".."ERROR", case-insensitive ("WARNING" too); -1 if unknown. */
int log_level_parse(const char *name);
const char *log_level_name(enum log_level level);
/* For stderr; any other thread may log meanwhile. */
void log_set_level(enum log_level level);
/* A second listener with a level of its own, called on the thread that logs, one call at a time. It
 * must not log. fn NULL: none any more. */
typedef void (*log_tap_fn)(enum log_level level, const char *subsystem, const char *message);
void log_tap(enum log_level level, log_tap_fn fn);
/* Where lines go, on the thread that logs; NULL: to stderr, as at first. */
void log_set_output(log_tap_fn fn);
/* In Nomad's look, or with a "<6>" priority when stderr is the journal. */
void log_to_stderr(enum log_level level, const char *subsystem, const char *message);
/* A whole line, with its priority for the journal. */
void log_line_to_stderr(enum log_level level, const char *line);
/* Begins a line in Nomad's look, as log_write() does. Returns its length. */
int log_begin_line(char *to, size_t size, enum log_level level, const char *subsystem);
/* "2026-11-20T12:00:00.000Z [INFO]  client: ...", without line breaks. */
void log_write(enum log_level level, const char *subsystem, const char *fmt, ...) printf_like(3, 4);

#define log_at(level, sub, ...)                                                                    \
    do {                                                                                           \
        if ((level) >= log_threshold)                                                              \
            log_write((level), (sub), __VA_ARGS__);                                                \
    } while (0)
#define log_trace(sub, ...) log_at(LOGL_TRACE, sub, __VA_ARGS__)
#define log_debug(sub, ...) log_at(LOGL_DEBUG, sub, __VA_ARGS__)
#define log_info(sub, ...) log_at(LOGL_INFO, sub, __VA_ARGS__)
#define log_warn(sub, ...) log_at(LOGL_WARN, sub, __VA_ARGS__)
#define log_error(sub, ...) log_at(LOGL_ERROR, sub, __VA_ARGS__)

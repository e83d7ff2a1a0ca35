// SPDX-License-Identifier: Apache-2.0
#include "agent/log_outputs.h"

#include <pthread.h>
#include <stdio.h>
#include <strings.h>

#define SYSLOG_NAMES
#include <syslog.h>

#include "agent/log_file.h"
#include "model/json.h"

static struct {
    pthread_mutex_t lock; /* Protects the file. */
    struct log_file file; /* The path is NULL if there is no log file. */
    bool json, syslog, failing;
} out = {.lock = PTHREAD_MUTEX_INITIALIZER, .file = {.fd = -1}};

int log_level_of(const struct agent_config *c)
{
    return c->log_level && strcasecmp(c->log_level, "OFF") == 0 ? LOGL_MAX
                                                                : log_level_parse(c->log_level);
}

int log_facility(const char *name)
{
    for (const CODE *c = facilitynames; c->c_name; c++)
        if (strcasecmp(c->c_name, name) == 0)
            return c->c_val;
    return -1;
}

void log_json_line(struct buf *b, enum log_level level, const char *subsystem, const char *message)
{
    struct json_writer w = json_writer(b, 0);
    cleanup_buf struct buf name = {0};
    buf_addz(&name, log_level_name(level));
    for (size_t i = 0; i < name.n; i++)
        name.p[i] |= 0x20;
    jw_obj_begin(&w);
    jw_key(&w, "@level");
    jw_strn(&w, buf_str(&name));
    jw_key(&w, "@message");
    jw_str(&w, message);
    jw_key(&w, "@module");
    jw_str(&w, subsystem);
    jw_key(&w, "@timestamp");
    jw_time(&w, now_wall());
    jw_obj_end(&w);
}

static void add_text_line(struct buf *b, enum log_level level, const char *subsystem,
                          const char *message)
{
    char head[200];
    log_begin_line(head, sizeof(head), level, subsystem);
    buf_addz(b, head + strspn(head, " ")); /* The indentation is only for terminals. */
    buf_addz(b, message);
}

static void write_to_file(struct str line)
{
    pthread_mutex_lock(&out.lock);
    int r = log_file_write(&out.file, line, now_wall());
    bool first_failure = r < 0 && !out.failing;
    out.failing = r < 0;
    pthread_mutex_unlock(&out.lock);
    if (first_failure) {
        char text[LOG_LINE_MAX];
        snprintf(text, sizeof(text), "log_file %s: %s", out.file.path, strerror(-r));
        log_to_stderr(LOGL_ERROR, "agent", text);
    }
}

static void write_to_syslog(enum log_level level, const char *subsystem, const char *message,
                            const char *json)
{
    static const int priorities[LOGL_MAX] = {[LOGL_TRACE] = LOG_DEBUG,
                                             [LOGL_DEBUG] = LOG_INFO,
                                             [LOGL_INFO] = LOG_NOTICE,
                                             [LOGL_WARN] = LOG_WARNING,
                                             [LOGL_ERROR] = LOG_ERR};
    if (json)
        syslog(priorities[level], "%s", json);
    else
        syslog(priorities[level], "%s: %s", subsystem, message);
}

static void write_log_line(enum log_level level, const char *subsystem, const char *message)
{
    cleanup_buf struct buf line = {0};
    if (out.json)
        log_json_line(&line, level, subsystem, message);
    else if (out.file.path)
        add_text_line(&line, level, subsystem, message);
    if (out.syslog)
        write_to_syslog(level, subsystem, message, out.json ? nonull(line.p) : NULL);
    buf_addc(&line, '\n');
    if (out.json && !line.failed)
        log_line_to_stderr(level, line.p);
    else
        log_to_stderr(level, subsystem, message);
    if (out.file.path && !line.failed)
        write_to_file(buf_str(&line));
}

void log_outputs_start(const struct agent_config *c)
{
    out.json = c->log_json;
    out.syslog = c->enable_syslog;
    out.file = (struct log_file){.path = isempty(c->log_file) ? NULL : c->log_file,
                                 .max_bytes = c->log_rotate_bytes,
                                 .max_files = c->log_rotate_max_files,
                                 .max_age = c->log_rotate_duration,
                                 .fd = -1};
    if (out.syslog)
        openlog("nomad", LOG_PID, log_facility(c->syslog_facility));
    if (out.json || out.syslog || out.file.path)
        log_set_output(write_log_line);
}

void log_outputs_reopen(void)
{
    pthread_mutex_lock(&out.lock);
    log_file_close(&out.file);
    pthread_mutex_unlock(&out.lock);
}

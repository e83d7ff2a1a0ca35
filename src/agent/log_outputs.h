// SPDX-License-Identifier: Apache-2.0
/* Sends the messages of base/log.h to the configured outputs: standard error, a log file and
 * syslog, as text or JSON. Once the outputs are started, any thread may log. */
#pragma once
#include "agent/config.h"
#include "base/log.h"

/* Sets up the outputs and borrows the configuration. Call it once, before other threads start. */
void log_outputs_start(const struct agent_config *c);
/* Makes the next message reopen the log file, which may have been rotated externally. */
void log_outputs_reopen(void);
/* Returns the configured log level, LOGL_MAX for "OFF", or -1 if it is invalid. */
int log_level_of(const struct agent_config *c);
/* Returns the syslog facility for a name such as "LOCAL0", or -1 if it is unknown. */
int log_facility(const char *name);
/* Appends a message as {"@level":"info","@message":…}, without a newline. */
void log_json_line(struct buf *b, enum log_level level, const char *subsystem, const char *message);

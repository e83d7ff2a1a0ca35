// SPDX-License-Identifier: Apache-2.0
/* Where the agent's log goes: standard error, a file, syslog; as text or JSON. */
#pragma once
#include "agent/config.h"
#include "base/log.h"

/* As the configuration, which is borrowed, says. Once, before other threads run. */
void log_outputs_start(const struct agent_config *c);
/* The file is opened again: it may have been moved away. */
void log_outputs_reopen(void);
/* LOGL_MAX for "OFF"; -1: not known. */
int log_level_of(const struct agent_config *c);
/* LOCAL0 …; -1: not known. */
int log_facility(const char *name);
/* {"@level":"info","@message":…}, without line break. */
void log_json_line(struct buf *b, enum log_level level, const char *subsystem, const char *message);

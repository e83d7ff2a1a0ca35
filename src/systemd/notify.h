// SPDX-License-Identifier: Apache-2.0
/* What the agent tells systemd about itself (sd_notify). All do nothing outside a Type=notify unit.
 */
#pragma once
#include <uv.h>

#include "base/clock.h"

bool notify_is_listened_to(void);      /* we are such a unit */
void notify_ready(const char *status); /* READY=1 and STATUS= */
void notify_status(const char *fmt, ...) printf_like(1, 2);
void notify_reloading(void); /* follow with notify_ready() */
void notify_stopping(void);
void notify_wait_for(nsec_t time); /* starting or stopping takes that much longer */

/* WATCHDOG=1 at half of $WATCHDOG_USEC from the loop, so a stuck loop is noticed. *ret is NULL
 * where no watchdog is set. */
struct notify_watchdog;
int notify_watchdog_start(uv_loop_t *loop, struct notify_watchdog **ret);
struct notify_watchdog *notify_watchdog_free(struct notify_watchdog *w);

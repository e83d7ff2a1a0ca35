// SPDX-License-Identifier: Apache-2.0
/* Serves the event stream from server/events/event_feed.h, with the caller's ACL applied. */
#pragma once
#include "server/server_internal.h"

/* Creates s->events if the event stream is enabled. Returns 0 or -ENOMEM. */
int server_new_events(struct server *s);

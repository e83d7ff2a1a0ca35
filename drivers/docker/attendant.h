// SPDX-License-Identifier: Apache-2.0
/* The verbs of nomad-docker. Each is the main process of a unit, or the last of one. */
#pragma once
#include "base/err.h"
#include "drivers/docker/order.h"

/* What the task's unit is sent to stop; the container gets its own signal for that. */
#define DOCKER_STOP_SIGNAL SIGPWR

/* Runs the container and ends as it ended. */
int attendant_run(const void *order);
/* Does the same with the image of that ID, or with the task's if it is NULL. */
int attendant_run_image(const struct docker_order *o, const char *image_id);
/* The same for one that holds a network: its image is made where it is missing. */
int hold_run(const void *order);
/* After that, and whatever became of it: removes the container of this attempt. */
int attendant_remove(const void *order);
/* The command's exit code. */
int exec_run(const char *socket, const char *container, bool tty, char **command);
/* A one-shot unit (client/env/oneshot.h): brings the image of a struct docker_pull. */
int pull_run(const void *order);
/* A one-shot unit that reports the limits of a struct docker_resize to dockerd. */
int resize_run(const void *order);

/* report.c: what systemd, and by it the agent, hears. error: negative errno. */
void report_ready(void);
void report_takes(nsec_t time); /* instead of the unit's own time to stop */
void report_why(int error, const char *text);
/* The container has never run: ends the process. */
_Noreturn void report_never_ran(int error, const char *text);

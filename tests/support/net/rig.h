// SPDX-License-Identifier: Apache-2.0
/* A loop with real sockets on loopback and certificates to show. */
#pragma once
#include "net/dispatch.h"

struct rig {
    uv_loop_t loop;
    struct net *net;
    uv_timer_t alarm; /* a test that waits for what never comes fails after a while */
    uint64_t started_ms;
    char dir[64];
};

void rig_start(struct rig *r);
/* Only a directory for certificates, without a loop. */
void rig_start_dir(struct rig *r);
void rig_stop_dir(struct rig *r);
/* Everything on the loop is closed. */
void rig_stop(struct rig *r);
/* Runs the loop until the expression is true. */
#define rig_wait(r, condition)                                                                     \
    do {                                                                                           \
        while (!(condition))                                                                       \
            uv_run(&(r)->loop, UV_RUN_ONCE);                                                       \
    } while (0)

/* A CA in the rig's directory, and a configuration with a certificate of it for `name`. */
void rig_new_ca(struct rig *r, const char *ca);
void rig_new_cert(struct rig *r, const char *ca, const char *name);
/* Borrowed until the next call. name NULL: nothing to show. */
struct tls_options rig_tls_options(struct rig *r, const char *ca, const char *name);
struct tls_config *rig_tls(struct rig *r, const char *ca, const char *name);

/* A stream's end as tests look at it. */
struct rig_end {
    struct net_stream *s;
    struct buf heard;
    bool hold, drained, ended, broken;
    char why[256];
    size_t untaken;
};
extern const struct net_user rig_user;
void rig_take(struct rig_end *e, struct net_stream *s);
void rig_drop(struct rig_end *e); /* closes it */

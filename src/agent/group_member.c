// SPDX-License-Identifier: Apache-2.0
#include "agent/group_member.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>

#include "client/env/user.h"

#define LATE_RESULT_LIFETIME (10 * NSEC_SEC)

enum { QUERIES_MAX = 16 };

/* These are static because a query that hangs outlives the agent's parts. */
static struct query {
    char group[256];
    uid_t uid;
    gid_t gid;
    unsigned waiters;
    bool is_running, is_member;
    nsec_t deadline;    /* Callers wait until then. */
    nsec_t valid_until; /* 0 unless the result arrived late and is still unused. */
} queries[QUERIES_MAX];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t query_done = PTHREAD_COND_INITIALIZER;

static bool query_database(const struct query *q)
{
    char uid[16];
    struct user_ids user;
    gid_t wanted;
    if (group_find(q->group, &wanted) < 0)
        return false;
    if (q->gid == wanted)
        return true;
    snprintf(uid, sizeof(uid), "%u", q->uid);
    if (user_find(uid, &user, NULL) < 0 || user_find_groups(&user) < 0)
        return false;
    cleanup_free gid_t *all = user.groups;
    for (size_t i = 0; i < user.n_groups; i++)
        if (all[i] == wanted)
            return true;
    return false;
}

static void *query_main(void *arg)
{
    struct query *q = arg;
    const bool is_member = query_database(q);
    pthread_mutex_lock(&lock);
    q->is_member = is_member;
    q->is_running = false;
    q->valid_until = q->waiters ? 0 : now_mono() + LATE_RESULT_LIFETIME;
    pthread_cond_broadcast(&query_done);
    pthread_mutex_unlock(&lock);
    return NULL;
}

static struct query *query_find_or_start(const char *group, uid_t uid, gid_t gid, nsec_t timeout)
{
    const nsec_t now = now_mono();
    struct query *unused = NULL;
    pthread_t thread;
    for (struct query *q = queries; q < queries + QUERIES_MAX; q++) {
        if (!q->is_running && !q->waiters && q->valid_until <= now)
            unused = q;
        else if (q->uid == uid && q->gid == gid)
            return q;
    }
    if (!unused)
        return NULL;
    *unused = (struct query){.uid = uid, .gid = gid, .deadline = now + timeout};
    snprintf(unused->group, sizeof(unused->group), "%s", group);
    if (pthread_create(&thread, NULL, query_main, unused) != 0)
        return NULL;
    pthread_detach(thread);
    unused->is_running = true;
    return unused;
}

int group_has_member(const char *group, uid_t uid, gid_t gid, nsec_t timeout)
{
    int r = -ETIMEDOUT;
    pthread_mutex_lock(&lock);
    struct query *q = query_find_or_start(group, uid, gid, timeout);
    if (q) {
        const struct timespec until = {q->deadline / NSEC_SEC, q->deadline % NSEC_SEC};
        q->waiters++;
        while (q->is_running &&
               pthread_cond_clockwait(&query_done, &lock, CLOCK_MONOTONIC, &until) == 0)
            ;
        q->waiters--;
        q->valid_until = 0;
        r = q->is_running ? -ETIMEDOUT : q->is_member;
    }
    pthread_mutex_unlock(&lock);
    return r;
}

// SPDX-License-Identifier: Apache-2.0
#include "client/check/probe_thread.h"

#include <errno.h>
#include <pthread.h>

struct probe_thread {
    pthread_t thread;
    pthread_mutex_t lock; /* Protects both lists, and `done` and `is_done` of each request. */
    struct list to_thread, to_agent;
    bool is_ending;
    uv_async_t wake_agent;
    /* The rest belongs to the thread. */
    uv_loop_t loop;
    uv_async_t wake_thread;
    struct curl_loop *curl;
    struct socket_guard *guard;
    struct lookup_quota lookups;
};

/* A request goes to the thread to be started, and again if it is cancelled. It always returns to
 * the agent's loop, which frees it. */
struct probe_request {
    struct list node;
    struct probe_thread *thread;
    struct arena *arena; /* It holds this struct and all copies. */
    const struct service_check *check;
    struct check_target target;
    struct check_probe *probe;
    struct check_outcome outcome;
    check_done_cb done; /* NULL once it is cancelled. */
    void *user;
    bool is_done;
};

static struct probe_request *dequeue(struct probe_thread *t, struct list *queue, bool *ret_wanted)
{
    pthread_mutex_lock(&t->lock);
    struct probe_request *q =
        list_empty(queue) ? NULL : list_item(queue->next, struct probe_request, node);
    if (q)
        list_del(&q->node);
    *ret_wanted = q && q->done;
    pthread_mutex_unlock(&t->lock);
    return q;
}

/* ---- on the thread ---- */

static void return_to_agent(struct probe_request *q)
{
    struct probe_thread *t = q->thread;
    pthread_mutex_lock(&t->lock);
    q->is_done = true;
    list_del(&q->node);
    list_add_tail(&t->to_agent, &q->node);
    pthread_mutex_unlock(&t->lock);
    uv_async_send(&t->wake_agent);
}

static void probe_done_cb(void *user, const struct check_outcome *f)
{
    struct probe_request *q = user;
    q->outcome = *f;
    q->outcome.text = nonull(arena_strdup(q->arena, f->text));
    return_to_agent(q);
}

static void start_probe(struct probe_request *q)
{
    int r = check_probe_start(q->thread->curl, q->check, &q->target, probe_done_cb, q, &q->probe);
    if (r < 0)
        probe_done_cb(q, &(struct check_outcome){.status = CHECK_CRITICAL, .text = strerror(-r)});
}

static void process_requests_cb(uv_async_t *wake)
{
    struct probe_thread *t = container_of(wake, struct probe_thread, wake_thread);
    bool wanted;
    if (__atomic_load_n(&t->is_ending, __ATOMIC_ACQUIRE))
        uv_stop(&t->loop);
    for (struct probe_request *q; (q = dequeue(t, &t->to_thread, &wanted));) {
        if (wanted) {
            start_probe(q);
        } else {
            check_probe_cancel(q->probe);
            return_to_agent(q);
        }
    }
}

static void *probe_thread_main(void *arg)
{
    struct probe_thread *t = arg;
    probe_tls_abort_when(&t->is_ending);
    uv_run(&t->loop, UV_RUN_DEFAULT);
    return NULL;
}

/* ---- on the agent's event loop ---- */

static void deliver_outcomes_cb(uv_async_t *wake)
{
    struct probe_thread *t = container_of(wake, struct probe_thread, wake_agent);
    bool wanted;
    for (struct probe_request *q; (q = dequeue(t, &t->to_agent, &wanted));) {
        if (wanted)
            q->done(q->user, &q->outcome);
        arena_free(q->arena);
    }
}

static void send_to_thread(struct probe_request *q, check_done_cb done)
{
    struct probe_thread *t = q->thread;
    pthread_mutex_lock(&t->lock);
    q->done = done;
    if (!q->is_done && list_empty(&q->node))
        list_add_tail(&t->to_thread, &q->node);
    pthread_mutex_unlock(&t->lock);
    uv_async_send(&t->wake_thread);
}

int probe_thread_submit(struct probe_thread *t, const struct service_check *c,
                        const struct check_target *to, check_done_cb done, void *user,
                        struct probe_request **ret)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct probe_request *q = a ? arena_new_of(a, struct probe_request) : NULL;
    if (!q)
        return -ENOMEM;
    *q = (struct probe_request){.thread = t, .user = user};
    q->check = model_copy(&service_check_schema, a, c);
    q->target = (struct check_target){arena_strdup(a, nonull(to->address)), to->port,
                                      check_reach_copy(a, to->reach), &t->lookups, t->guard};
    if (!q->check || !q->target.address || !q->target.reach)
        return -ENOMEM;
    q->arena = take_ptr(a);
    list_init(&q->node);
    send_to_thread(q, done);
    *ret = q;
    return 0;
}

struct probe_request *probe_request_cancel(struct probe_request *q)
{
    if (q)
        send_to_thread(q, NULL);
    return NULL;
}

static void free_cb(uv_handle_t *h)
{
    free(container_of((uv_async_t *)h, struct probe_thread, wake_agent));
}

/* The thread has ended or never began. */
static struct probe_thread *close_handles(struct probe_thread *t)
{
    curl_loop_free(t->curl);
    socket_guard_free(t->guard);
    if (t->wake_thread.loop)
        uv_close((uv_handle_t *)&t->wake_thread, NULL);
    uv_run(&t->loop, UV_RUN_DEFAULT);
    uv_loop_close(&t->loop);
    pthread_mutex_destroy(&t->lock);
    if (t->wake_agent.loop)
        uv_close((uv_handle_t *)&t->wake_agent, free_cb);
    else
        free(t);
    return NULL;
}

struct probe_thread *probe_thread_new(uv_loop_t *loop)
{
    struct probe_thread *t = calloc(1, sizeof(*t));
    if (!t || uv_loop_init(&t->loop) < 0) {
        free(t);
        return NULL;
    }
    pthread_mutex_init(&t->lock, NULL);
    list_init(&t->to_thread);
    list_init(&t->to_agent);
    t->curl = curl_loop_new(&t->loop);
    t->guard = socket_guard_new();
    if (!t->curl || !t->guard ||
        uv_async_init(&t->loop, &t->wake_thread, process_requests_cb) < 0 ||
        uv_async_init(loop, &t->wake_agent, deliver_outcomes_cb) < 0 ||
        pthread_create(&t->thread, NULL, probe_thread_main, t) != 0)
        return close_handles(t);
    return t;
}

struct probe_thread *probe_thread_free(struct probe_thread *t)
{
    if (!t)
        return NULL;
    __atomic_store_n(&t->is_ending, true, __ATOMIC_RELEASE);
    uv_async_send(&t->wake_thread);
    pthread_join(t->thread, NULL);
    deliver_outcomes_cb(&t->wake_agent);
    return close_handles(t);
}

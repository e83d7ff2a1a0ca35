// SPDX-License-Identifier: Apache-2.0
#include "net/outbox.h"

#include <errno.h>

#include "base/arena.h"
#include "base/err.h"
#include "base/log.h"
#include "net/sync_set.h"

struct outbox {
    struct sync_set set;
    struct remote *remote;
    struct map by_key;
    outbox_refused_cb refused;
    void *user;
};

struct pending {
    struct sync_item item;
    struct outbox *outbox;
    struct arena *arena; /* Owns the strings. */
    struct remote_request request;
    const char *what;
    nsec_t until;
    struct remote_call *call;
    char key[];
};

static void pending_free(struct pending *p)
{
    remote_cancel(p->call);
    arena_free(p->arena);
    free(p->item.error);
    explicit_bzero(p->key, strlen(p->key));
    free(p);
}

static void finish_attempt(struct pending *p, const char *error)
{
    if (error && !p->item.error && p->what)
        log_warn("client", "cannot %s, and will retry: %s", p->what, error);
    sync_item_finish(&p->outbox->set, &p->item, error);
    if (p->item.state == SYNC_DONE)
        pending_free(map_del(&p->outbox->by_key, str_of(p->key)));
}

static void response_cb(void *user, int status, struct str body)
{
    struct pending *p = user;
    struct err err;
    p->call = NULL;
    err_set(&err, 0, status ? "HTTP status %d: " STR_FMT : "%.0d" STR_FMT, status, STR_ARG(body));
    const bool is_refused = status >= 400 && status < 429 && status != 412;
    if (is_refused && p->outbox->refused)
        p->outbox->refused(p->outbox->user, p->key);
    finish_attempt(p, status / 100 == 2 || is_refused ? NULL : err.text);
}

static void send_pending(struct sync_set *set unused_arg, struct sync_item *item)
{
    struct pending *p = container_of(item, struct pending, item);
    if (p->until <= now_wall())
        finish_attempt(p, NULL);
    else if (remote_send(p->outbox->remote, &p->request, response_cb, p, &p->call) < 0)
        finish_attempt(p, strerror(ENOMEM));
}

struct outbox *outbox_new(uv_loop_t *loop, struct remote *remote)
{
    static const struct sync_ops ops = {
        .send = send_pending, .retry = {NSEC_SEC, NSEC_MIN}, .max_sending = 8};
    struct outbox *o = calloc(1, sizeof(*o));
    if (!o || sync_set_init(&o->set, loop, &ops) < 0)
        return outbox_free(o);
    o->remote = remote;
    return o;
}

struct outbox *outbox_free(struct outbox *o)
{
    if (!o)
        return NULL;
    sync_set_clear(&o->set);
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&o->by_key, &i));)
        pending_free(slot->value);
    map_free(&o->by_key);
    free(o);
    return NULL;
}

void outbox_watch_refusals(struct outbox *o, outbox_refused_cb cb, void *user)
{
    o->refused = cb;
    o->user = user;
}

static bool copy_request(struct arena *a, struct remote_request *q)
{
    bool is_whole = (q->path = arena_strdup(a, q->path)) &&
                    (q->body.p = arena_strndup(a, nonull(q->body.p), q->body.n));
    for (size_t i = 0; is_whole && i < ARRAY_LEN(q->headers); i++)
        is_whole = (q->headers[i].value = arena_strdup(a, nonull(q->headers[i].value)));
    return is_whole;
}

int outbox_put(struct outbox *o, const char *key, const struct remote_request *q, const char *what,
               nsec_t until)
{
    struct remote_request copy = *q;
    cleanup_arena struct arena *a = arena_new(0);
    struct pending *p = a && copy_request(a, &copy)
                            ? map_get_or_create(&o->by_key, key, offsetof(struct pending, key))
                            : NULL;
    if (!p)
        return -ENOMEM;
    arena_free(p->arena);
    p->outbox = o;
    p->what = arena_strdup(a, what);
    p->arena = take_ptr(a);
    p->request = copy;
    p->until = until;
    sync_item_change(&o->set, &p->item);
    return 0;
}

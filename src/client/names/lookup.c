// SPDX-License-Identifier: Apache-2.0
/* Services that were asked for, and who waits for the first word on one. */
#include "client/names/names_parts.h"
#include "rpc/messages.h"

#define LOOKUPS_MAX 2000     /* names may be made up */
#define WAITING_MAX 4096     /* Further questions for the same service fail. */
#define PATIENCE_MS 2000     /* resolvers ask again after some seconds */
#define KEPT_MS (10 * 60000) /* after the last question */
#define KEPT_EMPTY_MS 10000  /* likewise, of what is not there */

struct lookup {
    struct list node; /* names.by_age */
    struct names *n;
    char *key;
    struct watcher watcher;
    struct client_timer *timer;
    struct list waiting;
    size_t n_waiting;
    struct net_soon turn;
    nsec_t asked;
};

static void lookup_free(struct lookup *l)
{
    watch_end(&l->watcher);
    net_soon_cancel(&l->turn);
    list_del(&l->node);
    if (l->key) /* A reply can bring the next question of its connection. */
        map_del(&l->n->lookups, str_of(l->key));
    list_for_each_safe (it, &l->waiting) {
        list_del(it);
        names_reply(l->n, list_item(it, struct names_ask, node), NULL, ns_r_servfail);
    }
    env_timer_free(l->timer);
    free(l->key);
    free(l);
}

static const struct objs *found(const struct lookup *l)
{
    const struct services_reply *reply = watch_answer(&l->watcher);
    return reply ? &reply->services : NULL;
}

static void on_time(void *user)
{
    struct lookup *l = user;
    const struct objs *services = found(l);
    int64_t kept = services && services->n ? KEPT_MS : services ? KEPT_EMPTY_MS : PATIENCE_MS;
    int64_t left = kept - (now_mono() - l->asked) / NSEC_MSEC;
    if (left > 0 && (services || list_empty(&l->waiting)))
        env_timer_start(l->timer, on_time, (uint64_t)left);
    else
        lookup_free(l); /* who waits hears that it failed */
}

/* An answer costs a pass over all instances, so the services take turns with one answer each. */
static void answer_later(struct lookup *l)
{
    enum { BYTES_PER_INSTANCE = 256 };
    const struct objs *services = found(l);
    if (l->n_waiting)
        net_later(l->n->net, &l->turn, services ? services->n * BYTES_PER_INSTANCE : 0);
}

static void on_turn(struct net_soon *turn)
{
    struct lookup *l = container_of(turn, struct lookup, turn);
    struct names_ask *a = list_item(l->waiting.next, struct names_ask, node);
    list_del(&a->node);
    l->n_waiting--;
    answer_later(l); /* The reply may free the lookup. */
    names_reply(l->n, a, found(l), ns_r_noerror);
}

static void on_news(struct watcher *w)
{
    struct lookup *l = container_of(w, struct lookup, watcher);
    answer_later(l);
    env_timer_start(l->timer, on_time, KEPT_EMPTY_MS);
}

static struct lookup *lookup_new(struct names *n, const struct name_meaning *m, const char *key)
{
    const struct watch_key what = {"ServiceRegistration.GetService", "ServiceName", m->ns,
                                   m->service};
    if (n->lookups.n >= LOOKUPS_MAX) /* Refusing would let one task shut out all others. */
        lookup_free(list_item(n->by_age.next, struct lookup, node));
    struct lookup *l = calloc(1, sizeof(*l));
    if (!l)
        return NULL;
    list_add_tail(&n->by_age, &l->node);
    l->n = n;
    l->watcher.news = on_news;
    l->turn.run = on_turn;
    l->timer = env_timer_new(n->env, l);
    list_init(&l->waiting);
    char *own = strdup(key);
    if (l->timer && own && map_put(&n->lookups, str_of(own), l, NULL) == 0) {
        l->key = own;
        if (watch_begin(n->watches, &what, &l->watcher) == 0) {
            env_timer_start(l->timer, on_time, PATIENCE_MS);
            return l;
        }
    } else {
        free(own);
    }
    lookup_free(l);
    return NULL;
}

void names_look_up(struct names *n, struct names_ask *a)
{
    char key[sizeof(a->m.ns) + sizeof(a->m.service)];
    snprintf(key, sizeof(key), "%s\n%s", a->m.ns, a->m.service);
    struct lookup *l = map_get(&n->lookups, str_of(key));
    if ((!l && !(l = lookup_new(n, &a->m, key))) || l->n_waiting >= WAITING_MAX) {
        names_reply(n, a, NULL, ns_r_servfail);
        return;
    }
    l->asked = now_mono();
    list_del(&l->node);
    list_add_tail(&n->by_age, &l->node);
    list_add_tail(&l->waiting, &a->node);
    l->n_waiting++;
    if (found(l))
        answer_later(l);
}

void names_forget_all(struct names *n)
{
    while (!list_empty(&n->by_age))
        lookup_free(list_item(n->by_age.next, struct lookup, node));
}

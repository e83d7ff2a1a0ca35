// SPDX-License-Identifier: Apache-2.0
/* Watches the services that the responder has subscribed to, and sends it their instances. */
#include <stdio.h>

#include "client/dns/internal.h"
#include "model/registration.h"
#include "rpc/messages_service.h"

enum { LABEL_MAX = 63, KEY_SIZE = 2 * (LABEL_MAX + 1), HANDOVER_MS = 2000 };

struct subscription {
    struct watcher watcher;
    struct dns_manager *manager;
    struct list unsent; /* In dns_manager.unsent. */
    bool has_response;
    char ns[LABEL_MAX + 1], service[LABEL_MAX + 1];
};

/* Returns false for a name that DNS cannot express. */
static bool make_key(const char *ns, const char *service, char ret[KEY_SIZE])
{
    snprintf(ret, KEY_SIZE, "%s\n%s", ns, service);
    return strlen(ns) <= LABEL_MAX && strlen(service) <= LABEL_MAX &&
           name_is_valid(str_of(ns), "-_");
}

static void send_update(const struct subscription *s)
{
    const struct services_reply *reply = watch_response(&s->watcher);
    struct dns_control m = {.verb = DNS_UPDATE, .ns = s->ns, .service = s->service};
    cleanup_arena struct arena *a = reply ? arena_new(0) : NULL;
    if (!a)
        return;
    OBJS_FOR (const struct service_registration, r, reply->services) {
        if (streq(r->status, REGISTRATION_CRITICAL))
            continue;
        const struct dns_instance instance = {r->address, r->port, r->tags};
        void *copy = arena_memdup(a, &instance, sizeof(instance));
        if (!copy || objs_add(a, &m.instances, copy) < 0)
            return;
    }
    dns_channel_send(&s->manager->channel, &m);
}

static void end_handover(void *names)
{
    struct dns_manager *dm = names;
    env_timer_stop(dm->handover.deadline);
    dm->options.env->ops->work_done(dm->options.env);
}

void dns_feed_send_updates(struct dns_manager *dm)
{
    while (!list_empty(&dm->unsent) && dm->channel.stream->unsent <= NET_HIGH) {
        struct subscription *s = list_item(dm->unsent.next, struct subscription, unsent);
        list_del(&s->unsent);
        send_update(s);
    }
    if (env_timer_is_set(dm->handover.deadline) && !dm->handover.catalog.watch && !dm->n_pending &&
        list_empty(&dm->unsent)) {
        if (!dm->handover.is_partial)
            dns_channel_send(&dm->channel, &(struct dns_control){.verb = DNS_COMPLETE});
        end_handover(dm);
    }
}

static void on_service_changed(struct watcher *w)
{
    struct subscription *s = container_of(w, struct subscription, watcher);
    s->manager->n_pending -= !s->has_response;
    s->has_response = true;
    if (list_empty(&s->unsent))
        list_add_tail(&s->manager->unsent, &s->unsent);
    dns_feed_send_updates(s->manager);
}

/* The subscription itself belongs to the map. */
static void subscription_end(struct subscription *s)
{
    s->manager->n_pending -= !s->has_response;
    watch_end(&s->watcher);
    list_del(&s->unsent);
}

void dns_feed_unsubscribe(struct dns_manager *dm, const char *ns, const char *service)
{
    char key[KEY_SIZE];
    struct subscription *s =
        make_key(ns, service, key) ? map_del(&dm->subscriptions, str_of(key)) : NULL;
    if (s)
        subscription_end(s);
    free(s);
}

void dns_feed_subscribe(struct dns_manager *dm, const char *ns, const char *service)
{
    char key[KEY_SIZE];
    /* The responder parses what anybody sends it, so the agent does not rely on its limit. */
    if (!make_key(ns, service, key) || dm->subscriptions.n > 2 * DNS_SERVICES_MAX)
        return;
    struct subscription *s = map_get_or_create(&dm->subscriptions, key, sizeof(*s));
    if (s && !s->manager) {
        *s = (struct subscription){.manager = dm, .watcher.changed = on_service_changed};
        snprintf(s->ns, sizeof(s->ns), "%s", ns);
        snprintf(s->service, sizeof(s->service), "%s", service);
        list_init(&s->unsent);
        dm->n_pending++;
        const struct watch_key what = {"ServiceRegistration.GetService", "ServiceName", ns,
                                       service};
        if (watch_begin(dm->options.watches, &what, &s->watcher) < 0) {
            dns_feed_unsubscribe(dm, ns, service);
            return;
        }
    }
    if (s && watch_response(&s->watcher))
        on_service_changed(&s->watcher);
}

void dns_feed_unsubscribe_all(struct dns_manager *dm)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&dm->subscriptions, &i));)
        subscription_end(slot->value);
    map_free_with_values(&dm->subscriptions);
    watch_end(&dm->handover.catalog);
    dm->handover.is_partial = true;
}

static void on_catalog(struct watcher *w)
{
    struct dns_manager *dm = container_of(w, struct dns_manager, handover.catalog);
    const struct services_reply *reply = watch_response(w);
    dns_channel_send(&dm->channel, &(struct dns_control){.verb = DNS_DISCARD});
    OBJS_FOR (const struct namespace_services, ns, reply->services)
        OBJS_FOR (const struct service_stub, service, ns->services)
            if (dm->subscriptions.n < DNS_SERVICES_MAX)
                dns_feed_subscribe(dm, nonull(ns->ns), nonull(service->name));
    dm->handover.is_partial = dm->subscriptions.n >= DNS_SERVICES_MAX;
    watch_end(w);
    dns_feed_send_updates(dm);
}

static void on_catalog_error(struct watcher *w)
{
    if (*watch_last_error(w))
        end_handover(container_of(w, struct dns_manager, handover.catalog));
}

bool dns_manager_hand_over(struct dns_manager *dm)
{
    static const struct watch_key all = {
        .method = "ServiceRegistration.List", .ns = "*", .name = ""};
    if (!dm->handover.has_begun && dm->is_accepted && !dm->options.as_child) {
        dm->handover.catalog =
            (struct watcher){.changed = on_catalog, .error_changed = on_catalog_error};
        if (watch_begin(dm->options.watches, &all, &dm->handover.catalog) == 0)
            env_timer_start(dm->handover.deadline, end_handover, HANDOVER_MS);
    }
    dm->handover.has_begun = true;
    return env_timer_is_set(dm->handover.deadline);
}

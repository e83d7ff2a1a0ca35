// SPDX-License-Identifier: Apache-2.0
#include "client/env/listeners.h"

#include <errno.h>
#include <poll.h>

#include "client/env/network.h"
#include "model/table.h"
#include "model/task_systemd.h"
#include "systemd/listen_socket.h"
#include "systemd/relay_sockets.h"

#define S struct listener_spec
static const struct field spec_fields[] = {
    F(1, port, "Port", NULL, FT_INT, CHG_DESTROY),
    F(2, is_udp, "UDP", NULL, FT_BOOL, CHG_DESTROY),
    F(3, address, "Address", NULL, FT_STR, CHG_DESTROY),
    F(4, ns, "Namespace", NULL, FT_STR, CHG_DESTROY),
    F(5, job, "JobID", NULL, FT_STR, CHG_DESTROY),
    F(6, node_id, "NodeID", NULL, FT_UUID, CHG_DESTROY),
};
static SCHEMA(spec_schema, "Listener", spec_fields);
#undef S

/* While the socket is busy, the members below `work` belong to that thread. */
struct entry {
    struct listener_socket socket;
    struct arena *arena;
    struct env_work work;
    const char *run_dir;
    struct relay_socket held;
    bool is_held; /* The relay should have a copy. */
    int fd;       /* The agent's copy, or -1. */
    int error;    /* The result of the last request, until it has been reported. */
    struct err err;
};

bool listeners_allow_port(const struct client_env *env, int64_t port)
{
    return port >= FIRST_UNPRIVILEGED_PORT ||
           network_port_is_listed(env->config.settings->socket_activation.privileged_ports, port);
}

bool listener_spec_equal(const struct listener_spec *a, const struct listener_spec *b)
{
    return model_equal(&spec_schema, a, b, false);
}

static struct entry *add_entry(struct client_env *env, const struct listener_spec *spec)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct entry *e = a ? arena_new_of(a, struct entry) : NULL;
    if (!e || !(e->socket.spec = model_copy(&spec_schema, a, spec)) ||
        !(e->run_dir = arena_strdup(a, env->config.run_dir)) ||
        !(e->held.dir = arena_strdup(a, env->relay_dir)))
        return NULL;
    e->arena = take_ptr(a);
    e->held.kind = RELAY_LISTENER;
    e->fd = -1;
    list_add_tail(&env->listeners, &e->socket.node);
    return e;
}

static void free_entry(struct entry *e)
{
    list_del(&e->socket.node);
    env_timer_free(e->socket.timer);
    if (e->fd >= 0)
        close(e->fd);
    arena_free(e->arena);
}

/* ---- requests, which run on their own thread ---- */

static int filter_socket(struct entry *e, int fd)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct helper_request request = {.verb = HELPER_FILTER_SOCKET};
    struct helper_call call = {e->run_dir, &request, a, .socket_fd = fd};
    struct helper_response *response;
    int r = -ENOMEM;
    while (a && (r = helper_call_step(&call, &response, &e->err)) == HELPER_CALL_WAITS)
        poll(&(struct pollfd){call.fd, POLLIN}, 1,
             (int)(MAX(call.deadline - now_mono(), 0) / NSEC_MSEC) + 1);
    return r;
}

static int create_socket(struct entry *e)
{
    const struct listener_spec *spec = e->socket.spec;
    cleanup_buf struct buf content = {0};
    model_encode(&spec_schema, spec, &content);
    cleanup_fd int fd =
        content.failed ? -ENOMEM : listen_socket_bind(spec->address, (int)spec->port, spec->is_udp);
    if (fd < 0)
        return err_errno(&e->err, fd, "cannot bind %s port %d on %s", spec->is_udp ? "UDP" : "TCP",
                         (int)spec->port, isempty(spec->address) ? "all addresses" : spec->address);
    int r = spec->is_udp ? 0 : filter_socket(e, fd);
    if (r == 0)
        r = relay_socket_add(&e->held, fd, buf_str(&content), &e->err);
    e->is_held = r == 0;
    return r < 0 ? r : take_fd(&fd);
}

static void release_socket(struct entry *e)
{
    if (e->is_held)
        relay_socket_close(&e->held, true);
    if (e->fd >= 0)
        close(take_fd(&e->fd));
    e->is_held = false;
}

/* systemd closes its copy of the previous socket a moment after the relay has responded. */
static int replace_socket(struct entry *e)
{
    const nsec_t until = e->is_held ? now_mono() + NSEC_SEC : 0;
    int fd;
    release_socket(e);
    while ((fd = create_socket(e)) == -EADDRINUSE && now_mono() < until)
        poll(NULL, 0, 10);
    return fd;
}

static void run_open(struct env_work *w)
{
    struct entry *e = container_of(w, struct entry, work);
    int fd = e->is_held && e->fd < 0 ? relay_socket_get(&e->held, &e->err) : -ENOENT;
    if (fd == -ENOENT)
        fd = replace_socket(e);
    e->fd = MAX(fd, -1);
    e->error = MIN(fd, 0);
}

static void run_close(struct env_work *w)
{
    release_socket(container_of(w, struct entry, work));
}

static void on_response(struct env_work *w, struct client_env *env)
{
    struct entry *e = container_of(w, struct entry, work);
    e->socket.is_busy = false;
    if (!env || w->run == run_close)
        free_entry(e);
    if (env)
        env->ops->listeners_changed(env);
}

static void start_request(struct client_env *env, struct entry *e, void (*run)(struct env_work *w))
{
    e->socket.is_busy = true;
    e->work = (struct env_work){.own_thread = true, .run = run, .done = on_response};
    env_work_queue(env, &e->work);
}

void listeners_close(struct client_env *env, struct listener_socket *l)
{
    start_request(env, container_of(l, struct entry, socket), run_close);
}

static struct entry *find_entry(struct client_env *env, const struct listener_spec *spec)
{
    list_for_each (it, &env->listeners) {
        struct entry *e = list_item(it, struct entry, socket.node);
        if (listener_spec_equal(e->socket.spec, spec))
            return e;
    }
    return NULL;
}

int listeners_open(struct client_env *env, const struct listener_spec *spec, struct err *err)
{
    if (!listeners_allow_port(env, spec->port))
        return err_set(err, -EPERM,
                       "port %d is privileged, and client.socket_activation.privileged_ports in "
                       "the agent's configuration does not list it",
                       (int)spec->port);
    struct entry *e = find_entry(env, spec) ?: add_entry(env, spec);
    if (!e)
        return err_errno(err, -ENOMEM, "cannot open it");
    if (!e->socket.is_busy && !e->error &&
        (e->fd < 0 || (spec->is_udp && listen_socket_is_spoiled(e->fd))))
        start_request(env, e, run_open);
    if (e->socket.is_busy)
        return err_set(err, -EINPROGRESS, "it is being replaced");
    const int error = e->error;
    e->error = 0;
    return error ? err_set(err, error, "%s", e->err.text) : e->fd;
}

/* ---- agent restarts ---- */

struct restore {
    struct client_env *env;
    const struct unit_item *units;
    size_t n_units;
};

static bool is_of_other_agent(const struct restore *r, const struct listener_spec *spec)
{
    for (size_t i = 0; !uuid_eq(&spec->node_id, &r->env->node_id) && i < r->n_units; i++)
        if (r->units[i].state.main_pid && uuid_eq(&r->units[i].state.node_id, &spec->node_id))
            return true;
    return false;
}

static void restore_entry(void *user, const struct relay_socket *held)
{
    const struct restore *r = user;
    cleanup_buf struct buf content = {0};
    cleanup_arena struct arena *a = arena_new(0);
    if (!a || relay_socket_read(held, &content) < 0)
        return;
    struct reader reader = reader_of(content.p, content.n);
    void *spec;
    if (model_decode(&spec_schema, a, &reader, &spec) < 0 || is_of_other_agent(r, spec))
        return;
    struct entry *e = add_entry(r->env, spec);
    if (!e)
        return;
    e->is_held = true;
    memcpy(e->held.id, held->id, sizeof(held->id));
}

void listeners_restore(struct client_env *env, const struct unit_item *units, size_t n)
{
    relay_sockets_list(env->relay_dir, RELAY_LISTENER, restore_entry,
                       &(struct restore){env, units, n});
}

void listeners_free(struct client_env *env)
{
    list_for_each_safe (it, &env->listeners) {
        struct entry *e = list_item(it, struct entry, socket.node);
        list_del(it);
        e->socket.timer = env_timer_free(e->socket.timer);
        if (!e->socket.is_busy)
            free_entry(e);
    }
}

// SPDX-License-Identifier: Apache-2.0
#include "consul/consul.h"

#include <errno.h>

#include "net/outbox.h"

#define DEFAULT_ADDRESS "127.0.0.1:8500"

struct consul {
    struct remote *remote; /* A consul_call is a remote_call of this client. */
    struct arena *arena;   /* Owns `token` and `ns`. */
    const char *token, *ns;
    struct outbox *outbox;
    enum consul_edition edition;
};

struct consul *consul_new(uv_loop_t *loop, const struct consul_config *cf)
{
    const struct remote_config remote_cf = {
        .address = isempty(cf->address) ? DEFAULT_ADDRESS : cf->address,
        .auth = cf->auth,
        .ca_file = cf->ca_file,
        .cert_file = cf->cert_file,
        .key_file = cf->key_file,
        .ssl = cf->ssl,
        .skip_verify = cf->skip_verify,
        .timeout = cf->timeout,
    };
    struct consul *c = calloc(1, sizeof(*c));
    if (!c || !(c->arena = arena_new(0)) || !(c->remote = remote_new(loop, &remote_cf)) ||
        !(c->outbox = outbox_new(loop, c->remote)) ||
        !(c->token = arena_strdup(c->arena, nonull(cf->token))) ||
        !(c->ns = arena_strdup(c->arena, nonull(cf->ns))))
        return consul_free(c);
    return c;
}

struct consul *consul_free(struct consul *c)
{
    if (!c)
        return NULL;
    outbox_free(c->outbox);
    remote_free(c->remote);
    arena_free(c->arena);
    free(c);
    return NULL;
}

void consul_set_edition(struct consul *c, enum consul_edition edition)
{
    c->edition = edition;
}

enum consul_edition consul_edition(const struct consul *c)
{
    return c->edition;
}

/* Only Consul Enterprise has namespaces and partitions. The other edition refuses a request that
 * names one. */
const char *consul_tenancy(const struct consul *c, const char *name)
{
    return c->edition == CONSUL_COMMUNITY ||
                   (c->edition == CONSUL_EDITION_UNKNOWN && streq(name, "default"))
               ? NULL
               : name;
}

static struct remote_request request_of(const struct consul *c, const struct consul_request *r)
{
    return (struct remote_request){
        .method = r->method,
        .path = r->path,
        .body = r->body,
        .headers = {{"X-Consul-Token", r->token ? r->token : c->token},
                    {"X-Consul-Namespace", consul_tenancy(c, r->ns ? r->ns : c->ns)},
                    {"X-Consul-Partition", consul_tenancy(c, r->partition)}},
        .wait = r->wait,
    };
}

int consul_send(struct consul *c, const struct consul_request *r, consul_response_cb cb, void *user,
                struct consul_call **ret)
{
    const struct remote_request q = request_of(c, r);
    return remote_send(c->remote, &q, cb, user, (struct remote_call **)ret);
}

int consul_post(struct consul *c, const char *key, const struct consul_request *r, const char *what,
                nsec_t until)
{
    const struct remote_request q = request_of(c, r);
    return outbox_put(c->outbox, key, &q, what, until);
}

struct outbox *consul_outbox(const struct consul *c)
{
    return c->outbox;
}

int consul_failure(int status, struct str body, struct err *err)
{
    const bool is_refusal = status >= 400 && status < 500 && status != 429;
    while (body.n && (unsigned char)body.p[body.n - 1] <= ' ')
        body.n--;
    return err_set(err, is_refusal ? -EACCES : -EAGAIN, status ? "%d " STR_FMT : "%.0d" STR_FMT,
                   status, STR_ARG(body));
}

int consul_send_simple(struct consul *c, const char *method, const char *path, struct str body,
                       consul_response_cb cb, void *user)
{
    const struct consul_request r = {.method = method, .path = path, .body = body};
    return consul_send(c, &r, cb, user, NULL);
}

bool consul_name_escapes_path(struct str name)
{
    for (size_t start = 0, i = 0; name.n && i <= name.n; i++) {
        if (i < name.n && name.p[i] != '/')
            continue;
        struct str part = str_n(name.p + start, i - start);
        if (str_eqz(part, ".") || str_eqz(part, ".."))
            return true;
        start = i + 1;
    }
    return false;
}

void consul_cancel(struct consul_call *k)
{
    remote_cancel((struct remote_call *)k);
}

uint64_t consul_index(const struct consul_call *k)
{
    return remote_header_number((const struct remote_call *)k, "X-Consul-Index");
}

bool consul_is_unreachable(const struct consul_call *k)
{
    return remote_is_unreachable((const struct remote_call *)k);
}

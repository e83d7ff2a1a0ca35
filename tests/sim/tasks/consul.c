// SPDX-License-Identifier: Apache-2.0
/* The Consul agent of each machine, with its services and checks, a JWT method and two keys. */
#include <inttypes.h>

#include "base/base64.h"
#include "tests/sim/tasks/tasks.h"

#define DEREGISTER "/v1/agent/service/deregister/"
#define FIRST_RUN (3 * NSEC_SEC) /* A new check has no result for this long. */

struct registered {
    struct arena *a;
    struct val body;
    nsec_t since;
    char id[];
};

void consul_forget_services(struct machine *m)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&m->services, &i));)
        arena_free(((struct registered *)slot->value)->a);
    map_free_with_values(&m->services);
}

struct val consul_registration(const struct machine *m, const struct uuid *alloc)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&m->services, &i));)
        if (strstr(((struct registered *)slot->value)->id, UUID_Z(alloc)))
            return ((struct registered *)slot->value)->body;
    return val_null();
}

static int register_service(struct request *q)
{
    cleanup_buf struct buf json = {0};
    if (scene.consul.mode == PEER_REFUSING)
        return respond(q, 403, "Permission denied");
    struct registered *s = map_get_or_create(&q->from->services, val_text_at(q->body, "ID"),
                                             offsetof(struct registered, id));
    val_to_json(q->body, &json, 0);
    if (strstr(json.p, "${"))
        world_fail(&scene.w, "a service is registered with a reference: %s", json.p);
    arena_free(s->a);
    s->a = arena_new(0);
    s->since = scene_now();
    return val_from_json_exact(s->a, buf_str(&json), &s->body, NULL) == 0 ? 200 : 400;
}

static int deregister_service(struct request *q)
{
    struct registered *s = map_del(&q->from->services, str_of(q->path + strlen(DEREGISTER)));
    if (!s)
        return respond(q, 404, "Unknown service ID");
    rule_service_may_go(q->from, s->id);
    arena_free(s->a);
    free(s);
    return 200;
}

static void add_service(struct request *q, const struct registered *s)
{
    static const char *const keys[] = {"Address", "Port", "Tags", "Meta"};
    buf_printf(&q->response, "\"%s\":{\"Service\":\"%s\"", s->id, val_text_at(s->body, "Name"));
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        buf_printf(&q->response, ",\"%s\":", keys[i]);
        val_to_json(val_at(s->body, keys[i]), &q->response, 0);
    }
    buf_addc(&q->response, '}');
}

/* Each service of the jobs has one check. */
static void add_check(struct request *q, const struct registered *s)
{
    const struct val check = val_at(s->body, "Checks").list.items[0];
    const bool has_run = scene_now() - s->since > FIRST_RUN;
    const bool passes = process_passes_checks(process_named(q->from, val_text_at(check, "HTTP")));
    buf_printf(&q->response, "\"%s\":{\"Type\":\"http\",\"Status\":\"%s\",\"Output\":\"%s\"}",
               val_text_at(check, "CheckID"), has_run && passes ? "passing" : "critical",
               has_run ? "HTTP GET" : "");
}

static int list_all(struct request *q, void (*add)(struct request *q, const struct registered *s))
{
    const struct map_slot *slot;
    buf_addc(&q->response, '{');
    for (size_t i = 0; (slot = map_next(&q->from->services, &i));) {
        buf_addz(&q->response, q->response.n > 1 ? "," : "");
        add(q, slot->value);
    }
    return respond(q, 200, "}");
}

static int log_in(struct request *q)
{
    const struct issued *identity = ledger_valid(val_text_at(q->body, "BearerToken"), IDENTITY);
    if (!identity || scene.consul.mode == PEER_REFUSING)
        return respond(q, 403, "Permission denied");
    return respond(q, 200, "{\"SecretID\":\"%s\"}",
                   ledger_issue(CONSUL_TOKEN, &identity->owner, NULL, 0, 0)->id);
}

static int read_key(struct request *q, bool may_block)
{
    const bool is_word = has_prefix(q->path, "/v1/kv/word");
    const char *index = strstr(q->path, "index=");
    q->index = is_word ? scene.word : 1 + scene.extra_index;
    if (may_block && index && strtoull(index + strlen("index="), NULL, 10) == q->index)
        return REQUEST_BLOCKS;
    if (!is_word && scene.is_key_deleted)
        return 404;
    buf_printf(&q->response, "[{\"Key\":\"%s\",\"Value\":\"", is_word ? "word" : "extra");
    base64_encode(&q->response,
                  str_of(is_word ? arena_printf(q->a, "word-%" PRIu64, scene.word) : "extra"));
    return respond(q, 200, "\"}]");
}

int consul_handle(struct request *q, bool may_block)
{
    if (streq(q->path, "/v1/agent/self"))
        return respond(q, 200, "{\"Config\":{\"Version\":\"1.20.0\"}}");
    if (scene.consul.mode == PEER_FAILING)
        return respond(q, 500, "No cluster leader");
    if (has_prefix(q->path, "/v1/agent/service/register"))
        return register_service(q);
    if (has_prefix(q->path, DEREGISTER))
        return deregister_service(q);
    if (has_prefix(q->path, "/v1/agent/"))
        return list_all(q, has_suffix(q->path, "/checks") ? add_check : add_service);
    if (streq(q->path, "/v1/acl/login"))
        return log_in(q);
    struct issued *token = ledger_valid(q->token, CONSUL_TOKEN);
    if (!token)
        return respond(q, 403, "ACL not found");
    if (streq(q->path, "/v1/acl/logout"))
        token->revoked_at = scene_now();
    return has_prefix(q->path, "/v1/kv/") ? read_key(q, may_block) : respond(q, 200, "{}");
}

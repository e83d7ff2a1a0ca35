// SPDX-License-Identifier: Apache-2.0
/* Simulates the Consul agent of each machine, with services, checks, a JWT auth method and two
 * keys. */
#include <inttypes.h>

#include "base/base64.h"
#include "tests/sim/tasks/tasks.h"

#define DEREGISTER "/v1/agent/service/deregister/"
#define HEALTH "/v1/health/service/"
#define FIRST_RUN (3 * NSEC_SEC) /* A new check has no result for this long. */
#define INTERVAL (20 * NSEC_SEC)

/* Each service of the jobs has one check. */
struct registered {
    struct machine *m;
    struct arena *a;
    struct val body;
    struct env_timer *next_run;
    enum { NOT_RUN, FAILS, PASSES } result;
    char id[];
};

static struct val check_of(const struct registered *s)
{
    return val_at(s->body, "Checks").list.items[0];
}

static void set_result(struct registered *s, unsigned result)
{
    const bool changes_list = (s->result == PASSES) != (result == PASSES);
    s->result = result;
    scene.health_index += changes_list;
    if (changes_list)
        peer_wake(&scene.consul);
}

static void run_check_cb(void *ctx)
{
    struct registered *s = ctx;
    const struct process *p = process_named(s->m, val_text_at(check_of(s), "HTTP"));
    s->next_run = scene_later(INTERVAL, run_check_cb, s);
    set_result(s, process_passes_checks(p) ? PASSES : FAILS);
}

static void registered_clear(struct registered *s)
{
    if (s->next_run)
        scene.w.v.env.cancel(&scene.w.v.env, s->next_run);
    set_result(s, NOT_RUN);
    arena_free(s->a);
}

void consul_forget_services(struct machine *m)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&m->services, &i));)
        registered_clear(slot->value);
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
    registered_clear(s);
    s->m = q->from;
    s->a = arena_new(0);
    s->next_run = scene_later(FIRST_RUN, run_check_cb, s);
    return val_from_json_exact(s->a, buf_str(&json), &s->body, NULL) == 0 ? 200 : 400;
}

static int deregister_service(struct request *q)
{
    struct registered *s = map_del(&q->from->services, str_of(q->path + strlen(DEREGISTER)));
    if (!s)
        return respond(q, 404, "Unknown service ID");
    rule_service_may_go(q->from, s->id);
    registered_clear(s);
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

static void add_check(struct request *q, const struct registered *s)
{
    buf_printf(&q->response, "\"%s\":{\"Type\":\"http\",\"Status\":\"%s\",\"Output\":\"%s\"}",
               val_text_at(check_of(s), "CheckID"), s->result == PASSES ? "passing" : "critical",
               s->result == NOT_RUN ? "" : "HTTP GET");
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

static bool is_unchanged(const struct request *q)
{
    const char *index = strstr(q->path, "index=");
    return index && strtoull(index + strlen("index="), NULL, 10) == q->index;
}

static int list_passing(struct request *q, bool may_block)
{
    const struct map_slot *slot;
    q->index = 1 + scene.health_index;
    if (may_block && is_unchanged(q))
        return REQUEST_BLOCKS;
    buf_addc(&q->response, '[');
    for (size_t m = 0; m < MACHINES; m++)
        for (size_t i = 0; (slot = map_next(&scene.machines[m].services, &i));) {
            const struct registered *s = slot->value;
            if (s->result == PASSES &&
                has_prefix(q->path + strlen(HEALTH), val_text_at(s->body, "Name")))
                buf_printf(&q->response, "%s{\"Service\":{\"ID\":\"%s\"}}",
                           q->response.n > 1 ? "," : "", s->id);
        }
    return respond(q, 200, "]");
}

static int read_key(struct request *q, bool may_block)
{
    const bool is_word = has_prefix(q->path, "/v1/kv/word");
    q->index = is_word ? scene.word : 1 + scene.extra_index;
    if (may_block && is_unchanged(q))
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
    if (has_prefix(q->path, HEALTH))
        return list_passing(q, may_block);
    if (streq(q->path, "/v1/acl/login"))
        return log_in(q);
    struct issued *token = ledger_valid(q->token, CONSUL_TOKEN);
    if (!token)
        return respond(q, 403, "ACL not found");
    if (streq(q->path, "/v1/acl/logout"))
        token->revoked_at = scene_now();
    return has_prefix(q->path, "/v1/kv/") ? read_key(q, may_block) : respond(q, 200, "{}");
}

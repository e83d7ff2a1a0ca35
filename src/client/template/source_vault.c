// SPDX-License-Identifier: Apache-2.0
/* The source for Vault secrets, which are read with the task's token. Tasks share none, because
 * each has its own permissions and its leases end with its token. A dynamic secret is stored across
 * agent restarts, which would otherwise create another one and restart the task. */
#include <errno.h>

#include "base/hash.h"
#include "client/env/lease.h"
#include "client/env/memory_file.h"
#include "client/env/slot.h"
#include "client/task/task_runner.h"
#include "client/template/source.h"
#include "client/vault/task_vault.h"
#include "model/json.h"
#include "model/table.h"
#include "vault/vault.h"

#define REREAD_INTERVAL (5 * NSEC_MIN) /* For a secret that does not expire. */
#define STALE ((nsec_t)1)              /* A time that has long passed. */

/* The secret that the templates currently use. It is also stored for an agent restart. */
struct held_secret {
    const char *lease_id;    /* At most one of these two is set. */
    const char *child_token; /* The secret is a token, which renews itself. */
    nsec_t life, until, due;
    bool is_final; /* It is not renewable. */
    int64_t token; /* A hash of the task's token, if the secret ends with it, or 0. */
    struct str value;
    int64_t hash; /* secret_watch.last_hash */
};

#define N CHG_NONE
#define S struct held_secret
static const struct field held_fields[] = {
    F(1, lease_id, "LeaseID", NULL, FT_STR, N),  F(2, life, "Lease", NULL, FT_DUR, N),
    F(3, until, "Until", NULL, FT_TIME, N),      F(4, token, "Token", NULL, FT_INT, N),
    F(5, value, "Answer", NULL, FT_BYTES, N),    F(6, due, "Due", NULL, FT_TIME, N),
    F(7, is_final, "IsFinal", NULL, FT_BOOL, N), F(8, child_token, "ChildToken", NULL, FT_STR, N),
    F(9, hash, "Hash", NULL, FT_INT, N),
};
static SCHEMA(held_schema, "KeptSecret", held_fields);
#undef S

struct secret_watch {
    struct lease lease;
    struct template_watch *watch;
    struct task_runner *tr;
    struct vault *vault;
    struct arena *arena; /* Owns the strings, except those of `held`. */
    enum { KIND_SECRET, KIND_LIST, KIND_CERTIFICATE } kind;
    const char *path, *file_name;
    struct strs pairs;
    struct vault_mount mount;
    bool is_mount_known;
    int64_t last_hash;  /* hash_of_content() for the last value. */
    int64_t token_seen; /* A hash of the task's token. */
    struct arena *held_arena;
    struct held_secret *held; /* NULL unless a new read would give another secret. */
    struct remote_call *call;
    struct slot *slot; /* Held or awaited for `call`. */
    struct client_timer *restore_timer;
};

static const char *task_token(const struct secret_watch *s)
{
    const struct token_record *t = token_held(&s->tr->tokens.all, TOKEN_VAULT);
    return t ? t->jwt : "";
}

static int64_t hash_of_text(const char *text)
{
    return (int64_t)hash_bytes(text, strlen(text), 1);
}

static int64_t hash_of_token(const struct secret_watch *s)
{
    return hash_of_text(task_token(s));
}

static bool has_lease(const struct held_secret *h)
{
    return !isempty(h->lease_id) || !isempty(h->child_token);
}

/* Tasks must have the successor of a credential before the last twelfth of its life. */
static void set_deadline(struct secret_watch *s, nsec_t until, nsec_t life)
{
    s->watch->old_until = until ? MAX(until - life / 12, 1) : 0;
}

/* ---- responses ---- */

static void end_request(struct lease *l)
{
    struct secret_watch *s = container_of(l, struct secret_watch, lease);
    s->call = remote_cancel(s->call);
    s->slot = slot_release(s->slot);
}

static void on_lease_result(struct lease *l, int r, const char *error)
{
    struct secret_watch *s = container_of(l, struct secret_watch, lease);
    end_request(l);
    if (r == -EACCES)
        task_vault_verify_soon(s->tr);
    if (!error && l->has_credential)
        s->watch->valid_until = l->term.until;
    else if (!error) /* It has been revoked. */
        s->watch->valid_until = s->watch->old_until = STALE;
    if (!error && s->held && (l->action != LEASE_VERIFY || !l->has_credential)) {
        s->held->life = l->term.life;
        s->held->until = s->watch->valid_until;
        s->held->due = l->term.due;
        s->held->is_final = !l->term.is_renewable;
        memory_file_write(&s->tr->ctx->dir, s->file_name, &held_schema, s->held);
    }
    if (error || l->has_credential)
        template_watch_set_error(s->watch, nonull(error));
}

static struct lease_term term_of(const struct secret_watch *s, const struct vault_response *x)
{
    const nsec_t now = s->lease.requested_at;
    /* A static role stays a credential that expires while Vault is late with its rotation. */
    const nsec_t least = vault_secret_is_rotated(x) ? 2 * NSEC_SEC : 0;
    const nsec_t life = MIN(MAX(vault_secret_ttl(x, now), least), INT64_MAX / 2);
    const nsec_t next = MIN(vault_refresh_delay(x, now, REREAD_INTERVAL), INT64_MAX / 2);
    const bool is_leased = !isempty(x->lease_id) || !isempty(x->token);
    return (struct lease_term){.until = life ? now + life : 0,
                               .due = is_leased && !life ? 0 : now + next,
                               .life = life && next < life ? MIN(life, 2 * next) : next,
                               .is_renewable = is_leased && x->renewable && life,
                               .is_verifiable = is_leased};
}

static int set_held_secret(struct secret_watch *s, const struct held_secret *h)
{
    struct arena *a = h ? arena_new(0) : NULL;
    struct held_secret *copy = a ? model_copy(&held_schema, a, h) : NULL;
    if (h && !copy) {
        arena_free(a);
        return -ENOMEM;
    }
    arena_free(s->held_arena);
    s->held_arena = a;
    s->held = copy;
    return 0;
}

/* Neither a new request ID nor the countdown of a static role is a change. */
static int64_t hash_of_content(const struct vault_response *x, struct str shown)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; vault_secret_is_rotated(x) && i < x->data.map.n; i++)
        if (!str_eqz(x->data.map.entries[i].key, "ttl"))
            val_to_json(x->data.map.entries[i].value, &b, JSONF_EXACT);
    const struct str content = b.n && !b.failed ? buf_str(&b) : shown;
    return (int64_t)hash_bytes(content.p, content.n, 1);
}

static void accept_secret(struct secret_watch *s, const struct vault_response *x)
{
    static void (*const show[])(const struct vault_response *,
                                struct buf *) = {[KIND_SECRET] = vault_format_secret,
                                                 [KIND_LIST] = vault_format_names,
                                                 [KIND_CERTIFICATE] = vault_format_certificate};
    cleanup_buf struct buf b = {0};
    show[s->kind](x, &b);
    const int64_t hash = hash_of_content(x, buf_str(&b));
    if (s->kind == KIND_SECRET)
        vault_format_request_id(x, &b);
    const struct lease_term term = term_of(s, x);
    struct held_secret h = {.lease_id = x->lease_id, .child_token = x->token, .hash = hash};
    h.value = s->held && s->held->hash == hash ? s->held->value : buf_str(&b);
    h.token = has_lease(&h) ? hash_of_token(s) : 0;
    const bool is_made =
        has_lease(&h) || s->kind == KIND_CERTIFICATE || s->pairs.n || vault_secret_is_rotated(x);
    if (b.failed || set_held_secret(s, is_made ? &h : NULL) < 0) {
        lease_failed(&s->lease, -ENOMEM, "out of memory");
        return;
    }
    if (s->watch->valid_until != STALE && !s->watch->ends_with_old_token)
        set_deadline(s, vault_secret_is_rotated(x) && s->last_hash ? STALE : s->watch->valid_until,
                     s->lease.term.life);
    s->watch->ends_with_old_token = false;
    lease_acquired(&s->lease, &term);
    if (hash == s->last_hash)
        return;
    s->last_hash = hash;
    template_watch_publish(s->watch, s->held ? s->held->value : buf_str(&b));
}

static int send_request(struct secret_watch *s, struct err *err);

static void accept_mount(struct secret_watch *s, int r, const struct vault_response *x)
{
    struct err err = {"out of memory"};
    /* A token that may not look up the mount must name whole paths. */
    s->mount = r == 0 ? vault_mount_of(x->all) : (struct vault_mount){0};
    s->mount.path = arena_strdup(s->arena, s->mount.path);
    s->is_mount_known = true;
    r = send_request(s, &err);
    if (r < 0)
        lease_failed(&s->lease, r, err.text);
}

static void response_cb(void *user, int status, struct str body)
{
    struct secret_watch *s = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_response x = {0};
    struct err err = {"out of memory"};
    s->call = NULL;
    int r = a ? vault_response_parse(a, status, body, &x, &err) : -ENOMEM;
    if (s->lease.action != LEASE_ACQUIRE) {
        vault_confirm_lease(&s->lease, r, &x, &err);
        return;
    }
    if (!s->is_mount_known && r != -EAGAIN && r != -ENOMEM) {
        accept_mount(s, r, &x);
        return;
    }
    if (r == -ENOENT && s->kind == KIND_LIST) /* That is Vault's response for an empty list. */
        r = 0;
    if (r == -ENOENT || (r == 0 && s->kind == KIND_SECRET && vault_is_deleted(&x, now_wall())))
        r = err_set(&err, -ENOENT, "there is none");
    if (r == 0 && s->kind == KIND_CERTIFICATE && x.data.type != VAL_MAP)
        r = err_set(&err, -EINVAL, "the answer has no certificate");
    /* The mount may not exist yet, or a policy may have hidden it. */
    if (r == -ENOENT || r == -EACCES)
        s->is_mount_known = s->mount.path || s->kind == KIND_CERTIFICATE;
    if (r < 0)
        lease_failed(&s->lease, r, err.text);
    else
        accept_secret(s, &x);
}

/* ---- requests ---- */

static int send_request(struct secret_watch *s, struct err *err)
{
    static const enum vault_verb verbs[] = {
        [KIND_SECRET] = VAULT_READ, [KIND_LIST] = VAULT_LIST, [KIND_CERTIFICATE] = VAULT_WRITE};
    cleanup_arena struct arena *a = arena_new(0);
    const bool renews = s->lease.action == LEASE_RENEW;
    const char *token = task_token(s);
    struct vault_request q = renews ? vault_request_renew_token : vault_request_lookup_token;
    int r = 0;
    if (!a)
        r = -ENOMEM;
    else if (s->lease.action != LEASE_ACQUIRE && !isempty(s->held->child_token))
        token = s->held->child_token;
    else if (s->lease.action != LEASE_ACQUIRE)
        r = vault_request_lease(a, s->held->lease_id, renews, &q);
    else if (!s->is_mount_known)
        r = vault_request_mount(a, s->path, &q);
    else
        r = vault_request_secret(a, s->pairs.n ? VAULT_WRITE : verbs[s->kind], s->path, &s->mount,
                                 &s->pairs, &q, err);
    return r < 0
               ? r
               : vault_send(s->vault, &q, token, s->tr->task->vault->ns, response_cb, s, &s->call);
}

static void slot_granted_cb(void *user, const struct err *timeout unused_arg)
{
    struct secret_watch *s = user;
    struct err err = {"out of memory"};
    s->lease.requested_at = now_wall();
    int r = send_request(s, &err);
    if (r < 0)
        lease_failed(&s->lease, r, err.text);
}

/* Vault cuts a lease to the life of a batch token, so a successor would end at the same time. */
static bool awaits_next_token(const struct secret_watch *s)
{
    const struct token_record *t = token_held(&s->tr->tokens.all, TOKEN_VAULT);
    return s->held && s->held->token == hash_of_token(s) && lease_is_valid(&s->lease) &&
           t->is_final && t->until && llabs(s->held->until - t->until) <= 2 * NSEC_SEC &&
           !s->tr->task->vault->allow_token_expiration;
}

static int queue_request(struct lease *l, enum lease_action action, struct err *err)
{
    static const struct slot_limits limits = {"requests to Vault", .per_alloc = 16, .per_job = 64};
    struct secret_watch *s = container_of(l, struct secret_watch, lease);
    const struct slot_request slot = {.limits = &limits, .alloc = s->tr->ctx->alloc};
    if (!*task_token(s))
        return err_set(err, -EAGAIN, "the task has no token of Vault's yet");
    if (action == LEASE_ACQUIRE && awaits_next_token(s)) {
        l->state = LEASE_STOPPED; /* tokens_changed() starts it again. */
        return 0;
    }
    int r = slot_acquire(s->watch->context->env, &slot, slot_granted_cb, s, &s->slot);
    return r == 0 ? send_request(s, err) : MIN(r, 0);
}

/* ---- starting and stopping ---- */

static bool ends_with_old_token(const struct secret_watch *s)
{
    return s->held && s->held->token && s->held->token != hash_of_token(s);
}

static void limit_to_old_token(struct secret_watch *s)
{
    struct template_watch *w = s->watch;
    const struct token_record *old = token_held(&s->tr->tokens.all, TOKEN_VAULT_PREVIOUS);
    const bool is_parent = old && hash_of_text(old->jwt) == s->held->token;
    w->valid_until = MIN(w->valid_until ?: INT64_MAX, is_parent && old->until ? old->until : STALE);
    w->ends_with_old_token = true;
    set_deadline(s, w->valid_until, 3 * MAX(w->valid_until - now_wall(), 0));
}

/* A request in flight is repeated too, because its lease would belong to the old token. So is a
 * plain read, whose response may describe that token. */
static void tokens_changed(struct template_watch *w)
{
    struct secret_watch *s = w->state;
    if (s->token_seen == hash_of_token(s))
        return;
    s->token_seen = hash_of_token(s);
    if (ends_with_old_token(s)) {
        limit_to_old_token(s);
        template_watch_set_error(w, "");
    } else if (s->held && (s->lease.state == LEASE_HELD || s->lease.action != LEASE_ACQUIRE)) {
        return;
    }
    lease_start(&s->lease, NULL);
}

static void verify_secret(struct template_watch *w)
{
    lease_verify_soon(&((struct secret_watch *)w->state)->lease);
}

static void restored_cb(void *user)
{
    struct secret_watch *s = user;
    s->restore_timer = env_timer_free(s->restore_timer);
    if (!s->held || s->watch->valid_until == STALE)
        return;
    s->last_hash = s->held->hash;
    template_watch_publish(s->watch, s->held->value);
}

/* Earlier releases have recorded no due time, and no ID for a lease that is not renewable. */
static int restore_secret(struct secret_watch *s)
{
    cleanup_arena struct arena *a = arena_new(0);
    int r =
        a ? set_held_secret(s, memory_file_read(&s->tr->ctx->dir, s->file_name, &held_schema, a))
          : -ENOMEM;
    const struct held_secret *h = s->held;
    s->watch->valid_until = h ? h->until : 0;
    if (ends_with_old_token(s))
        limit_to_old_token(s);
    if (r < 0 || !h || (s->watch->valid_until && s->watch->valid_until <= now_wall())) {
        s->watch->old_until = h ? STALE : 0;
        lease_start(&s->lease, NULL);
        return r;
    }
    struct lease_term term = lease_term_ending(h->until, h->life);
    term.due = h->due ?: term.due;
    term.is_verifiable = has_lease(h);
    term.is_renewable = has_lease(h) && !h->is_final;
    if (!(s->restore_timer = env_timer_new(s->watch->context->env, s)))
        return -ENOMEM;
    env_timer_start(s->restore_timer, restored_cb, 0);
    lease_start(&s->lease, ends_with_old_token(s) ? NULL : &term);
    return 0;
}

static void end_secret_watch(struct template_watch *w)
{
    struct secret_watch *s = w->state;
    if (s->held && !w->context->env->stopping)
        memory_file_remove(&s->tr->ctx->dir, s->file_name);
    lease_clear(&s->lease);
    env_timer_free(s->restore_timer);
    arena_free(s->held_arena);
    arena_free(s->arena);
    free(s);
}

static int read_key(struct secret_watch *s, const char *key, struct err *err)
{
    struct strs words = {0};
    struct vault_request q;
    s->file_name = arena_printf(s->arena, "%s/kept-%016llx", s->tr->task->name,
                                (unsigned long long)hash_bytes(key, strlen(key), 1));
    int r = s->file_name ? template_key_args(s->arena, key, &words) : -ENOMEM;
    if (r < 0)
        return r;
    if (words.n < 2)
        return err_set(err, -EINVAL, "%s wants a path", key);
    s->kind = streq(words.items[0], "secrets")   ? KIND_LIST
              : streq(words.items[0], "pkiCert") ? KIND_CERTIFICATE
                                                 : KIND_SECRET;
    s->is_mount_known = s->kind == KIND_CERTIFICATE;
    s->path = words.items[1];
    s->pairs = (struct strs){words.items + 2, words.n - 2};
    /* Building a request now rejects an invalid key at once. */
    return vault_request_secret(s->arena, s->pairs.n ? VAULT_WRITE : VAULT_READ, s->path, &s->mount,
                                &s->pairs, &q, err);
}

/* Every request carries the agent's client certificate, for which Vault's auth method "cert" would
 * hand the template a token. The path does not show the type of a method. */
static int check_login(const struct secret_watch *s, const char *ns, struct err *err)
{
    bool writes = s->pairs.n || s->kind == KIND_CERTIFICATE;
    if (!writes || !vault_config_of(s->vault)->has_client_certificate ||
        !vault_path_is_login(ns, s->path))
        return 0;
    return err_set(err, -EPERM,
                   "a template may not log in to Vault while the agent presents a client "
                   "certificate there (vault.cert_file)");
}

static int begin_secret_watch(struct template_watch *w, struct err *err)
{
    static const struct lease_ops ops = {queue_request, end_request, on_lease_result};
    const struct template_reader *reader = template_watch_reader(w);
    const struct vault_access *access = reader->task->vault;
    struct vault *vault = access ? vaults_find(w->context->env->vaults, access->cluster) : NULL;
    if (!vault)
        return err_set(err, -EOPNOTSUPP,
                       access ? "this node's configuration has no Vault \"%s\""
                              : "the task has no vault block%s",
                       access ? access->cluster : "");
    struct secret_watch *s = w->state = calloc(1, sizeof(*s));
    if (!s)
        return -ENOMEM;
    *s = (struct secret_watch){.watch = w, .tr = reader->tr, .vault = vault, .arena = arena_new(0)};
    s->token_seen = hash_of_token(s);
    int r = s->arena ? lease_init(&s->lease, w->context->env, &ops) : -ENOMEM;
    if (r == 0)
        r = read_key(s, w->key, err);
    if (r == 0)
        r = check_login(s, access->ns, err);
    if (r == 0)
        r = restore_secret(s);
    if (r < 0)
        end_secret_watch(w);
    return r;
}

static const char *const functions[] = {"secret", "secrets", "pkiCert", NULL};
const struct template_source template_source_vault = {functions,          template_scope_of_task,
                                                      begin_secret_watch, end_secret_watch,
                                                      tokens_changed,     verify_secret};

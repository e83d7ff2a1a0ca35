// SPDX-License-Identifier: Apache-2.0
/* Secrets of Vault, with the token that the task has for its `vault` block. Each task has its own:
 * what one may read says nothing of another, and what was made for one ends with it. */
#include <errno.h>
#include <stdio.h>

#include "base/hash.h"
#include "client/env/slot.h"
#include "client/task/tokens.h"
#include "client/template/kept_secret.h"
#include "vault/vault.h"

#define READ_AGAIN (5 * NSEC_MIN) /* where nothing says how long it is good */
#define LEFT 12                   /* such a part of its time, a task has another one */
#define RETRY_MS 1000
#define RETRY_MAX_SHIFT 6
#define MANY_HOURS_MS (24 * 3600 * 1000)

struct secret_watch {
    struct template_watch *of;
    struct vault *vault;
    struct arena *arena; /* the texts */
    enum { A_SECRET, NAMES, A_CERTIFICATE } what;
    const char *path;
    struct strs pairs;
    const struct kept_secret *kept; /* by an earlier agent, until it is told; NULL: none */
    struct vault_mount mount;
    bool mount_known;
    struct arena *lease_arena;
    const char *lease_id; /* to be renewed; NULL: it is asked for anew */
    nsec_t lease;
    nsec_t until;  /* what was answered is good (monotonic); 0: nothing ends it */
    uint64_t last; /* hash of the last answer */
    struct remote_call *call;
    struct slot *slot; /* It is held or awaited for `call`. */
    struct client_timer *timer;
    unsigned failures;
};

static void ask(void *user);

static void wait_for(struct secret_watch *s, nsec_t time)
{
    struct uuid dice;
    uint64_t ms = MIN((uint64_t)(time / NSEC_MSEC), (uint64_t)MANY_HOURS_MS);
    uuid_random(&dice);
    env_timer_start(s->timer, ask, ms - ms * dice.b[0] / 4096); /* not all of a node at once */
}

static void try_again(struct secret_watch *s, const char *why)
{
    wait_for(s, (RETRY_MS * NSEC_MSEC) << MIN(s->failures, (unsigned)RETRY_MAX_SHIFT));
    s->slot = slot_release(s->slot);
    s->failures++;
    template_watch_trouble(s->of, why);
}

/* ---- answers ---- */

static int take_lease(struct secret_watch *s, const struct vault_answer *x)
{
    bool renews = !isempty(x->lease_id) && x->renewable && x->lease > 0;
    arena_free(s->lease_arena);
    s->lease_arena = renews ? arena_new(0) : NULL;
    s->lease_id = renews && s->lease_arena ? arena_strdup(s->lease_arena, x->lease_id) : NULL;
    s->lease = x->lease;
    return renews && !s->lease_id ? -ENOMEM : 0;
}

static const char *token_of(const struct secret_watch *s)
{
    const struct token_record *t = token_find(template_watch_asker(s->of)->tokens, TOKEN_VAULT);
    return t && !isempty(t->jwt) ? t->jwt : NULL;
}

static int64_t mark_of(const char *token)
{
    return (int64_t)hash_bytes(nonull(token), strlen(nonull(token)), 1);
}

/* What would be another one if it was read again. */
static void keep(struct secret_watch *s, struct str answer, nsec_t good_for)
{
    const struct kept_secret k = {.lease_id = s->lease_id,
                                  .lease = s->lease,
                                  .until = now_wall() + good_for,
                                  .token = mark_of(token_of(s)),
                                  .answer = answer};
    if (good_for > 0)
        kept_secret_put(s->of, &k);
}

/* When a task must have another one, of what is good for so long; 0: never. */
static nsec_t last_moment(nsec_t life)
{
    return life > 0 ? now_mono() + life - life / LEFT : 0;
}

/* Of what an earlier agent had and did not keep, nobody knows how much is left. */
static void take_end(struct secret_watch *s, nsec_t life, bool same)
{
    if (!same)
        s->of->old_until = s->last ? s->until : life > 0 ? now_mono() : 0;
    s->until = last_moment(life);
}

static void tell(struct secret_watch *s, const struct vault_answer *x)
{
    static void (*const show[])(const struct vault_answer *,
                                struct buf *) = {[A_SECRET] = vault_show_secret,
                                                 [NAMES] = vault_show_names,
                                                 [A_CERTIFICATE] = vault_show_certificate};
    cleanup_buf struct buf b = {0};
    show[s->what](x, &b);
    if (b.failed || take_lease(s, x) < 0) {
        try_again(s, "out of memory");
        return;
    }
    uint64_t hash = hash_bytes(b.p, b.n, 1);
    bool same = hash == s->last;
    take_end(s, vault_secret_life(x, now_wall()), same);
    s->last = hash;
    if (s->failures)
        template_watch_trouble(s->of, "");
    s->failures = 0;
    const nsec_t next = vault_secret_next(x, now_wall(), READ_AGAIN);
    wait_for(s, next);
    if (!isempty(x->lease_id))
        keep(s, buf_str(&b), x->lease);
    else if (s->what == A_CERTIFICATE || s->pairs.n)
        keep(s, buf_str(&b), next);
    if (!same)
        template_watch_answer(s->of, buf_str(&b)); /* which may end this */
}

static void on_secret(void *user, int status, struct str body)
{
    struct secret_watch *s = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_answer x = {0};
    struct err err = {0};
    s->call = NULL;
    s->slot = slot_release(s->slot);
    int r = a ? vault_read(a, status, body, &x, &err) : -ENOMEM;
    if (r == -ENOENT && s->what == NAMES) /* Vault says so of an empty list */
        r = 0;
    if (r == -ENOENT || (r == 0 && s->what == A_SECRET && vault_is_deleted(&x, now_wall())))
        r = err_set(&err, -ENOENT, "there is none");
    if (r == 0 && s->what == A_CERTIFICATE && x.data.type != VAL_MAP)
        r = err_set(&err, -EINVAL, "the answer has no certificate");
    if (r < 0)
        try_again(s, r == -ENOMEM ? "out of memory" : err.text);
    else
        tell(s, &x);
}

/* -EAGAIN: it says nothing yet, and is asked for again. */
static int read_or_retry(struct secret_watch *s, struct arena *a, int status, struct str body,
                         struct vault_answer *ret)
{
    struct err err = {0};
    s->call = NULL;
    s->slot = slot_release(s->slot);
    int r = a ? vault_read(a, status, body, ret, &err) : -ENOMEM;
    if (r != -EAGAIN && r != -ENOMEM)
        return r;
    try_again(s, err.text);
    return -EAGAIN;
}

/* Near the end of what its role allows, renewing adds less and less. */
static void on_renewed(void *user, int status, struct str body)
{
    struct secret_watch *s = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_answer x = {0};
    int r = read_or_retry(s, a, status, body, &x);
    if (r == -EAGAIN)
        return;
    if (r == 0) {
        kept_secret_renew(s->of, mark_of(token_of(s)), x.lease);
        s->until = last_moment(x.lease);
    }
    if (r < 0 || !x.renewable || x.lease < s->lease / 2)
        s->lease_id = NULL;
    s->failures = 0;
    wait_for(s, r < 0 ? 0 : vault_due(x.lease));
}

static void on_mount(void *user, int status, struct str body)
{
    struct secret_watch *s = user;
    cleanup_arena struct arena *a = arena_new(0);
    struct vault_answer x = {0};
    int r = read_or_retry(s, a, status, body, &x);
    if (r == -EAGAIN)
        return;
    /* Who may not ask that writes whole paths. */
    s->mount = r == 0 ? vault_mount_of(x.all) : (struct vault_mount){0};
    s->mount.path = arena_strdup(s->arena, s->mount.path);
    s->mount_known = true;
    ask(s);
}

/* ---- asking ---- */

static int send_next(struct secret_watch *s, const struct template_asker *who, const char *token,
                     struct err *err)
{
    static const enum vault_verb verbs[] = {
        [A_SECRET] = VAULT_READ, [NAMES] = VAULT_LIST, [A_CERTIFICATE] = VAULT_WRITE};
    cleanup_arena struct arena *a = arena_new(0);
    remote_answer_cb then = on_secret;
    struct vault_ask q;
    int r = -ENOMEM;
    if (a && s->lease_id) {
        r = vault_ask_renew_lease(a, s->lease_id, &q);
        then = on_renewed;
    } else if (a && !s->mount_known && s->what != A_CERTIFICATE) {
        r = vault_ask_mount(a, s->path, &q);
        then = on_mount;
    } else if (a) {
        r = vault_ask_secret(a, s->pairs.n ? VAULT_WRITE : verbs[s->what], s->path, &s->mount,
                             &s->pairs, &q, err);
    }
    return r < 0 ? r : vault_send(s->vault, &q, token, who->task->vault->ns, then, s, &s->call);
}

static void on_slot(void *user, const struct err *timeout unused_arg)
{
    ask(user);
}

static void ask(void *user)
{
    static const struct slot_limits limits = {"requests to Vault", .per_alloc = 16, .per_job = 64};
    struct secret_watch *s = user;
    const struct template_asker *who = template_watch_asker(s->of);
    const char *token = token_of(s);
    struct err err = {0};
    if (!token) {
        try_again(s, "the task has no token of Vault's yet");
        return;
    }
    const struct slot_request request = {.limits = &limits, .alloc = who->alloc};
    int r = s->slot ? 0 : slot_acquire(s->of->place->env, &request, on_slot, s, &s->slot);
    if (r == 0)
        r = send_next(s, who, token, &err);
    if (r < 0)
        try_again(s, r == -ENOMEM ? "out of memory" : err.text);
}

/* Vault is asked at once whether it still knows the lease: it may have been revoked. */
static void on_kept(void *user)
{
    struct secret_watch *s = user;
    const struct kept_secret *k = take_ptr(s->kept);
    s->last = hash_bytes(k->answer.p, k->answer.n, 1);
    s->lease = k->lease;
    s->lease_id = k->lease_id;
    s->until = last_moment(k->until - now_wall());
    s->of->old_until = now_mono(); /* a task that knows another one has waited for its turn */
    wait_for(s, s->lease_id ? 0 : MAX(k->until - k->lease / 3 - now_wall(), 0));
    template_watch_answer(s->of, k->answer); /* which may end this */
}

/* ---- life ---- */

static void scope(const struct template_asker *who, const char *key unused_arg, struct buf *b)
{
    buf_printf(b, "%s %s", UUID_Z(&who->alloc->id), who->task->name);
}

static void secret_watch_free(struct secret_watch *s)
{
    remote_cancel(s->call);
    slot_release(s->slot);
    env_timer_free(s->timer);
    arena_free(s->lease_arena);
    arena_free(s->arena);
    free(s);
}

static int read_key(struct secret_watch *s, const char *key, struct err *err)
{
    struct strs words = {0};
    struct vault_ask q;
    int r = template_key_args(s->arena, key, &words);
    if (r < 0)
        return r;
    if (words.n < 2)
        return err_set(err, -EINVAL, "%s wants a path", key);
    s->what = streq(words.items[0], "secrets")   ? NAMES
              : streq(words.items[0], "pkiCert") ? A_CERTIFICATE
                                                 : A_SECRET;
    s->path = words.items[1];
    s->pairs = (struct strs){words.items + 2, words.n - 2};
    /* What no Vault would take is known at once. */
    return vault_ask_secret(s->arena, s->pairs.n ? VAULT_WRITE : VAULT_READ, s->path, &s->mount,
                            &s->pairs, &q, err);
}

/* Every request carries the agent's client certificate, for which Vault's auth method "cert" would
 * hand the template a token. The path does not show the type of a method. */
static int check_login(const struct secret_watch *s, const char *ns, struct err *err)
{
    bool writes = s->pairs.n || s->what == A_CERTIFICATE;
    if (!writes || !vault_config_of(s->vault)->has_client_certificate ||
        !vault_path_is_login(ns, s->path))
        return 0;
    return err_set(err, -EPERM,
                   "a template may not log in to Vault while the agent presents a client "
                   "certificate there (vault.cert_file)");
}

static int begin(struct template_watch *w, struct err *err)
{
    const struct vault_access *access = template_watch_asker(w)->task->vault;
    struct vault *vault = access ? vaults_find(w->place->env->vaults, access->cluster) : NULL;
    if (!vault)
        return err_set(err, -EOPNOTSUPP,
                       access ? "this node's configuration has no Vault \"%s\""
                              : "the task has no vault block%s",
                       access ? access->cluster : "");
    struct secret_watch *s = calloc(1, sizeof(*s));
    if (!s)
        return -ENOMEM;
    *s = (struct secret_watch){
        .of = w, .vault = vault, .arena = arena_new(0), .timer = env_timer_new(w->place->env, s)};
    int r = s->arena && s->timer ? read_key(s, w->key, err) : -ENOMEM;
    if (r == 0)
        r = check_login(s, access->ns, err);
    if (r < 0) {
        secret_watch_free(s);
        return r;
    }
    w->own = s;
    s->kept = kept_secret_find(s->arena, w, mark_of(token_of(s)));
    env_timer_start(s->timer, s->kept ? on_kept : ask, 0);
    return 0;
}

static void end(struct template_watch *w)
{
    secret_watch_free(w->own);
}

static const char *const functions[] = {"secret", "secrets", "pkiCert", NULL};
const struct template_source template_source_vault = {functions, scope, begin, end,
                                                      .is_repeatable = false};

// SPDX-License-Identifier: Apache-2.0
#include "client/template/keys.h"

#include <errno.h>

#include "base/hash.h"
#include "base/quoted.h"
#include "client/task/task_runner.h"

struct template_keys {
    struct source_context context;
    const struct template_source *const *sources;
    struct map by_id;    /* Indexed by scope and key. */
    struct map accounts; /* namespace -> account */
};

/* The keys of one namespace, and the memory that they hold. */
struct account {
    size_t keys, bytes;
    char ns[];
};

struct template_key {
    struct template_watch watch;
    struct template_keys *all;
    char *id, *name;
    struct list users;
    struct buf value;
    member_ids members;      /* They are parsed when a user needs them. */
    uint64_t version;        /* 0 until the first value arrives. */
    struct account *account; /* The account of the first user's namespace. */
    size_t source_bytes, charged_bytes;
    bool notifying, begun, is_refused;
    char *error; /* NULL if there is no error. */
};

static struct template_key *key_of(const struct template_watch *w)
{
    return container_of(w, struct template_key, watch);
}

static void set_error(struct template_key *k, const char *text)
{
    /* A stale credential can become valid again with the same value. */
    if (streq(k->error, text) && !k->watch.valid_until)
        return;
    free(k->error);
    k->error = text && *text ? strdup(text) : NULL;
    list_for_each (it, &k->users) {
        struct key_user *u = list_item(it, struct key_user, node);
        if (u->error_changed)
            u->error_changed(u);
    }
}

/* ---- parsing keys ---- */

static int next_word(struct arena *a, const char **at, const char **ret)
{
    const char *why;
    struct str text;
    if (**at == '"' || **at == '`') {
        int r = quoted_parse(a, at, *at + strlen(*at), &text, &why);
        if (r == 0 && memchr(text.p, 0, text.n))
            return -EINVAL;
        if (r == 0)
            *ret = text.p;
        return r;
    }
    size_t n = strcspn(*at, " ");
    *ret = arena_strndup(a, *at, n);
    *at += n;
    return *ret ? 0 : -ENOMEM;
}

int template_key_args(struct arena *a, const char *key, struct strs *ret)
{
    while (*(key += strspn(key, " "))) {
        const char *word = NULL;
        int r = next_word(a, &key, &word);
        if (r == 0)
            r = strs_add(a, ret, word);
        if (r < 0)
            return r;
    }
    return ret->n ? 0 : -EINVAL;
}

/* ---- new values ---- */

/* Users move to the end of the list as they are notified, so only the first has to be checked. */
static struct key_user *next_unnotified(struct template_key *k)
{
    struct key_user *u =
        list_empty(&k->users) ? NULL : list_item(k->users.next, struct key_user, node);
    if (!u || u->seen == k->version)
        return NULL;
    list_rotate(&k->users);
    return u;
}

static void charge_account(struct template_key *k, size_t bytes)
{
    k->account->bytes += bytes - k->charged_bytes;
    k->charged_bytes = bytes;
}

static bool fits_budget(const struct template_key *k, size_t bytes)
{
    return k->account->bytes - k->charged_bytes + bytes <= (size_t)TEMPLATE_WATCHED_MIB << 20;
}

static void account_free_if_unused(struct template_keys *all, struct account *account)
{
    if (!account->keys)
        free(map_del(&all->accounts, str_of(account->ns)));
}

static void key_free(struct template_key *k)
{
    charge_account(k, 0);
    if (k->begun)
        k->watch.source->end(&k->watch);
    k->account->keys--;
    account_free_if_unused(k->all, k->account);
    if (k->id)
        map_del(&k->all->by_id, str_of(k->id));
    buf_free(&k->value);
    vec_free(&k->members);
    free(k->id);
    free(k->name);
    free(k->error);
    free(k);
}

static void notify_users(struct template_key *k)
{
    k->version++;
    k->members.n = 0;
    k->notifying = true;
    for (struct key_user *u; (u = next_unnotified(k));) {
        u->seen = k->version;
        u->changed(u);
    }
    k->notifying = false;
    if (list_empty(&k->users))
        key_free(k);
}

void template_watch_refuse(struct template_watch *w)
{
    struct template_key *k = key_of(w);
    k->watch.source->end(&k->watch);
    k->begun = false;
    k->is_refused = true;
    k->source_bytes = 0;
    buf_free(&k->value);
    charge_account(k, 0);
    notify_users(k);
}

bool template_watch_charge(struct template_watch *w, size_t bytes)
{
    struct template_key *k = key_of(w);
    if (!fits_budget(k, 2 * bytes)) { /* The JSON value is about as large again. */
        template_watch_refuse(w);
        return false;
    }
    k->source_bytes = bytes;
    charge_account(k, bytes + k->value.n);
    return true;
}

void template_watch_publish(struct template_watch *w, struct str json)
{
    struct template_key *k = key_of(w);
    set_error(k, NULL);
    if (k->value.p && str_eq(json, buf_str(&k->value)))
        return;
    if (!fits_budget(k, k->source_bytes + json.n)) {
        template_watch_refuse(w);
        return;
    }
    struct buf copy = {0};
    buf_add_str(&copy, json);
    buf_addz(&copy, "");
    if (copy.failed) {
        buf_free(&copy);
        set_error(k, "out of memory");
        return;
    }
    buf_free(&k->value);
    k->value = copy;
    charge_account(k, k->source_bytes + copy.n);
    notify_users(k);
}

void template_watch_set_error(struct template_watch *w, const char *text)
{
    set_error(key_of(w), text);
}

struct template_reader template_reader_of(struct task_runner *tr)
{
    return (struct template_reader){.alloc = tr->ctx->alloc,
                                    .task = tr->task,
                                    .region = tr->ctx->env->config.region,
                                    .tokens = &tr->tokens.all,
                                    .tr = tr};
}

const struct template_reader *template_watch_reader(const struct template_watch *w)
{
    const struct template_key *k = key_of(w);
    struct key_user *u = list_item(k->users.next, struct key_user, node);
    return u->reader(u);
}

/* ---- users ---- */

static const struct template_source *find_source(const struct template_keys *all, const char *key)
{
    size_t n = strcspn(key, " ");
    for (const struct template_source *const *s = all->sources; *s; s++)
        for (const char *const *f = (*s)->functions; *f; f++)
            if (strlen(*f) == n && strncmp(*f, key, n) == 0)
                return *s;
    return NULL;
}

static struct template_key *key_new(struct template_keys *all, const struct template_source *source,
                                    const char *id, const char *name, struct account *account)
{
    struct template_key *k = calloc(1, sizeof(*k));
    char *own = strdup(id);
    if (!k || !own || !(k->name = strdup(name)) || map_put(&all->by_id, str_of(own), k, NULL) < 0) {
        free(own);
        free(k ? k->name : NULL);
        free(k);
        return NULL;
    }
    k->all = all;
    k->account = account;
    account->keys++;
    k->id = own;
    k->watch = (struct template_watch){.source = source, .context = &all->context, .key = k->name};
    list_init(&k->users);
    return k;
}

static int start_watch(struct template_key *k, struct err *err)
{
    int r = k->begun ? 0 : k->watch.source->begin(&k->watch, err);
    k->begun |= r == 0;
    k->is_refused &= !k->begun;
    return r;
}

int template_key_use(struct template_keys *all, const char *key, struct key_user *u,
                     struct err *err)
{
    const struct template_source *source = find_source(all, key);
    if (!source)
        return err_set(err, -EOPNOTSUPP, "not supported: %.*s", (int)strcspn(key, " "), key);
    cleanup_buf struct buf id = {0};
    source->scope(u->reader(u), key, &id);
    buf_printf(&id, "\n%s", key);
    struct account *account = map_get_or_create(&all->accounts, nonull(u->reader(u)->alloc->ns),
                                                offsetof(struct account, ns));
    if (id.failed || !account)
        return -ENOMEM;
    struct template_key *k = map_get(&all->by_id, buf_str(&id));
    if (!k && account->keys >= TEMPLATE_WATCHED_KEYS)
        return err_set(
            err, -E2BIG,
            "the namespace's templates read too many keys on this node (the limit is %d)",
            TEMPLATE_WATCHED_KEYS);
    if (!k)
        k = key_new(all, source, id.p, key, account);
    account_free_if_unused(all, account);
    if (!k)
        return -ENOMEM;
    u->key = k;
    u->seen = k->version;
    list_add_tail(&k->users, &u->node);
    int r = start_watch(k, err);
    if (r < 0)
        template_key_drop(u);
    if (r < 0 && u->secret) /* The source's text may quote the arguments. */
        return err_errno(err, r, "%.*s [redacted]", (int)strcspn(key, " "), key);
    return r;
}

void template_key_drop(struct key_user *u)
{
    struct template_key *k = take_ptr(u->key);
    if (!k)
        return;
    list_del(&u->node);
    if (list_empty(&k->users) && !k->notifying)
        key_free(k);
}

const char *template_key_name(const struct key_user *u)
{
    return u->key->name;
}

struct str template_key_value(const struct key_user *u)
{
    return str_n(u->key->value.p, u->key->value.n);
}

bool template_key_is_refused(const struct key_user *u)
{
    return u->key->is_refused;
}

struct template_watch *template_key_watch(const struct key_user *u)
{
    return &u->key->watch;
}

const member_ids *template_key_members(const struct key_user *u)
{
    if (!u->key->members.n && u->key->value.p)
        (void)members_parse(template_key_value(u), &u->key->members);
    return &u->key->members;
}

bool template_key_is_leased(const struct key_user *u)
{
    return u->key->watch.valid_until;
}

bool template_key_is_stale(const struct key_user *u)
{
    return (template_key_is_leased(u) && u->key->watch.valid_until <= now_wall()) ||
           (u->key->watch.ends_with_old_token && !u->key->error);
}

void template_key_verify(const struct key_user *u)
{
    if (u->key->begun && u->key->watch.source->verify)
        u->key->watch.source->verify(&u->key->watch);
}

void template_key_tokens_changed(const struct key_user *u)
{
    if (u->key->begun && u->key->watch.source->tokens_changed)
        u->key->watch.source->tokens_changed(&u->key->watch);
}

const char *template_key_error(const struct key_user *u)
{
    return nonull(u->key->error);
}

void template_key_show(const struct key_user *u, struct buf *b)
{
    if (u->secret) { /* A source's error may quote the arguments, too. */
        buf_printf(b, "%.*s [redacted]", (int)strcspn(u->key->name, " "), u->key->name);
        if (strcasestr(nonull(u->key->error), "permission denied"))
            buf_addz(b, " (permission denied)");
        return;
    }
    buf_addz(b, u->key->name);
    if (u->key->error)
        buf_printf(b, " (%s)", u->key->error);
}

/* ---- creating and freeing ---- */

struct template_keys *template_keys_new(const struct source_context *context,
                                        const struct template_source *const *sources)
{
    struct template_keys *all = calloc(1, sizeof(*all));
    if (all)
        *all = (struct template_keys){.context = *context, .sources = sources};
    return all;
}

struct template_keys *template_keys_free(struct template_keys *all)
{
    if (!all)
        return NULL;
    map_free_with_values(&all->accounts);
    map_free(&all->by_id);
    free(all);
    return NULL;
}

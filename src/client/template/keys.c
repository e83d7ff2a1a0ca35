// SPDX-License-Identifier: Apache-2.0
#include "client/template/keys.h"

#include <errno.h>

#include "base/hash.h"
#include "base/quoted.h"
#include "client/task/task_runner.h"

struct template_keys {
    struct template_place place;
    const struct template_source *const *sources;
    struct map by_id;    /* Indexed by scope and key. */
    struct map accounts; /* namespace -> account */
};

/* The keys of one namespace, and the memory that they hold. */
struct account {
    size_t keys, bytes;
};

struct template_key {
    struct template_watch watch;
    struct template_keys *all;
    char *id, *name;
    struct list users;
    struct buf answer;
    member_ids members;      /* They are parsed when a user needs them. */
    uint64_t version;        /* 0 until the first value arrives. */
    struct account *account; /* The account of the first user's namespace. */
    size_t source_bytes, charged_bytes;
    bool telling, begun, is_refused;
    char *trouble; /* NULL if there is no error. */
};

static struct template_key *key_of(const struct template_watch *w)
{
    return container_of(w, struct template_key, watch);
}

static void set_trouble(struct template_key *k, const char *text)
{
    /* A stale credential can become valid again with the same value. */
    if (streq(k->trouble, text) && !k->watch.valid_until)
        return;
    free(k->trouble);
    k->trouble = text && *text ? strdup(text) : NULL;
    list_for_each (it, &k->users) {
        struct key_user *u = list_item(it, struct key_user, node);
        if (u->trouble)
            u->trouble(u);
    }
}

/* ---- parsing keys ---- */

static int next_word(struct arena *a, const char **at, const char **ret)
{
    const char *why;
    struct str text;
    if (**at == '"' || **at == '`') {
        int r = quoted_text(a, at, *at + strlen(*at), &text, &why);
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
static struct key_user *next_untold(struct template_key *k)
{
    struct key_user *u =
        list_empty(&k->users) ? NULL : list_item(k->users.next, struct key_user, node);
    if (!u || u->seen == k->version)
        return NULL;
    list_rotate(&k->users);
    return u;
}

static void charge(struct template_key *k, size_t bytes)
{
    k->account->bytes += bytes - k->charged_bytes;
    k->charged_bytes = bytes;
}

static bool has_room(const struct template_key *k, size_t bytes)
{
    return k->account->bytes - k->charged_bytes + bytes <= (size_t)TEMPLATE_WATCHED_MIB << 20;
}

static void key_free(struct template_key *k)
{
    charge(k, 0);
    k->account->keys--;
    if (k->begun)
        k->watch.source->end(&k->watch);
    if (k->id)
        map_del(&k->all->by_id, str_of(k->id));
    buf_free(&k->answer);
    vec_free(&k->members);
    free(k->id);
    free(k->name);
    free(k->trouble);
    free(k);
}

static void tell_users(struct template_key *k)
{
    k->version++;
    k->members.n = 0;
    k->telling = true;
    for (struct key_user *u; (u = next_untold(k));) {
        u->seen = k->version;
        u->news(u);
    }
    k->telling = false;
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
    buf_free(&k->answer);
    charge(k, 0);
    tell_users(k);
}

bool template_watch_hold(struct template_watch *w, size_t bytes)
{
    struct template_key *k = key_of(w);
    if (!has_room(k, 2 * bytes)) { /* The JSON value is about as large again. */
        template_watch_refuse(w);
        return false;
    }
    k->source_bytes = bytes;
    charge(k, bytes + k->answer.n);
    return true;
}

void template_watch_answer(struct template_watch *w, struct str json)
{
    struct template_key *k = key_of(w);
    set_trouble(k, NULL);
    if (k->answer.p && str_eq(json, buf_str(&k->answer)))
        return;
    if (!has_room(k, k->source_bytes + json.n)) {
        template_watch_refuse(w);
        return;
    }
    struct buf news = {0};
    buf_add_str(&news, json);
    buf_addz(&news, "");
    if (news.failed) {
        buf_free(&news);
        set_trouble(k, "out of memory");
        return;
    }
    buf_free(&k->answer);
    k->answer = news;
    charge(k, k->source_bytes + news.n);
    tell_users(k);
}

void template_watch_trouble(struct template_watch *w, const char *text)
{
    set_trouble(key_of(w), text);
}

struct template_asker template_asker_of(struct task_runner *tr)
{
    return (struct template_asker){.alloc = tr->home->alloc,
                                   .task = tr->task,
                                   .region = tr->home->env->config.region,
                                   .tokens = &tr->tokens.all,
                                   .tr = tr};
}

const struct template_asker *template_watch_asker(const struct template_watch *w)
{
    const struct template_key *k = key_of(w);
    struct key_user *u = list_item(k->users.next, struct key_user, node);
    return u->who(u);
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
    k->watch = (struct template_watch){.source = source, .place = &all->place, .key = k->name};
    list_init(&k->users);
    return k;
}

static int begin(struct template_key *k, struct err *err)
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
    source->scope(u->who(u), key, &id);
    buf_printf(&id, "\n%s", key);
    struct account *account =
        map_get_or_create(&all->accounts, nonull(u->who(u)->alloc->ns), sizeof(*account));
    if (id.failed || !account)
        return -ENOMEM;
    struct template_key *k = map_get(&all->by_id, buf_str(&id));
    if (!k && account->keys >= TEMPLATE_WATCHED_KEYS)
        return err_set(
            err, -E2BIG,
            "the namespace's templates read too many keys on this node (the limit is %d)",
            TEMPLATE_WATCHED_KEYS);
    if (!k && !(k = key_new(all, source, id.p, key, account)))
        return -ENOMEM;
    u->of = k;
    u->seen = k->version;
    list_add_tail(&k->users, &u->node);
    int r = begin(k, err);
    if (r < 0)
        template_key_drop(u);
    if (r < 0 && u->secret) /* The source's text may quote the arguments. */
        return err_errno(err, r, "%.*s [redacted]", (int)strcspn(key, " "), key);
    return r;
}

void template_key_drop(struct key_user *u)
{
    struct template_key *k = take_ptr(u->of);
    if (!k)
        return;
    list_del(&u->node);
    if (list_empty(&k->users) && !k->telling)
        key_free(k);
}

const char *template_key_name(const struct key_user *u)
{
    return u->of->name;
}

struct str template_key_answer(const struct key_user *u)
{
    return str_n(u->of->answer.p, u->of->answer.n);
}

bool template_key_is_refused(const struct key_user *u)
{
    return u->of->is_refused;
}

struct template_watch *template_key_watch(const struct key_user *u)
{
    return &u->of->watch;
}

const member_ids *template_key_members(const struct key_user *u)
{
    if (!u->of->members.n && u->of->answer.p)
        (void)members_parse(template_key_answer(u), &u->of->members);
    return &u->of->members;
}

bool template_key_is_leased(const struct key_user *u)
{
    return u->of->watch.valid_until;
}

bool template_key_is_stale(const struct key_user *u)
{
    return (template_key_is_leased(u) && u->of->watch.valid_until <= now_wall()) ||
           (u->of->watch.ends_with_old_token && !u->of->trouble);
}

void template_key_doubt(const struct key_user *u)
{
    if (u->of->begun && u->of->watch.source->doubt)
        u->of->watch.source->doubt(&u->of->watch);
}

void template_key_tokens_changed(const struct key_user *u)
{
    if (u->of->begun && u->of->watch.source->tokens_changed)
        u->of->watch.source->tokens_changed(&u->of->watch);
}

const char *template_key_trouble(const struct key_user *u)
{
    return nonull(u->of->trouble);
}

void template_key_show(const struct key_user *u, struct buf *b)
{
    if (u->secret) { /* A source's error may quote the arguments, too. */
        buf_printf(b, "%.*s [redacted]", (int)strcspn(u->of->name, " "), u->of->name);
        if (strcasestr(nonull(u->of->trouble), "permission denied"))
            buf_addz(b, " (permission denied)");
        return;
    }
    buf_addz(b, u->of->name);
    if (u->of->trouble)
        buf_printf(b, " (%s)", u->of->trouble);
}

/* ---- creating and freeing ---- */

struct template_keys *template_keys_new(const struct template_place *place,
                                        const struct template_source *const *sources)
{
    struct template_keys *all = calloc(1, sizeof(*all));
    if (all)
        *all = (struct template_keys){.place = *place, .sources = sources};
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

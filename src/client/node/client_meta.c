// SPDX-License-Identifier: Apache-2.0
/* The node's metadata. Dynamic metadata, which is set at run time and stored in
 * <state_dir>/node-meta, overrides the configured metadata. A null value hides a configured key. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/node/client_identity.h"
#include "client/node/client_meta.h"
#include "client/node/client_methods.h"
#include "client/node/client_node.h"
#include "model/json.h"
#include "rpc/messages_node.h"

struct client_meta {
    struct arena *arena;
    struct val dynamic; /* The metadata set at run time: a string or null for each key. */
};

bool client_meta_new(struct client *c)
{
    return (c->meta = arena_new_of(c->arena, struct client_meta));
}

void client_meta_free(struct client *c)
{
    arena_free(c->meta->arena);
}

static void meta_path(const struct client *c, char ret[4200])
{
    snprintf(ret, 4200, "%s/node-meta", c->env.config.state_dir);
}

static int save_dynamic(const struct client *c, struct val dynamic, struct err *err)
{
    char path[4200];
    cleanup_buf struct buf b = {0};
    meta_path(c, path);
    val_to_json(dynamic, &b, 0);
    buf_addc(&b, '\0');
    return b.failed ? err_errno(err, -ENOMEM, "cannot write %s", path)
                    : client_write_text(c->env.config.state_dir, path, b.p, err);
}

static int load_dynamic(const struct client *c, struct arena *a, struct val *ret, struct err *err)
{
    char path[4200];
    cleanup_buf struct buf b = {0};
    struct stat st;
    meta_path(c, path);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "%s", path);
    char *text = fstat(fd, &st) == 0 ? buf_reserve(&b, (size_t)st.st_size + 1) : NULL;
    ssize_t n = text ? read(fd, text, (size_t)st.st_size) : -1;
    int r = n < 0 ? (errno ? -errno : -EIO) : val_from_json(a, str_n(text, (size_t)n), ret, err);
    return r < 0 ? err_wrap(err, r, "%s", path) : 0;
}

int client_meta_merge(struct arena *a, const struct smap *fixed, struct val dynamic,
                      struct smap *ret)
{
    int r = 0;
    *ret = (struct smap){0};
    for (size_t i = 0; r == 0 && i < fixed->n; i++)
        if (!val_get(dynamic, str_of(fixed->items[i].key)))
            r = smap_set(a, ret, fixed->items[i].key, fixed->items[i].value);
    for (size_t i = 0; r == 0 && dynamic.type == VAL_MAP && i < dynamic.map.n; i++) {
        const struct val_entry *e = &dynamic.map.entries[i];
        const char *key = arena_str(a, e->key),
                   *value = e->value.type == VAL_STR ? arena_str(a, e->value.s) : NULL;
        if (e->value.type == VAL_STR)
            r = key && value ? smap_set(a, ret, key, value) : -ENOMEM;
    }
    return r;
}

/* Takes ownership of the arena. */
static int set_dynamic(struct client *c, struct arena *a, struct val dynamic)
{
    int r = client_meta_merge(a, &c->env.config.settings->meta, dynamic, &c->facts.meta);
    arena_free(c->meta->arena);
    c->meta->arena = a;
    c->meta->dynamic = dynamic;
    return r;
}

int client_meta_load(struct client *c, struct err *err)
{
    struct val dynamic = val_map_of(NULL, 0);
    struct arena *a = arena_new(0);
    int r = a ? load_dynamic(c, a, &dynamic, err) : -ENOMEM;
    if (r == 0)
        return set_dynamic(c, a, dynamic);
    arena_free(a);
    return r;
}

/* ---- NodeMeta.Read, NodeMeta.Apply ---- */

/* The response gets copies, because the next change frees the originals. */
static void send_response(const struct client *c, struct rpc_call *call)
{
    struct node_meta_reply *reply = rpc_reply(call);
    if (!reply || val_copy(call->arena, c->meta->dynamic, &reply->dynamic) < 0 ||
        client_meta_merge(call->arena, &c->env.config.settings->meta, reply->dynamic,
                          &reply->meta) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    reply->fixed = c->env.config.settings->meta;
    rpc_finish(call);
}

void client_meta_read(void *impl, struct rpc_call *call)
{
    send_response(impl, call);
}

/* A key consists of identifiers separated by dots, as in a constraint. */
static bool is_valid_key(struct str key)
{
    bool begins = true;
    for (size_t i = 0; i < key.n; i++) {
        unsigned char x = (unsigned char)key.p[i];
        bool letter = isalpha(x) || x == '_' || x >= 0x80;
        if (x == '.' ? begins : !letter && (begins || (!isdigit(x) && x != '-')))
            return false;
        begins = x == '.';
    }
    return !begins;
}

static const char *find_meta_error(struct arena *a, struct val meta)
{
    if (meta.type != VAL_MAP || !meta.map.n)
        return "missing required Meta object";
    for (size_t i = 0; i < meta.map.n; i++) {
        const struct val_entry *e = &meta.map.entries[i];
        if (!is_valid_key(e->key))
            return arena_printf(
                a, "\"%.*s\" is invalid; metadata keys must be valid dotted hcl identifiers",
                STR_ARG(e->key));
        if (e->value.type != VAL_STR && e->value.type != VAL_NULL)
            return arena_printf(a, "the value of \"%.*s\" must be a text or null", STR_ARG(e->key));
    }
    return NULL;
}

/* A null value is kept only if it hides a configured key. */
static int apply_changes(const struct client *c, struct arena *a, struct val by, struct val *ret)
{
    struct val old = c->meta->dynamic;
    struct val_entry *all = arena_array(a, struct val_entry, old.map.n + by.map.n + 1);
    size_t n = 0;
    if (!all)
        return -ENOMEM;
    for (size_t i = 0; i < old.map.n; i++)
        if (!val_get(by, old.map.entries[i].key))
            all[n++] = old.map.entries[i];
    for (size_t i = 0; i < by.map.n; i++) {
        const char *key = arena_str(a, by.map.entries[i].key);
        if (!key)
            return -ENOMEM;
        if (by.map.entries[i].value.type == VAL_STR || smap_get(&c->env.config.settings->meta, key))
            all[n++] = by.map.entries[i];
    }
    return val_copy(a, val_map_of(all, n), ret);
}

void client_meta_apply(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_meta_args *args = call->args;
    const char *why = find_meta_error(call->arena, args->meta);
    struct err err = {0};
    struct val dynamic;
    if (why) {
        rpc_fail(call, 400, "%s", why);
        return;
    }
    struct arena *a = arena_new(0);
    int r = a ? apply_changes(c, a, args->meta, &dynamic) : -ENOMEM;
    if (r == 0)
        r = save_dynamic(c, dynamic, &err);
    if (r < 0) {
        arena_free(a);
        rpc_fail(call, 500, "%s", err.text[0] ? err.text : "out of memory");
        return;
    }
    /* Short of memory, some keys are missing until the next start. */
    (void)set_dynamic(c, a, dynamic);
    client_look(c);
    send_response(c, call);
}

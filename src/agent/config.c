// SPDX-License-Identifier: Apache-2.0
/* Files and flags into the configuration, by the table of settings. */
#include "agent/config.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "agent/config_parts.h"
#include "base/read.h"
#include "base/text_file.h"
#include "jobspec/decode.h"
#include "drivers/driver.h"

struct agent_config *agent_config_new(struct arena *a)
{
    struct agent_config *c = arena_alloc(a, agent_config_size());
    if (!c || !(c->places = arena_array(a, struct config_place, n_settings)))
        return NULL;
    for (size_t i = 0; i < n_settings; i++)
        if (setting_has_value(&settings[i]))
            field_set_default(&settings[i].f, c);
    return c;
}

static const struct setting *find_setting(const char *path)
{
    for (size_t i = 0; i < n_settings; i++)
        if (streq(settings[i].f.hcl, path))
            return &settings[i];
    return NULL;
}

/* The part of a setting's path below `path` ("" is the top), or NULL. */
static const char *below(const struct setting *s, const char *path)
{
    size_t n = strlen(path);
    if (n == 0)
        return s->f.hcl;
    return has_prefix(s->f.hcl, path) && s->f.hcl[n] == '.' ? s->f.hcl + n + 1 : NULL;
}

static bool is_group(const char *path)
{
    for (size_t i = 0; i < n_settings; i++)
        if (below(&settings[i], path))
            return true;
    return false;
}

/* "telemetry.circonus_*" */
static const struct setting *find_pattern(const char *path)
{
    for (size_t i = 0; i < n_settings; i++)
        if (has_suffix(settings[i].f.hcl, "*") &&
            strncmp(path, settings[i].f.hcl, strlen(settings[i].f.hcl) - 1) == 0)
            return &settings[i];
    return NULL;
}

/* `acl` stands for `acl.token_ttl`. */
static const struct setting *find_above(struct arena *a, const char *path)
{
    const struct setting *like = find_pattern(path);
    if (like)
        return like;
    char *up = arena_strdup(a, path);
    for (char *dot; up && (dot = strrchr(up, '.'));) {
        *dot = '\0';
        const struct setting *s = find_setting(up);
        if (s)
            return s;
    }
    return NULL;
}

struct reading {
    struct decode d;
    struct agent_config *c;
};

/* The nearest name of a setting in the group, or NULL. */
static const char *nearest(struct reading *r, const char *group, struct str name)
{
    const char **names = arena_array(r->d.arena, const char *, n_settings);
    size_t n = 0;
    for (size_t i = 0; names && i < n_settings; i++) {
        const char *rest = below(&settings[i], group);
        if (rest)
            names[n++] = arena_strndup(r->d.arena, rest, strcspn(rest, "."));
    }
    return names ? nearest_name(name, names, n) : NULL;
}

static int unknown(struct reading *r, const char *group, struct str name, struct hcl_range range)
{
    const char *near = nearest(r, group, name);
    return hcl_error(r->d.err, range, "unknown setting \"%.*s\"%s%s%s%s%s", STR_ARG(name),
                     *group ? " in " : "", group, near ? "; did you mean \"" : "", nonull(near),
                     near ? "\"?" : "");
}

int config_refuse(const struct agent_config *c, const void *member, struct err *err,
                  const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    for (size_t i = 0; i < n_settings; i++) {
        const struct setting *s = &settings[i];
        if (!setting_has_value(s) || field_ptr(&s->f, c) != member)
            continue;
        if (c->places[i].flag)
            return err_set(err, -EINVAL, "-%s: %s", c->places[i].flag, text);
        return hcl_error(err, c->places[i].range, "%s %s", s->f.hcl, text);
    }
    assert(!"no setting has that member");
    return -EINVAL;
}

int config_check_range(const struct agent_config *c, const struct setting *s, struct err *err)
{
    if (s->f.type != FT_INT && s->f.type != FT_DUR)
        return 0;
    int64_t v = *(const int64_t *)field_ptr(&s->f, c);
    if (v >= s->min && (!s->max || v <= s->max))
        return 0;
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "must be ");
    if (s->f.type == FT_INT) {
        buf_printf(&b, s->max ? "within %lld and %lld" : "at least %lld", (long long)s->min,
                   (long long)s->max);
    } else {
        buf_addz(&b, s->max ? "within " : "at least ");
        duration_format(&b, s->min);
        if (s->max) {
            buf_addz(&b, " and ");
            duration_format(&b, s->max);
        }
    }
    return config_refuse(c, field_ptr(&s->f, c), err, "%s", nonull(b.p));
}

/* What has no member here: a word about it, or an error where silence would be dangerous. */
static int take_note(struct reading *r, const struct setting *s, const char *path,
                     struct hcl_range range, const struct hcl_attr *at)
{
    struct val v = val_null();
    unsigned line = 0, col = 0;
    if (at && s->use == USE_REFUSED && hcl_eval(r->d.ctx, at, &v, r->d.err) < 0)
        return -EINVAL;
    bool off = v.type == VAL_NULL || (v.type == VAL_BOOL && !v.b) ||
               (v.type == VAL_STR && (v.s.n == 0 || str_eqz(v.s, "false")));
    if (s->use == USE_REFUSED && !off)
        return hcl_error(r->d.err, range, "%s: %s", path, s->text);
    if (s->use == USE_IGNORED || s->use == USE_REFUSED)
        return 0;
    if (at && s->fixed && hcl_eval(r->d.ctx, at, &v, NULL) == 0 && setting_matches_fixed(s, v))
        return 0;
    hcl_range_pos(range, &line, &col);
    const char *text = arena_printf(r->d.arena,
                                    s->use == USE_NEVER   ? "%s:%u:%u: not supported: %s (%s)"
                                    : s->use == USE_FIXED ? "%s:%u:%u: %s has no effect: %s"
                                                          : "%s:%u:%u: %s has no effect yet: %s",
                                    hcl_range_file(range), line, col, path, s->text);
    return text ? strs_add(r->d.arena, &r->c->warnings, text) : -ENOMEM;
}

static void set_place(struct agent_config *c, const struct setting *s, struct hcl_range range,
                      const char *flag)
{
    c->places[s - settings] = (struct config_place){range, flag};
}

/* Files for many machines configure drivers that one of them lacks. */
static int note_plugin(struct reading *r, struct str name, struct hcl_range range)
{
    const char *near = nearest(r, "plugin", name);
    unsigned line = 0, col = 0;
    hcl_range_pos(range, &line, &col);
    const char *text = arena_printf(
        r->d.arena,
        "%s:%u:%u: there is no driver \"%.*s\" here: its plugin block has no effect%s%s%s",
        hcl_range_file(range), line, col, STR_ARG(name), near ? "; did you mean \"" : "",
        nonull(near), near ? "\"?" : "");
    return text ? strs_add(r->d.arena, &r->c->warnings, text) : -ENOMEM;
}

/* Nomad names the block of an external plugin after its file, so several names are in use. */
static const char *resolve_plugin_alias(struct arena *a, const char *path)
{
    static const char external[] = "plugin.nomad-driver-";
    if (has_prefix(path, external))
        return nonull(arena_printf(a, "plugin.%s", path + strlen(external)));
    return streq(path, "plugin.nvidia-gpu")                ? "plugin.nomad-device-nvidia"
           : streq(path, "plugin.nomad-usb-device-plugin") ? "plugin.usb"
                                                           : path;
}

static void notify_driver(struct reading *r, const char *path)
{
    size_t n;
    const struct driver *const *all = driver_all(&n);
    const char *name = has_prefix(path, "plugin.") ? path + strlen("plugin.") : "";
    for (size_t i = 0; i < n; i++)
        if (all[i]->settings && all[i]->settings->on_read &&
            str_eqz(str_n(name, strcspn(name, ".")), all[i]->name))
            all[i]->settings->on_read((char *)r->c + agent_config_driver_offset(i), path);
}

/* Each block without a label adds an item to a list. */
static int read_list_item(struct reading *r, const struct setting *s, const struct hcl_block *b)
{
    void *item = model_new(s->f.sub, r->d.arena);
    if (b->n_labels > 0)
        return hcl_error(r->d.err, b->labels[0].range, "%.*s takes no label", STR_ARG(b->type));
    if (!item || objs_add(r->d.arena, field_ptr(&s->f, r->c), item) < 0)
        return -ENOMEM;
    set_place(r->c, s, b->def_range, NULL);
    return decode_body(&r->d, s->f.sub, b->body, item);
}

static int read_body(struct reading *r, const char *group, const struct hcl_body *body);

/* One of them, over what an earlier file said of it. */
static int take_named(struct reading *r, const struct setting *s, struct str name,
                      const struct hcl_body *body)
{
    struct omap *map = field_ptr(&s->f, r->c);
    const char *key = arena_str(r->d.arena, name);
    void *obj = key ? omap_get(map, key) : NULL;
    if (!obj && (!key || !(obj = model_new(s->f.sub, r->d.arena)) ||
                 omap_set(r->d.arena, map, key, obj) < 0))
        return -ENOMEM;
    return decode_body(&r->d, s->f.sub, body, obj);
}

/* `host_network "public" { … }`, or a block or JSON object that holds them by name. */
static int read_named(struct reading *r, const struct setting *s, const struct hcl_block *b)
{
    int q = 0;
    set_place(r->c, s, b->def_range, NULL);
    if (b->n_labels == 1)
        return take_named(r, s, b->labels[0].text, b->body);
    if (b->n_labels > 1 || b->body->n_attrs + b->body->n_blocks == 0)
        return hcl_error(r->d.err, b->type_range, "%.*s takes one label, its name",
                         STR_ARG(b->type));
    for (size_t i = 0; q == 0 && i < b->body->n_attrs; i++) {
        struct hcl_block *blocks;
        size_t n = 0;
        q = hcl_attr_blocks(r->d.arena, &b->body->attrs[i], &blocks, &n, r->d.err);
        if (q == 0 && n == 0)
            q = hcl_error(r->d.err, b->body->attrs[i].range, "%.*s takes one label, its name",
                          STR_ARG(b->type));
        for (size_t k = 0; q == 0 && k < n; k++)
            q = take_named(r, s, blocks[k].type, blocks[k].body);
    }
    for (size_t i = 0; q == 0 && i < b->body->n_blocks; i++)
        q = take_named(r, s, b->body->blocks[i].type, b->body->blocks[i].body);
    return q;
}

/* One with a name of its own describes a further cluster. */
static int read_vault(struct reading *r, const struct hcl_body *body)
{
    const struct hcl_attr *at = hcl_body_attr(body, "name");
    struct agent_config *c = r->c, *aside;
    struct val name = val_null();
    int q = at ? hcl_eval(r->d.ctx, at, &name, r->d.err) : 0;
    if (q < 0 || name.type != VAL_STR || name.s.n == 0 || str_eqz(name.s, VAULT_CLUSTER))
        return q < 0 ? q : read_body(r, "vault", body);
    if (name.s.n != strspn(name.s.p, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                     "0123456789_-"))
        return hcl_error(r->d.err, at->range,
                         "the name of a vault has letters, digits, '-' and '_' alone");
    struct vault_settings *v = omap_get(&c->other_vaults, name.s.p);
    if (!(aside = agent_config_new(r->d.arena)))
        return -ENOMEM;
    if (v)
        aside->vault = *v;
    else if (!(v = arena_new_of(r->d.arena, struct vault_settings)) ||
             omap_set(r->d.arena, &c->other_vaults, name.s.p, v) < 0)
        return -ENOMEM;
    aside->warnings = c->warnings;
    r->c = aside;
    q = read_body(r, "vault", body);
    r->c = c;
    c->warnings = aside->warnings;
    *v = aside->vault;
    return q;
}

static void reset_group(struct agent_config *c, const char *group)
{
    for (size_t i = 0; i < n_settings; i++)
        if (below(&settings[i], group) && setting_has_value(&settings[i])) {
            memset(field_ptr(&settings[i].f, c), 0, settings[i].f.size);
            field_set_default(&settings[i].f, c);
            c->places[i] = (struct config_place){0};
        }
}

/* The agent uses one Consul cluster: the default one, or else the first that is configured. */
static int read_consul(struct reading *r, const struct hcl_body *body)
{
    const struct hcl_attr *at = hcl_body_attr(body, "name");
    struct val v = val_null();
    if (at && hcl_eval(r->d.ctx, at, &v, r->d.err) < 0)
        return -EINVAL;
    const char *name = v.type == VAL_STR && v.s.n ? v.s.p : CONSUL_CLUSTER;
    const char *current = isempty(r->c->consul.name) ? CONSUL_CLUSTER : r->c->consul.name;
    if (streq(name, current) || !agent_config_names(r->c, "consul."))
        return read_body(r, "consul", body);
    const bool replaces = streq(name, CONSUL_CLUSTER);
    const char *text = arena_printf(
        r->d.arena,
        "the consul block with the name \"%s\" has no effect: only one Consul cluster is supported",
        replaces ? current : name);
    if (!text || strs_add(r->d.arena, &r->c->warnings, text) < 0)
        return -ENOMEM;
    if (!replaces)
        return 0;
    reset_group(r->c, "consul");
    return read_body(r, "consul", body);
}

static int read_block(struct reading *r, const char *path, const struct hcl_block *b)
{
    const struct setting *s = find_setting(path);
    if (s && s->f.type == FT_OMAP)
        return read_named(r, s, b);
    if (s && s->f.type == FT_OBJS)
        return read_list_item(r, s, b);
    /* `client "meta" { }` is `client { meta { } }`. */
    for (size_t i = 0; i < b->n_labels && !(s && !setting_has_value(s)); i++) {
        const char *group = path;
        path = resolve_plugin_alias(r->d.arena,
                                    arena_printf(r->d.arena, "%s.%s", path, b->labels[i].text.p));
        if (!find_setting(path) && !is_group(path))
            return streq(group, "plugin")
                       ? note_plugin(r, b->labels[i].text, b->labels[i].range)
                       : unknown(r, group, b->labels[i].text, b->labels[i].range);
        s = find_setting(path);
    }
    notify_driver(r, path);
    r->c->has_usb_block |= has_prefix(path, "plugin.usb");
    if (streq(path, "consul"))
        return read_consul(r, b->body);
    if (streq(path, "vault"))
        return read_vault(r, b->body);
    if (is_group(path))
        return read_body(r, path, b->body);
    if (!setting_has_value(s))
        return take_note(r, s, path, b->def_range, NULL);
    if (s->f.type != FT_SMAP)
        return hcl_error(r->d.err, b->type_range, "%.*s is a value: write \"%.*s = …\"",
                         STR_ARG(b->type), STR_ARG(b->type));
    set_place(r->c, s, b->def_range, NULL);
    return decode_smap_block(&r->d, &s->f, b, r->c);
}

/* JSON and HCL1 write blocks as objects. */
static int read_objects(struct reading *r, const char *path, const struct hcl_attr *at,
                        bool *ret_done)
{
    struct hcl_block *blocks;
    size_t n;
    int q = hcl_attr_blocks(r->d.arena, at, &blocks, &n, r->d.err);
    for (size_t i = 0; q == 0 && i < n; i++)
        q = read_block(r, path, &blocks[i]);
    *ret_done = q == 0 && n > 0;
    return q;
}

static int read_attr(struct reading *r, const char *path, const struct hcl_attr *at)
{
    const struct setting *s = find_setting(path);
    bool done = false;
    notify_driver(r, path);
    int q = is_group(path) || s->f.type == FT_SMAP || s->f.type == FT_OMAP || s->f.type == FT_OBJS
                ? read_objects(r, path, at, &done)
                : 0;
    if (q < 0 || done)
        return q;
    if (is_group(path) || s->f.type == FT_OBJS)
        return hcl_error(r->d.err, at->name_range, "%.*s is a block: write \"%.*s { … }\"",
                         STR_ARG(at->name), STR_ARG(at->name));
    if (!setting_has_value(s))
        return take_note(r, s, path, at->range, at);
    set_place(r->c, s, at->range, NULL);
    q = decode_attr(&r->d, &s->f, at, r->c);
    return q < 0 ? q : config_check_range(r->c, s, r->d.err);
}

/* A mistyped filter would offer every USB device. The error is deferred, because a later file may
 * enable or disable USB. Nomad allows `args` in every plugin block. */
static int defer_usb_error(struct reading *r, const char *group, struct str name,
                           struct hcl_range range)
{
    if (r->c->usb_error || !has_prefix(group, "plugin.usb") || str_eqz(name, "args"))
        return 0;
    struct err why;
    struct reading aside = {.d = {.arena = r->d.arena, .err = &why}};
    (void)unknown(&aside, group, name, range);
    r->c->usb_error = arena_strdup(r->d.arena, why.text);
    return r->c->usb_error ? 0 : -ENOMEM;
}

/* 1: nothing more to do with this name. */
static int resolve(struct reading *r, const char *group, struct str name, struct hcl_range range,
                   const char **ret_path)
{
    char *path = arena_printf(r->d.arena, "%s%s%.*s", group, *group ? "." : "", STR_ARG(name));
    if (!path)
        return -ENOMEM;
    for (char *p = path; *p; p++) /* "Server" is "server" in HCL1 */
        *p = (char)tolower((unsigned char)*p);
    *ret_path = resolve_plugin_alias(r->d.arena, path);
    if (find_setting(*ret_path) || is_group(*ret_path))
        return 0;
    const struct setting *above = find_above(r->d.arena, path);
    bool driver = streq(group, "plugin");
    if (!driver && (!above || setting_has_value(above)))
        return unknown(r, group, name, range);
    struct setting misplaced;
    if (!driver &&
        find_setting(nonull(arena_printf(r->d.arena, "%s.config.%.*s", group, STR_ARG(name))))) {
        misplaced = *above;
        misplaced.text = "it belongs in the plugin's config block";
        above = &misplaced;
    }
    int q = driver ? note_plugin(r, name, range) : take_note(r, above, path, range, NULL);
    if (q >= 0)
        q = defer_usb_error(r, group, name, range);
    return q < 0 ? q : 1;
}

static int read_body(struct reading *r, const char *group, const struct hcl_body *body)
{
    const char *path;
    int q = 0;
    for (size_t i = 0; q >= 0 && i < body->n_attrs; i++) {
        const struct hcl_attr *at = &body->attrs[i];
        q = resolve(r, group, at->name, at->name_range, &path);
        if (q == 0)
            q = read_attr(r, path, at);
    }
    for (size_t i = 0; q >= 0 && i < body->n_blocks; i++) {
        const struct hcl_block *b = &body->blocks[i];
        q = resolve(r, group, b->type, b->type_range, &path);
        if (q == 0)
            q = read_block(r, path, b);
    }
    return MIN(q, 0);
}

/* --- files --- */

static int read_text(struct arena *a, const char *path, struct str *ret, struct err *err)
{
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    cleanup_buf struct buf b = {0};
    int r = fd < 0 ? -errno : read_all(fd, HCL_SOURCE_MAX, &b);
    if (r == -EFBIG)
        return err_set(err, r, "%s: larger than %u MiB", path, HCL_SOURCE_MAX >> 20);
    if (r < 0)
        return err_errno(err, r, "%s", path);
    *ret = str_n(arena_strndup(a, nonull(b.p), b.n), b.n);
    return ret->p ? text_file_check(path, ret, err) : -ENOMEM;
}

static int read_file(struct arena *a, struct agent_config *c, const char *path, struct err *err)
{
    struct reading r = {.d = {.arena = a, .err = err, .hcl1 = true}, .c = c};
    struct hcl_options opts = {0};
    struct hcl_body *root;
    struct str text;
    int q = read_text(a, path, &text, err);
    if (q < 0)
        return q;
    q = has_suffix(path, ".json") || text_is_json(text) ? hcl_parse_json(a, path, text, &root, err)
                                                        : hcl_parse_hcl1(a, path, text, &root, err);
    if (q < 0 || (q = hcl_load_variables(a, NULL, &opts, &r.d.ctx, err)) < 0 ||
        (q = read_body(&r, "", root)) < 0)
        return q;
    return strs_add(a, &c->loaded, arena_strdup(a, path));
}

static int by_name(const struct dirent **x, const struct dirent **y)
{
    return strcmp((*x)->d_name, (*y)->d_name);
}

static int is_config(const struct dirent *e)
{
    return e->d_name[0] != '.' && (has_suffix(e->d_name, ".hcl") || has_suffix(e->d_name, ".json"));
}

int agent_config_read(struct arena *a, struct agent_config *c, const char *path, struct err *err)
{
    struct stat st;
    struct dirent **names;
    int r = 0;
    if (stat(path, &st) < 0)
        return err_errno(err, -errno, "%s", path);
    if (!S_ISDIR(st.st_mode))
        return read_file(a, c, path, err);
    int n = scandir(path, &names, is_config, by_name);
    if (n < 0)
        return err_errno(err, -errno, "%s", path);
    for (int i = 0; i < n; i++) {
        if (r == 0)
            r = read_file(a, c, arena_printf(a, "%s/%s", path, names[i]->d_name), err);
        free(names[i]);
    }
    free(names);
    return r;
}

// SPDX-License-Identifier: Apache-2.0
/* Resolves the arguments of the `volume` commands to a host volume or a CSI volume. */
#include <strings.h>

#include "cli/csi.h"

int volume_parse_type(struct cli *c, const char *text, enum volume_type *ret)
{
    if (isempty(text))
        *ret = VOLUME_TYPE_ANY;
    else if (strcasecmp(text, "host") == 0)
        *ret = VOLUME_TYPE_HOST;
    else if (strcasecmp(text, "csi") == 0)
        *ret = VOLUME_TYPE_CSI;
    else
        return fail(c, "Error unknown volume type: %s", text);
    return 0;
}

int volume_type_from_flags(struct cli *c, enum volume_type *ret)
{
    const char *type = flag_text(c, "type");
    if (isempty(type) && (flag_text(c, "secret") || flag_text(c, "parameter")))
        type = "csi";
    return volume_parse_type(c, type, ret);
}

/* This is the result of a search among the volumes of one type. */
struct matches {
    int status; /* It is that of api_get_list(). */
    enum { MATCH_NONE, MATCH_PREFIX, MATCH_EXACT } quality;
    struct objs best;
};

static struct matches search_volumes(struct cli *c, enum volume_type type, const char *prefix)
{
    const bool is_csi = type == VOLUME_TYPE_CSI;
    const char *path = arena_printf(c->arena, "/v1/volumes?type=%s&prefix=%s",
                                    is_csi ? "csi" : "host", url_escape(c, prefix));
    struct objs all, exact = {0};
    const int r =
        api_get_list(c, is_csi ? &csi_volume_stub_schema : &volume_stub_schema, path, &all);
    if (r || !all.n)
        return (struct matches){.status = r};
    for (size_t i = 0; i < all.n; i++) {
        const struct csi_volume_view *csi = all.items[i];
        const struct volume *host = all.items[i];
        if (is_csi ? streq(csi->v.id, prefix)
                   : streq(host->name, prefix) || streq(UUID_Z(&host->id), prefix))
            objs_add(c->arena, &exact, all.items[i]);
    }
    return (struct matches){0, exact.n ? MATCH_EXACT : MATCH_PREFIX, exact.n ? exact : all};
}

static bool is_failure(int status)
{
    return status && !status_is_absent_or_denied(status);
}

static int fail_ambiguous_type(struct cli *c, const char *text, const char *csi_object)
{
    return fail(
        c,
        "\"%s\" matches both a host volume and a CSI %s; choose one with -type host or -type csi",
        text, csi_object);
}

static int select_only_match(struct cli *c, const struct objs *l, bool is_csi,
                             struct any_volume *ret)
{
    if (l->n != 1)
        return fail(c, "Prefix matched multiple volumes\n\n%s",
                    is_csi ? csi_volume_table(c, l, false) : volume_table(c, l));
    struct csi_volume_view *csi = l->items[0];
    struct volume *host = l->items[0];
    c->ns = is_csi ? csi->v.ns : host->ns;
    *ret = (struct any_volume){.csi = is_csi ? &csi->v : NULL, .host = is_csi ? NULL : host};
    return 0;
}

int volume_find_any(struct cli *c, enum volume_type type, const char *prefix, bool is_write,
                    struct any_volume *ret)
{
    struct matches host = {.status = 404}, csi = host;
    if (is_write && isempty(prefix)) /* A script's unset variable would match every volume. */
        return fail(c, "The volume's ID is empty");
    if (type != VOLUME_TYPE_CSI)
        host = search_volumes(c, VOLUME_TYPE_HOST, prefix);
    if (type != VOLUME_TYPE_HOST && !is_failure(host.status))
        csi = search_volumes(c, VOLUME_TYPE_CSI, prefix);
    if (type == VOLUME_TYPE_CSI && csi.status == 403 && !streq(c->ns, "*")) {
        /* The token cannot list volumes, but the command's own request may be allowed. */
        *ret = (struct any_volume){.csi = arena_new_of(c->arena, struct csi_volume)};
        ret->csi->id = prefix;
        return 0;
    }
    if ((host.status && csi.status) || (is_failure(csi.status) && (is_write || !host.quality)))
        return fail_api(c, "querying volumes");
    if (!host.quality && !csi.quality)
        return fail(c, "No volumes with prefix or ID \"%s\" found%s", prefix,
                    host.status == 403  ? "; listing host volumes: Permission denied"
                    : csi.status == 403 ? "; listing CSI volumes: Permission denied"
                                        : "");
    if (host.quality == csi.quality && is_write)
        return fail_ambiguous_type(c, prefix, "volume");
    if (host.quality == csi.quality)
        fail(c, "Warning: \"%s\" also matches a CSI volume; select that with -type csi", prefix);
    const bool is_csi = csi.quality > host.quality;
    return select_only_match(c, is_csi ? &csi.best : &host.best, is_csi, ret);
}

int volume_find_argument(struct cli *c, bool is_write, struct any_volume *ret)
{
    enum volume_type type = VOLUME_TYPE_ANY;
    return volume_type_from_flags(c, &type) ?: volume_find_any(c, type, c->args[0], is_write, ret);
}

int volume_find(struct cli *c, const char *prefix, struct volume **ret)
{
    struct any_volume v = {0};
    const int r = volume_find_any(c, VOLUME_TYPE_HOST, prefix, false, &v);
    if (r == 0)
        *ret = v.host;
    return r;
}

int volume_type_of_snapshot_owner(struct cli *c, const char *name, enum volume_type *ret)
{
    const int r = api_get(c, NULL, csi_plugin_path(c, name), NULL);
    if (is_failure(r))
        return fail_api(c, "querying plugin");
    struct matches host = {0};
    if (r == 0)
        host = search_volumes(c, VOLUME_TYPE_HOST, name);
    if (is_failure(host.status))
        return fail_api(c, "querying volumes");
    if (host.quality == MATCH_EXACT)
        return fail_ambiguous_type(c, name, "plugin");
    *ret = r ? VOLUME_TYPE_HOST : VOLUME_TYPE_CSI;
    return 0;
}

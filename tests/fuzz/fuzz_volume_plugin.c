// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parsers for the output of host volume plugins and of LVM. */
#include "client/volume/lvm_list.h"
#include "client/volume/plugin.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Also uses the input as a snapshot name, which must reach LVM as one word that is neither an
 * option nor a path. */
static void read_lvm(struct arena *a, struct str out)
{
    static const struct uuid id;
    struct lvm_list l;
    if (lvm_list_read(a, out, &l, NULL) == 0)
        for (size_t i = 0; i < l.n; i++)
            assert(l.items[i].size >= 0 && l.items[i].extent > 0 && strchr(l.items[i].path, '/'));
    const char *text = arena_strndup(a, out.p, out.n), *name = lvm_snapshot_name(a, &id, text);
    assert(!name || (has_prefix(name, "nomad-") && !strpbrk(name, "/_ \n|")));
    assert(!name || !*text || streq(lvm_snapshot_of(a, &id, name), text));
    (void)lvm_snapshot_of(a, &id, text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct str out = str_n((const char *)data, size);
    struct backend_result made = {0};
    const char *version;
    struct err err;
    if (plugin_parse_created(a, out, &made, &err) == 0)
        assert(made.path[0] == '/' && made.capacity >= 0);
    if (plugin_parse_version(a, out, &version, &err) == 0)
        assert(*version);
    (void)plugin_parse_error(a, out);
    read_lvm(a, out);
    return 0;
}

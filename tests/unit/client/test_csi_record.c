// SPDX-License-Identifier: Apache-2.0
/* Tests that the mounts of an earlier agent are found. The argument is a record that one wrote. */
#include <sys/stat.h>

#include "client/csi/mount_record.h"
#include "client/env/alloc_file.h"
#include "tests/unit/cmocka_all.h"

static void a_stored_record_names_the_same_volume_and_paths(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf bytes = {0};
    struct csi_mount_record *r = NULL;
    assert_int_equal(plain_file_read(*state, 4096, &bytes, NULL), 0);
    assert_int_equal(
        record_deserialize(&csi_mount_record_kind, a, buf_str(&bytes), (void **)&r, NULL), 0);
    const struct csi_claim *c = r->claim;
    assert_string_equal(UUID_Z(&c->id), "2aceb066-b020-b8bc-f9df-e38a376ffc06");
    assert_string_equal(c->external_id, "vol-db");
    assert_string_equal(r->boot_id, "8396d0fe-13a6-4a33-a68b-0eba13c08588\n");
    assert_true(r->stages && r->follows_links && r->is_published && r->is_mount_point);
    assert_int_equal(r->mode, S_IFDIR | 0777);
    assert_string_equal(csi_host_path(a, "/client", c, csi_staging_path(a, c), true),
                        "/client/csi/node/test/staging/default/db/mount");
    assert_string_equal(
        csi_target_path(a, c),
        "per-alloc/32113ed4-7095-330b-9914-f1f3cea0fb7d/db/rw-file-system-single-node-writer");
}

int main(int argc unused_arg, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(a_stored_record_names_the_same_volume_and_paths, argv[1]),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

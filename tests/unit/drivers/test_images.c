// SPDX-License-Identifier: Apache-2.0
/* Tests the rules for a tenant's image: its names, its metadata and its archive. For readability,
 * the JSON texts in this file have single quotes. */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <sys/mman.h>

#include "base/read.h"
#include "drivers/docker/archive_filter.h"
#include "drivers/docker/image_policy.h"
#include "drivers/docker/image_ref.h"
#include "drivers/podman/digests.h"
#include "model/json.h"
#include "tests/unit/cmocka_all.h"

static const char *replace_quotes(struct arena *a, const char *text)
{
    char *copy = arena_strdup(a, text);
    for (char *p = copy; (p = strchr(p, '\''));)
        *p = '"';
    return copy;
}

static struct val parse_json(struct arena *a, const char *text)
{
    struct val v;
    assert_int_equal(val_from_json(a, str_of(replace_quotes(a, text)), &v, NULL), 0);
    return v;
}

static void all_spellings_of_a_name_have_one_private_name_in_each_namespace(void **state)
{
    static const char *const spellings[] = {"library/redis:7", "docker.io/redis:7",
                                            "index.docker.io/library/redis:7"};
    cleanup_arena struct arena *a = arena_new(0);
    const char *own = image_ref_private(a, "team", "redis:7");
    for (size_t i = 0; i < ARRAY_LEN(spellings); i++)
        assert_string_equal(image_ref_private(a, "team", spellings[i]), own);
    assert_string_not_equal(image_ref_private(a, "Team", "redis:7"), own);
    assert_string_not_equal(image_ref_private(a, "team", "localhost/redis:7"), own);
    assert_true(has_suffix(image_ref_private(a, "-team", "redis:7"), ":_team"));
}

static void names_that_an_engine_could_take_for_others_are_refused(void **state)
{
    static const struct ikv rows[] = {{"docker.io/team/app:1", 0},
                                      {"team/a.b/c:1", 0},
                                      {"example.com/a.b/c:1", 0},
                                      {"docker.io/a.b:1", 0},
                                      {"docker.io/localhost/app:1", -EPERM},
                                      {"index.docker.io/10.0.0.2/app:1", -EPERM},
                                      {"docker.io/docker.io/library/app:1", -EPERM},
                                      {"nomad.invalid/image-0@sha256:0d", -EPERM},
                                      {"sha256:0d", -EPERM}};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct image_ref image;
        assert_int_equal(image_ref_parse(a, rows[i].key, &image, NULL), 0);
        if (image_ref_check_unambiguous(&image, NULL) != rows[i].value)
            fail_msg("%s", rows[i].key);
    }
}

/* Returns the error's text, or the blanked annotations. */
static const char *judge(struct arena *a, struct image_facts facts, const char *config,
                         const char *annotations)
{
    struct strs blanked = {0};
    struct err err = {0};
    facts.config = parse_json(a, config);
    facts.annotations = parse_json(a, annotations);
    return image_policy_check(&facts, a, &blanked, &err) < 0 ? arena_strdup(a, err.text)
                                                             : nonull(strs_join(a, &blanked));
}

static void metadata_that_reaches_the_host_is_refused_or_blanked(void **state)
{
    static const struct {
        const char *config, *annotations, *result;
    } rows[] = {
        {"{'Env':['A=']}", "{'org.opencontainers.image.url':'x'}", ""},
        {"{}", "{'io.containers.trace-syscall':'of:/etc/x'}", "io.containers.trace-syscall"},
        {"{}", "{'org.systemd.property.KillMode':'x'}",
         "its annotation 'org.systemd.property.KillMode' configures the host"},
        {"{}", "{'run.oci.hooks.stdout':'/x'}",
         "its annotation 'run.oci.hooks.stdout' configures the host"},
        {"{'Env':['A=1','https_proxy']}", "{}", "its variable 'https_proxy' has no value"},
    };
    const struct image_facts podman = {.is_podman = true};
    cleanup_arena struct arena *a = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_string_equal(judge(a, podman, rows[i].config, rows[i].annotations),
                            replace_quotes(a, rows[i].result));
    const char *volumes = "'/':{}";
    for (int i = 0; i < 64; i++)
        volumes = arena_printf(a, "%s,'/%d':{}", volumes, i);
    assert_string_equal(judge(a, podman, arena_printf(a, "{'Volumes':{%s}}", volumes), "{}"),
                        "it has more than 64 volumes");
    assert_true(image_policy_podman_copies_annotations("4.5.0"));
    assert_false(image_policy_podman_copies_annotations("4.10.0"));
}

static void no_label_or_variable_becomes_the_syslog_identifier(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct image_facts f = {
        .protects_journal = true,
        .request = parse_json(
            a, "{'HostConfig':{'LogConfig':{'Type':'journald','Config':{'labels-regex':'.'}}}}")};
    assert_string_equal(judge(a, f, "{'Labels':{'syslog.identifiers':'sshd'}}", "{}"), "");
    assert_true(*judge(a, f, "{'Labels':{'syslog.identifier':'sshd'}}", "{}"));
    assert_true(*judge(a, f, "{'Env':['_SYSLOG_IDENTIFIER=sshd']}", "{}"));
}

/* A value that begins with "->" is the target of a symbolic link. */
static int filter_archive(struct arena *a, const struct skv *files, size_t n, struct buf *ret)
{
    cleanup_fd int in = memfd_create("in", MFD_CLOEXEC), out = memfd_create("out", MFD_CLOEXEC);
    struct archive *tar = archive_write_new();
    archive_write_set_format_pax(tar);
    archive_write_open_fd(tar, in);
    for (size_t i = 0; i < n; i++) {
        struct archive_entry *entry = archive_entry_new();
        const bool is_link = has_prefix(files[i].value, "->");
        const struct str data = str_of(is_link ? "" : replace_quotes(a, files[i].value));
        archive_entry_set_pathname(entry, files[i].key);
        archive_entry_set_filetype(entry, is_link ? AE_IFLNK : AE_IFREG);
        archive_entry_set_symlink(entry, is_link ? files[i].value + 2 : NULL);
        archive_entry_set_size(entry, (int64_t)data.n);
        assert_int_equal(archive_write_header(tar, entry), ARCHIVE_OK);
        assert_int_equal(archive_write_data(tar, data.p, data.n), data.n);
        archive_entry_free(entry);
    }
    archive_write_free(tar);
    assert_int_equal(lseek(in, 0, SEEK_SET), 0);
    const int r = archive_filter_run(in, out, "team", 8192, &(struct err){0});
    assert_int_equal(lseek(out, 0, SEEK_SET), 0);
    const size_t before = ret->n;
    assert_int_equal(read_all(out, 1 << 20, ret), 0);
    /* A refused archive must not be completed. These are smaller than a block of the output. */
    assert_true(r == 0 || ret->n == before);
    return r;
}

static bool contains(const struct buf *b, const char *text)
{
    return memmem(b->p, b->n, text, strlen(text)) != NULL;
}

static void an_archive_keeps_only_private_names(void **state)
{
    static const struct skv files[] = {
        {".//manifest.json", "[{'Config':'c','RepoTags':['victim:1'],'repotags':['victim:2']}]"},
        {"index.json",
         "{'manifests':[{'annotations':{'io.containerd.image.name':'victim:3'}},{}]}"},
        {"repositories", "{'victim':{'4':'c'}}"},
        {"a/layer.tar", "->../b/layer.tar"},
        {"b/layer.tar", "contents"}};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    assert_int_equal(filter_archive(a, files, ARRAY_LEN(files), &out), 0);
    assert_false(contains(&out, "victim"));
    assert_true(contains(&out, image_ref_private(a, "team", "victim:1")));
    assert_true(contains(&out, image_ref_private(a, "team", "victim:3")));
    assert_true(contains(&out, image_ref_private(a, "team", "unnamed:latest")));
    assert_true(contains(&out, "contents"));
}

/* The engines detect a compression by the first bytes, which in a tar archive are a file's name. */
static void an_archive_cannot_pass_for_a_compressed_one(void **state)
{
    static const struct skv files[] = {{"chosen", "inner archive"}, {"manifest.json", "[]"}};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    assert_int_equal(filter_archive(a, files, ARRAY_LEN(files), &out), 0);
    assert_false(has_prefix(out.p, "chosen"));
}

static void an_archive_cannot_hide_its_names_behind_links(void **state)
{
    static const struct skv rows[] = {{"index.json", "->x"},
                                      {"here", "->."},
                                      {"a/layer.tar/index.json", "{}"},
                                      {"a/../index.json", "{}"},
                                      {"manifest.json", "[]"}};
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf out = {0};
    struct skv files[] = {{"manifest.json", "[]"}, {"large", arena_printf(a, "%9000s", "")}};
    assert_int_equal(filter_archive(a, files, 2, &out), -EFBIG);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        files[1] = rows[i];
        assert_int_equal(filter_archive(a, files, 2, &out), -EINVAL);
    }
}

static void the_manifest_of_the_closest_platform_is_chosen(void **state)
{
    static const char *const rows[][3] = {
        {"arm", "v6", "6"},   {"arm", "v8", "7"},  {"arm", "", "7"},
        {"arm", "v5", NULL},  {"amd64", "", "1"},  {"amd64", "v2", "1"},
        {"amd64", "v4", "3"}, {"s390x", "", NULL}, {"x86_64", "", "1"}};
    cleanup_arena struct arena *a = arena_new(0);
    const struct val list = parse_json(
        a, "[{'digest':'w','platform':{'os':'windows','architecture':'amd64'}},"
           " {'digest':'3','platform':{'os':'linux','architecture':'amd64','variant':'v3'}},"
           " {'digest':'1','platform':{'os':'linux','architecture':'amd64'}},"
           " {'digest':'7','platform':{'os':'linux','architecture':'arm','variant':'v7'}},"
           " {'digest':'6','platform':{'os':'linux','architecture':'arm','variant':'v6'}}]");
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        assert_string_equal(nonull(podman_choose_manifest(list, "linux", rows[i][0], rows[i][1])),
                            nonull(rows[i][2]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_spellings_of_a_name_have_one_private_name_in_each_namespace),
        cmocka_unit_test(names_that_an_engine_could_take_for_others_are_refused),
        cmocka_unit_test(metadata_that_reaches_the_host_is_refused_or_blanked),
        cmocka_unit_test(no_label_or_variable_becomes_the_syslog_identifier),
        cmocka_unit_test(an_archive_keeps_only_private_names),
        cmocka_unit_test(an_archive_cannot_hide_its_names_behind_links),
        cmocka_unit_test(an_archive_cannot_pass_for_a_compressed_one),
        cmocka_unit_test(the_manifest_of_the_closest_platform_is_chosen),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

// SPDX-License-Identifier: Apache-2.0
/* Artifacts: what a source means, hostile archives, downloads from a server in this process. */
#include <archive.h>
#include <archive_entry.h>
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/read.h"
#include "client/fetch/parts.h"
#include "model/job.h"
#include "tests/unit/client/target_dir.h"
#include "tests/unit/cmocka_all.h"

static bool there(const char *rel)
{
    return faccessat(target_fd, rel, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* ---- sources ---- */

static int parse(struct arena *a, const char *source, struct fetch_spec *s, struct err *err)
{
    struct artifact art = {.source = source};
    return fetch_spec_of(a, &art, s, err);
}

#define MD5 "00112233445566778899aabbccddeeff"

static void sources_are_understood(void **state)
{
    static const struct {
        const char *source, *url, *archive, *name, *subdir, *digest_type, *ref;
        bool git;
    } rows[] = {
        {"https://x/a/b.tgz?v=1&checksum=md5:" MD5 "&z=2", "https://x/a/b.tgz?v=1&z=2", "tar.gz",
         "b.tgz", "", "md5"},
        {"http://x/tool?archive=zip", "http://x/tool", "zip", "tool"},
        {"http://x/a.zip?archive=false&filename=b", "http://x/a.zip", "false", "b"},
        {"http://x/a?checksum=" MD5, "http://x/a", "false", "a", "", "md5"},
        {"http::http://x/a.7z", "http://x/a.7z", "false", "a.7z"},
        {"http://x/a.7z?archive=7z", "http://x/a.7z", "7z", "a.7z"},
        {"file:///srv/plain?archive=false", "file:///srv/plain", "false", "plain"},
        {"https://x/a.zip//b/c?q=1", "https://x/a.zip?q=1", "zip", "a.zip", "b/c"},
        {"https://x/dir//top/sub?archive=zip", "https://x/dir", "zip", "dir", "top/sub"},
        {"https://x//a.zip?archive=zip", "https://x//a.zip", "zip", "a.zip"},
        {"https://x//path/app?archive=zip", "https://x//path/app", "zip", "app"},
        {"https://x/files/conf%2Fapp.conf", "https://x/files/conf%2Fapp.conf", "false", "app.conf"},
        {"https://x/y//tool", "https://x/y//tool", "false", "tool"},
        {"git::https://x/y.git//sub?ref=v1&depth=1", "https://x/y.git", "false", "y.git", "sub", "",
         "v1", true},
        {"github.com/owner/name", "https://github.com/owner/name.git", "false", "name.git", "", "",
         "", true},
        {"github.com/owner/name/deep/er?ref=v2", "https://github.com/owner/name.git", "false",
         "name.git", "deep/er", "", "v2", true},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct fetch_spec s;
        struct err err = {0};
        if (parse(a, rows[i].source, &s, &err) < 0)
            fail_msg("%s: %s", rows[i].source, err.text);
        assert_string_equal(s.url, rows[i].url);
        assert_string_equal(s.archive, rows[i].archive);
        assert_string_equal(s.file_name, rows[i].name);
        assert_string_equal(nonull(s.subdir), nonull(rows[i].subdir));
        assert_string_equal(nonull(s.digest_type), nonull(rows[i].digest_type));
        assert_string_equal(nonull(s.ref), nonull(rows[i].ref));
        assert_int_equal(s.git, rows[i].git);
        assert_string_equal(nonull(s.local), has_prefix(s.url, "file:") ? s.url + 7 : "");
    }
}

static void bad_sources_are_refused_with_a_reason(void **state)
{
    static const struct {
        const char *source, *words;
        int r;
    } rows[] = {
        {"gcs::https://x/y", "\"gcs::\"", -EOPNOTSUPP},
        {"hg::https://x/y", "Mercurial", -EOPNOTSUPP},
        {"git::ssh://git@x/y", "read over https", -EOPNOTSUPP},
        {"git@github.com:a/b", "http, https and file", -EOPNOTSUPP},
        {"ftp://x/y", "http, https and file", -EOPNOTSUPP},
        {"", "no source", -EINVAL},
        {"http://x/a?checksum=md5:12", "a md5 digest has 32", -EINVAL},
        {"http://x/a?checksum=file:sums", "followed by a URL", -EINVAL},
        {"http://x/a?archive=ziip", "did you mean zip", -EINVAL},
        {"http://x/a?filename=../b", "plain name", -EINVAL},
        {"http://x/a.zip//../b", "leads out", -EINVAL},
        {"git::https://x/y?ref=--upload-pack=x", "no name of git's", -EINVAL},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct fetch_spec s;
        struct err err = {0};
        assert_int_equal(parse(a, rows[i].source, &s, &err), rows[i].r);
        if (!strstr(err.text, rows[i].words))
            fail_msg("%s: %s", rows[i].source, err.text);
    }
}

static void only_strong_digests_of_remote_content_are_kept(void **state)
{
    struct fetch_spec s = {.digest_type = "sha256"};
    assert_true(fetch_is_cacheable(&s));
    s.digest_type = "sha512";
    assert_true(fetch_is_cacheable(&s));
    s.digest_type = "sha1";
    assert_false(fetch_is_cacheable(&s));
    s = (struct fetch_spec){.digest_type = "sha256", .local = "/srv/x"};
    assert_false(fetch_is_cacheable(&s));
    assert_false(fetch_is_cacheable(&(struct fetch_spec){0}));
}

static void a_digest_vouches_only_for_the_request_it_was_checked_with(void **state)
{
    struct skv token = {"Authorization", "Bearer x"};
    const struct fetch_spec rows[] = {
        {.url = "https://x/a", .digest_type = "sha256", .digest = "ab"},
        {.url = "https://x/b", .digest_type = "sha256", .digest = "ab"},
        {.url = "https://x/a", .digest_type = "sha256", .digest = "cd"},
        {.url = "https://x/a", .digest_type = "sha512", .digest = "ab"},
        {.url = "https://x/a", .digest_type = "sha256", .digest = "ab", .insecure = true},
        {.url = "https://x/a", .digest_type = "sha256", .digest = "ab", .headers = {&token, 1}},
        {.url = "https://x/a", .digest_type = "sha256", .digest = "ab", .scope = "b host"},
    };
    char names[ARRAY_LEN(rows)][FETCH_KEPT_NAME_MAX], same[FETCH_KEPT_NAME_MAX];
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(fetch_kept_name(&rows[i], names[i]), 0);
        assert_true(fetch_is_kept_name(names[i]));
        for (size_t k = 0; k < i; k++)
            assert_string_not_equal(names[i], names[k]);
    }
    struct fetch_spec other = rows[0]; /* what is made of the content is not asked of the server */
    other.digest = "AB";
    other.file_name = "x";
    other.mode = FETCH_FILE;
    assert_int_equal(fetch_kept_name(&other, same), 0);
    assert_string_equal(same, names[0]);
    assert_false(fetch_is_kept_name("sha256-ab"));
}

/* ---- files of checksums ---- */

static void checksums_are_found_by_name(void **state)
{
    static const char other[] = "ffffffffffffffffffffffffffffffff";
    static const char *const texts[] = {
        MD5 "  tool\n%s  other\n",
        "%s  tool.old\n" MD5 " *./dist/tool\r\n",
        "MD5 (tool) = " MD5 "\n",
        "-----BEGIN PGP SIGNED MESSAGE-----\n\n" MD5 "  tool\n",
        "\n" MD5 "\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        struct fetch_spec s = {.digest_url = "http://x/sums"};
        struct err err = {0};
        char text[512];
        snprintf(text, sizeof(text), texts[i], other);
        if (fetch_digest_find(a, text, "tool", &s, &err) < 0)
            fail_msg("%s: %s", text, err.text);
        assert_string_equal(s.digest, MD5);
        assert_string_equal(s.digest_type, "md5");
    }
    cleanup_arena struct arena *a = arena_new(0);
    struct fetch_spec s = {.digest_url = "http://x/sums"};
    struct err err = {0};
    assert_int_equal(fetch_digest_find(a, MD5 "  other\n", "tool", &s, &err), -ENOENT);
    assert_string_equal(err.text, "http://x/sums has no checksum for \"tool\"");
}

/* ---- archives ---- */

#define PACKED_AT 1700000000

struct entry {
    const char *path;
    int type; /* AE_IF..., or 0: hard link */
    const char *link;
    size_t size;
    mode_t mode;
};

static int pack(const struct entry *list, size_t n)
{
    int fd = memfd_create("archive", 0);
    struct archive *out = archive_write_new();
    archive_write_set_format_pax_restricted(out);
    archive_write_add_filter_gzip(out);
    archive_write_open_fd(out, fd);
    for (size_t i = 0; i < n; i++) {
        struct archive_entry *e = archive_entry_new();
        archive_entry_set_pathname(e, list[i].path);
        archive_entry_set_filetype(e, list[i].type ? (unsigned)list[i].type : AE_IFREG);
        archive_entry_set_perm(e, list[i].mode ? list[i].mode : 0644);
        archive_entry_set_size(e, (la_int64_t)list[i].size);
        archive_entry_set_mtime(e, PACKED_AT, 0);
        if (list[i].type == AE_IFLNK)
            archive_entry_set_symlink(e, list[i].link);
        if (list[i].type == 0)
            archive_entry_set_hardlink(e, list[i].link);
        archive_write_header(out, e);
        for (size_t k = 0; k < list[i].size; k += 1024) {
            char zero[1024] = {0};
            archive_write_data(out, zero, MIN(sizeof(zero), list[i].size - k));
        }
        archive_entry_free(e);
    }
    archive_write_close(out);
    archive_write_free(out);
    return fd;
}

static int unpack(const struct entry *list, size_t n, int64_t max_bytes, struct err *err)
{
    struct fetch_limits l = {max_bytes, 10};
    cleanup_fd int fd = pack(list, n);
    return fetch_unpack(fd, "tar.gz", target_fd, "x", false, &l, err);
}

static void honest_archives_are_unpacked(void **state)
{
    const struct entry list[] = {
        {"./d/", AE_IFDIR, NULL, 0, 0755},   {"d/prog", AE_IFREG, NULL, 2000, 04755},
        {"d/again", AE_IFLNK, "prog", 0, 0}, {"e/up", AE_IFLNK, "../d/prog", 0, 0},
        {"hard", 0, "d/prog", 0, 0},         {"d/second", 0, "d/again", 0, 0}};
    struct err err = {0};
    struct stat st;
    assert_int_equal(unpack(list, ARRAY_LEN(list), 1 << 20, &err), 0);
    assert_int_equal(fstatat(target_fd, "d/prog", &st, 0), 0);
    assert_int_equal(st.st_size, 2000);
    assert_int_equal(st.st_mode & 07777, 0755);
    assert_int_equal(st.st_nlink, 2);
    assert_int_equal(st.st_mtime, PACKED_AT);
    assert_int_equal(fstatat(target_fd, "d", &st, 0), 0);
    assert_int_equal(st.st_mtime, PACKED_AT);
    assert_true(there("d/again") && there("e/up"));
    assert_int_equal(fstatat(target_fd, "d/second", &st, 0), 0); /* of a link: a link */
    assert_int_equal(st.st_size, 2000);
}

static void hostile_archives_are_refused(void **state)
{
    static const struct {
        struct entry list[3];
        size_t n;
        const char *words;
    } rows[] = {
        {{{"../out", AE_IFREG, NULL, 1, 0}}, 1, "leads out"},
        {{{"a/../../out", AE_IFREG, NULL, 1, 0}}, 1, "leads out"},
        {{{"/tmp/nomad-out", AE_IFREG, NULL, 1, 0}}, 1, "absolute"},
        {{{"l1", AE_IFLNK, "/etc", 0, 0}}, 1, "leads out"},
        {{{"l2", AE_IFLNK, "../..", 0, 0}}, 1, "leads out"},
        {{{"l3", AE_IFLNK, "x/../..", 0, 0}}, 1, "leads out"},
        {{{"here", AE_IFLNK, ".", 0, 0}, {"l4", AE_IFLNK, "here/../..", 0, 0}}, 2, "leads out"},
        {{{"dir", AE_IFLNK, "other", 0, 0}, {"dir/x", AE_IFREG, NULL, 1, 0}}, 2, "link or file"},
        {{{"hl", 0, "../etc/passwd", 0, 0}}, 1, "leads out"},
        {{{"hl", 0, "nothing", 0, 0}}, 1, "no file of the archive"},
        {{{"d/up", AE_IFLNK, "../x", 0, 0}, {"hl", 0, "d/up", 0, 0}}, 2, "leads out"},
        {{{"dev", AE_IFCHR, NULL, 0, 0}}, 1, "device"},
        {{{"blk", AE_IFBLK, NULL, 0, 0}}, 1, "device"},
        {{{"pipe", AE_IFIFO, NULL, 0, 0}}, 1, "neither"},
        {{{"big", AE_IFREG, NULL, 100000, 0}}, 1, "more than 65536 bytes"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {0};
        assert_int_equal(unpack(rows[i].list, rows[i].n, 65536, &err), -EPERM);
        if (!strstr(err.text, rows[i].words))
            fail_msg("row %zu: %s", i, err.text);
    }
    assert_int_equal(access("/tmp/nomad-out", F_OK), -1);
}

static void too_many_files_are_refused(void **state)
{
    struct entry list[11];
    char names[11][8];
    struct err err = {0};
    for (size_t i = 0; i < ARRAY_LEN(list); i++) {
        snprintf(names[i], sizeof(names[i]), "n%zu", i);
        list[i] = (struct entry){names[i], AE_IFREG, NULL, 1, 0};
    }
    assert_int_equal(unpack(list, ARRAY_LEN(list), 65536, &err), -EPERM);
    assert_non_null(strstr(err.text, "more than 10 files"));

    cleanup_buf struct buf deep = {0};
    for (size_t i = 0; i < 41; i++)
        buf_addz(&deep, "deep/");
    buf_addz(&deep, "file");
    assert_int_equal(unpack(&(struct entry){deep.p, AE_IFREG}, 1, 65536, &err), -EPERM);
    assert_non_null(strstr(err.text, "more than 40 directories"));
}

static void rubbish_is_no_archive(void **state)
{
    static const char *const kinds[] = {"tar.gz", "zip", "tar.xz", "gz"};
    struct fetch_limits l = {65536, 10};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        struct err err = {0};
        cleanup_fd int fd = memfd_create("rubbish", 0);
        assert_int_equal(write(fd, "\x1f\x8b\x08rubbish", 10), 10);
        assert_int_equal(fetch_unpack(fd, kinds[i], target_fd, "x", false, &l, &err), -EBADMSG);
    }
}

/* `: | gzip`, and the like of the others; a file without a byte is none of them. */
static void an_empty_file_may_be_compressed(void **state)
{
    static const struct {
        const char *kind;
        int (*filter)(struct archive *);
    } cases[] = {
        {"gz", archive_write_add_filter_gzip},
        {"bz2", archive_write_add_filter_bzip2},
        {"xz", archive_write_add_filter_xz},
        {"zst", archive_write_add_filter_zstd},
        {"gz", NULL},
        {"xz", NULL},
    };
    struct fetch_limits l = {65536, 10};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct err err = {0};
        char name[8];
        struct stat st;
        cleanup_fd int fd = memfd_create("empty", 0);
        struct archive *out = archive_write_new();
        archive_write_set_format_raw(out);
        if (cases[i].filter) {
            struct archive_entry *e = archive_entry_new();
            cases[i].filter(out);
            archive_write_open_fd(out, fd);
            archive_entry_set_filetype(e, AE_IFREG);
            archive_write_header(out, e);
            archive_entry_free(e);
            archive_write_close(out);
            assert_true(lseek(fd, 0, SEEK_END) > 0);
        }
        archive_write_free(out);
        snprintf(name, sizeof(name), "e%zu", i);
        int r = fetch_unpack(fd, cases[i].kind, target_fd, name, false, &l, &err);
        if (r != (cases[i].filter ? 0 : -EBADMSG))
            fail_msg("%s: %d, %s", cases[i].kind, r, err.text);
        assert_int_equal(fstatat(target_fd, name, &st, 0), cases[i].filter ? 0 : -1);
        assert_true(r < 0 || st.st_size == 0);
    }
}

/* One file "f" with the text "content" in an archive of that kind. */
static int pack_as(int (*format)(struct archive *), int (*filter)(struct archive *))
{
    int fd = memfd_create("archive", 0);
    struct archive *out = archive_write_new();
    struct archive_entry *e = archive_entry_new();
    assert_int_equal(format(out), ARCHIVE_OK);
    assert_int_equal(filter(out), ARCHIVE_OK);
    archive_write_open_fd(out, fd);
    archive_entry_set_pathname(e, "f");
    archive_entry_set_filetype(e, AE_IFREG);
    archive_entry_set_perm(e, 0644);
    archive_entry_set_size(e, 7);
    archive_write_header(out, e);
    archive_write_data(out, "content", 7);
    archive_entry_free(e);
    archive_write_close(out);
    archive_write_free(out);
    return fd;
}

static void archives_of_every_kind_are_read(void **state)
{
    static const struct {
        const char *kind;
        int (*format)(struct archive *), (*filter)(struct archive *);
    } rows[] = {
        {"tar", archive_write_set_format_ustar, archive_write_add_filter_none},
        {"tar.bz2", archive_write_set_format_ustar, archive_write_add_filter_bzip2},
        {"tar.xz", archive_write_set_format_ustar, archive_write_add_filter_xz},
        {"tar.zst", archive_write_set_format_ustar, archive_write_add_filter_zstd},
        {"tar.lz4", archive_write_set_format_ustar, archive_write_add_filter_lz4},
        {"zip", archive_write_set_format_zip, archive_write_add_filter_none},
        {"7z", archive_write_set_format_7zip, archive_write_add_filter_none},
        {"cpio", archive_write_set_format_cpio, archive_write_add_filter_gzip},
        {"iso", archive_write_set_format_iso9660, archive_write_add_filter_none},
        {"zst", archive_write_set_format_raw, archive_write_add_filter_zstd},
        {"bz2", archive_write_set_format_raw, archive_write_add_filter_bzip2},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_limits l = {0};
        struct err err = {0};
        cleanup_fd int fd = pack_as(rows[i].format, rows[i].filter);
        (void)unlinkat(target_fd, "f", 0);
        if (fetch_unpack(fd, rows[i].kind, target_fd, "f", false, &l, &err) < 0)
            fail_msg("%s: %s", rows[i].kind, err.text);
        assert_true(target_holds("f", "content"));
    }
}

/* libarchive takes a stream that fails before its first output for an empty one. */
static void no_cut_of_a_compressed_file_is_accepted(void **state)
{
    static const struct {
        const char *kind;
        int (*filter)(struct archive *);
    } rows[] = {{"gz", archive_write_add_filter_gzip}, {"bz2", archive_write_add_filter_bzip2},
                {"xz", archive_write_add_filter_xz},   {"zst", archive_write_add_filter_zstd},
                {"lz4", archive_write_add_filter_lz4}, {"lzma", archive_write_add_filter_lzma}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_limits l = {0};
        cleanup_fd int fd = pack_as(archive_write_set_format_raw, rows[i].filter);
        char last = 0;
        off_t size = lseek(fd, 0, SEEK_END);
        while (!last) /* The writer pads the file. */
            assert_int_equal(pread(fd, &last, 1, --size), 1);
        for (; size >= 0; size--) {
            struct err err = {0};
            assert_int_equal(ftruncate(fd, size), 0);
            if (fetch_unpack(fd, rows[i].kind, target_fd, "f", false, &l, &err) != -EBADMSG ||
                has_suffix(err.text, ": "))
                fail_msg("%s with %d bytes: \"%s\"", rows[i].kind, (int)size, err.text);
        }
    }
}

/* The cut leaves the directory of the inner archive as the last one in the file. */
static void a_cut_zip_is_not_taken_for_an_archive_inside_it(void **state)
{
    cleanup_buf struct buf inner = {0}, outer = {0};
    cleanup_fd int jar = pack_as(archive_write_set_format_zip, archive_write_add_filter_none),
                   fd = memfd_create("archive", 0);
    assert_int_equal(lseek(jar, 0, SEEK_SET), 0);
    assert_int_equal(read_all(jar, SIZE_MAX, &inner), 0);
    struct archive *out = archive_write_new();
    struct archive_entry *e = archive_entry_new();
    archive_write_set_format_zip(out);
    archive_write_zip_set_compression_store(out);
    archive_write_open_fd(out, fd);
    archive_entry_set_pathname(e, "dep.jar");
    archive_entry_set_mode(e, AE_IFREG | 0644);
    archive_entry_set_size(e, (la_int64_t)inner.n);
    archive_write_header(out, e);
    archive_write_data(out, inner.p, inner.n);
    archive_entry_free(e);
    archive_write_free(out);
    struct fetch_limits l = {0};
    struct err err = {0};
    assert_int_equal(fetch_unpack(fd, "zip", target_fd, "f", false, &l, &err), 0);

    assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
    assert_int_equal(read_all(fd, SIZE_MAX, &outer), 0);
    const char *start = memmem(outer.p + 1, outer.n - 1, inner.p, inner.n);
    assert_int_equal(ftruncate(fd, start + inner.n - outer.p), 0);
    assert_int_equal(fetch_unpack(fd, "zip", target_fd, "f", false, &l, &err), -EBADMSG);
}

/* The reader sees archives in the locale of a daemon, the writer makes them in one with letters. */
static int pack_named(int (*format)(struct archive *), const char *name)
{
    int fd = memfd_create("archive", 0);
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    struct archive *out = archive_write_new();
    struct archive_entry *e = archive_entry_new();
    assert_int_equal(format(out), ARCHIVE_OK);
    archive_write_open_fd(out, fd);
    archive_entry_set_pathname(e, name);
    archive_entry_set_filetype(e, AE_IFREG);
    archive_entry_set_perm(e, 0644);
    archive_entry_set_size(e, 7);
    archive_write_header(out, e);
    archive_write_data(out, "content", 7);
    archive_entry_free(e);
    archive_write_close(out);
    archive_write_free(out);
    setlocale(LC_CTYPE, "C");
    return fd;
}

static void names_in_any_script_are_kept(void **state)
{
    static const struct {
        const char *kind;
        int (*format)(struct archive *);
        const char *name;
    } rows[] = {
        {"zip", archive_write_set_format_zip, "\u00e9-\u540d\u524d"},
        {"7z", archive_write_set_format_7zip, "\u00e9-\u540d\u524d"},
        {"tar", archive_write_set_format_pax, "\u00e9-\u540d\u524d"},
        {"tar", archive_write_set_format_pax, "e\u0301"}, /* composed otherwise, and left so */
        {"tar", archive_write_set_format_gnutar, "\xff\xfe"},
        {"cpio", archive_write_set_format_cpio_newc, "\u00e9-\u540d\u524d"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct fetch_limits l = {0};
        struct err err = {0};
        cleanup_fd int fd = pack_named(rows[i].format, rows[i].name);
        (void)unlinkat(target_fd, rows[i].name, 0);
        if (fetch_unpack(fd, rows[i].kind, target_fd, "f", false, &l, &err) < 0)
            fail_msg("%s: %s", rows[i].kind, err.text);
        if (!target_holds(rows[i].name, "content"))
            fail_msg("%s: no \"%s\"", rows[i].kind, rows[i].name);
    }
}

/* As cpio writes them: the content comes with the last name. */
static void a_file_with_several_names_in_a_cpio_archive_has_its_content(void **state)
{
    static const char *const names[] = {"one", "two", "three"};
    struct fetch_limits l = {0};
    struct err err = {0};
    struct stat st;
    cleanup_fd int fd = memfd_create("archive", 0);
    struct archive *out = archive_write_new();
    archive_write_set_format_cpio_newc(out);
    archive_write_open_fd(out, fd);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct archive_entry *e = archive_entry_new();
        archive_entry_set_pathname(e, names[i]);
        archive_entry_set_filetype(e, AE_IFREG);
        archive_entry_set_perm(e, 0555);
        archive_entry_set_ino64(e, 77);
        archive_entry_set_nlink(e, ARRAY_LEN(names));
        archive_entry_set_size(e, i == 2 ? 7 : 0);
        archive_write_header(out, e);
        if (i == 2)
            archive_write_data(out, "content", 7);
        archive_entry_free(e);
    }
    archive_write_close(out);
    archive_write_free(out);
    if (fetch_unpack(fd, "cpio", target_fd, "f", false, &l, &err) < 0)
        fail_msg("%s", err.text);
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_true(target_holds(names[i], "content"));
    assert_int_equal(fstatat(target_fd, "one", &st, 0), 0);
    assert_int_equal(st.st_nlink, 3);
    assert_int_equal(st.st_mode & 07777, 0555);
}

static void holes_in_a_file_take_no_room(void **state)
{
    static const char zero[100000];
    struct fetch_limits l = {0}, small = {.max_bytes = 50000};
    struct err err = {0};
    struct stat st;
    cleanup_fd int fd = memfd_create("archive", 0);
    struct archive *out = archive_write_new();
    struct archive_entry *e = archive_entry_new();
    archive_write_set_format_pax(out);
    archive_write_open_fd(out, fd);
    archive_entry_set_pathname(e, "sparse");
    archive_entry_set_filetype(e, AE_IFREG);
    archive_entry_set_perm(e, 0644);
    archive_entry_set_size(e, sizeof(zero));
    archive_entry_sparse_add_entry(e, 4096, 512);
    archive_write_header(out, e);
    archive_write_data(out, zero, sizeof(zero));
    archive_entry_free(e);
    archive_write_close(out);
    archive_write_free(out);
    if (fetch_unpack(fd, "tar", target_fd, "f", false, &l, &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(fstatat(target_fd, "sparse", &st, 0), 0);
    assert_int_equal(st.st_size, sizeof(zero)); /* the one at its end included */
    assert_true(st.st_blocks * 512 < (blkcnt_t)sizeof(zero) / 2);
    assert_int_equal(fetch_unpack(fd, "tar", target_fd, "f", false, &small, &err), -EPERM);
}

static void one_file_of_an_archive_gets_the_name_that_was_asked_for(void **state)
{
    const struct entry one[] = {{"d/", AE_IFDIR, NULL, 0, 0755},
                                {"d/prog", AE_IFREG, NULL, 9, 0755}};
    const struct entry two[] = {{"a", AE_IFREG, NULL, 0, 0}, {"b", AE_IFREG, NULL, 9, 0}};
    struct fetch_limits l = {0};
    struct err err = {0};
    cleanup_fd int fd = pack(one, 2), bad = pack(two, 2);
    assert_int_equal(fetch_unpack(fd, "tar.gz", target_fd, "mine", true, &l, &err), 0);
    assert_true(there("mine"));
    assert_int_equal(fetch_unpack(bad, "tar.gz", target_fd, "mine", true, &l, &err), -EINVAL);
    assert_non_null(strstr(err.text, "more than one file"));
}

/* ---- downloads ---- */

static unsigned n_requests, n_failures_wanted;
static char served[64]; /* directory for whatever has no answer below */

#define LONG_SIZE 300000
static char long_text[LONG_SIZE];

/* Breaks off after 100000 bytes, however far on it began. */
static ssize_t give_a_part(void *cls, uint64_t pos, char *buf, size_t max)
{
    size_t from = (size_t)(uintptr_t)cls, n = pos < 100000 ? MIN(max, 100000 - (size_t)pos) : 0;
    if (n == 0)
        return MHD_CONTENT_READER_END_WITH_ERROR;
    memcpy(buf, long_text + from + pos, n);
    return (ssize_t)n;
}

static struct MHD_Response *long_response(struct MHD_Connection *c, const char *url,
                                          unsigned *status)
{
    const char *range = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Range");
    const char *same = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "If-Range");
    bool changes = strstr(url, "changing");
    size_t from = range && !changes && streq(same, "\"v1\"") ? (size_t)atol(range + 6) : 0;
    size_t left = LONG_SIZE - from;
    *status = from ? 206 : 200;
    struct MHD_Response *r =
        left <= 100000 || (changes && n_requests > 1)
            ? MHD_create_response_from_buffer(left, long_text + from, MHD_RESPMEM_PERSISTENT)
            : MHD_create_response_from_callback(left, 65536, give_a_part, (void *)(uintptr_t)from,
                                                NULL);
    char content_range[64];
    snprintf(content_range, sizeof(content_range), "bytes %zu-%d/%d", from, LONG_SIZE - 1,
             LONG_SIZE);
    if (from)
        MHD_add_response_header(r, "Content-Range", content_range);
    MHD_add_response_header(r, "ETag", changes && n_requests > 1 ? "\"v2\"" : "\"v1\"");
    return r;
}

/* Not as much as was announced: a broken client must not fill the disk. */
static ssize_t give_zeros(void *cls, uint64_t pos, char *buf, size_t max)
{
    if (pos > 65536)
        return MHD_CONTENT_READER_END_WITH_ERROR;
    memset(buf, 0, max);
    return (ssize_t)max;
}

static struct MHD_Response *file_response(const char *url, unsigned *status)
{
    char path[512];
    struct stat st;
    snprintf(path, sizeof(path), "%s%s", served, url);
    int fd = open(path, O_RDONLY);
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
        return MHD_create_response_from_fd((uint64_t)st.st_size, fd);
    if (fd >= 0)
        close(fd);
    *status = 404;
    return MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
}

static struct MHD_Response *response_to(struct MHD_Connection *c, const char *url, unsigned *status)
{
    const char *header = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "X-Token");
    if (strstr(url, "long"))
        return long_response(c, url, status);
    if (strstr(url, "huge"))
        return MHD_create_response_from_callback(1ULL << 60, 1024, give_zeros, NULL, NULL);
    if (*served)
        return file_response(url, status);
    const char *text = strstr(url, "header") ? nonull(header) : "hello";
    return MHD_create_response_from_buffer(strlen(text), (void *)(uintptr_t)text,
                                           MHD_RESPMEM_MUST_COPY);
}

static enum MHD_Result answer(void *cls, struct MHD_Connection *c, const char *url,
                              const char *method, const char *version, const char *data,
                              size_t *size, void **ctx)
{
    n_requests++;
    unsigned status = 200;
    struct MHD_Response *r = response_to(c, url, &status);
    if (strstr(url, "missing"))
        status = 404;
    else if (n_requests <= n_failures_wanted)
        status = 503;
    if (strstr(url, "moved")) {
        MHD_add_response_header(r, "Location", "file:///etc/passwd");
        status = 302;
    }
    enum MHD_Result ok = MHD_queue_response(c, status, r);
    MHD_destroy_response(r);
    return ok;
}

static struct MHD_Daemon *serve(uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct MHD_Daemon *d = MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, answer,
                                            NULL, MHD_OPTION_SOCK_ADDR, &at, MHD_OPTION_END);
    assert_non_null(d);
    *port = MHD_get_daemon_info(d, MHD_DAEMON_INFO_BIND_PORT)->port;
    n_requests = n_failures_wanted = 0;
    return d;
}

/* Runs the fetcher's main; the last line it says. `path` NULL: s->url as it is. */
static const char *run_fetch(struct fetch_spec *s, uint16_t port, const char *path, int want)
{
    static char out[8192];
    char url[128];
    cleanup_buf struct buf b = {0};
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/%s", port, nonull(path));
    if (path)
        s->url = url;
    s->target = s->target ? s->target : target_path;
    if (!s->file_name)
        s->file_name = "got";
    s->backoff = NSEC_MSEC;
    model_encode(&fetch_spec_schema, s, &b);
    cleanup_fd int in = memfd_create("in", 0), answer_fd = memfd_create("out", 0);
    assert_int_equal(write(in, b.p, b.n), b.n);
    lseek(in, 0, SEEK_SET);
    int got = fetch_main(in, answer_fd);
    ssize_t n = pread(answer_fd, out, sizeof(out) - 1, 0);
    out[n] = 0;
    assert_string_equal(got == want ? "" : out, "");
    char *last = n > 1 ? memrchr(out, '\n', (size_t)n - 1) : NULL;
    return last ? last + 1 : out;
}

#define HELLO "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"

static void downloads_are_checked_and_placed(void **state)
{
    uint16_t port;
    struct MHD_Daemon *d = serve(&port);
    struct fetch_spec s = {.tries = 1, .digest_type = "sha256", .digest = HELLO};
    assert_string_equal(run_fetch(&s, port, "x", 0), "OK 5\n");
    assert_true(target_holds("got", "hello"));
    s = (struct fetch_spec){.tries = 1, .file_name = "bad", .digest_type = "md5", .digest = MD5};
    const char *out = run_fetch(&s, port, "x", 1);
    assert_non_null(strstr(out, "checksums did not match for md5: expected 0011"));
    assert_non_null(strstr(out, "got 5d41402abc4b2a76b9719d911017c592"));
    assert_false(there("bad") || there(".nomad-artifact.part"));
    static const struct skv token = {"X-Token", "secret"};
    s = (struct fetch_spec){.tries = 1, .headers = {(struct skv *)&token, 1}};
    assert_string_equal(run_fetch(&s, port, "header", 0), "OK 6\n");
    assert_true(target_holds("got", "secret"));
    MHD_stop_daemon(d);
}

static void servers_faults_are_tried_again_and_others_not(void **state)
{
    uint16_t port;
    char want[64];
    struct MHD_Daemon *d = serve(&port);
    struct fetch_spec s = {.tries = 3};
    n_failures_wanted = 2;
    assert_string_equal(run_fetch(&s, port, "x", 0), "OK 5\n");
    assert_int_equal(n_requests, 3);
    n_requests = 0;
    n_failures_wanted = 9;
    snprintf(want, sizeof(want), "FAIL %d bad response code: 503\n", EHOSTUNREACH);
    assert_string_equal(run_fetch(&s, port, "x", 1), want);
    n_requests = n_failures_wanted = 0;
    assert_non_null(strstr(run_fetch(&s, port, "missing", 1), "bad response code: 404"));
    assert_int_equal(n_requests, 1);
    assert_non_null(strstr(run_fetch(&s, port, "moved", 1), "FAIL"));
    s.max_download = 4;
    assert_non_null(strstr(run_fetch(&s, port, "x", 1), "larger than 4 B"));
    MHD_stop_daemon(d);
}

static void a_broken_download_goes_on_where_it_was(void **state)
{
    uint16_t port;
    struct MHD_Daemon *d = serve(&port);
    struct fetch_spec s = {.tries = 2};
    for (size_t i = 0; i < LONG_SIZE; i++)
        long_text[i] = (char)('a' + i * 31 % 26);
    assert_string_equal(run_fetch(&s, port, "long", 0), "OK 300000\n");
    assert_int_equal(n_requests, 3);
    static char got[LONG_SIZE];
    cleanup_fd int fd = openat(target_fd, "got", O_RDONLY);
    assert_int_equal(read(fd, got, LONG_SIZE), LONG_SIZE);
    assert_memory_equal(got, long_text, LONG_SIZE);
    /* What has changed meanwhile is taken from its start. */
    n_requests = 0;
    assert_string_equal(run_fetch(&s, port, "long-changing", 0), "OK 300000\n");
    assert_int_equal(n_requests, 2);
    MHD_stop_daemon(d);
}

static void what_does_not_fit_is_told_before_it_is_written(void **state)
{
    uint16_t port;
    struct MHD_Daemon *d = serve(&port);
    struct fetch_spec s = {.tries = 1};
    const char *out = run_fetch(&s, port, "huge", 1);
    assert_non_null(strstr(out, "no space: it needs 1024 PiB, "));
    assert_non_null(strstr(out, " are free"));
    MHD_stop_daemon(d);
}

static void shell(const char *fmt, const char *arg)
{
    char cmd[1024];
    snprintf(cmd, sizeof(cmd), fmt, arg);
    assert_int_equal(system(cmd), 0);
}

static void checksums_come_from_a_file_of_them(void **state)
{
    uint16_t port;
    char url[128];
    snprintf(served, sizeof(served), "%s/www", target_path);
    shell("mkdir -p %1$s && cd %1$s && printf hello >tool && sha256sum tool >SUMS", served);
    struct MHD_Daemon *d = serve(&port);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/SUMS", port);
    struct fetch_spec s = {.tries = 1, .digest_url = url, .file_name = "tool"};
    assert_string_equal(run_fetch(&s, port, "tool?x=1", 0), "OK 5\n");
    shell("echo " HELLO "  other >%s/SUMS", served);
    assert_non_null(strstr(run_fetch(&s, port, "tool", 1), "no checksum for \"tool\""));
    shell("cd %s && printf damaged >tool && echo " HELLO "  tool >SUMS", served);
    assert_non_null(strstr(run_fetch(&s, port, "tool", 1), "checksums did not match"));
    MHD_stop_daemon(d);
    served[0] = 0;
}

static void files_and_directories_of_this_machine_are_copied(void **state)
{
    char file[128], tree[128], out[128];
    snprintf(tree, sizeof(tree), "%s/tree", target_path);
    snprintf(file, sizeof(file), "%s/tree/a/f", target_path);
    snprintf(out, sizeof(out), "%s/out", target_path);
    shell("mkdir -p %1$s/a/b && cd %1$s/a/b && printf text >../f && ln -s ../f l", tree);
    shell("mkdir -p %s", out);
    const struct strs allowed = {(const char *[]){tree}, 1};
    struct fetch_spec s = {.url = "file:///x",
                           .local = file,
                           .target = out,
                           .digest_type = "md5",
                           .allowed_paths = allowed};
    s.digest = "1cb251ec0d568de6a929b520c4aed8d1";
    assert_string_equal(run_fetch(&s, 0, NULL, 0), "OK 4\n");
    assert_true(target_holds("out/got", "text") && target_holds("tree/a/f", "text"));
    s = (struct fetch_spec){
        .url = "file:///x", .local = tree, .target = out, .allowed_paths = allowed};
    assert_string_equal(run_fetch(&s, 0, NULL, 0), "OK 0\n");
    assert_true(target_holds("out/a/b/l", "text"));
    shell("ln -s /etc/passwd %s/out", tree);
    assert_non_null(strstr(run_fetch(&s, 0, NULL, 1), "leads out of the directory"));
}

static void only_files_in_allowed_directories_are_read(void **state)
{
    static const char *const refused[] = {"closed/f", "open-not/f", "open/../closed/f",
                                          "open/out/f", "open/absolute"};
    cleanup_arena struct arena *a = arena_new(0);
    const struct strs allowed = {(const char *[]){arena_printf(a, "%s//open/", target_path)}, 1};
    shell("cd %s && mkdir open open-not closed && printf hello >open/f && mkfifo open/fifo && "
          "echo " HELLO " | tee open-not/f >closed/f && ln -s ../closed open/out && "
          "ln -s $PWD/closed/f open/absolute",
          target_path);
    const struct fetch_spec good = {.url = "file:///f",
                                    .local = arena_printf(a, "%s/open/f", target_path),
                                    .allowed_paths = allowed};
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        struct fetch_spec source = good, checksum = good;
        source.local = arena_printf(a, "%s/%s", target_path, refused[i]);
        checksum.digest_url = arena_printf(a, "file://%s", source.local);
        assert_non_null(strstr(run_fetch(&source, 0, NULL, 1), "client.artifact.allowed_paths"));
        assert_non_null(strstr(run_fetch(&checksum, 0, NULL, 1), "client.artifact.allowed_paths"));
    }
    struct fetch_spec s = good;
    s.file_name = "allowed";
    assert_string_equal(run_fetch(&s, 0, NULL, 0), "OK 5\n");
    s.local = arena_printf(a, "%s/open/fifo", target_path);
    assert_non_null(strstr(run_fetch(&s, 0, NULL, 1), "neither a file nor a directory"));
}

static void repositories_are_cloned(void **state)
{
    uint16_t port;
    char out[128];
    if (system("git --version >/dev/null 2>&1") != 0)
        skip(); /* git is not installed */
    snprintf(served, sizeof(served), "%s/git", target_path);
    shell("mkdir -p %1$s && cd %1$s && git init -q r && cd r && git config user.email a@b && "
          "git config user.name a && echo 1 >f && git add f && git commit -qm 1 && git tag v1 && "
          "git branch dev && echo 2 >f && git commit -qam 2 && git update-server-info",
          served);
    struct MHD_Daemon *d = serve(&port);
    snprintf(out, sizeof(out), "%s/clone", target_path);
    shell("mkdir %s", out);
    struct fetch_spec s = {.git = true, .target = out};
    assert_string_equal(run_fetch(&s, port, "r/.git", 0), "OK 0\n");
    assert_true(target_holds("clone/f", "2\n"));
    shell("rm -rf %1$s && mkdir %1$s", out);
    static const char *const refs[] = {"v1", "refs/tags/v1", "origin/dev", "refs/heads/dev",
                                       "HEAD"};
    for (size_t i = 0; i < ARRAY_LEN(refs); i++) {
        s.ref = refs[i];
        assert_string_equal(run_fetch(&s, port, "r/.git", 0), "OK 0\n");
        assert_true(target_holds("clone/f", streq(s.ref, "HEAD") ? "2\n" : "1\n"));
        shell("rm -rf %1$s && mkdir %1$s", out);
    }
    s.ref = "v9";
    assert_non_null(strstr(run_fetch(&s, port, "r/.git", 1), "Remote branch v9 not found"));
    s.ref = NULL;
    shell("cd %s/r && git branch -m renamed && git symbolic-ref HEAD refs/heads/gone && git "
          "update-server-info",
          served);
    shell("rm -rf %1$s && mkdir %1$s", out);
    assert_non_null(strstr(run_fetch(&s, port, "r/.git", 1), "HEAD names no commit"));
    MHD_stop_daemon(d);
    served[0] = 0;
}

static void a_url_without_a_path_is_saved_as_its_destination(void **state)
{
    static const struct {
        const char *source, *destination;
        int mode;
    } rows[] = {
        {"https://host?a=/", "local/page.html", FETCH_FILE},
        {"https://host", "local/pages/", FETCH_ANY},
        {"https://host", "/data/alloc/1/task/local", FETCH_ANY},
        {"https://host/page", "local/pages", FETCH_ANY},
    };
    cleanup_arena struct arena *arena = arena_new(0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct artifact x = {.source = rows[i].source, .destination = rows[i].destination};
        struct fetch_spec s;
        assert_int_equal(fetch_spec_of(arena, &x, &s, NULL), 0);
        assert_int_equal(s.mode, rows[i].mode);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_url_without_a_path_is_saved_as_its_destination),
        cmocka_unit_test(sources_are_understood),
        cmocka_unit_test(bad_sources_are_refused_with_a_reason),
        cmocka_unit_test(only_strong_digests_of_remote_content_are_kept),
        cmocka_unit_test(a_digest_vouches_only_for_the_request_it_was_checked_with),
        cmocka_unit_test(checksums_are_found_by_name),
        cmocka_unit_test(honest_archives_are_unpacked),
        cmocka_unit_test(hostile_archives_are_refused),
        cmocka_unit_test(too_many_files_are_refused),
        cmocka_unit_test(an_empty_file_may_be_compressed),
        cmocka_unit_test(rubbish_is_no_archive),
        cmocka_unit_test(archives_of_every_kind_are_read),
        cmocka_unit_test(no_cut_of_a_compressed_file_is_accepted),
        cmocka_unit_test(a_cut_zip_is_not_taken_for_an_archive_inside_it),
        cmocka_unit_test(names_in_any_script_are_kept),
        cmocka_unit_test(a_file_with_several_names_in_a_cpio_archive_has_its_content),
        cmocka_unit_test(holes_in_a_file_take_no_room),
        cmocka_unit_test(one_file_of_an_archive_gets_the_name_that_was_asked_for),
        cmocka_unit_test(downloads_are_checked_and_placed),
        cmocka_unit_test(servers_faults_are_tried_again_and_others_not),
        cmocka_unit_test(a_broken_download_goes_on_where_it_was),
        cmocka_unit_test(what_does_not_fit_is_told_before_it_is_written),
        cmocka_unit_test(checksums_come_from_a_file_of_them),
        cmocka_unit_test(files_and_directories_of_this_machine_are_copied),
        cmocka_unit_test(only_files_in_allowed_directories_are_read),
        cmocka_unit_test(repositories_are_cloned),
    };
    return cmocka_run_group_tests(tests, target_create, target_remove);
}

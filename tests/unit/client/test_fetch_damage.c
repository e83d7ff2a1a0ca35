// SPDX-License-Identifier: Apache-2.0
/* Tests that unpacking either yields exactly what an archive holds, or fails. */
#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "client/fetch/parts.h"
#include "tests/unit/client/raw_server.h"
#include "tests/unit/client/target_dir.h"
#include "tests/unit/cmocka_all.h"

/* Appends one compressed stream with the same noise each time, which compression leaves as it is.
 */
static void add_compressed(struct buf *out, int filter, bool is_tar)
{
    static char noise[200000], packed[2 * sizeof(noise)];
    struct archive *writer = archive_write_new();
    struct archive_entry *entry = archive_entry_new();
    unsigned seed = 1;
    size_t used;
    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (char)(rand_r(&seed) >> 8);
    assert_int_equal(archive_write_add_filter(writer, filter), ARCHIVE_OK);
    archive_write_set_format(writer, is_tar ? ARCHIVE_FORMAT_TAR_USTAR : ARCHIVE_FORMAT_RAW);
    archive_write_set_bytes_in_last_block(writer, 1);
    archive_write_open_memory(writer, packed, sizeof(packed), &used);
    archive_entry_set_pathname(entry, "x");
    archive_entry_set_mode(entry, AE_IFREG | 0644);
    archive_entry_set_size(entry, sizeof(noise));
    archive_write_header(writer, entry);
    archive_write_data(writer, noise, sizeof(noise));
    archive_entry_free(entry);
    archive_write_free(writer);
    buf_add(out, packed, used);
}

static void assert_unpacks(const struct buf *data, const char *kind, const char *what, int result)
{
    cleanup_fd int fd = memfd_create("archive", MFD_CLOEXEC);
    struct err err = {0};
    assert_int_equal(write(fd, data->p, data->n), data->n);
    if (fetch_unpack(fd, kind, target_fd, "x", false, &(struct fetch_limits){0}, &err) != result)
        fail_msg("%s, %s: %s", kind, what, *err.text ? err.text : "accepted");
}

static void damaged_compression_is_noticed(void **state)
{
    static const struct {
        const char *kind, *tar;
        int filter;
    } rows[] = {{"gz", "tar.gz", ARCHIVE_FILTER_GZIP},
                {"bz2", "tar.bz2", ARCHIVE_FILTER_BZIP2},
                {"xz", "tar.xz", ARCHIVE_FILTER_XZ},
                {"zst", "tar.zst", ARCHIVE_FILTER_ZSTD},
                {"lz4", "tar.lz4", ARCHIVE_FILTER_LZ4}};
    static const char padding[512];
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_buf struct buf tar = {0}, two = {0};
        add_compressed(&tar, rows[i].filter, true);
        assert_unpacks(&tar, rows[i].tar, "intact", 0);
        tar.n -= 2;
        assert_unpacks(&tar, rows[i].tar, "cut trailer", -EBADMSG);
        tar.n += 2;
        /* The library writes zstd without a check value. */
        if (rows[i].filter != ARCHIVE_FILTER_ZSTD) {
            tar.p[tar.n / 2] ^= 1;
            assert_unpacks(&tar, rows[i].tar, "flipped bit", -EBADMSG);
            assert_unpacks(&tar, rows[i].kind, "flipped bit", -EBADMSG);
            tar.p[tar.n / 2] ^= 1;
        }
        buf_add(&tar, padding, sizeof(padding));
        if (rows[i].filter != ARCHIVE_FILTER_ZSTD) /* The library refuses it while unpacking. */
            assert_unpacks(&tar, rows[i].tar, "padded", 0);
        if (rows[i].filter == ARCHIVE_FILTER_GZIP) {
            buf_addz(&tar, "signature");
            assert_unpacks(&tar, rows[i].tar, "signed", 0);
        }
        add_compressed(&two, rows[i].filter, false);
        const size_t second = two.n;
        add_compressed(&two, rows[i].filter, false);
        assert_unpacks(&two, rows[i].kind, "two members", 0);
        two.p[second] ^= 1;
        assert_unpacks(&two, rows[i].kind, "damaged second header", -EBADMSG);
    }
}

enum { DAMAGE_FILES = 3, DAMAGE_FILE_SIZE = 100, TAR_BLOCK = 512 };

/* Packs three files, or only one if the format is raw. */
static void pack_for_damage(struct buf *out, int format, int filter)
{
    char packed[1 << 14], content[DAMAGE_FILE_SIZE];
    struct archive *writer = archive_write_new();
    size_t used;
    memset(content, 'c', sizeof(content));
    assert_int_equal(archive_write_add_filter(writer, filter), ARCHIVE_OK);
    archive_write_set_format(writer, format);
    archive_write_set_bytes_in_last_block(writer, 1);
    archive_write_open_memory(writer, packed, sizeof(packed), &used);
    for (int i = 0; i < (format == ARCHIVE_FORMAT_RAW ? 1 : DAMAGE_FILES); i++) {
        struct archive_entry *entry = archive_entry_new();
        archive_entry_set_pathname(entry, (const char *[]){"one", "two", "three"}[i]);
        archive_entry_set_mode(entry, AE_IFREG | 0644);
        archive_entry_set_size(entry, sizeof(content));
        archive_write_header(writer, entry);
        archive_write_data(writer, content, sizeof(content));
        archive_entry_free(entry);
    }
    archive_write_free(writer);
    buf_add(out, packed, used);
}

/* Returns the total size of the unpacked files, which it removes, or -1 if unpacking fails. */
static off_t unpacked_size(const struct buf *data, const char *kind)
{
    cleanup_fd int fd = memfd_create("archive", MFD_CLOEXEC);
    (void)mkdirat(target_fd, "damage", 0700);
    cleanup_dir DIR *dir = fdopendir(openat(target_fd, "damage", O_RDONLY | O_DIRECTORY));
    struct err err = {0};
    struct stat st;
    off_t total = 0;
    assert_int_equal(write(fd, data->p, data->n), data->n);
    const int r = fetch_unpack(fd, kind, dirfd(dir), "one", false, &(struct fetch_limits){0}, &err);
    for (const struct dirent *d; (d = dir_next(dir));) {
        assert_int_equal(fstatat(dirfd(dir), d->d_name, &st, AT_SYMLINK_NOFOLLOW), 0);
        total += S_ISREG(st.st_mode) ? st.st_size : 0;
        assert_int_equal(unlinkat(dirfd(dir), d->d_name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0),
                         0);
    }
    return r < 0 ? -1 : total;
}

/* Damage need not be noticed if it costs no data. */
static void no_damage_loses_data_silently(void **state)
{
    static const struct {
        const char *kind;
        int format, filter;
    } rows[] = {{"gz", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_GZIP},
                {"bz2", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_BZIP2},
                {"xz", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_XZ},
                {"zst", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_ZSTD},
                {"lz4", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_LZ4},
                {"lzma", ARCHIVE_FORMAT_RAW, ARCHIVE_FILTER_LZMA},
                {"tar", ARCHIVE_FORMAT_TAR_USTAR, ARCHIVE_FILTER_NONE},
                {"tar.gz", ARCHIVE_FORMAT_TAR_USTAR, ARCHIVE_FILTER_GZIP},
                {"tar.xz", ARCHIVE_FORMAT_TAR_USTAR, ARCHIVE_FILTER_XZ},
                {"tar.zst", ARCHIVE_FORMAT_TAR_USTAR, ARCHIVE_FILTER_ZSTD},
                {"zip", ARCHIVE_FORMAT_ZIP, ARCHIVE_FILTER_NONE},
                {"7z", ARCHIVE_FORMAT_7ZIP, ARCHIVE_FILTER_NONE}};
    static const unsigned char masks[] = {0x01, 0x40, 0xff};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        cleanup_buf struct buf data = {0};
        const char *kind = rows[i].kind;
        const off_t all =
            DAMAGE_FILE_SIZE * (rows[i].format == ARCHIVE_FORMAT_RAW ? 1 : DAMAGE_FILES);
        pack_for_damage(&data, rows[i].format, rows[i].filter);
        assert_int_equal(unpacked_size(&data, kind), all);
        /* The library writes zstd without a check value, and lzma has none. */
        const bool has_check = rows[i].filter != ARCHIVE_FILTER_ZSTD && !streq(kind, "lzma");
        for (size_t at = 0; has_check && !streq(kind, "tar") && at < data.n; at++)
            for (size_t k = 0; k < ARRAY_LEN(masks); k++) {
                ((unsigned char *)data.p)[at] ^= masks[k];
                const off_t size = unpacked_size(&data, kind);
                if (size >= 0 && size != all)
                    fail_msg("%s has %d bytes after a change at %zu", kind, (int)size, at);
                ((unsigned char *)data.p)[at] ^= masks[k];
            }
        for (int zeros = 1; zeros <= 8; zeros++) {
            buf_add(&data, "", 1);
            const off_t size = unpacked_size(&data, kind);
            if (size >= 0 && size != all)
                fail_msg("%s has %d bytes with a padding of %d", kind, (int)size, zeros);
        }
    }
}

static void put_zip_entry(struct archive *writer, const char *name, mode_t mode, const char *text)
{
    struct archive_entry *entry = archive_entry_new();
    archive_entry_set_pathname(entry, name);
    archive_entry_set_mode(entry, mode);
    if (S_ISLNK(mode))
        archive_entry_set_symlink(entry, text);
    else
        archive_entry_set_size(entry, (la_int64_t)strlen(text));
    assert_int_equal(archive_write_header(writer, entry), ARCHIVE_OK);
    if (!S_ISLNK(mode))
        archive_write_data(writer, text, strlen(text));
    archive_entry_free(entry);
}

/* A decomposed accent, which libarchive would compose if the entry is marked as UTF-8. */
#define ACCENTED "cafe\u0301"

static void pack_zip_tree(struct buf *out, const char *options)
{
    char packed[1 << 12];
    size_t used;
    assert_non_null(setlocale(LC_CTYPE, "C.UTF-8"));
    struct archive *writer = archive_write_new();
    archive_write_set_format_zip(writer);
    assert_int_equal(archive_write_set_options(writer, options), ARCHIVE_OK);
    archive_write_set_bytes_in_last_block(writer, 1);
    archive_write_open_memory(writer, packed, sizeof(packed), &used);
    put_zip_entry(writer, "program", AE_IFREG | 0755, "code");
    put_zip_entry(writer, "link", AE_IFLNK | 0777, "./program");
    put_zip_entry(writer, "a\\x2db.mount", AE_IFREG | 0644, "unit");
    put_zip_entry(writer, ACCENTED, AE_IFREG | 0644, "menu");
    archive_write_free(writer);
    setlocale(LC_CTYPE, "C");
    buf_add(out, packed, used);
}

static void assert_has_zip_tree(const struct buf *data, const char *what)
{
    struct stat st;
    assert_unpacks(data, "zip", what, 0);
    assert_int_equal(fstatat(target_fd, "link", &st, 0), 0);
    assert_int_equal(st.st_mode, S_IFREG | 0755);
    assert_true(target_holds("link", "code") && target_holds("a\\x2db.mount", "unit") &&
                target_holds(ACCENTED, "menu"));
    assert_int_equal(unlinkat(target_fd, "program", 0), 0);
}

static void the_directory_of_a_zip_archive_gives_names_and_modes(void **state)
{
    static const char *const options[] = {"compression=store", "compression=deflate", "zip64"};
    static const char padding[20000];
    for (size_t i = 0; i < ARRAY_LEN(options); i++) {
        cleanup_buf struct buf zip = {0}, program = {0};
        pack_zip_tree(&zip, options[i]);
        assert_has_zip_tree(&zip, options[i]);
        buf_addz(&program, "#!/bin/sh\nexec java -jar \"$0\"\n");
        buf_add(&program, zip.p, zip.n);
        assert_has_zip_tree(&program, "behind a script");
        buf_add(&zip, padding, sizeof(padding));
        assert_has_zip_tree(&zip, "padded");
        *(char *)memmem(zip.p, zip.n, "./program", strlen("./program")) = 'x';
        assert_unpacks(&zip, "zip", "damaged link", -EBADMSG);
    }
}

/* The cut leaves the directory of the inner archive as the last one in the file. */
static void a_cut_executable_jar_is_not_taken_for_a_library_inside_it(void **state)
{
    cleanup_buf struct buf inner = {0}, outer = {0};
    char packed[1 << 12];
    size_t used;
    pack_zip_tree(&inner, "compression=store");
    struct archive *writer = archive_write_new();
    struct archive_entry *entry = archive_entry_new();
    archive_write_set_format_zip(writer);
    archive_write_zip_set_compression_store(writer);
    archive_write_set_bytes_in_last_block(writer, 1);
    archive_write_open_memory(writer, packed, sizeof(packed), &used);
    archive_entry_set_pathname(entry, "library.jar");
    archive_entry_set_mode(entry, AE_IFREG | 0644);
    archive_entry_set_size(entry, (la_int64_t)inner.n);
    archive_write_header(writer, entry);
    archive_write_data(writer, inner.p, inner.n);
    archive_entry_free(entry);
    archive_write_free(writer);
    buf_addz(&outer, "#!/bin/sh\n");
    buf_add(&outer, packed, used);
    assert_int_equal(unpacked_size(&outer, "zip"), inner.n);
    outer.n -= 30;
    assert_int_equal(unpacked_size(&outer, "zip"), -1);
}

/* libarchive takes these bytes of any GNU header for the size of a sparse file. */
static void a_stray_size_in_a_tar_header_does_not_extend_the_file(void **state)
{
    enum { REAL_SIZE_AT = 483, CHECKSUM_AT = 148, CHECKSUM_SIZE = 8 };
    cleanup_buf struct buf tar = {0};
    unsigned sum = 0;
    pack_for_damage(&tar, ARCHIVE_FORMAT_TAR_GNUTAR, ARCHIVE_FILTER_NONE);
    memcpy(tar.p + REAL_SIZE_AT, "4000", sizeof("4000"));
    memset(tar.p + CHECKSUM_AT, ' ', CHECKSUM_SIZE);
    for (size_t i = 0; i < TAR_BLOCK; i++)
        sum += (unsigned char)tar.p[i];
    snprintf(tar.p + CHECKSUM_AT, CHECKSUM_SIZE, "%06o", sum);
    assert_int_equal(unpacked_size(&tar, "tar"), DAMAGE_FILES * DAMAGE_FILE_SIZE);
}

static void windows_may_separate_the_directories_of_a_zip_archive_with_backslashes(void **state)
{
    enum { SYSTEM_AT = 5 };
    cleanup_buf struct buf zip = {0};
    pack_zip_tree(&zip, "compression=store");
    for (char *p = zip.p; (p = memmem(p, zip.n - (size_t)(p - zip.p), "PK\1\2", 4)); p++)
        p[SYSTEM_AT] = 0;
    assert_unpacks(&zip, "zip", "from Windows", 0);
    assert_true(target_holds("a/x2db.mount", "unit"));
}

/* pzstd begins with a skippable frame, and lzma has no magic number. */
static void a_compressed_file_is_decompressed_only_once(void **state)
{
    static const char skippable[] = "\x50\x2a\x4d\x18\0\0\0";
    cleanup_buf struct buf inner = {0};
    raw_gzip(&inner, str_of("content"));
    for (int is_lzma = 0; is_lzma < 2; is_lzma++) {
        cleanup_buf struct buf file = {0};
        char packed[512];
        size_t used;
        struct archive *writer = archive_write_new();
        struct archive_entry *entry = archive_entry_new();
        archive_write_add_filter(writer, is_lzma ? ARCHIVE_FILTER_LZMA : ARCHIVE_FILTER_ZSTD);
        archive_write_set_format_raw(writer);
        archive_write_set_bytes_in_last_block(writer, 1);
        archive_write_open_memory(writer, packed, sizeof(packed), &used);
        archive_entry_set_filetype(entry, AE_IFREG);
        archive_write_header(writer, entry);
        archive_write_data(writer, inner.p, inner.n);
        archive_entry_free(entry);
        archive_write_free(writer);
        buf_add(&file, skippable, is_lzma ? 0 : sizeof(skippable));
        buf_add(&file, packed, used);
        assert_int_equal(unpacked_size(&file, is_lzma ? "lzma" : "zst"), inner.n);
    }
}

static void one_block_of_zeros_ends_a_tar_archive_only_at_its_end(void **state)
{
    for (int is_gzip = 0; is_gzip < 2; is_gzip++)
        for (size_t zeroed = 1; zeroed <= DAMAGE_FILES; zeroed++) {
            cleanup_buf struct buf tar = {0}, packed = {0};
            const bool is_intact = zeroed == DAMAGE_FILES;
            pack_for_damage(&tar, ARCHIVE_FORMAT_TAR_USTAR, ARCHIVE_FILTER_NONE);
            memset(tar.p + zeroed * 2 * TAR_BLOCK, 0, TAR_BLOCK);
            tar.n -= is_intact ? TAR_BLOCK : 0;
            raw_gzip(&packed, buf_str(&tar));
            assert_int_equal(unpacked_size(is_gzip ? &packed : &tar, is_gzip ? "tar.gz" : "tar"),
                             is_intact ? DAMAGE_FILES * DAMAGE_FILE_SIZE : -1);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(damaged_compression_is_noticed),
        cmocka_unit_test(no_damage_loses_data_silently),
        cmocka_unit_test(the_directory_of_a_zip_archive_gives_names_and_modes),
        cmocka_unit_test(a_cut_executable_jar_is_not_taken_for_a_library_inside_it),
        cmocka_unit_test(a_stray_size_in_a_tar_header_does_not_extend_the_file),
        cmocka_unit_test(windows_may_separate_the_directories_of_a_zip_archive_with_backslashes),
        cmocka_unit_test(a_compressed_file_is_decompressed_only_once),
        cmocka_unit_test(one_block_of_zeros_ends_a_tar_archive_only_at_its_end),
    };
    return cmocka_run_group_tests(tests, target_create, target_remove);
}

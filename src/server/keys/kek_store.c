// SPDX-License-Identifier: Apache-2.0
#include "server/keys/kek_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/base64.h"
#include "base/child.h"
#include "base/log.h"
#include "base/write.h"
#include "server/keys/aead.h"

#define SEALED ".cred"
#define CLEAR ".key"
#define CREDS_TIMEOUT (30 * NSEC_SEC) /* A TPM may take seconds. */

enum { FILE_MAX = 64 << 10 };

/* --- as text --- */

void kek_format(const uint8_t secret[KEY_SIZE], struct buf *out)
{
    base64_encode(out, str_n((const char *)secret, KEY_SIZE));
}

int kek_parse(struct str text, uint8_t ret[KEY_SIZE], struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct str bytes;
    while (text.n && strchr(" \t\r\n", text.p[text.n - 1]))
        text.n--;
    if (!a)
        return err_set(err, -ENOMEM, "out of memory");
    if (base64_decode(a, text, &bytes) < 0 || bytes.n != KEY_SIZE)
        return err_set(err, -EINVAL, "a key-encryption key is 32 bytes in base64, 44 characters");
    memcpy(ret, bytes.p, KEY_SIZE);
    OPENSSL_cleanse((void *)(uintptr_t)bytes.p, bytes.n);
    return 0;
}

/* --- systemd-creds --- */

/* Runs `systemd-creds encrypt`, or `systemd-creds decrypt` if `with_key` is NULL. */
static int run_systemd_creds(const char *with_key, struct str input, struct buf *out)
{
    /* Bound to no PCRs: an update of the firmware must not cost the region its secrets. */
    const char *const encrypts[] = {"systemd-creds",
                                    "encrypt",
                                    "--name=nomad-outer-key",
                                    with_key,
                                    "--tpm2-pcrs=",
                                    "-",
                                    "-",
                                    NULL};
    static const char *const decrypts[] = {
        "systemd-creds", "decrypt", "--name=nomad-outer-key", "-", "-", NULL};
    const struct child_spec spec = {.argv = with_key ? encrypts : decrypts,
                                    .input = input,
                                    .output_max = FILE_MAX,
                                    .timeout = CREDS_TIMEOUT};
    return child_run(&spec, out, NULL, NULL);
}

/* Succeeds only if the result can be decrypted again. */
static bool encrypt_with(const char *key, struct str text, struct buf *out)
{
    cleanup_secret struct buf again = {0};
    out->n = 0;
    return run_systemd_creds(key, text, out) == 0 &&
           run_systemd_creds(NULL, buf_str(out), &again) == 0 && str_eq(buf_str(&again), text);
}

/* systemd 252 cannot decrypt what it has encrypted with a TPM but without PCRs, so the host key is
 * the fallback. Without systemd, as in a container, the host key may be lost before the data is. */
static bool encrypt_credential(struct str text, struct buf *out)
{
    return access("/run/systemd/system", F_OK) == 0 &&
           (encrypt_with("--with-key=auto", text, out) ||
            encrypt_with("--with-key=host", text, out));
}

/* --- files --- */

int kek_store_save(const char *dir, const uint8_t secret[KEY_SIZE], struct err *err)
{
    char path[4200];
    struct uuid id = kek_id_of(secret);
    cleanup_secret struct buf text = {0};
    cleanup_buf struct buf sealed = {0};
    kek_format(secret, &text);
    if (text.failed)
        return err_set(err, -ENOMEM, "out of memory");
    if (mkdir(dir, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "%s", dir);
    bool safe = encrypt_credential(buf_str(&text), &sealed);
    snprintf(path, sizeof(path), "%s/%s%s", dir, UUID_Z(&id), safe ? SEALED : CLEAR);
    int r = write_file_durable(dir, path, buf_str(safe ? &sealed : &text));
    if (r < 0)
        return err_errno(err, r, "%s", path);
    log_info("server", "key-encryption key %s is stored in %s, %s", UUID_Z(&id), path,
             safe ? "sealed by systemd-creds" : "unencrypted and readable only by root");
    return 0;
}

static int load_key_file(const char *dir, const char *name, struct region_keys *r, struct err *err)
{
    char path[4200];
    uint8_t secret[KEY_SIZE];
    cleanup_secret struct buf text = {0}, clear = {0};
    bool sealed = has_suffix(name, SEALED);
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int q = fd < 0 ? -errno : read_whole_fd(fd, FILE_MAX, &text);
    if (q < 0)
        return err_errno(err, q, "%s", path);
    if (sealed && run_systemd_creds(NULL, buf_str(&text), &clear) < 0)
        return err_set(err, -ENOKEY, "%s was sealed by systemd-creds, which cannot decrypt it here",
                       path);
    if (kek_parse(buf_str(sealed ? &clear : &text), secret, err) < 0)
        return err_wrap(err, -EINVAL, "%s", path);
    q = keyring_add_kek(r, secret);
    OPENSSL_cleanse(secret, sizeof(secret));
    return q;
}

int kek_store_load(const char *dir, struct region_keys *r, struct err *err)
{
    DIR *d = opendir(dir);
    struct dirent *e;
    int q = 0;
    if (!d)
        return errno == ENOENT ? 0 : err_errno(err, -errno, "%s", dir);
    while (q != -ENOMEM && (e = readdir(d))) {
        struct err why = {{0}};
        if (!has_suffix(e->d_name, SEALED) && !has_suffix(e->d_name, CLEAR))
            continue;
        if ((q = load_key_file(dir, e->d_name, r, &why)) < 0)
            log_error("server", "cannot load a key-encryption key: %s", why.text);
    }
    closedir(d);
    return q == -ENOMEM ? err_set(err, q, "out of memory") : 0;
}

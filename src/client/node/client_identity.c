// SPDX-License-Identifier: Apache-2.0
/* Loads and stores the node's identity in <state_dir>. `client-id` and `secret-id` are generated
 * once. `identity` is the JWT that the servers last signed, and `intro_token.jwt` is an
 * introduction token that an operator may have put there. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/write.h"
#include "client/node/client_identity.h"

enum { TOKEN_MAX = 16384 };

static int read_id(const char *path, struct uuid *ret, struct err *err)
{
    char text[64];
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    ssize_t n = read(fd, text, sizeof(text) - 1);
    while (n > 0 && (text[n - 1] == '\n' || text[n - 1] == ' '))
        n--;
    if (n <= 0 || uuid_parse(str_n(text, (size_t)n), ret) < 0)
        return err_set(err, -EINVAL, "%s does not hold an id", path);
    return 0;
}

int client_write_text(const char *dir, const char *path, const char *text, struct err *err)
{
    const int r = write_file_durable(dir, path, str_of(text));
    return r < 0 ? err_errno(err, r, "cannot write %s", path) : 0;
}

static int load_or_create_id(const char *dir, const char *name, struct uuid *ret, struct err *err)
{
    char path[4100];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    int r = read_id(path, ret, err);
    if (r != -ENOENT)
        return r;
    uuid_random(ret);
    return client_write_text(dir, path, UUID_Z(ret), err);
}

/* Returns NULL if the file is missing or empty. */
static char *read_token(const char *dir, const char *name, char buf[static TOKEN_MAX])
{
    char path[4200];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, buf, TOKEN_MAX - 1);
    if (n <= 0) {
        if (n < 0 && errno != ENOENT)
            log_warn("client", "cannot read %s: %s", path, strerror(errno));
        return NULL;
    }
    buf[n] = '\0';
    buf[strcspn(buf, " \r\n")] = '\0';
    return buf[0] ? buf : NULL;
}

void client_save_identity(struct client *c)
{
    const char *dir = c->env.config.state_dir;
    char path[4200];
    struct err err = {{0}};
    snprintf(path, sizeof(path), "%s/identity", dir);
    if (!c->credentials->identity)
        (void)unlink(path);
    else if (client_write_text(dir, path, c->credentials->identity, &err) < 0)
        log_warn("client", "%s", err.text); /* The next agent requests another one. */
}

static int load_credentials(struct client *c, const char *dir)
{
    char buf[TOKEN_MAX];
    struct credentials *cr = c->credentials;
    memcpy(cr->secret, UUID_Z(&c->facts.secret_id), sizeof(cr->secret));
    credentials_renew(cr, read_token(dir, "identity", buf));
    cr->intro = c->env.config.intro_token;
    if (!isempty(cr->intro) || !read_token(dir, "intro_token.jwt", buf))
        return 0;
    cr->intro = arena_strdup(c->arena, buf);
    return cr->intro ? 0 : -ENOMEM;
}

int client_load_identity(struct client *c, struct err *err)
{
    const char *dir = c->env.config.state_dir;
    if (mkdir(c->env.config.data_dir, 0755) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s", c->env.config.data_dir);
    /* Users of tasks have to enter it, but whatever needs it first would make it private. */
    (void)mkdir(c->env.config.run_dir, 0755);
    if (mkdir(dir, 0700) < 0 && errno != EEXIST)
        return err_errno(err, -errno, "cannot make %s", dir);
    int r = load_or_create_id(dir, "client-id", &c->env.node_id, err);
    if (r == 0)
        r = load_or_create_id(dir, "secret-id", &c->facts.secret_id, err);
    return r < 0 ? r : load_credentials(c, dir);
}

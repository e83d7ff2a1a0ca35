// SPDX-License-Identifier: Apache-2.0
#include "helper/plugins.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/child.h"
#include "base/clock.h"
#include "base/log.h"
#include "helper/attachment.h"
#include "helper/cni_dir.h"
#include "helper/conntrack.h"
#include "helper/links.h"
#include "helper/listeners.h"

/* ---- one plugin ---- */

static int find_program(const struct attachment *j, const char *type, char ret[PATH_MAX],
                        struct err *err)
{
    const char *path = cni_record_text(j->record, "Path");
    for (const char *p = path; *p; p += strspn(p, ":")) {
        size_t n = strcspn(p, ":");
        snprintf(ret, PATH_MAX, "%.*s/%s", (int)n, p, type);
        if (access(ret, X_OK) == 0)
            return 0;
        p += n;
    }
    return err_set(err, -ENOENT, "no such program in %s", path);
}

static int run_program(const struct attachment *j, const char *program, const char *command,
                       const struct buf *input, struct buf *output, struct err *err)
{
    int status = 0;
    cleanup_arena struct arena *a = arena_new(0);
    if (!a)
        return -ENOMEM;
    const char *env[] = {arena_printf(a, "CNI_COMMAND=%s", command),
                         arena_printf(a, "CNI_CONTAINERID=%s", UUID_Z(&j->alloc)),
                         arena_printf(a, "CNI_NETNS=%s", j->ns),
                         arena_printf(a, "CNI_IFNAME=%s", ALLOC_IFNAME),
                         arena_printf(a, "CNI_ARGS=%s", cni_record_text(j->record, "Args")),
                         arena_printf(a, "CNI_PATH=%s", cni_record_text(j->record, "Path")),
                         arena_printf(a, "PATH=%s", nonull(getenv("PATH"))),
                         NULL};
    const struct child_spec spec = {.argv = (const char *[]){program, NULL},
                                    .env = env,
                                    .input = buf_str(input),
                                    .output_max = CNI_BYTES_MAX,
                                    .stderr_mode = CHILD_STDERR_INHERIT,
                                    .timeout = MAX(j->until - now_mono(), 1),
                                    .own_group = true};
    const int r = child_run(&spec, output, &status, err);
    if (r == -EIO)
        cni_failure(buf_str(output), status, err);
    return r;
}

static int run_plugin(const struct attachment *j, size_t i, const char *command, struct err *err)
{
    char program[PATH_MAX];
    struct err why = {0};
    const char *type = cni_record_type(j->record, i);
    cleanup_buf struct buf input = {0}, output = {0};
    int r = cni_input(j->record, i, &input);
    if (r == 0)
        r = find_program(j, type, program, &why);
    if (r == 0)
        r = run_program(j, program, command, &input, &output, &why);
    if (r == 0 && streq(command, "ADD"))
        r = cni_store_result(j->record, buf_str(&output), &why);
    if (r == 0)
        return 0;
    if (!*why.text)
        err_errno(&why, r, "its input or answer");
    return err_set(err, r, "CNI plugin \"%s\": %s", type, why.text);
}

/* ---- the plugin list ---- */

/* Runs DEL for each plugin in reverse order and returns the first error. If a retry will follow,
 * the address is kept while a port may still be mapped to it, so that its next owner does not
 * receive that traffic. */
static int run_del(struct attachment *j, bool will_retry, struct err *err)
{
    int r = 0;
    for (size_t i = cni_record_plugins(j->record); i-- > 0;) {
        struct err why;
        int one = run_plugin(j, i, "DEL", &why);
        if (one < 0 && r == 0)
            r = err_set(err, one, "%s", why.text);
        if (one < 0 && (will_retry || one == -ETIMEDOUT) && cni_record_maps_ports(j->record, i))
            break;
    }
    json_object_set_new(j->record, "Namespace", json_integer(0));
    if (r < 0)
        (void)attachment_save(j, NULL);
    else if (unlink(j->file) < 0 && errno != ENOENT)
        r = err_errno(err, -errno, "%s", j->file);
    return r;
}

static int run_add(struct attachment *j, json_t *list, const struct helper_request *q, ino_t ns,
                   struct err *err)
{
    json_decref(j->record);
    j->record = cni_record_new(list, q);
    int r = j->record ? attachment_save(j, err) : -ENOMEM;
    for (size_t i = 0; r == 0 && i < cni_record_plugins(j->record); i++)
        r = run_plugin(j, i, "ADD", err);
    if (r == 0)
        attachment_record_rules(j);
    if (r == 0)
        r = json_object_set_new(j->record, "Namespace", json_integer((json_int_t)ns)) < 0
                ? -ENOMEM
                : attachment_save(j, err);
    return r;
}

/* Runs DEL once, and keeps the record only after a timeout. A configuration whose ADD fails often
 * fails DEL too, which must not be retried forever. */
static int roll_back(struct attachment *j)
{
    struct err err = {0};
    int r = run_del(j, false, &err);
    if (r < 0)
        log_warn("helper", "network of allocation %s: %s", UUID_Z(&j->alloc), err.text);
    if (r < 0 && r != -ETIMEDOUT)
        (void)unlink(j->file);
    return r;
}

static int attach_network(struct attachment *j, const struct helper_request *q, ino_t ns,
                          struct err *err)
{
    cleanup_json json_t *list = NULL;
    int r = cni_dir_find(q->plugins->config_dir, q->plugins->name, &list, err);
    if (r == 0 && !j->record && q->plugins->ran_before)
        j->record = cni_record_new(list, q);
    if (r == 0 && j->record)
        (void)roll_back(j);
    /* ADD gets a new deadline. If the agent repeats the request meanwhile, the repetition waits for
     * this worker. */
    j->until = now_mono() + PLUGINS_TIMEOUT;
    if (r == 0 && cni_list_maps_ports(list))
        r = listeners_check(q->networks.items[0], false, NULL, err);
    if (r == 0)
        r = run_add(j, list, q, ns, err);
    if (r < 0 && j->record)
        (void)roll_back(j);
    return r;
}

int plugins_add(const char *dir, const struct helper_request *q, int ns, struct arena *a,
                struct helper_response *ret, struct err *err)
{
    struct stat st;
    struct attachment j;
    if (fstat(ns, &st) < 0)
        return -errno;
    const struct helper_network *w = q->networks.items[0];
    attachment_load(&j, dir, &w->alloc);
    int r = 0;
    if (json_integer_value(json_object_get(j.record, "Namespace")) != (json_int_t)st.st_ino)
        r = attach_network(&j, q, st.st_ino, err);
    if (r == 0)
        r = cni_addresses(j.record, a, ret, err);
    if (r == 0)
        r = cni_dns(j.record, a, &ret->dns);
    if (r == 0)
        conntrack_purge(ret->address, ret->address6, &w->ports);
    json_decref(j.record);
    ret->interface = ALLOC_IFNAME;
    return r < 0 ? err_wrap(err, r, "network cni/%s", q->plugins->name) : 0;
}

bool plugins_have_record(const char *dir, const struct uuid *alloc)
{
    struct attachment j;
    attachment_init(&j, dir, alloc);
    return access(j.file, F_OK) == 0;
}

/* A reboot has removed the record, but the plugins may still hold an address. */
static void release_unrecorded(struct attachment *j, const struct helper_request *q)
{
    cleanup_json json_t *list = NULL;
    if (cni_dir_find(q->plugins->config_dir, q->plugins->name, &list, NULL) == 0 &&
        (j->record = cni_record_new(list, q)))
        (void)roll_back(j);
    (void)unlink(j->file);
    json_decref(take_ptr(j->record));
}

int plugins_remove(const char *dir, const struct helper_request *q, struct err *err)
{
    struct attachment j;
    attachment_load(&j, dir, &((const struct helper_network *)q->networks.items[0])->alloc);
    if (!j.record && q->plugins && q->plugins->ran_before && access(j.ns, F_OK) < 0)
        release_unrecorded(&j, q);
    int r = j.record ? run_del(&j, true, err) : 0;
    struct helper_response was = {0};
    cleanup_arena struct arena *a = j.record ? arena_new(0) : NULL;
    if (a && cni_addresses(j.record, a, &was, NULL) == 0)
        conntrack_purge(was.address, was.address6, &(struct objs){0});
    json_decref(j.record);
    return r;
}

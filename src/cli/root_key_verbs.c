// SPDX-License-Identifier: Apache-2.0
/* Implements the `operator root keyring` commands. */
#include <ctype.h>
#include <errno.h>

#include "base/base64.h"
#include "cli/verbs.h"
#include "rpc/messages_keyring.h"

static const char *keys_table(struct cli *c, const struct objs *l, bool full)
{
    struct table t = {{0}};
    table_head(&t, "Key|State|Create Time|Publish Time");
    OBJS_FOR (const struct root_key, k, *l)
        table_row(&t, full ? arena_strdup(c->arena, UUID_Z(&k->id)) : id_short(c, &k->id),
                  enum_text(&root_key_state_texts, k->state), time_text(c, k->create_time),
                  k->publish_time ? time_text(c, k->publish_time) : "");
    return table_format(c->arena, &t);
}

/* --- list --- */

static int run_list(struct cli *c)
{
    struct objs l;
    if (api_get_list(c, &root_key_schema, "/v1/operator/keyring/keys", &l))
        return fail(c, "error: %s", c->err.text);
    say("%s", keys_table(c, &l, false));
    return 0;
}

/* --- rotate --- */

static int run_rotate(struct cli *c)
{
    struct root_key_reply *reply;
    const char *before = flag_text(c, "prepublish");
    nsec_t ahead = 0;
    if (!isempty(before) && (duration_parse(str_of(before), &ahead) < 0 || ahead <= 0))
        return fail(c, "-prepublish must be a duration such as 1h, found \"%s\"", before);
    if (flag_on(c, "now") == (ahead > 0))
        return fail(c, "One of \"-now\" or \"-prepublish\" must be used.\n\n"
                       "Use -now if the current key may be compromised. -prepublish <duration> "
                       "lets\nverifiers fetch the new key before it signs any identities.");
    const char *path = arena_printf(c->arena, "/v1/operator/keyring/rotate?publish_time=%lld%s",
                                    ahead ? (long long)(now_wall() + ahead) : 0,
                                    flag_on(c, "full") ? "&full=true" : "");
    if (api_send(c, "PUT", path, NULL, &root_key_reply_schema, (void **)&reply) || !reply->key)
        return fail(c, "error: %s", c->err.text);
    say("%s", keys_table(c, &(struct objs){(void *[]){reply->key}, 1}, false));
    return 0;
}

static const struct flag_def rotate_flags[] = {
    {"full", FLAG_BOOL, NULL, "Also re-encrypt all variables in the background"},
    {"now", FLAG_BOOL, NULL, "Activate the new key immediately"},
    {"prepublish", FLAG_TEXT, "<duration>", "Publish the key now and activate it after this time"},
    VERBOSE_FLAG,
    {NULL},
};

/* --- remove --- */

/* Resolves a prefix to a key ID. Returns 0, or prints an error and returns the exit code. */
static int find_key(struct cli *c, const char *prefix, const char **ret)
{
    struct objs l, found = {0};
    if (api_get_list(c, &root_key_schema, "/v1/operator/keyring/keys", &l))
        return fail(c, "error: %s", c->err.text);
    OBJS_FOR (struct root_key, k, l)
        if (has_prefix(UUID_Z(&k->id), prefix))
            objs_add(c->arena, &found, k);
    if (!found.n)
        return fail(c, "No encryption key(s) with prefix or ID \"%s\" found", prefix);
    if (found.n > 1)
        return fail(c, "Prefix matched multiple keys\n\n%s", keys_table(c, &found, true));
    *ret = arena_strdup(c->arena, UUID_Z(&((struct root_key *)found.items[0])->id));
    return 0;
}

static int run_remove(struct cli *c)
{
    const char *id = NULL;
    char *prefix = arena_strdup(c->arena, c->args[0]);
    for (char *p = prefix; *p; p++)
        *p = (char)tolower((unsigned char)*p);
    if (find_key(c, prefix, &id))
        return 1;
    const char *path = arena_printf(c->arena, "/v1/operator/keyring/key/%s%s", id,
                                    flag_on(c, "force") ? "?force=true" : "");
    if (api_send(c, "DELETE", path, NULL, NULL, NULL))
        return fail(c, "error: %s", c->err.text);
    say("Removed encryption key %s", id);
    return 0;
}

static const struct flag_def remove_flags[] = {
    {"force", FLAG_BOOL, NULL, "Delete a key in use; its variables and identities are lost"},
    {NULL},
};

/* --- export, import --- */

static int run_export(struct cli *c)
{
    struct kek_reply *reply;
    struct buf b = {0};
    if (api_get(c, &kek_reply_schema, "/v1/operator/keyring/outer", (void **)&reply))
        return fail(c, "error: %s", c->err.text);
    if (protect_output_file(c))
        return fail(c, "error: %s", c->err.text);
    base64_encode(&b, reply->key);
    say("%s", nonull(b.p));
    buf_free(&b);
    if (isatty(1))
        fprintf(stderr, "\nThis is key-encryption key %s. Store it separately from snapshots.\n",
                UUID_Z(&reply->id));
    return 0;
}

static int run_import(struct cli *c)
{
    struct str text, key;
    struct buf body = {0};
    if (read_text(c, c->n_args ? c->args[0] : "-", &text) < 0)
        return fail(c, "Error reading the key: %s", c->err.text);
    while (text.n && isspace((unsigned char)text.p[text.n - 1]))
        text.n--;
    if (base64_decode(c->arena, text, &key) < 0 || key.n != 32)
        return fail(
            c, "A key-encryption key is one line of 44 characters, as `nomad operator root keyring "
               "export` prints it");
    const struct kek_args args = {.key = key};
    model_json(&kek_args_schema, &args, &body, JSONF_SECRETS);
    int r = api_send(c, "PUT", "/v1/operator/keyring/outer", body.p, NULL, NULL);
    buf_free(&body);
    if (r)
        return fail(c, "error: %s%s", c->err.text, recovery_hint(r));
    say("Imported the key-encryption key");
    return 0;
}

const struct cli_command root_key_commands[] = {
    {"operator root keyring list", "", 0, 0, verbose_flags, run_list,
     .synopsis = "List the root keys",
     .help = "Lists the root keys, which encrypt variables and sign workload identities.",
     .example = "nomad operator root keyring list"},
    {"operator root keyring rotate", "", 0, 0, rotate_flags, run_rotate,
     .synopsis = "Create a new root key",
     .help = "Creates a new key for encrypting variables and signing identities. Older keys are "
             "kept for the data that depends on them. Either -now or -prepublish is required.",
     .example = "nomad operator root keyring rotate -prepublish=1h"},
    {"operator root keyring remove", "<key ID>", 1, 1, remove_flags, run_remove,
     .synopsis = "Delete a root key",
     .help = "Deletes the root key with this ID or prefix. A key that variables or identities "
             "depend on is deleted only with -force.",
     .example = "nomad operator root keyring remove 5f3a9c1e"},
    {"operator root keyring export", "", 0, 0, NULL, run_export,
     .synopsis = "Print the key-encryption key",
     .help = "Prints the region's key-encryption key (KEK). It protects the root keys and is not "
             "part of snapshots, so you need it to restore a snapshot on new servers. Store it "
             "separately: anyone with both the KEK and a snapshot can read all variables.",
     .example = "nomad operator root keyring export"},
    {"operator root keyring import", "[<file>]", 0, 1, NULL, run_import,
     .synopsis = "Import a key-encryption key",
     .help = "Imports a key-encryption key (KEK) from a file or from standard input. Run this "
             "before restoring a snapshot that was taken with a different KEK.",
     .example = "nomad operator root keyring import kek.txt"},
    {NULL},
};

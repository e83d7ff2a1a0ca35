// SPDX-License-Identifier: Apache-2.0
/* Converts Vault's responses to the JSON that the template engine expects. */
#include "model/json.h"
#include "vault/api.h"

struct part {
    const char *key, *name;
};

static void write_fields(struct json_writer *w, struct val from, const struct part *parts, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        jw_key(w, parts[i].name);
        jw_val(w, val_at(from, parts[i].key));
    }
}

void vault_format_secret(const struct vault_response *s, struct buf *out)
{
    static const struct part own[] = {{"lease_id", "LeaseID"},
                                      {"lease_duration", "LeaseDuration"},
                                      {"renewable", "Renewable"},
                                      {"data", "Data"},
                                      {"warnings", "Warnings"}},
                             auth[] = {{"client_token", "ClientToken"},
                                       {"accessor", "Accessor"},
                                       {"policies", "Policies"},
                                       {"metadata", "Metadata"},
                                       {"lease_duration", "LeaseDuration"},
                                       {"renewable", "Renewable"}},
                             wrapped[] = {{"token", "Token"},
                                          {"ttl", "TTL"},
                                          {"creation_time", "CreationTime"},
                                          {"wrapped_accessor", "WrappedAccessor"}};
    static const struct {
        const char *key, *name;
        const struct part *parts;
        size_t n;
    } objects[] = {{"auth", "Auth", auth, ARRAY_LEN(auth)},
                   {"wrap_info", "WrapInfo", wrapped, ARRAY_LEN(wrapped)}};
    struct json_writer w = json_writer(out, JSONF_EXACT);
    if (s->all.type != VAL_MAP) {
        buf_addz(out, "{}");
        return;
    }
    jw_obj_begin(&w);
    write_fields(&w, s->all, own, ARRAY_LEN(own));
    for (size_t i = 0; i < ARRAY_LEN(objects); i++) {
        struct val v = val_at(s->all, objects[i].key);
        jw_key(&w, objects[i].name);
        if (v.type != VAL_MAP) {
            jw_null(&w);
            continue;
        }
        jw_obj_begin(&w);
        write_fields(&w, v, objects[i].parts, objects[i].n);
        jw_obj_end(&w);
    }
    jw_obj_end(&w);
}

void vault_format_request_id(const struct vault_response *s, struct buf *json)
{
    const struct val id = val_at(s->all, "request_id");
    struct json_writer w = json_writer(json, 0);
    if (id.type != VAL_STR)
        return;
    jw_obj_reopen(&w);
    jw_key(&w, "RequestID");
    jw_val(&w, id);
    jw_obj_end(&w);
}

struct str vault_strip_request_id(struct str json)
{
    static const char key[] = ",\"RequestID\":\"";
    /* Only the ID ends the object with a string. A secret's own item of that name is further in. */
    const char *comma = str_has_suffix(json, "\"}") ? memrchr(json.p, ',', json.n) : NULL;
    const size_t n = comma ? (size_t)(comma - json.p) : 0;
    return comma && str_has_prefix(str_n(comma, json.n - n), key) ? str_n(json.p, n) : json;
}

void vault_format_names(const struct vault_response *s, struct buf *out)
{
    struct val keys = val_at(s->data, "keys");
    struct json_writer w = json_writer(out, 0);
    size_t n = 0;
    for (size_t i = 0; keys.type == VAL_LIST && i < keys.list.n; i++)
        if (keys.list.items[i].type == VAL_STR)
            keys.list.items[n++] = keys.list.items[i];
    if (n)
        qsort(keys.list.items, n, sizeof(struct val), val_compare_texts);
    jw_arr_begin(&w);
    for (size_t i = 0; i < n; i++)
        jw_val(&w, keys.list.items[i]);
    jw_arr_end(&w);
}

/* With format=pem_bundle, the field "certificate" holds the key, the certificate and its chain. */
static struct val first_certificate(struct val v)
{
    static const char end_line[] = "-----END CERTIFICATE-----";
    const char *begin = v.type == VAL_STR ? strstr(v.s.p, "-----BEGIN CERTIFICATE-----") : NULL;
    const char *end = begin ? strstr(begin, end_line) : NULL;
    if (end)
        v.s = str_n(begin, (size_t)(end - begin) + strlen(end_line));
    return v;
}

static void add_pem(struct json_writer *w, struct val v)
{
    cleanup_buf struct buf b = {0};
    struct str s = v.type == VAL_STR ? v.s : str_of("");
    while (s.n && (unsigned char)s.p[s.n - 1] <= ' ')
        s.n--;
    buf_add_str(&b, s);
    if (s.n)
        buf_addc(&b, '\n');
    w->out->failed |= b.failed;
    jw_strn(w, b.n ? buf_str(&b) : str_of(""));
}

void vault_format_certificate(const struct vault_response *s, struct buf *out)
{
    struct val chain = val_at(s->data, "ca_chain"), ca = val_at(s->data, "issuing_ca");
    bool has_chain = chain.type == VAL_LIST && chain.list.n;
    struct json_writer w = json_writer(out, 0);
    jw_obj_begin(&w);
    jw_key(&w, "Cert");
    add_pem(&w, first_certificate(val_at(s->data, "certificate")));
    jw_key(&w, "Key");
    add_pem(&w, val_at(s->data, "private_key"));
    jw_key(&w, "CA");
    add_pem(&w, ca.type == VAL_STR || !has_chain ? ca : chain.list.items[0]);
    jw_key(&w, "CAChain");
    jw_arr_begin(&w);
    for (size_t i = 0; has_chain && i < chain.list.n; i++)
        add_pem(&w, chain.list.items[i]);
    if (!has_chain && ca.type == VAL_STR)
        add_pem(&w, ca);
    jw_arr_end(&w);
    jw_obj_end(&w);
}

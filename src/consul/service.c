// SPDX-License-Identifier: Apache-2.0
#include "consul/service.h"

#include <ctype.h>

#include "base/address.h"
#include "base/percent.h"
#include "model/json.h"

/* ---- request bodies ---- */

static void put_text(struct json_writer *w, const char *key, const char *text)
{
    if (isempty(text))
        return;
    jw_key(w, key);
    jw_str(w, text);
}

static void put_number(struct json_writer *w, const char *key, int64_t n)
{
    if (!n)
        return;
    jw_key(w, key);
    jw_int(w, n);
}

static void put_true(struct json_writer *w, const char *key, bool b)
{
    if (!b)
        return;
    jw_key(w, key);
    jw_bool(w, true);
}

static void put_duration(struct json_writer *w, const char *key, nsec_t d)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, d);
    put_text(w, key, b.p);
}

static void put_host_port(struct buf *b, const char *address, int64_t port)
{
    buf_printf(b, strchr(nonull(address), ':') ? "[%s]:%lld" : "%s:%lld", nonull(address),
               (long long)port);
}

static void put_http(struct json_writer *w, const struct consul_check *k)
{
    const struct service_check *c = k->check;
    cleanup_buf struct buf url = {0};
    buf_printf(&url, "%s://", isempty(c->protocol) ? "http" : c->protocol);
    put_host_port(&url, k->address, k->port);
    percent_add_path(&url, nonull(c->path));
    put_text(w, "HTTP", url.p);
    put_text(w, "Method", c->method);
    put_text(w, "Body", c->body);
    if (c->headers.type == VAL_MAP && c->headers.map.n) {
        jw_key(w, "Header");
        jw_val(w, c->headers);
    }
}

static void put_kind(struct json_writer *w, const struct consul_check *k)
{
    const struct service_check *c = k->check;
    cleanup_buf struct buf place = {0};
    bool script = streq(c->type, "script");
    if (script || k->run_by_client) {
        put_duration(w, "TTL",
                     c->interval + (script ? CONSUL_TTL_MARGIN : CONSUL_NETWORK_TTL_MARGIN));
        return;
    }
    put_host_port(&place, k->address, k->port);
    if (streq(c->type, "http"))
        put_http(w, k);
    else if (streq(c->type, "tcp"))
        put_text(w, "TCP", place.p);
    else if (streq(c->type, "grpc")) {
        buf_printf(&place, "/%s", nonull(c->grpc_service));
        put_text(w, "GRPC", place.p);
        put_true(w, "GRPCUseTLS", c->grpc_use_tls);
    }
    put_duration(w, "Interval", c->interval);
    put_duration(w, "Timeout", c->timeout);
    put_true(w, "TLSSkipVerify", c->tls_skip_verify);
    put_text(w, "TLSServerName", c->tls_server_name);
    put_number(w, "SuccessBeforePassing", c->success_before_passing);
    put_number(w, "FailuresBeforeWarning", c->failures_before_warning);
    put_number(w, "FailuresBeforeCritical", c->failures_before_critical);
}

static void put_checks(struct json_writer *w, const struct consul_service *s)
{
    jw_key(w, "Checks");
    jw_arr_begin(w);
    for (size_t i = 0; i < s->n_checks; i++) {
        const struct consul_check *k = &s->checks[i];
        jw_obj_begin(w);
        put_text(w, "CheckID", k->id);
        put_text(w, "Name", k->check->name);
        put_text(w, "Notes", k->check->notes);
        put_text(w, "Status", isempty(k->status) ? k->check->initial_status : k->status);
        put_kind(w, k);
        jw_obj_end(w);
    }
    jw_arr_end(w);
}

/* A tagged address is a host such as "10.0.0.1", optionally with its own port. */
static void put_tagged(struct json_writer *w, const struct consul_service *s)
{
    if (!s->tagged_addresses.n)
        return;
    jw_key(w, "TaggedAddresses");
    jw_obj_begin(w);
    for (size_t i = 0; i < s->tagged_addresses.n; i++) {
        const struct address to = address_split(s->tagged_addresses.items[i].value);
        int64_t port = s->port;
        (void)parse_i64(to.port, &port);
        jw_key(w, s->tagged_addresses.items[i].key);
        jw_obj_begin(w);
        jw_key(w, "Address");
        jw_strn(w, to.host);
        put_number(w, "Port", port);
        jw_obj_end(w);
    }
    jw_obj_end(w);
}

void consul_service_write(const struct consul_service *s, struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    jw_obj_begin(&w);
    put_text(&w, "ID", s->id);
    put_text(&w, "Name", s->name);
    put_text(&w, "Namespace", s->ns);
    put_text(&w, "Kind", s->kind);
    put_text(&w, "Address", s->address);
    put_number(&w, "Port", s->port);
    jw_key(&w, "Tags");
    jw_arr_begin(&w);
    for (size_t i = 0; i < s->tags.n; i++)
        jw_str(&w, nonull(s->tags.items[i]));
    jw_arr_end(&w);
    jw_key(&w, "Meta"); /* Consul's web UI shows the external-source. */
    jw_obj_begin(&w);
    put_text(&w, "external-source", "nomad");
    for (size_t i = 0; i < s->meta.n; i++)
        if (!streq(s->meta.items[i].key, "external-source")) {
            jw_key(&w, s->meta.items[i].key);
            jw_str(&w, nonull(s->meta.items[i].value));
        }
    jw_obj_end(&w);
    put_tagged(&w, s);
    put_true(&w, "EnableTagOverride", s->enable_tag_override);
    if (s->weights) {
        jw_key(&w, "Weights");
        jw_obj_begin(&w);
        put_number(&w, "Passing", s->weights->passing);
        put_number(&w, "Warning", s->weights->warning);
        jw_obj_end(&w);
    }
    put_checks(&w, s);
    jw_obj_end(&w);
}

void consul_check_result_write(const char *status, const char *output, struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    jw_obj_begin(&w);
    put_text(&w, "Status", status);
    put_text(&w, "Output", output);
    jw_obj_end(&w);
}

/* ---- comparing ---- */

static bool is_empty(struct val v)
{
    return v.type == VAL_NULL || (v.type == VAL_STR && !v.s.n) || (v.type == VAL_BOOL && !v.b) ||
           (v.type == VAL_LIST && !v.list.n) || (v.type == VAL_MAP && !v.map.n) ||
           (val_is_number(v) && val_as_double(v) == 0);
}

static bool is_same(struct val a, struct val b)
{
    return (is_empty(a) && is_empty(b)) || val_eq(a, b);
}

/* Allows extra entries, because Consul adds some of its own. */
static bool has_all(struct val wanted, struct val listed)
{
    for (size_t i = 0; wanted.type == VAL_MAP && i < wanted.map.n; i++) {
        const struct val *v =
            listed.type == VAL_MAP ? val_get(listed, wanted.map.entries[i].key) : NULL;
        if (!v || !is_same(wanted.map.entries[i].value, *v))
            return false;
    }
    return true;
}

/* Whether Consul or the client runs a check can change with an upgrade or a setting. Old versions
 * of Consul do not report the type. */
static bool check_matches(struct val wanted, struct val listed)
{
    struct val type = val_at(listed, "Type");
    if (type.type != VAL_STR || !type.s.n)
        return listed.type == VAL_MAP;
    return str_eqz(type.s, "ttl") == !is_empty(val_at(wanted, "TTL"));
}

bool consul_service_matches(struct val body, struct val listed, struct val checks)
{
    struct val own = val_at(body, "Checks"), override = val_at(body, "EnableTagOverride");
    if (listed.type != VAL_MAP || !is_same(val_at(body, "Name"), val_at(listed, "Service")) ||
        !is_same(val_at(body, "Address"), val_at(listed, "Address")) ||
        !is_same(val_at(body, "Kind"), val_at(listed, "Kind")) ||
        !is_same(val_at(body, "Port"), val_at(listed, "Port")) ||
        !is_same(val_at(body, "Meta"), val_at(listed, "Meta")) ||
        !is_same(override, val_at(listed, "EnableTagOverride")) ||
        !has_all(val_at(body, "TaggedAddresses"), val_at(listed, "TaggedAddresses")) ||
        !has_all(val_at(body, "Weights"), val_at(listed, "Weights")))
        return false;
    if (is_empty(override) && !is_same(val_at(body, "Tags"), val_at(listed, "Tags")))
        return false;
    for (size_t i = 0; own.type == VAL_LIST && i < own.list.n; i++)
        if (!check_matches(own.list.items[i],
                           val_at(checks, nonull(val_at(own.list.items[i], "CheckID").s.p))))
            return false;
    return true;
}

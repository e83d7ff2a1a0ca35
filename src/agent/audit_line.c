// SPDX-License-Identifier: Apache-2.0
/* Filters audit events and formats them as JSON. */
#include <fnmatch.h>

#include "agent/audit.h"
#include "model/json.h"
#include "model/table.h"

#define S struct audit_sink
static const struct field audit_sink_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, type, "Type", "type", FT_STR, CHG_NONE, .def = "file"),
    F(3, format, "Format", "format", FT_STR, CHG_NONE, .def = "json"),
    F(4, path, "Path", "path", FT_STR, CHG_NONE),
    F(5, delivery_guarantee, "DeliveryGuarantee", "delivery_guarantee", FT_STR, CHG_NONE,
      .def = "enforced"),
    F(6, mode, "Mode", "mode", FT_STR, CHG_NONE, .def = "0600"),
    F(7, rotate_bytes, "RotateBytes", "rotate_bytes", FT_INT, CHG_NONE),
    F(8, rotate_max_files, "RotateMaxFiles", "rotate_max_files", FT_INT, CHG_NONE),
    F(9, rotate_duration, "RotateDuration", "rotate_duration", FT_DUR, CHG_NONE, .def = "24h"),
};
SCHEMA(audit_sink_schema, "AuditSink", audit_sink_fields);
#undef S

#define S struct audit_filter
static const struct field audit_filter_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, type, "Type", "type", FT_STR, CHG_NONE, .def = "HTTPEvent"),
    F(3, endpoints, "Endpoints", "endpoints", FT_STRS, CHG_NONE),
    F(4, stages, "Stages", "stages", FT_STRS, CHG_NONE),
    F(5, operations, "Operations", "operations", FT_STRS, CHG_NONE),
};
SCHEMA(audit_filter_schema, "AuditFilter", audit_filter_fields);
#undef S

static const char *stage_of(const struct http_event *e)
{
    return e->complete ? "OperationComplete" : "OperationReceived";
}

static bool matches_any(const struct strs *patterns, const char *text)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (fnmatch(patterns->items[i], text, 0) == 0)
            return true;
    return patterns->n == 0;
}

bool audit_skips(const struct omap *filters, const struct http_event *e)
{
    for (size_t i = 0; i < filters->n; i++) {
        const struct audit_filter *f = filters->items[i].value;
        if (matches_any(&f->endpoints, e->endpoint) && matches_any(&f->stages, stage_of(e)) &&
            matches_any(&f->operations, e->operation))
            return true;
    }
    return false;
}

static void write_text_field(struct json_writer *w, const char *key, const char *text)
{
    if (isempty(text))
        return;
    enum { TEXT_MAX = 4096 }; /* Callers without a token choose some of these texts. */
    jw_key(w, key);
    jw_strn(w, str_n(text, MIN(strlen(text), (size_t)TEXT_MAX)));
}

static void write_auth(struct json_writer *w, const struct http_event *e,
                       const struct audit_caller *who)
{
    jw_key(w, "auth");
    jw_obj_begin(w);
    write_text_field(w, "accessor_id", who->accessor);
    write_text_field(w, "name", who->name ? who->name : e->who);
    if (who->local) {
        jw_key(w, "uid");
        jw_int(w, who->uid);
        write_text_field(w, "cgroup", who->cgroup);
    }
    jw_obj_end(w);
}

static void write_request(struct json_writer *w, const struct http_event *e,
                          const struct audit_caller *who)
{
    jw_key(w, "request");
    jw_obj_begin(w);
    write_text_field(w, "id", UUID_Z(&e->id));
    write_text_field(w, "operation", e->operation);
    write_text_field(w, "endpoint", e->endpoint);
    write_text_field(w, "method", e->method);
    write_text_field(w, "object", e->object);
    jw_key(w, "namespace");
    jw_obj_begin(w);
    write_text_field(w, "id", e->ns);
    jw_obj_end(w);
    jw_key(w, "request_meta");
    jw_obj_begin(w);
    write_text_field(w, "remote_address", isempty(who->address) ? "unix socket" : who->address);
    write_text_field(w, "user_agent", e->user_agent);
    jw_obj_end(w);
    jw_obj_end(w);
}

static void write_response(struct json_writer *w, const struct http_event *e)
{
    jw_key(w, "response");
    jw_obj_begin(w);
    jw_key(w, "status_code");
    jw_int(w, e->status);
    jw_key(w, "allowed");
    jw_bool(w, e->status != 401 && e->status != 403);
    write_text_field(w, "error", e->error);
    jw_obj_end(w);
}

void audit_line(struct buf *b, const struct http_event *e, const struct audit_caller *who,
                nsec_t now)
{
    struct json_writer w = json_writer(b, 0);
    struct uuid id;
    uuid_random(&id);
    jw_obj_begin(&w);
    jw_key(&w, "created_at");
    jw_time(&w, now);
    write_text_field(&w, "event_type", "audit");
    jw_key(&w, "payload");
    jw_obj_begin(&w);
    write_text_field(&w, "id", UUID_Z(&id));
    write_text_field(&w, "stage", stage_of(e));
    write_text_field(&w, "type", "audit");
    jw_key(&w, "timestamp");
    jw_time(&w, now);
    jw_key(&w, "version");
    jw_int(&w, 1);
    write_auth(&w, e, who);
    write_request(&w, e, who);
    if (e->complete)
        write_response(&w, e);
    jw_obj_end(&w);
    jw_obj_end(&w);
    buf_addc(b, '\n');
}

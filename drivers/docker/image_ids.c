// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/image_ids.h"

#include "base/name.h"

static void feed_string(struct image_ids *s, char c, struct buf *out)
{
    const struct str text = str_n(s->text, s->length);
    s->in_string = s->is_escaped || c != '"';
    s->is_escaped = !s->is_escaped && c == '\\';
    if (s->in_string && s->length < sizeof(s->text))
        s->text[s->length++] = c;
    if (!s->in_string && s->awaits_id && name_is_valid(text, ":"))
        buf_printf(out, STR_FMT "\n", STR_ARG(text));
}

void image_ids_feed(struct image_ids *s, struct str piece, struct buf *out)
{
    for (size_t i = 0; i < piece.n; i++) {
        const char c = piece.p[i];
        if (s->in_string) {
            feed_string(s, c, out);
        } else if (c == '"') {
            s->in_string = true;
            s->length = 0;
        } else if (c > ' ') {
            s->depth += c == '{' || c == '[';
            s->depth -= c == '}' || c == ']';
            s->awaits_id =
                c == ':' && s->depth == s->id_depth && str_eqz(str_n(s->text, s->length), "Id");
        }
    }
}

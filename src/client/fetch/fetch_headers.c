// SPDX-License-Identifier: Apache-2.0
/* Parses the header section of a response. */
#include <stdio.h>
#include <strings.h>

#include "base/text.h"
#include "client/fetch/fetch_response.h"
#include "model/checksum.h"

static bool equals_folded(struct str text, const char *word)
{
    return text.n == strlen(word) && strncasecmp(text.p, word, text.n) == 0;
}

/* Removes the text up to the next separator from `*rest`, and returns it without white space. */
static struct str take_until(struct str *rest, char separator)
{
    const char *found = memchr(rest->p, separator, rest->n);
    const struct str taken = str_n(rest->p, found ? (size_t)(found - rest->p) : rest->n);
    const size_t used = taken.n + (found != NULL);
    *rest = str_n(rest->p + used, rest->n - used);
    return text_trim_right(text_trim_left(taken));
}

/* Returns -1 for anything but digits. The limit leaves room for sums of two numbers. */
static int64_t parse_count(struct str text)
{
    int64_t count;
    return text.n && ascii_is_digit(*text.p) && parse_i64(text, &count) == 0 &&
                   count < INT64_MAX / 2
               ? count
               : -1;
}

/* A value that is too long, or that contradicts an earlier one, must not serve as a validator. It
 * is replaced by a weak entity tag, which is no date either. */
static void store_field(char field[RESPONSE_FIELD_MAX], struct str value)
{
    if (value.n >= RESPONSE_FIELD_MAX || (*field && !str_eqz(value, field)) ||
        memchr(value.p, '\r', value.n))
        value = str_of("W/\"\"");
    snprintf(field, RESPONSE_FIELD_MAX, STR_FMT, STR_ARG(value));
}

static void parse_length(struct response_head *head, struct str list)
{
    do {
        const int64_t length = parse_count(take_until(&list, ','));
        if (length < 0 || (head->length >= 0 && head->length != length))
            head->defect = "the response has an invalid Content-Length";
        head->length = length;
    } while (list.n);
}

/* Parses "bytes FIRST-LAST/TOTAL", where the total may be an asterisk. */
static void parse_range(struct response_head *head, struct str value)
{
    const bool has_unit = equals_folded(take_until(&value, ' '), "bytes");
    const int64_t first = parse_count(take_until(&value, '-'));
    head->last = parse_count(take_until(&value, '/'));
    head->total = parse_count(value);
    const bool is_valid = has_unit && !head->has_range && first <= head->last &&
                          (str_eqz(value, "*") || head->last < head->total);
    head->first = is_valid ? first : -1;
    head->has_range = true;
}

static void parse_transfer_codings(struct response_head *head, struct str list)
{
    while (list.n) {
        const struct str coding = take_until(&list, ',');
        if (equals_folded(coding, "chunked"))
            head->is_chunked = true;
        else if (coding.n && !equals_folded(coding, "identity"))
            head->defect = "the response has an unsupported Transfer-Encoding";
    }
}

/* Words that name no compression are ignored, because object stores repeat whatever the uploader
 * has set, such as "UTF-8" or "aws-chunked". */
static void parse_content_codings(struct file_version *version, struct str list)
{
    while (list.n) {
        const struct str coding = take_until(&list, ',');
        if (equals_folded(coding, "gzip") || equals_folded(coding, "x-gzip") ||
            equals_folded(coding, "deflate"))
            version->coding = version->coding == CODING_IDENTITY ? CODING_GZIP : CODING_UNSUPPORTED;
        else if (equals_folded(coding, "br") || equals_folded(coding, "zstd") ||
                 equals_folded(coding, "compress") || equals_folded(coding, "x-compress"))
            version->coding = CODING_UNSUPPORTED;
    }
}

/* Keeps the longest digest. */
static void parse_digest(struct server_digest *digest, struct str algorithm, struct str value)
{
    struct str hex;
    const char *type = checksum_type_at(value, &hex);
    if (!type || hex.n != value.n || !equals_folded(algorithm, type) ||
        hex.n <= strlen(digest->hex))
        return;
    digest->type = type;
    snprintf(digest->hex, sizeof(digest->hex), STR_FMT, STR_ARG(hex));
}

static void parse_field(struct response_head *head, struct str name, struct str value)
{
    const size_t prefix = strlen("X-Checksum-");
    if (equals_folded(name, "Content-Length"))
        parse_length(head, value);
    else if (equals_folded(name, "Content-Range"))
        parse_range(head, value);
    else if (equals_folded(name, "Transfer-Encoding"))
        parse_transfer_codings(head, value);
    else if (equals_folded(name, "Content-Encoding"))
        parse_content_codings(&head->version, value);
    else if (equals_folded(name, "Content-Type"))
        head->is_multipart = equals_folded(take_until(&value, ';'), "multipart/byteranges");
    else if (equals_folded(name, "ETag"))
        store_field(head->version.etag, value);
    else if (equals_folded(name, "Last-Modified"))
        store_field(head->version.last_modified, value);
    else if (equals_folded(name, "Date"))
        store_field(head->date, value);
    else if (equals_folded(name, "Retry-After"))
        store_field(head->retry_after, value);
    else if (equals_folded(name, "Location") && !*head->location &&
             value.n < sizeof(head->location))
        snprintf(head->location, sizeof(head->location), STR_FMT, STR_ARG(value));
    /* A repository knows better what the file should be than the storage to which it redirects. */
    else if (!head->has_redirect_digest && name.n > prefix &&
             equals_folded(str_n(name.p, prefix), "X-Checksum-"))
        parse_digest(&head->version.digest, str_n(name.p + prefix, name.n - prefix), value);
}

static void parse_status_line(struct response_head *head, struct str line)
{
    const struct server_digest digest = head->version.digest;
    (void)take_until(&line, ' '); /* This is the protocol's version. */
    line = text_trim_left(line);
    const int64_t status = parse_count(take_until(&line, ' '));
    *head = (struct response_head){.status = status >= 100 && status <= 999 ? (int)status : -1,
                                   .has_redirect_digest = digest.type != NULL,
                                   .length = -1,
                                   .first = -1,
                                   .last = -1,
                                   .total = -1,
                                   .version.digest = digest};
}

void response_add_line(struct response_head *head, struct str line)
{
    if (head->is_complete || !str_has_suffix(line, "\n"))
        return;
    if (line.n > strlen("HTTP/") && equals_folded(str_n(line.p, strlen("HTTP/")), "HTTP/")) {
        parse_status_line(head, line);
    } else if (head->status < 200) {
        return;
    } else if (str_eqz(line, "\r\n") || str_eqz(line, "\n")) {
        head->is_complete = true;
        if (head->is_chunked) /* It overrides Content-Length (RFC 9112, 6.3). */
            head->length = -1;
    } else if (*line.p != ' ' && *line.p != '\t') {
        const struct str name = take_until(&line, ':');
        parse_field(head, name, text_trim_right(text_trim_left(line)));
    }
}

// SPDX-License-Identifier: Apache-2.0
/* The XML responses of an S3-compatible store. */
#include <errno.h>
#include <libxml/parser.h>
#include <libxml/tree.h>

#include "base/text.h"
#include "client/fetch/s3.h"

enum { ERROR_TEXT_MAX = 300 };

static void document_free(xmlDoc **doc)
{
    xmlFreeDoc(*doc);
}

static bool is_element(const xmlNode *node, const char *name)
{
    return node && node->type == XML_ELEMENT_NODE && streq((const char *)node->name, name);
}

/* No store sends a DTD, and without one there are no entities to expand. */
static xmlDoc *parse_document(struct str xml, const char *root)
{
    const int options = XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
    if (!xml.n || xml.n > INT_MAX)
        return NULL;
    cleanup_with(document_free) xmlDoc *doc =
        xmlReadMemory(xml.p, (int)xml.n, NULL, "UTF-8", options | XML_PARSE_IGNORE_ENC);
    return doc && !doc->intSubset && is_element(xmlDocGetRootElement(doc), root) ? take_ptr(doc)
                                                                                 : NULL;
}

/* Returns "" for a missing child, and NULL if memory is short. */
static char *child_text(struct arena *a, const xmlNode *parent, const char *name)
{
    const xmlNode *child = parent->children;
    while (child && !is_element(child, name))
        child = child->next;
    if (!child)
        return arena_strdup(a, "");
    xmlChar *content = xmlNodeGetContent(child);
    char *text = content ? arena_strdup(a, (const char *)content) : NULL;
    /* xmlFree is a variable, which would prevent loading the library lazily. */
    xmlFreeFunc xml_free = NULL;
    xmlMemGet(&xml_free, NULL, NULL, NULL);
    xml_free(content);
    return text;
}

/* An encoded key is written as in a form, with a plus sign for a space. */
static int add_key(struct arena *a, const xmlNode *contents, bool encoded, struct strs *keys,
                   struct err *err)
{
    char *text = child_text(a, contents, "Key");
    if (!text)
        return -ENOMEM;
    if (!*text || (encoded && strstr(text, "%00")))
        return err_set(err, -EREMOTEIO, "a listed key is empty or contains a NUL character");
    for (char *p = text; encoded && (p = strchr(p, '+'));)
        *p = ' ';
    const char *key = encoded ? fetch_unescape(a, str_of(text)) : text;
    return key ? strs_add(a, keys, key) : -ENOMEM;
}

int s3_parse_page(struct arena *a, struct str xml, struct s3_page *ret, struct err *err)
{
    cleanup_with(document_free) xmlDoc *doc = parse_document(xml, "ListBucketResult");
    if (!doc)
        return err_set(err, -EREMOTEIO, "the response is not an S3 listing");
    const xmlNode *root = xmlDocGetRootElement(doc);
    const char *encoding = child_text(a, root, "EncodingType"),
               *truncated = child_text(a, root, "IsTruncated"),
               *token = child_text(a, root, "NextContinuationToken");
    if (!encoding || !truncated || !token)
        return -ENOMEM;
    struct s3_page page = {.next_token = streq(truncated, "false") ? NULL : token};
    if (page.next_token && !*token)
        return err_set(err, -EREMOTEIO,
                       "the listing is incomplete and has no continuation token; the store must "
                       "support ListObjectsV2");
    for (const xmlNode *node = root->children; node; node = node->next) {
        if (!is_element(node, "Contents"))
            continue;
        int r = add_key(a, node, streq(encoding, "url"), &page.keys, err);
        const char *size = child_text(a, node, "Size");
        if (r == 0)
            r = size ? strs_add(a, &page.sizes, size) : -ENOMEM;
        if (r < 0)
            return r;
    }
    *ret = page;
    return 0;
}

static bool contains_credential(const char *text, const struct s3_credentials *c)
{
    const char *const values[] = {c->key_id, c->secret, c->token};
    for (size_t i = 0; i < ARRAY_LEN(values); i++)
        if (!isempty(values[i]) && strstr(text, values[i]))
            return true;
    return false;
}

const char *s3_error_text(struct arena *a, struct str xml, const struct s3_credentials *hidden)
{
    cleanup_with(document_free) xmlDoc *doc = parse_document(xml, "Error");
    if (!doc)
        return NULL;
    const char *code = child_text(a, xmlDocGetRootElement(doc), "Code"),
               *message = child_text(a, xmlDocGetRootElement(doc), "Message");
    if (isempty(code) || contains_credential(code, hidden))
        return NULL;
    const bool shows_message = !isempty(message) && !contains_credential(message, hidden);
    return text_shorten(a, shows_message ? arena_printf(a, "%s: %s", code, message) : code,
                        ERROR_TEXT_MAX);
}

// SPDX-License-Identifier: Apache-2.0
#include "dns/name.h"

#include <arpa/inet.h>
#include <ctype.h>

#include "base/hex.h"
#include "base/name.h"

/* The labels of a name in lower case, starting at the root. */
struct labels {
    char text[LDNS_MAX_DOMAINLEN + 1];
    struct str items[LDNS_MAX_DOMAINLEN / 2 + 1];
    size_t n;
};

static void split_labels(const ldns_rdf *name, struct labels *ret)
{
    const uint8_t *wire = ldns_rdf_data(name);
    const size_t size = MIN(ldns_rdf_size(name), sizeof(ret->text));
    ret->n = 0;
    for (size_t i = 0; i < size; i++)
        ret->text[i] = (char)tolower(wire[i]);
    for (size_t at = 0; at + 1 < size; at += wire[at] + 1u)
        ret->n++;
    for (size_t at = 0, i = ret->n; i > 0; at += wire[at] + 1u)
        ret->items[--i] = str_n(ret->text + at + 1, wire[at]);
}

static bool parse_hex_address(struct str hex, struct dns_address *ret)
{
    if (hex.n != 2 * sizeof(struct in_addr) && hex.n != 2 * sizeof(struct in6_addr))
        return false;
    for (size_t i = 0; i < hex.n; i++) {
        if (!isxdigit((unsigned char)hex.p[i]))
            return false;
        ret->bytes.s6_addr[i / 2] |= (uint8_t)(hex_digit_value(hex.p[i]) << (i % 2 ? 0 : 4));
    }
    ret->family = hex.n == 2 * sizeof(struct in_addr) ? AF_INET : AF_INET6;
    return true;
}

/* Copies the label without its first `skip` bytes. */
static bool copy_label(char to[LDNS_MAX_LABELLEN + 1], struct str label, size_t skip)
{
    memcpy(to, label.p + skip, label.n - skip);
    return label.n > skip && strlen(to) == label.n - skip;
}

/* `labels` are those below "service". */
static enum dns_name_kind parse_service(const struct str *labels, size_t n, struct dns_name *ret)
{
    bool is_valid;
    if (n == 0 || (n == 1 && *labels[0].p == '_'))
        return DNS_NAME_INTERIOR;
    if (*labels[0].p == '_')
        is_valid = *labels[1].p == '_' && copy_label(ret->service, labels[1], 1) &&
                   (str_eqz(labels[0], "_tcp") || str_eqz(labels[0], "_udp") ||
                    copy_label(ret->tag, labels[0], 1));
    else
        is_valid = copy_label(ret->service, labels[0], 0) &&
                   (n == 1 || copy_label(ret->tag, labels[1], 0));
    return is_valid && n <= 2 ? DNS_NAME_SERVICE : DNS_NAME_MISSING;
}

/* `labels` are those below the domain. */
static enum dns_name_kind classify_name(const struct str *labels, size_t n, struct dns_name *ret)
{
    if (n == 0)
        return DNS_NAME_APEX;
    if (n == 1 && (str_eqz(labels[0], "ns") || str_eqz(labels[0], "addr")))
        return DNS_NAME_INTERIOR;
    if (n == 2 && str_eqz(labels[0], "addr"))
        return parse_hex_address(labels[1], &ret->address) ? DNS_NAME_ADDRESS : DNS_NAME_MISSING;
    const bool has_namespace = str_eqz(labels[0], "ns");
    const struct str ns = has_namespace ? labels[1] : str_of("default");
    const size_t at = has_namespace ? 2 : 0;
    /* To the servers, "*" would mean all namespaces. */
    if (!name_is_valid(ns, "-_") || !copy_label(ret->ns, ns, 0))
        return DNS_NAME_MISSING;
    if (at == n)
        return DNS_NAME_INTERIOR;
    return str_eqz(labels[at], "service") ? parse_service(labels + at + 1, n - at - 1, ret)
                                          : DNS_NAME_MISSING;
}

struct dns_name dns_name_parse(const ldns_rdf *name, const ldns_rdf *domain)
{
    struct dns_name ret = {0};
    struct labels own, suffix;
    split_labels(name, &own);
    split_labels(domain, &suffix);
    for (size_t i = 0; i < suffix.n; i++)
        if (i == own.n || !str_eq(own.items[i], suffix.items[i]))
            return ret;
    ret.kind = classify_name(own.items + suffix.n, own.n - suffix.n, &ret);
    return ret;
}

ldns_rdf *dns_name_of_address(const struct dns_address *address, const ldns_rdf *domain)
{
    static const char parent[] = "\4addr";
    const size_t digits = 2 * (address->family == AF_INET ? 4 : sizeof(address->bytes));
    char wire[2 * LDNS_MAX_DOMAINLEN] = {(char)digits};
    for (size_t i = 0; i < digits; i++)
        wire[1 + i] = ldns_int_to_hexdigit(address->bytes.s6_addr[i / 2] >> (i % 2 ? 0 : 4) & 15);
    const char *end =
        mempcpy(stpcpy(wire + 1 + digits, parent), ldns_rdf_data(domain), ldns_rdf_size(domain));
    return end - wire > LDNS_MAX_DOMAINLEN ? NULL
                                           : ldns_dname_new_frm_data((uint16_t)(end - wire), wire);
}

struct dns_address dns_address_parse(const char *text)
{
    struct dns_address a = {0};
    if (inet_pton(AF_INET, nonull(text), &a.bytes) == 1)
        a.family = AF_INET;
    else if (inet_pton(AF_INET6, nonull(text), &a.bytes) == 1)
        a.family = AF_INET6;
    return a;
}

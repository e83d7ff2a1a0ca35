// SPDX-License-Identifier: Apache-2.0
/* TLS as a layer between two streams. One configuration serves both roles and every port. */
#pragma once
#include "base/uuid.h"
#include "net/net.h"

struct tls_config;

struct tls_options {
    const char *ca_file;              /* who signs our peers; NULL: nobody is verified */
    const char *cert_file, *key_file; /* what we show */
    const char *min_version;          /* "tls10" … "tls13"; NULL: "tls12" */
    const char *ciphers; /* up to TLS 1.2, standard names, commas between; NULL: ECDHE with AEAD */
    bool prefer_server_ciphers;
};

int tls_config_new(const struct tls_options *o, struct tls_config **ret, struct err *err);
/* Reads the files again; on an error all stays. Any thread. Open connections keep what they have,
 * but one whose peer's CA is gone ends instead of reading or writing anything more. */
int tls_config_reload(struct tls_config *c, const struct tls_options *o, struct err *err);

/* Replaces the list of revoked keys (net/key_pair.h), which must be sorted. Handshakes with such a
 * key fail, and open connections end as above. Any thread may call this. Returns 0 or -ENOMEM. */
int tls_config_set_revoked(struct tls_config *c, const struct uuid *key_ids, size_t n);

/* What others will ask of our certificate. */
struct tls_use {
    bool calls, serves; /* to peers that trust ca_file, as we do */
    const char *name;   /* DNS name of a server they look for; NULL: none */
};
/* Would they take it at that time (wall clock)? -EINVAL: the text goes on after the file's name. */
int tls_config_check(struct tls_config *c, const struct tls_use *u, nsec_t now, struct err *err);
/* The last moment of our certificate, and of the first CA above it to end; 0: unknown. */
void tls_config_ends(struct tls_config *c, nsec_t *ret_certificate, nsec_t *ret_ca);

/* Accepts NULL; returns NULL. Streams may go on. */
struct tls_config *tls_config_free(struct tls_config *c);

/* Both take over `below` and may be written to at once; a handshake that fails ends the stream.
 * NULL: memory, and below is closed. */
struct net_stream *tls_accept(struct net *n, struct net_stream *below, struct tls_config *c,
                              bool verify_peer);
/* server_name NULL: any certificate of the CA will do. */
struct net_stream *tls_connect(struct net *n, struct net_stream *below, struct tls_config *c,
                               const char *server_name);
/* The peer showed a verified certificate with this DNS name. */
bool tls_peer_is(const struct net_peer *p, const char *name);
/* The peer showed a verified certificate for server.<region>.nomad, of whichever region. */
bool tls_peer_is_server(const struct net_peer *p);
/* Returns the ID (net/key_pair.h) of the key in the peer's certificate, or zero without one. */
struct uuid tls_peer_key_id(const struct net_peer *p);

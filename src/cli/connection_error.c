// SPDX-License-Identifier: Apache-2.0
/* Turns connection and TLS errors from libcurl into messages that suggest a fix. */
#include <curl/curl.h>
#include <errno.h>
#include <openssl/x509_vfy.h>
#include <unistd.h>

#include "cli/internal.h"

static const char plain_connection_closed[] =
    "the agent closed the connection; does it expect https:// (NOMAD_ADDR)?";

static const char *explain_connect(struct cli *c, CURL *h)
{
    long e = 0;
    curl_easy_getinfo(h, CURLINFO_OS_ERRNO, &e);
    if (has_prefix(c->address, "unix://")) {
        if (access(c->address + strlen("unix://"), W_OK) == 0)
            return "connection refused; is the agent running?";
        return errno == EACCES
                   ? "permission denied; root and the members of the socket's group may "
                     "use it"
                   : arena_printf(c->arena,
                                  "%s; is the agent running, and is that socket in its "
                                  "addresses.http?",
                                  strerror(errno));
    }
    return e && e != ECONNREFUSED
               ? arena_printf(c->arena, "%s; is the address right?", strerror((int)e))
               : "connection refused; is the agent running?";
}

/* Explains why the agent's certificate failed verification. */
static const char *explain_certificate(struct cli *c, CURL *h)
{
    long why = X509_V_OK;
    curl_easy_getinfo(h, CURLINFO_SSL_VERIFYRESULT, &why);
    switch (why) {
    case X509_V_OK: /* libcurl checks the host name itself, before the chain. */
    case X509_V_ERR_UNSPECIFIED:
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return "wrong name: the agent's certificate does not match the host name; -tls-server-name "
               "(NOMAD_TLS_SERVER_NAME) sets the expected name, such as server.global.nomad";
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return "the agent's certificate, or its CA's, has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "the agent's certificate is not valid yet; check the clocks of both machines";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return isempty(c->tls.ca_cert)
                   ? "unknown CA: name the one that signed the agent's certificate with -ca-cert "
                     "(NOMAD_CACERT)"
                   : arena_printf(c->arena, "unknown CA: %s has not signed the agent's certificate",
                                  c->tls.ca_cert);
    default:
        return X509_verify_cert_error_string(why);
    }
}

/* Explains an aborted TLS connection, or returns NULL if the cause is unknown. */
static const char *explain_tls(struct cli *c, CURLcode r)
{
    static const char *const plain[] = {"wrong version number", "packet length too long",
                                        "record layer failure", "http request"};
    for (size_t i = 0; i < ARRAY_LEN(plain); i++)
        if (strstr(c->curl_error, plain[i]))
            return "the agent serves plain HTTP; use http:// (NOMAD_ADDR)";
    if (r == CURLE_SSL_CONNECT_ERROR && !strstr(c->curl_error, "alert"))
        return "the agent closed the connection; does it expect http:// (NOMAD_ADDR)?";
    if (r != CURLE_GOT_NOTHING && !strstr(c->curl_error, "alert"))
        return NULL;
    return isempty(c->tls.client_cert)
               ? "the agent requires a client certificate: -client-cert and -client-key "
                 "(NOMAD_CLIENT_CERT, "
                 "NOMAD_CLIENT_KEY)"
               : arena_printf(c->arena, "the agent refuses the certificate %s", c->tls.client_cert);
}

static const char *explain_error(struct cli *c, CURL *h, CURLcode r)
{
    bool tls = has_prefix(c->address, "https://");
    switch (r) {
    case CURLE_COULDNT_CONNECT:
        return explain_connect(c, h);
    case CURLE_PEER_FAILED_VERIFICATION:
        return explain_certificate(c, h);
    case CURLE_SSL_CACERT_BADFILE:
        return arena_printf(c->arena, "cannot read the CA %s", nonull(c->tls.ca_cert));
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
        return tls ? explain_tls(c, r) : plain_connection_closed;
    default:
        return NULL;
    }
}

int api_no_answer(struct cli *c, void *h, int r, const char *method, const char *path)
{
    const char *why = explain_error(c, h, (CURLcode)r);
    const char *curls = c->curl_error[0] ? c->curl_error : curl_easy_strerror((CURLcode)r);
    if (!why)
        return err_set(&c->err, -EIO, "%s \"%s%s\": %s", method, c->address, path, curls);
    bool more = r != CURLE_COULDNT_CONNECT && has_prefix(c->address, "https://");
    return err_set(&c->err, -EIO, "%s \"%s%s\": %s%s%s%s", method, c->address, path, why,
                   more ? " (" : "", more ? curls : "", more ? ")" : "");
}

int api_no_plain_answer(struct cli *c, int error, const char *method, const char *path)
{
    const char *why = error == -ECONNRESET ? plain_connection_closed
                      : error == -ENODATA  ? "the connection was closed before the response ended"
                      : error == -EBADMSG  ? "the response is not HTTP; is the address right?"
                                           : strerror(-error);
    return err_set(&c->err, -EIO, "%s \"%s%s\": %s", method, c->address, path, why);
}

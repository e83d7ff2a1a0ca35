// SPDX-License-Identifier: Apache-2.0
#include "helper/nft.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <nftables/libnftables.h>

#include "base/clock.h"
#include "base/str.h"

struct nft {
    struct nft_ctx *ctx;
    struct nl_sock *sock;
    struct nl_sock *changes; /* Receives the notifications of all transactions. */
    bool is_relevant;        /* The transaction that is being read may concern us. */
    uint32_t generation;     /* The kernel's count of all transactions. */
    uint64_t state;
};

static struct nl_msg *request_new(int type, uint8_t family)
{
    struct nfgenmsg g = {.nfgen_family = family, .version = NFNETLINK_V0};
    struct nl_msg *m = nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8 | type, NLM_F_REQUEST);
    if (m && nlmsg_append(m, &g, sizeof(g), NLMSG_ALIGNTO) == 0)
        return m;
    nlmsg_free(m);
    return NULL;
}

/* The callback is not called if the kernel answers with an error. */
static void request_run(struct nft *n, struct nl_msg *m, nl_recvmsg_msg_cb_t cb, void *user)
{
    nl_socket_modify_cb(n->sock, NL_CB_VALID, NL_CB_CUSTOM, cb, user);
    if (nl_send_auto(n->sock, m) >= 0)
        nl_recvmsgs_default(n->sock);
}

/* ---- single elements ---- */

struct lookup {
    struct element_data *value;
    bool found;
};

static int on_element(struct nl_msg *m, void *user)
{
    static const int path[] = {NFTA_LIST_ELEM, NFTA_SET_ELEM_DATA, NFTA_DATA_VALUE};
    struct lookup *l = user;
    const struct nlattr *at =
        nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), NFTA_SET_ELEM_LIST_ELEMENTS);
    for (size_t i = 0; at && i < ARRAY_LEN(path); i++)
        at = nla_find(nla_data(at), nla_len(at), path[i]);
    l->value->n = (uint8_t)nla_memcpy(l->value->bytes, at, sizeof(l->value->bytes));
    l->found = true;
    return NL_STOP;
}

static bool put_data(struct nl_msg *m, int type, const struct element_data *d)
{
    struct nlattr *data = nla_nest_start(m, type);
    return data && nla_put(m, NFTA_DATA_VALUE, d->n, d->bytes) == 0 && nla_nest_end(m, data) == 0;
}

static bool put_element(struct nl_msg *m, const struct element *e, bool with_value)
{
    struct nlattr *list = nla_nest_start(m, NFTA_SET_ELEM_LIST_ELEMENTS);
    struct nlattr *element = nla_nest_start(m, NFTA_LIST_ELEM);
    return list && element && put_data(m, NFTA_SET_ELEM_KEY, &e->key) &&
           (!with_value || put_data(m, NFTA_SET_ELEM_DATA, &e->value)) &&
           nla_nest_end(m, element) == 0 && nla_nest_end(m, list) == 0;
}

static struct nl_msg *element_request_new(int type, const char *table, const struct element *e)
{
    struct nl_msg *m = request_new(type, e->in_bridge_table ? NFPROTO_BRIDGE : NFPROTO_INET);
    if (m && nla_put_string(m, NFTA_SET_ELEM_LIST_TABLE, table) == 0 &&
        nla_put_string(m, NFTA_SET_ELEM_LIST_SET, e->set) == 0 &&
        put_element(m, e, type == NFT_MSG_NEWSETELEM && e->value.n))
        return m;
    nlmsg_free(m);
    return NULL;
}

bool nft_lookup(struct nft *n, const char *table, struct element *e)
{
    struct lookup l = {.value = &e->value};
    struct nl_msg *m = element_request_new(NFT_MSG_GETSETELEM, table, e);
    if (m)
        request_run(n, m, on_element, &l);
    nlmsg_free(m);
    return l.found;
}

/* ---- tables ---- */

static int on_table(struct nl_msg *m, void *user)
{
    const struct nlattr *handle =
        nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), NFTA_TABLE_HANDLE);
    if (handle)
        *(uint64_t *)user = nla_get_u64(handle);
    return NL_STOP;
}

uint64_t nft_table_handle(struct nft *n, const char *table)
{
    uint64_t handle = 0;
    struct nl_msg *m = request_new(NFT_MSG_GETTABLE, NFPROTO_INET);
    if (m && nla_put_string(m, NFTA_TABLE_NAME, table) == 0)
        request_run(n, m, on_table, &handle);
    nlmsg_free(m);
    return handle;
}

/* ---- generations ---- */

static int on_generation(struct nl_msg *m, void *user)
{
    const struct nlattr *id = nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), NFTA_GEN_ID);
    if (id)
        *(uint32_t *)user = ntohl(nla_get_u32(id));
    return NL_STOP;
}

static uint32_t get_generation(struct nft *n)
{
    uint32_t id = 0;
    struct nl_msg *m = request_new(NFT_MSG_GETGEN, AF_UNSPEC);
    if (m)
        request_run(n, m, on_generation, &id);
    nlmsg_free(m);
    return id;
}

static bool is_foreign_element(struct nlmsghdr *h)
{
    const int type = NFNL_MSG_TYPE(h->nlmsg_type);
    if (type != NFT_MSG_NEWSETELEM && type != NFT_MSG_DELSETELEM)
        return false;
    const struct nlattr *table =
        nlmsg_find_attr(h, sizeof(struct nfgenmsg), NFTA_SET_ELEM_LIST_TABLE);
    return table && !has_prefix(nla_get_string(table), "nomad");
}

struct tally {
    struct nft *nft;
    uint32_t elapsed, harmless;
};

static int on_change(struct nl_msg *m, void *tally)
{
    struct tally *t = tally;
    uint32_t id = 0;
    if (NFNL_MSG_TYPE(nlmsg_hdr(m)->nlmsg_type) != NFT_MSG_NEWGEN) {
        t->nft->is_relevant |= !is_foreign_element(nlmsg_hdr(m));
        return NL_OK;
    }
    (void)on_generation(m, &id);
    t->harmless += !t->nft->is_relevant && id - t->nft->generation - 1 < t->elapsed;
    t->nft->is_relevant = false;
    return NL_OK;
}

/* Counts the transactions among the next `elapsed` that only changed elements of other tables, as
 * fail2ban does all day. If notifications were lost, none of them counts. */
static uint32_t count_harmless(struct nft *n, uint32_t elapsed)
{
    struct tally t = {.nft = n, .elapsed = elapsed};
    int r;
    nl_socket_modify_cb(n->changes, NL_CB_VALID, NL_CB_CUSTOM, on_change, &t);
    while ((r = nl_recvmsgs_default(n->changes)) == 0)
        ;
    if (r == -NLE_AGAIN)
        return t.harmless;
    while (recv(nl_socket_get_fd(n->changes), NULL, 0, MSG_TRUNC) >= 0)
        ;
    n->is_relevant = true;
    return 0;
}

/* Advances `state` if others have made transactions. `own` is the number that we have made since
 * the last call. */
static void detect_changes(struct nft *n, uint32_t own)
{
    const uint32_t now = get_generation(n), elapsed = now - n->generation;
    n->state += (elapsed && elapsed > own + count_harmless(n, elapsed)) || now == 0;
    n->generation = now;
}

uint64_t nft_state(struct nft *n)
{
    detect_changes(n, 0);
    return n->state;
}

void nft_invalidate(struct nft *n)
{
    n->state++;
}

/* ---- transactions of elements ---- */

/* Takes over the message, which may be NULL. */
static void batch_add(struct buf *batch, struct nl_msg *m)
{
    if (m)
        buf_add(batch, nlmsg_hdr(m), nlmsg_hdr(m)->nlmsg_len);
    batch->failed |= !m;
    nlmsg_free(m);
}

static void batch_add_boundary(struct buf *batch, uint16_t type)
{
    const struct nfgenmsg body = {.res_id = htons(NFNL_SUBSYS_NFTABLES)};
    const struct nlmsghdr header = {NLMSG_LENGTH(sizeof(body)), type, NLM_F_REQUEST};
    buf_add(batch, &header, sizeof(header));
    buf_add(batch, &body, sizeof(body));
}

/* The update of a chain makes a transaction even if all elements exist. */
static void batch_add_update(struct buf *batch, const char *table)
{
    struct nl_msg *m = request_new(NFT_MSG_NEWCHAIN, NFPROTO_INET);
    batch->failed |= !m || nla_put_string(m, NFTA_CHAIN_TABLE, table) < 0 ||
                     nla_put_string(m, NFTA_CHAIN_NAME, "mapped") < 0;
    batch_add(batch, m);
}

/* The kernel has finished when send() returns, and responds only with errors. Returns the first. */
static int batch_run(int fd, const struct buf *batch)
{
    enum { BUFFER_MIN = 1 << 16 };
    const int size = (int)batch->n + BUFFER_MIN;
    struct {
        struct nlmsghdr header;
        struct nlmsgerr body;
    } response;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
    int r = send(fd, batch->p, batch->n, 0) < 0 ? -errno : 0;
    for (ssize_t n;
         (n = recv(fd, &response, sizeof(response), MSG_DONTWAIT)) >= 0 || errno == ENOBUFS;)
        if (r == 0 && n == sizeof(response) && response.header.nlmsg_type == NLMSG_ERROR)
            r = response.body.error;
    return r == -EBUSY ? -EEXIST : r;
}

static int change_elements(struct nft *n, int type, const char *table, const struct elements *list)
{
    cleanup_buf struct buf batch = {.failed = list->failed};
    if (!list->n && !list->failed)
        return 0;
    batch_add_boundary(&batch, NFNL_MSG_BATCH_BEGIN);
    batch_add_update(&batch, table);
    for (size_t i = 0; i < list->n; i++)
        batch_add(&batch, element_request_new(type, table, &list->items[i]));
    batch_add_boundary(&batch, NFNL_MSG_BATCH_END);
    const int r = batch.failed ? -ENOMEM : batch_run(nl_socket_get_fd(n->sock), &batch);
    detect_changes(n, r == 0);
    return r;
}

int nft_add_elements(struct nft *n, const char *table, const struct elements *list, struct err *err)
{
    const int r = change_elements(n, NFT_MSG_NEWSETELEM, table, list);
    return r < 0 ? err_errno(err, r, "nftables: table %s", table) : 0;
}

int nft_delete_elements(struct nft *n, const char *table, const struct elements *list)
{
    return change_elements(n, NFT_MSG_DELSETELEM, table, list);
}

/* ---- commands ---- */

/* Derives an errno from a message such as "Error: Could not process rule: File exists". */
static int errno_from_text(const char *text)
{
    static const int codes[] = {EEXIST, EBUSY, ENOENT, EPERM, EOPNOTSUPP};
    for (size_t i = 0; i < ARRAY_LEN(codes); i++)
        if (strstr(text, strerror(codes[i])))
            return codes[i] == EBUSY ? -EEXIST : -codes[i];
    return -EIO;
}

int nft_run(struct nft *n, const char *commands, struct err *err)
{
    detect_changes(n, 0);
    int r = nft_run_cmd_from_buffer(n->ctx, commands);
    const char *text = nonull(nft_ctx_get_error_buffer(n->ctx));
    detect_changes(n, r == 0 && !has_prefix(commands, "list "));
    if (r == 0)
        return 0;
    text += has_prefix(text, "Error: ") ? strlen("Error: ") : 0;
    return err_set(err, errno_from_text(text), "nftables: %.*s", (int)strcspn(text, "\n"), text);
}

int nft_run_with_handles(struct nft *n, const char *commands, struct err *err)
{
    const unsigned flags = nft_ctx_output_get_flags(n->ctx);
    nft_ctx_output_set_flags(n->ctx, flags | NFT_CTX_OUTPUT_HANDLE);
    const int r = nft_run(n, commands, err);
    nft_ctx_output_set_flags(n->ctx, flags);
    return r;
}

const char *nft_output(const struct nft *n)
{
    return nonull(nft_ctx_get_output_buffer(n->ctx));
}

struct nft *nft_free(struct nft *n)
{
    if (n && n->ctx)
        nft_ctx_free(n->ctx);
    if (n) {
        nl_socket_free(n->sock);
        nl_socket_free(n->changes);
    }
    free(n);
    return NULL;
}

int nft_new(struct nft **ret, struct err *err)
{
    struct nft *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    /* A state value from another process must not match this one's. */
    n->state = (uint64_t)now_mono();
    n->sock = nl_socket_alloc();
    n->changes = nl_socket_alloc();
    /* libnftables ends the process if it cannot open its socket, so ours come first. */
    if (!n->sock || !n->changes || nl_connect(n->changes, NETLINK_NETFILTER) < 0 ||
        nl_socket_set_nonblocking(n->changes) < 0 || nl_connect(n->sock, NETLINK_NETFILTER) < 0 ||
        !(n->ctx = nft_ctx_new(NFT_CTX_DEFAULT)) || nft_ctx_buffer_output(n->ctx) ||
        nft_ctx_buffer_error(n->ctx)) {
        nft_free(n);
        return err_set(err, -EOPNOTSUPP, "this kernel has no nf_tables");
    }
    nl_socket_disable_auto_ack(n->sock);
    nl_socket_disable_seq_check(n->changes);
    (void)nl_socket_add_membership(n->changes, NFNLGRP_NFTABLES);
    nft_ctx_output_set_flags(n->ctx, NFT_CTX_OUTPUT_NUMERIC_ALL);
    n->generation = get_generation(n);
    *ret = n;
    return 0;
}

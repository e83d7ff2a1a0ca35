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
    struct nl_sock *changes; /* It receives the notifications of all transactions. */
    bool is_relevant;        /* The transaction that is being read may concern us. */
    uint32_t generation;     /* each transaction of anybody's adds one */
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
    void *value;
    size_t size;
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
    l->found = nla_memcpy(l->value, at, (int)l->size) == (int)l->size;
    return NL_STOP;
}

static bool put_key(struct nl_msg *m, struct str key)
{
    struct nlattr *list = nla_nest_start(m, NFTA_SET_ELEM_LIST_ELEMENTS);
    struct nlattr *element = nla_nest_start(m, NFTA_LIST_ELEM);
    struct nlattr *data = nla_nest_start(m, NFTA_SET_ELEM_KEY);
    return list && element && data && nla_put(m, NFTA_DATA_VALUE, (int)key.n, key.p) == 0 &&
           nla_nest_end(m, data) == 0 && nla_nest_end(m, element) == 0 &&
           nla_nest_end(m, list) == 0;
}

bool nft_lookup(struct nft *n, const char *table, const char *map, struct str key, void *ret_value,
                size_t size)
{
    struct lookup l = {.value = ret_value, .size = size};
    struct nl_msg *m = request_new(NFT_MSG_GETSETELEM, NFPROTO_INET);
    if (m && nla_put_string(m, NFTA_SET_ELEM_LIST_TABLE, table) == 0 &&
        nla_put_string(m, NFTA_SET_ELEM_LIST_SET, map) == 0 && put_key(m, key))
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

static uint32_t generation(struct nft *n)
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

/* `own` is the number of transactions that we have made since the last call. */
static void compare(struct nft *n, uint32_t own)
{
    const uint32_t now = generation(n), elapsed = now - n->generation;
    n->state += (elapsed && elapsed > own + count_harmless(n, elapsed)) || now == 0;
    n->generation = now;
}

uint64_t nft_state(struct nft *n)
{
    compare(n, 0);
    return n->state;
}

void nft_forget(struct nft *n)
{
    n->state++;
}

/* ---- commands ---- */

/* "Error: Could not process rule: File exists", and where. */
static int code_of(const char *text)
{
    static const int codes[] = {EEXIST, EBUSY, ENOENT, EPERM, EOPNOTSUPP};
    for (size_t i = 0; i < ARRAY_LEN(codes); i++)
        if (strstr(text, strerror(codes[i])))
            return codes[i] == EBUSY ? -EEXIST : -codes[i];
    return -EIO;
}

int nft_run(struct nft *n, const char *commands, struct err *err)
{
    compare(n, 0);
    int r = nft_run_cmd_from_buffer(n->ctx, commands);
    const char *text = nonull(nft_ctx_get_error_buffer(n->ctx));
    compare(n, r == 0 && !has_prefix(commands, "list "));
    if (r == 0)
        return 0;
    text += has_prefix(text, "Error: ") ? strlen("Error: ") : 0;
    return err_set(err, code_of(text), "nftables: %.*s", (int)strcspn(text, "\n"), text);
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
    /* Whoever remembers a state of another process must not find it here. */
    n->state = (uint64_t)now_mono();
    n->ctx = nft_ctx_new(NFT_CTX_DEFAULT);
    n->sock = nl_socket_alloc();
    n->changes = nl_socket_alloc();
    if (!n->ctx || !n->sock || !n->changes || nl_connect(n->changes, NETLINK_NETFILTER) < 0 ||
        nl_socket_set_nonblocking(n->changes) < 0 || nl_connect(n->sock, NETLINK_NETFILTER) < 0 ||
        nft_ctx_buffer_output(n->ctx) || nft_ctx_buffer_error(n->ctx)) {
        nft_free(n);
        return err_set(err, -EOPNOTSUPP, "this kernel has no nf_tables");
    }
    nl_socket_disable_auto_ack(n->sock);
    nl_socket_disable_seq_check(n->changes);
    (void)nl_socket_add_membership(n->changes, NFNLGRP_NFTABLES);
    nft_ctx_output_set_flags(n->ctx, NFT_CTX_OUTPUT_NUMERIC_ALL);
    n->generation = generation(n);
    *ret = n;
    return 0;
}

// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <zlib.h>

#include "gossip/lzw.h"
#include "gossip/packet.h"
#include "tests/unit/gossip/lzw_write.h"

static struct str hex(struct buf *b, const char *z)
{
    buf_reset(b);
    for (unsigned v; sscanf(z, "%2x", &v) == 1; z += 2)
        buf_addc(b, (char)v);
    return buf_str(b);
}

static uint32_t sum_of(struct str s)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < s.n; i++)
        sum = sum * 31 + (uint8_t)s.p[i];
    return sum;
}

static void long_text(struct buf *b)
{
    uint32_t x = 1;
    for (int i = 0; i < 20000; i++) {
        x = x * 1103515245 + 12345;
        buf_addc(b, "abcdefgh"[(x >> 16) & 7]);
    }
}

static void text_compressed_by_go_is_read(void **state)
{
    static const struct {
        const char *compressed, *text;
    } cases[] = {
        {"00a93c1152e48914274fa80824687061c183090302", "TOBEORNOTTOBEORTOBEORNOT"},
        {"00c3081c48b0609880", "aaaaaaaaaaaaaaaa"},
    };
    cleanup_buf struct buf in = {0}, out = {0};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        buf_reset(&out);
        assert_int_equal(0, lzw_expand(hex(&in, cases[i].compressed), 100, &out));
        assert_string_equal(cases[i].text, out.p);
    }
}

static void codes_grow_and_start_anew_when_they_run_out(void **state)
{
    cleanup_buf struct buf text = {0}, small = {0}, out = {0};
    long_text(&text);
    lzw_shrink(buf_str(&text), &small);
    /* What Go's compress/lzw makes of this text. */
    assert_int_equal(9146, small.n);
    assert_int_equal(4148428041, sum_of(buf_str(&small)));
    assert_int_equal(0, lzw_expand(buf_str(&small), text.n, &out));
    assert_true(str_eq(buf_str(&text), buf_str(&out)));
    assert_int_equal(-E2BIG, lzw_expand(buf_str(&small), text.n - 1, &out));
    assert_int_equal(-EBADMSG, lzw_expand(str_n(small.p, small.n - 3), text.n, &out));
}

/* ---- keys ---- */

static const uint8_t nonce[] = "twelve bytes";

static void sealed_text_is_what_go_makes_of_it(void **state)
{
    static const char head[] = {10, 0, 0, 0, 34};
    struct keyring k = {0};
    struct err err;
    cleanup_buf struct buf want = {0}, got = {0}, back = {0};
    assert_int_equal(0, keyring_install_text(&k, "MDEyMzQ1Njc4OWFiY2RlZg==", &err));
    assert_int_equal(0, keyring_seal(&k, nonce, str_n(NULL, 0), str_of("hello"), &got));
    hex(&want, "017477656c766520627974657316871124d1cfdf9deafec569e705e87051628e140d");
    assert_true(str_eq(buf_str(&want), buf_str(&got)));
    buf_reset(&got);
    assert_int_equal(0, keyring_seal(&k, nonce, str_n(head, 5), str_of("hello"), &got));
    hex(&want, "017477656c766520627974657316871124d14f3d15a0fc5d46d2d78120705a93daa5");
    assert_true(str_eq(buf_str(&want), buf_str(&got)));
    assert_int_equal(-EBADMSG, keyring_open(&k, str_n(NULL, 0), buf_str(&got), &back));
    assert_int_equal(0, keyring_open(&k, str_n(head, 5), buf_str(&got), &back));
    assert_string_equal("hello", back.p);
}

static void any_key_opens_and_the_first_one_seals(void **state)
{
    struct str a = str_of("0123456789abcdef"), b = str_of("0123456789abcdef01234567");
    struct keyring old = {0}, both = {0};
    struct err err;
    cleanup_buf struct buf sealed = {0}, back = {0};
    assert_int_equal(0, keyring_install(&old, a, &err));
    assert_int_equal(0, keyring_install(&both, a, &err));
    assert_int_equal(0, keyring_install(&both, b, &err));
    assert_int_equal(-EINVAL, keyring_remove(&both, a, &err));
    assert_string_equal("Removing the primary key is not allowed", err.text);
    assert_int_equal(0, keyring_use(&both, b, &err));
    assert_int_equal(0, keyring_seal(&old, nonce, str_n(NULL, 0), str_of("x"), &sealed));
    assert_int_equal(0, keyring_open(&both, str_n(NULL, 0), buf_str(&sealed), &back));
    buf_reset(&sealed);
    assert_int_equal(0, keyring_seal(&both, nonce, str_n(NULL, 0), str_of("x"), &sealed));
    assert_int_equal(-EBADMSG, keyring_open(&old, str_n(NULL, 0), buf_str(&sealed), &back));
    assert_int_equal(0, keyring_remove(&both, a, &err));
    assert_int_equal(1, both.n);
    assert_int_equal(-EINVAL, keyring_use(&both, a, &err));
    assert_int_equal(-EINVAL, keyring_install(&both, str_of("short"), &err));
}

/* ---- wrapping ---- */

struct heard {
    int n;
    char types[16];
    char last[64];
};

static void hear(void *ctx, enum gossip_type type, struct str body)
{
    struct heard *h = ctx;
    h->types[h->n++] = (char)type;
    snprintf(h->last, sizeof(h->last), STR_FMT, STR_ARG(body));
}

static void wrap_compressed(struct str message, struct buf *out)
{
    cleanup_buf struct buf small = {0};
    lzw_shrink(message, &small);
    gossip_write(out, GOSSIP_COMPRESSED, &gossip_compressed_schema,
                 &(struct gossip_compressed){.bytes = buf_str(&small)});
}

static void a_datagram_may_be_checked_compressed_and_compound(void **state)
{
    struct keyring none = {0};
    const struct str parts[] = {str_of("\x02ping"), str_of("\x08user")};
    cleanup_buf struct buf compound = {0}, small = {0}, checked = {0};
    struct heard h = {0};
    gossip_compound(parts, 2, &compound);
    wrap_compressed(buf_str(&compound), &small);
    buf_addc(&checked, GOSSIP_CRC);
    buf_add_be32(&checked, (uint32_t)crc32(0, (const Bytef *)small.p, (uInt)small.n));
    buf_add_str(&checked, buf_str(&small));
    assert_int_equal(0, gossip_datagram_open(&none, buf_str(&checked), hear, &h));
    assert_int_equal(2, h.n);
    assert_int_equal(GOSSIP_ACK, h.types[0]);
    assert_int_equal(GOSSIP_USER, h.types[1]);
    assert_string_equal("user", h.last);
    checked.p[checked.n - 1] ^= 1;
    assert_int_equal(-EBADMSG, gossip_datagram_open(&none, buf_str(&checked), hear, &h));
    assert_int_equal(2, h.n);
}

static void plain_text_is_not_taken_where_there_are_keys(void **state)
{
    struct keyring k = {0}, none = {0};
    struct gossip_scan scan = {0};
    struct heard h = {0};
    struct str message;
    cleanup_buf struct buf b = {0}, room = {0};
    assert_int_equal(0, keyring_install(&k, str_of("0123456789abcdef"), NULL));
    assert_int_equal(-EBADMSG, gossip_datagram_open(&k, str_of("\x02ping"), hear, &h));
    assert_int_equal(0, h.n);
    assert_int_equal(-EBADMSG, gossip_stream_open(&k, &scan, str_of("\x02\x80"), &room, &message));
    assert_int_equal(0, gossip_stream_seal(&k, nonce, str_of("\x02\x80"), &b));
    assert_int_equal(-EBADMSG, gossip_stream_open(&none, &scan, buf_str(&b), &room, &message));
}

static void a_state_on_a_connection_ends_where_its_head_says(void **state)
{
    struct gossip_push_pull head = {.nodes = 2, .user_bytes = 3};
    struct gossip_alive node = {.node = "n1", .state = 1};
    struct keyring keys[2] = {0};
    cleanup_buf struct buf m = {0};
    assert_int_equal(0, keyring_install(&keys[1], str_of("0123456789abcdef"), NULL));
    gossip_write(&m, GOSSIP_PUSH_PULL, &gossip_push_pull_schema, &head);
    for (int i = 0; i < 2; i++)
        model_msgpack(&gossip_node_schema, &node, &m);
    buf_addz(&m, "abc");
    for (int i = 0; i < 4; i++) {
        const struct keyring *k = &keys[i & 1];
        cleanup_buf struct buf wrapped = {0}, sealed = {0}, room = {0};
        struct gossip_scan scan = {0};
        struct str back;
        if (i & 2)
            wrap_compressed(buf_str(&m), &wrapped);
        else
            buf_add_str(&wrapped, buf_str(&m));
        assert_int_equal(0, gossip_stream_seal(k, nonce, buf_str(&wrapped), &sealed));
        for (size_t n = 0; n < sealed.n; n++)
            assert_int_equal(-EAGAIN,
                             gossip_stream_open(k, &scan, str_n(sealed.p, n), &room, &back));
        assert_int_equal(0, gossip_stream_open(k, &scan, buf_str(&sealed), &room, &back));
        assert_true(str_eq(buf_str(&m), back));
    }
}

static void hear_alive(void *ctx, enum gossip_type type, struct str body)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct reader r = reader_of(body.p, body.n);
    void *v;
    if (type != GOSSIP_ALIVE)
        return;
    assert_int_equal(0, model_from_msgpack(&gossip_alive_schema, a, &r, &v, NULL));
    const struct gossip_alive *m = v;
    assert_int_equal(7946, m->port);
    assert_memory_equal("\x7f\x4d\x01", m->addr.p, 3);
    assert_int_equal(GOSSIP_VERSIONS, m->versions.n);
    buf_printf(ctx, "%s ", m->node);
}

static void a_datagram_of_serf_is_understood(void **state)
{
    /* Captured from serf 0.8.2: checked, compressed, compound. */
    static const char captured[] =
        "0c00ac94ce0982a4416c676f00a3427566da00a1000f0800b0054015028648052143460ea93f4d02"
        "045895c4cd983072dc84a193e68d9b00a49a94a113c6d7bf41a2c88c19a5320629396fd89429e5e6"
        "4d9b30644cc92973a6a31b5165ea9072f286cccc39315c042505e58d1c3acd3e281865658e1b5301"
        "0a081050a00042850c1d420c2080a2458c1a397a042992e4ad7f825ec69c59f366ce9d3d3d8aaa33"
        "6768d132a6f826e5cbd42954a954ad62d5ca954040";
    struct keyring none = {0};
    cleanup_buf struct buf b = {0}, heard = {0};
    assert_int_equal(0, gossip_datagram_open(&none, hex(&b, captured), hear_alive, &heard));
    assert_string_equal("s1.eu us1.us ", heard.p);
}

static void count_cb(void *ctx, enum gossip_type type, struct str body)
{
    ++*(unsigned *)ctx;
}

static void a_datagram_holds_a_limited_number_of_messages(void **state)
{
    const struct keyring none = {0};
    cleanup_buf struct buf full = {0}, nested = {0};
    struct str parts[255];
    unsigned count = 0;
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        parts[i] = str_n("\x00\x80", 2);
    gossip_compound(parts, ARRAY_LEN(parts), &full);
    assert_int_equal(gossip_datagram_open(&none, buf_str(&full), count_cb, &count), 0);
    assert_int_equal(count, 255);
    parts[0] = parts[1] = parts[2] = buf_str(&full);
    gossip_compound(parts, 3, &nested);
    assert_int_equal(gossip_datagram_open(&none, buf_str(&nested), count_cb, &count), -EBADMSG);
    assert_in_range(count, 255, 255 + 512);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_compressed_by_go_is_read),
        cmocka_unit_test(codes_grow_and_start_anew_when_they_run_out),
        cmocka_unit_test(sealed_text_is_what_go_makes_of_it),
        cmocka_unit_test(any_key_opens_and_the_first_one_seals),
        cmocka_unit_test(a_datagram_may_be_checked_compressed_and_compound),
        cmocka_unit_test(a_datagram_holds_a_limited_number_of_messages),
        cmocka_unit_test(a_datagram_of_serf_is_understood),
        cmocka_unit_test(plain_text_is_not_taken_where_there_are_keys),
        cmocka_unit_test(a_state_on_a_connection_ends_where_its_head_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

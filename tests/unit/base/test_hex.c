// SPDX-License-Identifier: Apache-2.0
#include "base/hex.h"
#include "tests/unit/cmocka_all.h"

static void every_byte_survives_encoding_and_parsing(void **state unused_arg)
{
    cleanup_buf struct buf text = {0};
    for (size_t i = 0; i < 256; i++) {
        uint32_t value = 0;
        hex_encode(&text, &(uint8_t){(uint8_t)i}, 1);
        assert_true(hex_parse(buf_str(&text), 2 * i, 2, &value));
        assert_int_equal(value, i);
        assert_int_equal(hex_digit_value((char)i) >= 0,
                         i && strchr("0123456789abcdefABCDEF", (int)i));
    }
    assert_true(has_suffix(text.p, "fdfeff"));
}

static void missing_digits_are_refused(void **state unused_arg)
{
    uint32_t value;
    assert_false(hex_parse(str_n("1234", 3), 0, 4, &value));
    assert_false(hex_parse(str_of("12g4"), 0, 4, &value));
    assert_false(hex_parse(str_of("12"), 5, 1, &value));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_byte_survives_encoding_and_parsing),
        cmocka_unit_test(missing_digits_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

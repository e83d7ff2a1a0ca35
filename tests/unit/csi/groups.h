// SPDX-License-Identifier: Apache-2.0
/* Each function runs the tests of one file and returns the number of failures. */
#pragma once

int run_codec_tests(void);
int run_connection_tests(void);

/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * cmocka.h requires these headers first. A test program lists its tests with UNIT_MAIN(one, another).
 */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#define CMOCKA_DISABLE_DEPRECATION_WARNINGS /* cmocka 2 deprecates assert_in_range(), but 1.1 has no other   \
                                             */
#include <cmocka.h>
#include <sodium.h>

#define UNIT_MAIN(...)                                                                                       \
	int main(void)                                                                                       \
	{                                                                                                    \
		const struct CMUnitTest tests[] = {__VA_ARGS__};                                             \
		return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);                       \
	}
#define T(test) cmocka_unit_test(test)

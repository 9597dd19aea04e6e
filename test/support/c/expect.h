/* Checks for suites that print "ok" at the end, or what is wrong, with the line. */
#ifndef EXPECT_H
#define EXPECT_H

#include <stdio.h>

static int failures;

#define CHECK(condition) do { \
	if (!(condition)) { \
		printf("%d: not %s\n", __LINE__, #condition); \
		failures++; \
	} \
} while (0)

#define IS(expected, call) do { \
	long got_ = (long)(call); \
	if (got_ != (long)(expected)) { \
		printf("%d: %s: %ld instead of %ld\n", __LINE__, #call, got_, (long)(expected)); \
		failures++; \
	} \
} while (0)

static inline int result(void)
{
	if (failures == 0)
		puts("ok");
	return failures > 0;
}

#endif

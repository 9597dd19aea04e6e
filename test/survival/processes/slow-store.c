/*
 * A library to preload. While the file $SLOW_STORE exists, a write to a store takes a second to reach the disk. So SIGKILL loses
 * it, as a power loss would.
 */
#define _GNU_SOURCE
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int is_store(int fd)
{
	char link[32], path[PATH_MAX] = "";
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	return readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".store/") != NULL;
}

/* LevelDB writes through stdio. */
int fflush_unlocked(FILE *file)
{
	if (access(getenv("SLOW_STORE"), F_OK) == 0 && is_store(fileno(file)))
		sleep(1);
	return fflush(file);
}

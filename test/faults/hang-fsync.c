/*
 * A library to preload. While the file /run/hang-fsync exists, no synchronisation of a file returns. While
 * /run/slow-fsync exists, each takes 2.5 s.
 */
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>

static int when_disk_answers(long call, int fd)
{
	if (access("/run/slow-fsync", F_OK) == 0)
		usleep(2500000);
	while (access("/run/hang-fsync", F_OK) == 0)
		usleep(10000);
	return syscall(call, fd);
}

int fsync(int fd)
{
	return when_disk_answers(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return when_disk_answers(SYS_fdatasync, fd);
}

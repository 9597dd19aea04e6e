/*
 * A single-threaded program that sends large messages, and waits for those of all members of its group.
 *
 *   cpg-bulk MEMBERS COUNT SMALLEST LARGEST between|again
 *
 * between: it dispatches once after each message, and repeats a refused message without dispatching.
 * again:   it dispatches only after CS_ERR_TRY_AGAIN, and when it has sent everything.
 *
 * It prints "got N" with the number of intact messages, or the call that failed.
 */
#include <corosync/cpg.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static cpg_handle_t cpg;
static size_t members;
static long got;

static void delivered(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *data, size_t size)
{
	const unsigned char *bytes = data;
	if (memcmp(bytes, bytes + 1, size - 1) == 0 && bytes[0] == size % 251)
		got++;
}

static void changed(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *now, size_t count,
	const struct cpg_address *left, size_t lefts, const struct cpg_address *joined, size_t joins)
{
	if (count > members)
		members = count;
}

static void must(const char *call, cs_error_t error)
{
	if (error == CS_OK)
		return;
	printf("%s failed with %d after %ld messages\n", call, error, got);
	exit(1);
}

static void dispatch(int wait)
{
	struct pollfd events = { .events = POLLIN };
	must("cpg_fd_get", cpg_fd_get(cpg, &events.fd));
	poll(&events, 1, wait);
	must("cpg_dispatch", cpg_dispatch(cpg, CS_DISPATCH_ALL));
}

int main(int argc, char **argv)
{
	if (argc != 6)
		return 2;
	const long wanted = atol(argv[1]), count = atol(argv[2]), smallest = atol(argv[3]), largest = atol(argv[4]);
	const int between = strcmp(argv[5], "between") == 0;
	cpg_callbacks_t callbacks = { delivered, changed };
	struct cpg_name group = { 4, "bulk" };
	struct iovec message = { malloc(largest), 0 };
	cs_error_t error;

	while ((error = cpg_initialize(&cpg, &callbacks)) == CS_ERR_TRY_AGAIN)
		usleep(10000);
	must("cpg_initialize", error);
	while ((error = cpg_join(cpg, &group)) == CS_ERR_TRY_AGAIN)
		usleep(10000);
	must("cpg_join", error);
	while (members < (size_t)wanted)
		dispatch(100);

	for (long sent = 0; sent < count; sent++) {
		message.iov_len = smallest + (largest - smallest) * (sent * 5 % 8) / 7;
		memset(message.iov_base, message.iov_len % 251, message.iov_len);
		while ((error = cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &message, 1)) == CS_ERR_TRY_AGAIN ||
			error == CS_ERR_INTERRUPT) {
			if (between)
				usleep(1000);
			else
				dispatch(1);
		}
		must("cpg_mcast_joined", error);
		if (between)
			dispatch(0);
	}
	while (got < wanted * count)
		dispatch(100);
	printf("got %ld\n", got);
	return 0;
}

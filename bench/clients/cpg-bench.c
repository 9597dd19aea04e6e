/*
 * Measures agreed multicast through libcpg, as cpg-bench.ts does through Coterie's own client: same arguments, same
 * output. Sender and receiver are one process; what counts is what has come back in the agreed order.
 *
 * usage: cpg-bench throughput SIZE SECONDS | cpg-bench latency|paced|sparse SIZE COUNT | cpg-bench whole NODES SECONDS
 *        cpg-bench stall SIZE PID | cpg-bench open RATE SECONDS
 * build: cc -O2 -o cpg-bench cpg-bench.c -lcpg
 *
 * Prints one line of JSON: {"messages":N,"seconds":S} or {"microseconds":[...]}; "whole" waits until the ring has so
 * many nodes, and prints nothing. "paced" pauses for 5 ms after each round trip. "stall" kills the daemon of another
 * node, and prints {"seconds":S}: the longest time between two deliveries until the ring works without that node.
 * "sparse" pauses for 500 ms after each round trip.
 * "open" is an open loop: it sends RATE messages of 64 bytes a second, and times each from the moment at which it was
 * due. So a stall counts for every message that it delays. It runs under SCHED_RR, to measure only the daemons.
 */
#define _GNU_SOURCE
#include <corosync/cpg.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static cpg_handle_t handle;
static unsigned long delivered;
static int joined;
static unsigned nodes;

static double now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void deliver(cpg_handle_t h, const struct cpg_name *group, uint32_t node, uint32_t pid, void *msg, size_t len)
{
	if (pid == (uint32_t)getpid())
		delivered++;
}

static void confchg(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *members, size_t n_members,
		    const struct cpg_address *left, size_t n_left, const struct cpg_address *in, size_t n_in)
{
	joined = 1;
}

static void on_ring(cpg_handle_t h, struct cpg_ring_id ring, uint32_t n, const uint32_t *members)
{
	nodes = n;
}

static void fail(const char *what, cs_error_t error)
{
	fprintf(stderr, "%s: error %d\n", what, error);
	exit(1);
}

static void dispatch(int milliseconds)
{
	struct pollfd p = {.events = POLLIN};
	cpg_fd_get(handle, &p.fd);
	if (poll(&p, 1, milliseconds) > 0)
		cpg_dispatch(handle, CS_DISPATCH_ALL);
}

/* One message; 0 if the daemon has no room now. */
static int send_one(void *data, size_t size)
{
	struct iovec io = {.iov_base = data, .iov_len = size};
	cs_error_t error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &io, 1);
	if (error == CS_ERR_TRY_AGAIN)
		return 0;
	if (error != CS_OK)
		fail("cpg_mcast_joined", error);
	return 1;
}

static void throughput(void *data, size_t size, double seconds)
{
	double start = now(), end = start + seconds, t;
	unsigned long sent = 0;
	while ((t = now()) < end) {
		int i;
		for (i = 0; i < 32; i++) {
			if (!send_one(data, size))
				break;
			sent++;
		}
		dispatch(i == 0 ? 1 : 0);
	}
	printf("{\"messages\":%lu,\"seconds\":%.6f}\n", delivered, now() - start);
}

static void round_trip(void *data, size_t size)
{
	unsigned long before = delivered;
	while (!send_one(data, size))
		dispatch(1);
	while (delivered == before)
		dispatch(100);
}

static void latency(void *data, size_t size, long count, useconds_t pause)
{
	printf("{\"microseconds\":[");
	for (long i = 0; i < count; i++) {
		double start = now();
		round_trip(data, size);
		printf("%s%.1f", i == 0 ? "" : ",", (now() - start) * 1e6);
		if (pause > 0)
			usleep(pause);
	}
	printf("]}\n");
}

static void open_loop(double rate, double seconds)
{
	char data[64] = "";
	unsigned long count = rate * seconds, sent = 0, timed = 0;
	struct pollfd p = {.events = POLLIN};
	cpg_fd_get(handle, &p.fd);
	if (sched_setscheduler(0, SCHED_RR, &(struct sched_param){.sched_priority = 10}) != 0)
		fail("sched_setscheduler", 0);
	printf("{\"microseconds\":[");
	for (double start = now(); timed < count;) {
		while (sent < count && start + sent / rate <= now() && send_one(data, sizeof data))
			sent++;
		double left = start + sent / rate - now();
		long long pause = (left > 0 ? left : 0.001) * 1e9;
		if (ppoll(&p, 1, &(struct timespec){pause / 1000000000, pause % 1000000000}, NULL) > 0)
			cpg_dispatch(handle, CS_DISPATCH_ALL);
		for (; timed < delivered; timed++)
			printf("%s%.1f", timed == 0 ? "" : ",", (now() - start - timed / rate) * 1e6);
	}
	printf("]}\n");
}

static void stall(void *data, size_t size, pid_t victim)
{
	const int before = 200, after = 200;
	for (int i = 0; i < before; i++) {
		usleep(1000);
		round_trip(data, size);
	}
	unsigned all = nodes;
	double last = now(), longest = 0;
	if (victim <= 1 || kill(victim, SIGKILL) != 0)
		fail("kill", 0);
	for (int i = 0; i < after; i += nodes < all) {
		usleep(1000);
		round_trip(data, size);
		double t = now();
		if (t - last > longest)
			longest = t - last;
		last = t;
	}
	if (nodes != all - 1) {
		fprintf(stderr, "the ring has %u nodes instead of %u\n", nodes, all - 1);
		exit(1);
	}
	printf("{\"seconds\":%.6f}\n", longest);
}

static void whole(unsigned wanted, double seconds)
{
	double end = now() + seconds;
	while (nodes < wanted) {
		if (now() > end) {
			fprintf(stderr, "the ring has %u nodes instead of %u\n", nodes, wanted);
			exit(1);
		}
		dispatch(100);
	}
}

int main(int argc, char **argv)
{
	cpg_model_v1_data_t model = {CPG_MODEL_V1, deliver, confchg, on_ring, CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
	struct cpg_name group = {.length = 5, .value = "bench"};
	cs_error_t error;
	if (argc != 4)
		return 2;
	size_t size = strtoul(argv[2], NULL, 10);
	void *data = calloc(1, size + 1);
	while ((error = cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL)) != CS_OK)
		usleep(100000);
	while ((error = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN)
		usleep(10000);
	if (error != CS_OK)
		fail("cpg_join", error);
	while (!joined)
		dispatch(100);
	if (strcmp(argv[1], "throughput") == 0)
		throughput(data, size, atof(argv[3]));
	else if (strcmp(argv[1], "whole") == 0)
		whole(strtoul(argv[2], NULL, 10), atof(argv[3]));
	else if (strcmp(argv[1], "open") == 0)
		open_loop(atof(argv[2]), atof(argv[3]));
	else if (strcmp(argv[1], "stall") == 0)
		stall(data, size, atoi(argv[3]));
	else if (strcmp(argv[1], "sparse") == 0)
		latency(data, size, atol(argv[3]), 500000);
	else
		latency(data, size, atol(argv[3]), strcmp(argv[1], "paced") == 0 ? 5000 : 0);
	cpg_finalize(handle);
	return 0;
}

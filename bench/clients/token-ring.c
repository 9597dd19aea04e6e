/*
 * The least that a ring costs: the nodes pass a token on, and node 1 sends as many packets behind it as Coterie does while no other
 * node sends. No message has to be kept, sent again or given to a program.
 *
 * usage: token-ring NODE NODES SIZE SECONDS     node N is 10.98.0.N
 * build: cc -O2 -o token-ring token-ring.c
 *
 * Node 1 prints one line of JSON, as cpg-bench does. The others start before it, and say when they are ready.
 */
#include <arpa/inet.h>
#include <netinet/udp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>

/* PACKET: the bytes of a packet. WINDOW: the packets of a visit. HEAD: what engine cpg and the ring add to a message. */
enum { PORT = 5405, PACKET = 1400, WINDOW = 33, HEAD = 190, BUFFER = 2 * 1024 * 1024 };

struct token {
	/* The packets that node 1 has sent, and those that each node has got. */
	uint32_t sent, received;
	uint32_t end;
};

static int fd;

static double now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void must(int result, const char *what)
{
	if (result >= 0)
		return;
	perror(what);
	exit(1);
}

static struct sockaddr_in address(int node)
{
	struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(PORT)};
	to.sin_addr.s_addr = htonl((10u << 24) + (98u << 16) + node);
	return to;
}

static void pass(const struct token *token, int node)
{
	struct sockaddr_in to = address(node);
	must(sendto(fd, token, sizeof *token, 0, (struct sockaddr *)&to, sizeof to), "send a token");
}

/* The kernel cuts the buffer into packets (UDP_SEGMENT). */
static void send_packets(char *packets, int node)
{
	union {
		struct cmsghdr align;
		char bytes[CMSG_SPACE(sizeof(uint16_t))];
	} control = {0};
	struct sockaddr_in to = address(node);
	struct iovec data = {.iov_base = packets, .iov_len = WINDOW * PACKET};
	struct msghdr message = {&to, sizeof to, &data, 1, control.bytes, sizeof control.bytes, 0};
	struct cmsghdr *segment = CMSG_FIRSTHDR(&message);
	uint16_t size = PACKET;
	segment->cmsg_level = SOL_UDP;
	segment->cmsg_type = UDP_SEGMENT;
	segment->cmsg_len = CMSG_LEN(sizeof size);
	memcpy(CMSG_DATA(segment), &size, sizeof size);
	must(sendmsg(fd, &message, 0), "send packets");
}

/* Waits for the token, and counts the packets that come before it. */
static struct token await(uint32_t *packets)
{
	static char buffer[65536];
	for (;;) {
		int length = recv(fd, buffer, sizeof buffer, 0);
		must(length, "receive");
		if (length == sizeof(struct token)) {
			struct token token;
			memcpy(&token, buffer, sizeof token);
			return token;
		}
		*packets += length / PACKET;
	}
}

static void follow(int node, int nodes)
{
	struct token token;
	uint32_t packets = 0;
	puts("ready");
	fflush(stdout);
	do {
		token = await(&packets);
		if (packets < token.received)
			token.received = packets;
		pass(&token, node % nodes + 1);
	} while (!token.end);
}

static void lead(int nodes, double size, double seconds)
{
	static char packets[WINDOW * PACKET];
	struct token token = {0};
	struct rusage used;
	uint32_t none = 0, sent = 0;
	double start = now(), end = start + seconds, whole = size + HEAD;
	double messages = whole <= PACKET ? (int)(PACKET / whole) : 1 / (double)(int)((whole + PACKET - 1) / PACKET);
	while (!token.end) {
		int room = sent - token.received <= 2 * WINDOW;
		struct token next = {sent + (room ? WINDOW : 0), sent + (room ? WINDOW : 0), now() > end};
		pass(&next, 2);
		if (room)
			for (int node = 2; node <= nodes; node++)
				send_packets(packets, node);
		sent = next.sent;
		token = await(&none);
	}
	getrusage(RUSAGE_SELF, &used);
	printf("{\"messages\":%.0f,\"seconds\":%.6f,\"cpu\":%.3f}\n", token.received * messages, now() - start,
	       used.ru_utime.tv_sec + used.ru_stime.tv_sec + (used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6);
}

int main(int argc, char **argv)
{
	int on = 1, buffer = BUFFER;
	if (argc != 5)
		return 2;
	int node = atoi(argv[1]), nodes = atoi(argv[2]);
	struct sockaddr_in own = address(node);
	must(fd = socket(AF_INET, SOCK_DGRAM, 0), "socket");
	must(setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer, sizeof buffer), "SO_RCVBUFFORCE");
	must(setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &buffer, sizeof buffer), "SO_SNDBUFFORCE");
	must(setsockopt(fd, SOL_UDP, UDP_GRO, &on, sizeof on), "UDP_GRO");
	must(bind(fd, (struct sockaddr *)&own, sizeof own), "bind");
	if (node == 1)
		lead(nodes, atof(argv[3]), atof(argv[4]));
	else
		follow(node, nodes);
	return 0;
}

/*
 * Gives each network namespace a tun device "delay0", and passes IPv4 packets between them after a delay. The last byte of the
 * destination is the number of the namespace. It works on kernels without netem.
 *
 * usage: delay-relay MICROSECONDS /run/netns/FIRST /run/netns/SECOND...
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define MAX_HOSTS 16
#define QUEUE_PACKETS 16384
#define MTU 1500

static struct packet {
  int64_t due_ns;
  ssize_t length;
  unsigned char bytes[MTU];
} queue[QUEUE_PACKETS];

static int64_t now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000LL + now.tv_nsec;
}

static int open_tun(const char *namespace) {
  struct ifreq request = {.ifr_name = "delay0", .ifr_flags = IFF_TUN | IFF_NO_PI};
  if (setns(open(namespace, O_RDONLY), CLONE_NEWNET) < 0) err(1, "%s", namespace);
  int tun = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (ioctl(tun, TUNSETIFF, &request) < 0) err(1, "tun device");
  return tun;
}

int main(int argc, char **argv) {
  int hosts = argc - 2;
  if (hosts < 1 || hosts > MAX_HOSTS) errx(2, "usage: delay-relay MICROSECONDS NAMESPACE...");
  int64_t delay_ns = 1000 * atoll(argv[1]);
  struct pollfd tuns[MAX_HOSTS];
  for (int i = 0; i < hosts; i++) tuns[i] = (struct pollfd){.fd = open_tun(argv[i + 2]), .events = POLLIN};
  /* A network does not wait for a CPU. */
  prctl(PR_SET_TIMERSLACK, 1);
  if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 99}) < 0) warn("priority");

  for (uint64_t head = 0, tail = 0;;) {
    int64_t wait_ns = 0;
    for (; head < tail; head++) {
      struct packet *packet = &queue[head % QUEUE_PACKETS];
      if ((wait_ns = packet->due_ns - now_ns()) > 0) break;
      if (write(tuns[packet->bytes[19] - 1].fd, packet->bytes, packet->length) < 0) warn("write");
    }
    struct timespec timeout = {wait_ns / 1000000000, wait_ns % 1000000000};
    ppoll(tuns, hosts, head < tail ? &timeout : NULL, NULL);
    for (int i = 0; i < hosts; i++) {
      if (tuns[i].revents & ~POLLIN) errx(1, "a device is gone");
      while (tuns[i].revents && tail - head < QUEUE_PACKETS) {
        struct packet *packet = &queue[tail % QUEUE_PACKETS];
        if ((packet->length = read(tuns[i].fd, packet->bytes, MTU)) < 20) break;
        packet->due_ns = now_ns() + delay_ns;
        if (packet->bytes[0] >> 4 == 4 && packet->bytes[19] >= 1 && packet->bytes[19] <= hosts) tail++;
      }
    }
  }
}

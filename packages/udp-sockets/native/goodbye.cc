// The program coterie-goodbye. It shares a UDP socket with a daemon, and sends the daemon's prepared datagrams when the kernel has
// closed the daemon's end of their connection. A paused daemon keeps that end open. This program never has a key.
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include "goodbye-message.h"

namespace {

using coterie::GoodbyeMessage;

/** The same on all architectures; the headers of Debian 11 may lack it. */
constexpr long kCloseRange = 436;
/** Milliseconds to wait for room in the socket buffer. */
constexpr int kPatience = 20;

GoodbyeMessage message;

/** A file that the daemon has opened without O_CLOEXEC must not stay open or locked after its death. */
void CloseOtherFiles() {
  if (syscall(kCloseRange, 2u, ~0u, 0u) == 0) return;
  for (int fd = 2; fd < 4096; fd++) close(fd);
}

/** Waits for the death of the daemon. Returns the number of peers in its last message; 0 if anything is in doubt. */
size_t AwaitDeath() {
  size_t peers = 0;
  for (;;) {
    const ssize_t size = recv(coterie::kControlFd, &message, sizeof message, 0);
    if (size == 0) return peers;
    if (size < 0 && errno == EINTR) continue;
    if (size < static_cast<ssize_t>(coterie::kGoodbyeHeader)) return 0;
    peers = (size - coterie::kGoodbyeHeader) / sizeof(sockaddr_in6);
  }
}

void Send(size_t datagram, const sockaddr_in6& peer) {
  const size_t length = message.lengths[datagram];
  if (length == 0 || length > GoodbyeMessage::kDatagramSize) return;
  const auto* to = reinterpret_cast<const sockaddr*>(&peer);
  const auto attempt = [&] { return sendto(coterie::kSocketFd, message.datagrams[datagram], length, 0, to, sizeof peer); };
  pollfd writable = {coterie::kSocketFd, POLLOUT, 0};
  if (attempt() < 0 && errno == EAGAIN && poll(&writable, 1, kPatience) > 0) attempt();
}

}  // namespace

int main() {
  CloseOtherFiles();
  // The daemon's folder may be on a file system that is to be unmounted.
  [[maybe_unused]] const int moved = chdir("/");
  const size_t peers = AwaitDeath();
  if (peers > 0 && message.delay_ms > 0) poll(nullptr, 0, static_cast<int>(message.delay_ms));
  for (size_t peer = 0; peer < peers; peer++) {
    for (size_t datagram = 0; datagram < GoodbyeMessage::kDatagrams; datagram++) Send(datagram, message.peers[peer]);
  }
  return 0;
}

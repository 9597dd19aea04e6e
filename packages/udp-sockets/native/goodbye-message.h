// What a daemon tells its companion. Each message replaces the one before.
#pragma once

#include <netinet/in.h>

#include <cstddef>
#include <cstdint>

namespace coterie {

/** The descriptors of the companion: a SOCK_SEQPACKET connection to the daemon, and the daemon's UDP socket. */
constexpr int kControlFd = 0;
constexpr int kSocketFd = 1;

/** A message ends behind the last of its peers. Without peers it cancels the goodbye. */
struct GoodbyeMessage {
  static constexpr size_t kDatagrams = 2;
  static constexpr size_t kDatagramSize = 256;
  static constexpr size_t kPeers = 512;

  uint32_t delay_ms;
  /** 0 for a datagram that is not used. */
  uint32_t lengths[kDatagrams];
  uint8_t datagrams[kDatagrams][kDatagramSize];
  /** A sockaddr_in fits, too. */
  sockaddr_in6 peers[kPeers];
};

constexpr size_t kGoodbyeHeader = offsetof(GoodbyeMessage, peers);

}  // namespace coterie

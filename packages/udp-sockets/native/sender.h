#pragma once

#include <deque>
#include <vector>

#include "datagram.h"

namespace coterie {

/** The target of packets for all peers. */
constexpr uint32_t kEveryPeer = 0xffffffff;

/**
 * Sends queued packets with few system calls and few passes through the network stack: many
 * messages in a call (sendmmsg), and runs of equal packets to one peer in a message (UDP_SEGMENT).
 * Packets to the same peer stay in order.
 */
class Sender {
 public:
  Sender(int fd, double* counters);

  void SetPeers(std::vector<Endpoint> peers);
  /** Sets whether runs leave as one message, and forgets which sizes the kernel has refused. */
  void SetSegmentation(bool on);
  /**
   * Sends packet i to peer `targets[i]`. The caller may use the memory again after that, because packets for which
   * the socket buffer has no room are copied. Returns the errno of the last refusal, or 0.
   */
  int Send(iovec* packets, const uint32_t* targets, size_t count);
  /** Whether copies wait for room in the socket buffer. */
  bool waiting() const { return !waiting_.empty(); }
  /** Sends the copies, because the socket is writable again. */
  void Resume();

 private:
  static constexpr size_t kMessages = 64;
  static constexpr size_t kLargestPacket = 65507;
  /** The most segments of a message: UDP_MAX_SEGMENTS of newer kernels, and of older ones. */
  static constexpr size_t kManySegments = 128;
  static constexpr size_t kFewSegments = 64;
  static constexpr size_t kMaxWaitingBytes = 4 << 20;

  struct Peer {
    Endpoint endpoint;
    /** The largest packet that can be a segment. The kernel refuses larger ones because of the path MTU. */
    size_t segment_limit = kLargestPacket;
    /** The largest sum of all segments of a message; see SetPeers. */
    size_t message_limit = 0;
  };
  struct Waiting {
    Endpoint endpoint;
    std::vector<uint8_t> bytes;
  };
  union Control {
    cmsghdr align;
    char bytes[CMSG_SPACE(sizeof(uint16_t))];
  };

  void AddRun(Peer& peer, iovec* packets, size_t count);
  void AddMessage(Peer& peer, iovec* packets, size_t count);
  void Submit();
  void SendApart(size_t message);
  /** Returns 0, or the errno with which the kernel has refused the packet. */
  int SendOne(const Endpoint& to, const iovec& packet);
  void Wait(const msghdr& header);
  void CountSent(const mmsghdr& message);
  void CountRefused(int error, size_t packets);

  const int fd_;
  double* const counters_;
  bool kernel_segments_;
  bool segmentation_;
  /** The current limit of segments in a message. It is reduced when the kernel refuses a message. */
  size_t segments_ = kManySegments;
  int last_refusal_ = 0;
  std::vector<Peer> peers_;

  mmsghdr messages_[kMessages];
  Control controls_[kMessages] = {};
  Peer* receivers_[kMessages];
  size_t used_ = 0;

  std::deque<Waiting> waiting_;
  size_t waiting_bytes_ = 0;
};

}  // namespace coterie

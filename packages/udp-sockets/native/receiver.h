#pragma once

#include <memory>
#include <vector>

#include "datagram.h"

namespace coterie {

/** An address that may send, and its node; 0 if that is not known. */
struct Source {
  Ip ip;
  uint32_t node;

  bool operator<(const Source& other) const { return ip < other.ip; }
};

/**
 * Reads many datagrams in one system call, and many in one buffer (UDP_GRO). Writes the accepted ones
 * to a slab without gaps.
 */
class Receiver {
 public:
  /** @param offsets, lengths, senders have room for `capacity` datagrams and outlive the receiver */
  Receiver(int fd, double* counters, uint32_t* offsets, uint32_t* lengths, uint32_t* senders, uint32_t capacity);

  /** Sets the slab to fill. It needs at least 64 KiB, or a large datagram would never fit. */
  void SetSlab(uint8_t* bytes, size_t size);
  /** Sets the addresses that may send, in sorted order. While `enforced` is false, others may too, as node `unlisted`. */
  void SetSources(std::vector<Source> listed, bool enforced, uint32_t unlisted);
  /** Drops datagrams from this address, which are this node's own. */
  void SetOwn(const Endpoint& own);

  /** Reads the datagrams that have arrived, once. Returns false if there were none. */
  bool Read();
  /** Moves datagrams into the slab until it is full or none are left. Returns their number. */
  uint32_t Fill();
  /** Whether Fill has stopped before all datagrams were moved. */
  bool pending() const { return cursor_ < read_; }
  /** Whether Fill has stopped because the next datagram does not fit into the slab. */
  bool slab_full() const { return slab_full_; }
  /** Drops the datagrams that were read and not moved. */
  void Discard() { cursor_ = read_; }

  /** Returns the last address that was refused as unlisted; false if there was none. */
  bool stranger(Endpoint* out) const;

 private:
  static constexpr int kMessages = 32;
  static constexpr size_t kMessageSize = 65536;

  bool Accept(int index);

  const int fd_;
  double* const counters_;
  uint32_t* const offsets_;
  uint32_t* const lengths_;
  uint32_t* const senders_;
  const uint32_t capacity_;

  uint8_t* slab_ = nullptr;
  size_t slab_size_ = 0;
  size_t position_ = 0;
  bool slab_full_ = false;

  std::vector<Source> listed_;
  bool enforced_ = false;
  uint32_t unlisted_ = 0;
  Ip own_ip_{};
  uint16_t own_port_ = 0;
  Endpoint stranger_;

  std::unique_ptr<uint8_t[]> memory_;
  mmsghdr messages_[kMessages];
  iovec vectors_[kMessages];
  sockaddr_storage sources_[kMessages];
  alignas(cmsghdr) char controls_[kMessages][CMSG_SPACE(sizeof(int))];
  int read_ = 0;
  int cursor_ = 0;
  /** For message `cursor_`: whether it is accepted, its node, the number of bytes that were moved, and the size of a datagram. */
  bool accepted_ = false;
  uint32_t sender_ = 0;
  size_t moved_ = 0;
  size_t segment_ = 0;
};

}  // namespace coterie

// The connection between a keeper and its supervisor. docs/internals/keeper.md has the protocol.
#pragma once

#include <cstddef>

namespace coterie {

constexpr int kChannelFd = 3;
constexpr int kControlFd = 4;
/** Stays open until all processes of the program have ended. */
constexpr int kHeldFd = 5;

class Control {
 public:
  /** Lets a later supervisor connect to this abstract socket address. */
  void Listen(const char* name);
  /** Returns true if a supervisor of the same user, or root, has connected. */
  bool Accept();
  /** Returns the next line, or nullptr if there is none now. It is valid until the next call. */
  const char* Receive();
  /** Makes Send wait for room. While a process is left, a frozen supervisor must not delay the end of a lease. */
  void SetBlocking() { blocking_ = true; }
  void Send(const char* bytes, size_t size) const;
  void Print(const char* format, ...) const __attribute__((format(printf, 2, 3)));
  /** Waits until the supervisor has read everything. An earlier close would fail its writes, and discard the rest. */
  void Close();

  bool connected() const { return connection_ >= 0; }
  /** The descriptor to poll. */
  int fd() const { return connected() ? connection_ : listener_; }

 private:
  int connection_ = kControlFd;
  int listener_ = -1;
  bool blocking_ = false;
  char input_[512] = {};
  size_t size_ = 0;
  size_t consumed_ = 0;
};

}  // namespace coterie

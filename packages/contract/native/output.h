// Buffers the latest output of a program until the supervisor asks for it, so that neither waits for the other.
#pragma once

#include "control.h"

namespace coterie {

class Output {
 public:
  /** Reads once from a non-blocking pipe, and drops the oldest lines for room. Returns false if there was nothing. */
  bool Read(int fd);
  /** Sends the oldest lines. Returns false if no line is complete. */
  bool SendBatch(const Control& control) { return Send(control, kBatchLines, false); }
  /** Sends the latest lines as one batch, and drops the others. Without a supervisor they go to standard error. */
  void SendTail(const Control& control);

 private:
  static constexpr size_t kRetained = 64 * 1024;
  static constexpr size_t kLineSize = 4096;
  static constexpr size_t kBatchSize = 16 * 1024;
  static constexpr size_t kBatchLines = 20;
  static constexpr size_t kTailLines = 2000;

  bool Send(const Control& control, size_t lines, bool last);
  void Truncate(size_t size);
  void Consume(size_t size);

  char buffer_[2 * kRetained];
  size_t size_;
  unsigned long long dropped_;
};

}  // namespace coterie

#include "output.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstring>

namespace coterie {

bool Output::Read(int fd) {
  if (size_ == sizeof buffer_) Truncate(kRetained);
  const ssize_t got = read(fd, buffer_ + size_, sizeof buffer_ - size_);
  if (got > 0) size_ += got;
  return got > 0;
}

void Output::SendTail(const Control& control) {
  if (size_ == 0) return;
  if (!control.connected()) {
    Truncate(PIPE_BUF);
    pollfd writable = {STDERR_FILENO, POLLOUT, 0};
    if (poll(&writable, 1, 0) > 0 && write(STDERR_FILENO, buffer_, size_) > 0) size_ = 0;
    return;
  }
  size_t from = size_ - 1;
  for (size_t lines = 0; from > 0; from--) {
    if (buffer_[from - 1] == '\n' && ++lines == kTailLines) break;
  }
  Truncate(size_ - from);
  while (Send(control, kTailLines, true)) continue;
}

bool Output::Send(const Control& control, size_t lines, bool last) {
  char batch[kBatchSize + kLineSize + 3];
  size_t filled = 0;
  size_t at = 0;
  for (; lines > 0 && at < size_ && filled < kBatchSize; lines--) {
    const char* line = buffer_ + at;
    const size_t most = std::min(size_ - at, kLineSize);
    const auto* end = static_cast<const char*>(memchr(line, '\n', most));
    if (end == nullptr && most < kLineSize && !last) break;
    const size_t length = end == nullptr ? most : end - line;
    memcpy(batch + filled, "> ", 2);
    memcpy(batch + filled + 2, line, length);
    filled += length + 3;
    batch[filled - 1] = '\n';
    at += length + (end != nullptr);
  }
  if (at == 0) return false;
  control.Send(batch, filled);
  Consume(at);
  if (last && size_ > 0) return true;
  control.Print("batch %llu\n", dropped_);
  dropped_ = 0;
  return true;
}

/** Keeps at most the last `size` bytes, from the start of a line if one is near. */
void Output::Truncate(size_t size) {
  if (size_ <= size) return;
  size_t excess = size_ - size;
  const auto* end = static_cast<const char*>(memchr(buffer_ + excess - 1, '\n', std::min(size, kLineSize)));
  if (end != nullptr) excess = end + 1 - buffer_;
  dropped_ += excess;
  Consume(excess);
}

void Output::Consume(size_t size) {
  size_ -= size;
  memmove(buffer_, buffer_ + size, size_);
}

}  // namespace coterie

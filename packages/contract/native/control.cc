#include "control.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstring>

namespace coterie {

void Control::Listen(const char* name) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  memcpy(address.sun_path + 1, name, strnlen(name, sizeof address.sun_path - 1));
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && listen(fd, 8) == 0) listener_ = fd;
  else close(fd);
}

bool Control::Accept() {
  const int fd = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
  if (fd < 0) return false;
  ucred peer;
  socklen_t size = sizeof peer;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && (peer.uid == 0 || peer.uid == geteuid())) connection_ = fd;
  else close(fd);
  return connected();
}

const char* Control::Receive() {
  size_ -= consumed_;
  memmove(input_, input_ + consumed_, size_);
  consumed_ = 0;
  while (connected()) {
    if (auto* end = static_cast<char*>(memchr(input_, '\n', size_))) {
      *end = '\0';
      consumed_ = end + 1 - input_;
      return input_;
    }
    const ssize_t got = size_ == sizeof input_ ? 0 : recv(connection_, input_ + size_, sizeof input_ - size_, MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) break;
    if (got > 0) {
      size_ += got;
    } else {
      close(connection_);
      connection_ = -1;
      size_ = 0;
    }
  }
  return nullptr;
}

void Control::Send(const char* bytes, size_t size) const {
  for (size_t at = 0; connected() && at < size;) {
    const ssize_t sent = send(connection_, bytes + at, size - at, MSG_DONTWAIT | MSG_NOSIGNAL);
    pollfd writable = {connection_, POLLOUT, 0};
    if (sent > 0) at += sent;
    else if (blocking_ && errno == EAGAIN) poll(&writable, 1, -1);
    else return;
  }
}

void Control::Print(const char* format, ...) const {
  char line[128];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(line, sizeof line, format, arguments);
  va_end(arguments);
  Send(line, strlen(line));
}

void Control::Close() {
  close(listener_);
  shutdown(connection_, SHUT_WR);
  while (connected()) {
    pollfd readable = {connection_, POLLIN, 0};
    poll(&readable, 1, -1);
    while (Receive() != nullptr) continue;
  }
}

}  // namespace coterie

#include "companion.h"

#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

namespace coterie {

int Companion::Tell(const std::string& program, int socket, const GoodbyeMessage& message, size_t peers) {
  delayed_ = message.delay_ms > 0;
  if (pid_ != 0 && Send(message, peers) == 0) return 0;
  Dismiss();
  if (peers == 0) return 0;
  int error = Start(program, socket);
  if (error == 0) error = Send(message, peers);
  if (error != 0) Dismiss();
  return error;
}

void Companion::Dismiss() {
  if (pid_ == 0) return;
  // The id is still this child's only as long as nobody has reaped it.
  if (waitpid(pid_, nullptr, WNOHANG) == 0) kill(pid_, SIGKILL);
  Reap();
}

void Companion::Trigger() {
  if (pid_ == 0 || delayed_) return Dismiss();
  shutdown(control_, SHUT_WR);
  kill(pid_, SIGCONT);
  Reap();
}

void Companion::Reap() {
  while (waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
  close(control_);
  control_ = -1;
  pid_ = 0;
}

int Companion::Send(const GoodbyeMessage& message, size_t peers) {
  const size_t size = kGoodbyeHeader + peers * sizeof(sockaddr_in6);
  return send(control_, &message, size, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? errno : 0;
}

// Unlike node:child_process, posix_spawn does not copy the page tables of a large heap, and leaves no handle on the event loop.
int Companion::Start(const std::string& program, int socket) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return errno;
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, ends[1], kControlFd);
  posix_spawn_file_actions_adddup2(&files, socket, kSocketFd);
  // Signals for the daemon's process group or for its whole service must not end the companion first.
  sigset_t all;
  sigfillset(&all);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &all);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  char name[] = "coterie-goodbye";
  char* const arguments[] = {name, nullptr};
  // The daemon's environment may have secrets.
  char* const environment[] = {nullptr};
  pid_t pid = 0;
  const int error = posix_spawn(&pid, program.c_str(), &files, &attributes, arguments, environment);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  close(ends[1]);
  if (error != 0) {
    close(ends[0]);
    return error;
  }
  pid_ = pid;
  control_ = ends[0];
  return 0;
}

}  // namespace coterie

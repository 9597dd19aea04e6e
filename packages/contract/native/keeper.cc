// The program coterie-keeper: the parent and subreaper of one supervised program. It signals all processes of that program,
// buffers its output, and ends it when its lease expires. See docs/internals/keeper.md.
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "control.h"
#include "launch.h"
#include "output.h"
#include "tree.h"

namespace coterie {
namespace {

/** Milliseconds, on CLOCK_MONOTONIC. */
using Time = long long;

constexpr Time kNever = LLONG_MAX;
/** How the supervisor writes Infinity. */
constexpr Time kInfinity = (1LL << 53) - 1;
/** A daemon's parent may exit before the daemon has called setsid. */
constexpr Time kDetachTimeout = 1000;
/** The interval between searches for a daemon, and between rounds of SIGKILL. */
constexpr Time kRetryInterval = 20;
/** Enough reads to empty a pipe of the maximum size. */
constexpr int kFinalReads = 32;

Time Now() {
  timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

struct Lease {
  Time until;
  Time grace;
  int signal;
  /** The signal after the supervisor's death, or 0. */
  int death_signal;
};

/** Static, so that its pages cost no memory until there is output. */
Output output;

class Keeper {
 public:
  /** Returns false, with errno, if there is no child. */
  bool Start() {
    // A program that is executed by its descriptor has that number as its name.
    prctl(PR_SET_NAME, "coterie-keeper");
    // Signals to all processes of a user or of a unit are meant for the program.
    sigset_t signals;
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, nullptr);
    const bool has_channel = getenv("CHANNEL") != nullptr;
    fcntl(kControlFd, F_SETFD, FD_CLOEXEC);
    holds_ = fcntl(kHeldFd, F_SETFD, FD_CLOEXEC) == 0;
    signals_ = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    if (signals_ < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) return false;
    if (pipe2(errors_, O_CLOEXEC | O_NONBLOCK) != 0 || pipe2(fuse_, O_CLOEXEC) != 0) return false;
    if (getenv("OUTPUT") != nullptr && (pipe2(pipe_, O_CLOEXEC) != 0 || fcntl(pipe_[0], F_SETFL, O_NONBLOCK) != 0)) return false;
    if (const char* address = getenv("ADDRESS")) control_.Listen(address);
    if (const char* lease = getenv("LEASE")) Obey(lease);
    follows_ = getenv("FOLLOW") != nullptr;
    errno = ETIMEDOUT;
    if (leased_ && Now() >= lease_.until) return false;
    leader_ = main_ = fork();
    if (leader_ < 0) return false;
    if (leader_ == 0) {
      setsid();
      AimFuse(getpid());
      // So the supervisor has the pid before the program has any effect.
      control_.Print("main %d\n", getpid());
      Launch(pipe_[1], errors_[1]);
    }
    if (has_channel) close(kChannelFd);
    close(STDIN_FILENO);
    [[maybe_unused]] const int moved = chdir("/");
    return true;
  }

  void Run() {
    for (;;) {
      // Read first, so that each renewal before this time counts.
      const Time now = Now();
      while (const char* line = control_.Receive()) Obey(line);
      Enforce(now);
      if (!control_.connected() && control_.Accept()) Greet();
      if (!Reap(now)) return Finish();
      if (main_ == 0 && !reported_) FollowOrReport(now);
      if (pipe_[0] >= 0) output.Read(pipe_[0]);
      if (credit_ && control_.connected() && output.SendBatch(control_)) credit_ = false;
      Wait(now);
    }
  }

 private:
  void Obey(const char* line) {
    int signal;
    Time worker_delay = 0;
    Lease lease;
    if (sscanf(line, "signal %d %lld", &signal, &worker_delay) >= 1) {
      if (signal == SIGKILL) kill_at_ = 0;
      // Many programs take a second signal as the order to skip their cleanup.
      else if (!expired_ || signal != last_signal_) Signal(signal, expired_ ? 0 : worker_delay);
    } else if (sscanf(line, "lease %lld %lld %d %d", &lease.until, &lease.grace, &lease.signal, &lease.death_signal) == 4) {
      lease_ = lease;
      SetLeased(true);
    } else if (strcmp(line, "unlease") == 0) {
      SetLeased(false);
    } else if (strcmp(line, "more") == 0) {
      credit_ = true;
    } else if (strcmp(line, "release") == 0) {
      SetLeased(false);
      _exit(0);
    }
  }

  /** If the keeper is killed, the first end of the fuse to close makes the kernel send SIGKILL to the other's owner. */
  void SetLeased(bool leased) {
    if (leased == leased_) return;
    leased_ = leased;
    for (const int fd : fuse_) {
      fcntl(fd, F_SETSIG, SIGKILL);
      fcntl(fd, F_SETFL, leased ? O_ASYNC : 0);
    }
  }

  void AimFuse(pid_t group) const {
    if (group <= 0) return;
    for (const int fd : fuse_) fcntl(fd, F_SETOWN, -group);
  }

  void Signal(int signal, Time worker_delay = 0) {
    last_signal_ = signal;
    follows_ = false;
    workers_at_ = worker_delay > 0 ? Now() + worker_delay : kNever;
    reloads_ = signal == SIGHUP && worker_delay == kInfinity;
    SignalDescendants(signal, leader_, worker_delay > 0 ? ReachBeforeDelay() : Reach::kAll);
  }

  Reach ReachBeforeDelay() const { return reloads_ && main_ != 0 ? Reach::kGroup : Reach::kAllButWorkers; }

  void SignalWorkers() {
    workers_at_ = kNever;
    SignalDeferred(last_signal_, Reach::kAll);
  }

  void Enforce(Time now) {
    if (leased_ && !expired_ && (now >= lease_.until || !control_.connected())) {
      expired_ = true;
      kill_at_ = std::min(kill_at_, std::min(now, lease_.until) + lease_.grace);
      const int signal = control_.connected() ? lease_.signal : lease_.death_signal;
      SignalWorkers();
      if (signal != last_signal_) Signal(signal);
    }
    if (now >= workers_at_) SignalWorkers();
    if (now < kill_at_) return;
    Signal(SIGKILL);
    kill_at_ = now + kRetryInterval;
  }

  void Greet() {
    credit_ = true;
    reported_ = false;
    control_.Print("main %d\n", main_ == 0 ? leader_ : main_);
  }

  /** Returns false if no process is left. */
  bool Reap(Time now) {
    signalfd_siginfo pending[8];
    [[maybe_unused]] const ssize_t discarded = read(signals_, pending, sizeof pending);
    for (bool reaped = false;; reaped = true) {
      siginfo_t child = {};
      if (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) return false;
      if (child.si_pid == 0) {
        if (reaped) SignalDeferred(last_signal_, ReachBeforeDelay());
        return true;
      }
      const bool detached = getsid(child.si_pid) != leader_;
      int status = 0;
      waitpid(child.si_pid, &status, 0);
      if (child.si_pid == main_) {
        main_ = 0;
        status_ = status;
        ended_at_ = now;
      } else if (detached && status != 0 && (main_ == 0 || main_ == leader_)) {
        daemon_status_ = status;
        daemon_failed_at_ = now;
      }
    }
  }

  /** The main process has ended, and others remain. */
  void FollowOrReport(Time now) {
    if (!follows_ || status_ != 0) return Report();
    main_ = ChildOutside(leader_);
    if (main_ != 0) {
      daemon_status_ = 0;
      AimFuse(getpgid(main_));
      control_.Print("main %d\n", main_);
    } else if (now >= ended_at_ + kDetachTimeout) {
      Report();
    }
  }

  void Report() {
    // A daemon may fail before it has become the main process.
    if (follows_ && status_ == 0 && ended_at_ - daemon_failed_at_ < kDetachTimeout) status_ = daemon_status_;
    reported_ = true;
    follows_ = false;
    char error[64] = {};
    if (read(errors_[0], error, sizeof error - 1) > 0) control_.Print("%s\n", error);
    else if (WIFSIGNALED(status_)) control_.Print("killed %d\n", WTERMSIG(status_));
    else control_.Print("exited %d\n", WEXITSTATUS(status_));
  }

  void Wait(Time now) const {
    Time next = std::min(kill_at_, workers_at_);
    if (leased_ && !expired_) next = std::min(next, lease_.until);
    if (main_ == 0 && !reported_) next = std::min(next, now + kRetryInterval);
    pollfd fds[] = {{signals_, POLLIN, 0}, {control_.fd(), POLLIN, 0}, {pipe_[0], POLLIN, 0}};
    poll(fds, 3, static_cast<int>(std::clamp<Time>(next - Now(), 0, INT_MAX)));
  }

  void Finish() {
    if (holds_) close(kHeldFd);
    for (int i = 0; i < kFinalReads && output.Read(pipe_[0]); i++) continue;
    control_.SetBlocking();
    output.SendTail(control_);
    control_.Print("empty\n");
    if (!reported_) Report();
    control_.Close();
  }

  Control control_;
  int signals_ = -1;
  int pipe_[2] = {-1, -1};
  int errors_[2] = {-1, -1};
  int fuse_[2] = {-1, -1};
  bool holds_ = false;
  /** Whether the supervisor accepts another batch of output. */
  bool credit_ = true;

  /** The first process, which is also the id of its group and of its session. */
  pid_t leader_ = 0;
  /** The process whose end is the end of the program; 0 after that. */
  pid_t main_ = 0;
  bool follows_ = false;
  bool reported_ = false;
  int status_ = 0;
  Time ended_at_ = 0;
  int daemon_status_ = 0;
  Time daemon_failed_at_ = 0;

  Lease lease_ = {};
  bool leased_ = false;
  bool expired_ = false;
  int last_signal_ = 0;
  /** Whether the last signal is a reload, which ends no other process while the main one runs. */
  bool reloads_ = false;
  /** When the workers get the last signal, if their parents have not ended them. */
  Time workers_at_ = kNever;
  Time kill_at_ = kNever;
};

}  // namespace
}  // namespace coterie

int main() {
  // Without a program, the supervisor only tests whether keepers work here.
  if (getenv("ARG_0") == nullptr) return puts(SOURCE_HASH) < 0 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0;
  coterie::Keeper keeper;
  if (keeper.Start()) {
    keeper.Run();
    return 0;
  }
  coterie::Control control;
  control.Print("empty\nerror %d spawn\n", errno);
  control.Close();
  return 1;
}

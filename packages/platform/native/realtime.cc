// The guard thread, which grants and withdraws SCHED_RR: see "Real-time priority" in docs/internals/architecture.md.
// It is native because it has to act while JavaScript spins. It neither allocates nor locks, so it waits for no ordinary thread.
#include "realtime.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "budgets.h"

#ifndef sigev_notify_thread_id
#define sigev_notify_thread_id _sigev_un._tid
#endif

RingCounters ring_counters;

namespace {

/**
 * The lowest real-time priorities: before all ordinary threads, and behind the kernel's and everybody else's. Helpers have that of the
 * loop. With a lower one, the loop would preempt them while they hold locks, and V8's sweeper would spin until they have finished.
 */
constexpr int kPriority = 1;
constexpr int kGuardPriority = 2;

/** The CPU time of the process between two checks, and the time between them while a thread waits for its budget. */
constexpr Nanoseconds kCheck = 8 * kMillisecond;
/** The guard of an idle daemon notices within this time that the host has become busy. */
constexpr Nanoseconds kIdleCheck = kSecond;
/** A loop that uses so much CPU time without handling a packet does not serve the ring. */
constexpr Nanoseconds kStuck = 250 * kMillisecond;

pid_t OwnId() { return static_cast<pid_t>(syscall(SYS_gettid)); }

timespec ToTimespec(Nanoseconds time) { return {static_cast<time_t>(time / kSecond), static_cast<long>(time % kSecond)}; }

/** Returns -1 for the clock of a thread that has ended. */
Nanoseconds Read(clockid_t clock) {
  timespec time{};
  return clock_gettime(clock, &time) == 0 ? time.tv_sec * kSecond + time.tv_nsec : -1;
}

/** The clock is that of pthread_getcpuclockid, which takes no thread id. Linux refuses it for a thread of another process. */
Nanoseconds CpuTime(pid_t thread) { return Read(static_cast<clockid_t>(~static_cast<unsigned>(thread) << 3 | 6)); }

/** The number at the start of a field of a file in /proc, or 0. */
int64_t ReadField(int file, int index) {
  char text[96] = "";
  const char* field = pread(file, text, sizeof text - 1, 0) > 0 ? text : nullptr;
  while (field != nullptr && index-- > 0) field = strchr(field + 1, ' ');
  return field == nullptr ? 0 : strtoll(field, nullptr, 10);
}

struct Thread {
  pid_t id;
  bool realtime = false;

  /** Its new threads and child processes start with the ordinary policy. Its nice value outlasts each change. */
  void Schedule(bool wanted) {
    if (wanted == realtime) return;
    const sched_param parameters{wanted ? kPriority : 0};
    // musl's wrapper always fails.
    if (syscall(SYS_sched_setscheduler, id, (wanted ? SCHED_RR : SCHED_OTHER) | SCHED_RESET_ON_FORK, &parameters) == 0) realtime = wanted;
  }
};

/** Tells from the number of runnable threads whether an ordinary one would wait long. The load average would lag by a minute. */
class HostLoad {
 public:
  bool IsBusy() {
    cpu_set_t cores;
    if (sched_getaffinity(0, sizeof cores, &cores) != 0) return false;
    // Smoothed, because a garbage collection wakes several threads for a moment.
    runnable_ += (ReadField(file_, 3) - runnable_) / 4;
    return runnable_ > kRunnablePerCore * CPU_COUNT(&cores);
  }

 private:
  static constexpr int kRunnablePerCore = 4;

  const int file_ = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
  double runnable_ = 0;
};

/**
 * The other threads of the process. The loop waits for them at V8's safepoints, in malloc, for the kernel's mmap lock, and in glibc's
 * pthread_cond_signal when it posts a task. None of these has priority inheritance.
 */
class Helpers {
 public:
  explicit Helpers(pid_t loop) : loop_(loop) {}

  /** Returns the CPU time that they have used under SCHED_RR, and forgets those that have ended. */
  Nanoseconds Charge(Nanoseconds period) {
    Nanoseconds total = 0;
    for (int i = count_ - 1; i >= 0; i--) {
      Helper& helper = all_[i];
      const Nanoseconds cpu = CpuTime(helper.thread.id);
      if (cpu < helper.cpu) {
        helper = all_[--count_];
        continue;
      }
      const Nanoseconds used = helper.thread.realtime ? cpu - helper.cpu : 0;
      helper.budget.Charge(used, period);
      helper.cpu = cpu;
      total += used;
    }
    return total;
  }

  /** Returns whether one of them has to wait for a budget. */
  bool Schedule(bool allowed) {
    Discover();
    bool throttled = !allowed;
    for (int i = 0; i < count_; i++) {
      all_[i].thread.Schedule(allowed && all_[i].budget.Allows());
      throttled |= !all_[i].budget.Allows();
    }
    return throttled;
  }

  void Release() {
    while (count_ > 0) all_[--count_].thread.Schedule(false);
  }

 private:
  struct Helper {
    Thread thread;
    Nanoseconds cpu;
    HelperBudget budget;
  };

  /** Further threads stay ordinary. Those of V8 and libuv are the first. */
  static constexpr int kMost = 128;

  void Discover() {
    alignas(dirent) char entries[32 * kMost];
    lseek(folder_, 0, SEEK_SET);
    const long length = syscall(SYS_getdents64, folder_, entries, sizeof entries);
    for (long offset = 0; offset < length && count_ < kMost;) {
      const auto* entry = reinterpret_cast<const dirent*>(entries + offset);
      offset += entry->d_reclen;
      const pid_t id = atoi(entry->d_name);
      if (id == 0 || id == loop_ || std::any_of(all_, all_ + count_, [id](const Helper& each) { return each.thread.id == id; })) continue;
      const Nanoseconds cpu = CpuTime(id);
      if (cpu >= 0 && (syscall(SYS_sched_getscheduler, id) & ~SCHED_RESET_ON_FORK) == SCHED_OTHER) all_[count_++] = {{id}, cpu, {}};
    }
  }

  const pid_t loop_;
  const int folder_ = open("/proc/self/task", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  Helper all_[kMost];
  int count_ = 0;
};

/** Wakes the thread that has started it whenever the process has used kCheck of CPU time. */
class CpuTimer {
 public:
  bool Start() {
    sigemptyset(&signals_);
    sigaddset(&signals_, SIGRTMIN);
    sigevent event{};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = SIGRTMIN;
    event.sigev_notify_thread_id = OwnId();
    const itimerspec interval{ToTimespec(kCheck), ToTimespec(kCheck)};
    int timer;
    // Before glibc 2.34, the wrappers need librt.
    return syscall(SYS_timer_create, CLOCK_PROCESS_CPUTIME_ID, &event, &timer) == 0 &&
           syscall(SYS_timer_settime, timer, 0, &interval, nullptr) == 0;
  }

  void Wait(Nanoseconds timeout) const {
    const timespec time = ToTimespec(timeout);
    sigtimedwait(&signals_, nullptr, &time);
  }

 private:
  sigset_t signals_;
};

/** It is constructed on the thread of the event loop. Only the guard promotes threads, so none is real-time without it. */
class Guard {
 public:
  void Run() {
    CpuTimer timer;
    if (!timer.Start()) return;
    last_ = Sample();
    for (;;) {
      Charge();
      if (host_.IsBusy() && since_packet_ < kStuck) {
        loop_.Schedule(busy_host_.AllowsLoop());
        const bool throttled = helpers_.Schedule(busy_host_.AllowsHelpers());
        timer.Wait(throttled ? kCheck : kIdleCheck);
        continue;
      }
      helpers_.Release();
      loop_.Schedule(light_load_.AllowsLoop());
      if (loop_.realtime) timer.Wait(kIdleCheck);
      else usleep(LightLoadBudget::kShortestBackoff / 1000);
    }
  }

 private:
  struct Totals {
    Nanoseconds time, cpu, waiting;
    uint32_t idle_visits, packets;
  };

  Totals Sample() const {
    return {Read(CLOCK_MONOTONIC), CpuTime(loop_.id), ReadField(statistics_, 1), ring_counters.idle_visits, ring_counters.packets};
  }

  void Charge() {
    const Totals now = Sample();
    const Nanoseconds period = now.time - last_.time, cpu = now.cpu - last_.cpu;
    // The kernel adds a wait when it ends, so most of it may be from before the promotion.
    const Nanoseconds waiting = loop_.realtime ? std::min(now.waiting - last_.waiting, period - cpu) : 0;
    const Usage usage{period, cpu, waiting, now.idle_visits - last_.idle_visits};
    light_load_.Charge(usage);
    busy_host_.Charge(usage, helpers_.Charge(period));
    since_packet_ = now.packets == last_.packets ? since_packet_ + cpu : 0;
    last_ = now;
  }

  Thread loop_{OwnId()};
  const int statistics_ = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
  Helpers helpers_{loop_.id};
  HostLoad host_;
  LightLoadBudget light_load_;
  BusyHostBudget busy_host_;
  Totals last_{};
  Nanoseconds since_packet_ = kStuck;
};

void* RunGuard(void* guard) {
  static_cast<Guard*>(guard)->Run();
  return nullptr;
}

}  // namespace

int StartGuard() {
  static bool started = false;
  if (started || syscall(SYS_sched_getscheduler, 0) != SCHED_OTHER) return 0;
  static Guard guard;
  const sched_param parameters{kGuardPriority};
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED);
  pthread_attr_setschedpolicy(&attributes, SCHED_FIFO);
  pthread_attr_setschedparam(&attributes, &parameters);
  // Signals are for the threads of Node.js.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread;
  const int error = pthread_create(&thread, &attributes, RunGuard, &guard);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pthread_attr_destroy(&attributes);
  started = error == 0;
  if (started) pthread_setname_np(thread, "realtime-guard");
  return error;
}

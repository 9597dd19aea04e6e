// What Node.js has no interface for: locked code (lock_code.cc), close-on-exec (src/processes/descriptors.ts), and
// SCHED_RR for the thread of the event loop, for as long as that thread mostly sleeps: see src/processes/realtime.ts.
// The guard is a native thread because it has to act while JavaScript spins, and a Worker would cost 10 MB.
#include <fcntl.h>
#include <node_api.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdlib>

#include "lock_code.h"

#define QUOTE(text) #text
#define QUOTE_VALUE(macro) QUOTE(macro)

namespace {

using Nanoseconds = int64_t;
constexpr Nanoseconds kMillisecond = 1000000;
constexpr Nanoseconds kSecond = 1000 * kMillisecond;

/** The lowest real-time priorities: before all ordinary threads, and behind the kernel's and everybody else's. */
constexpr int kLoopPriority = 1;
constexpr int kGuardPriority = 2;

/** CPU time of the loop between two checks. So the guard of an idle daemon does not wake up. */
constexpr Nanoseconds kCheck = 8 * kMillisecond;
/** The loop may be runnable for one part in so many. Three daemons that pass a token without a pause each have a third. */
constexpr int kShare = 4;
/**
 * Each idle visit of the token adds this to the budget. They take most of the time at light load, where real-time priority helps. Under
 * heavy load there are none, and it would cost throughput.
 */
constexpr Nanoseconds kIdleVisit = 150000;
/** It may exceed that by this much in a burst. */
constexpr Nanoseconds kBurst = 25 * kMillisecond;
/** The backoff before a demoted loop is looked at again. It doubles while demotions follow each other within a second. */
constexpr Nanoseconds kShortestBackoff = 100 * kMillisecond;
constexpr Nanoseconds kLongestBackoff = 1600 * kMillisecond;

struct {
  pid_t id;
  clockid_t cpu_clock;
  /** Its file `schedstat`, or -1. */
  int statistics;
} loop;

/** JavaScript counts here. It wraps around. */
std::atomic<uint32_t> idle_visits;

/** The time for which the loop may have been runnable in a period with so many idle visits: never more than two thirds. */
Nanoseconds Budget(Nanoseconds period, uint32_t visits) {
  return std::min(period / kShare + visits * kIdleVisit, period * 2 / 3);
}

Nanoseconds Read(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

bool Sleep(clockid_t clock, Nanoseconds duration) {
  timespec left{static_cast<time_t>(duration / kSecond), static_cast<long>(duration % kSecond)};
  int error;
  do error = clock_nanosleep(clock, 0, &left, &left);
  while (error == EINTR);
  return error == 0;
}

/** CPU time plus time in the run queue. Several daemons that saturate a machine together each use little, but wait a lot. */
Nanoseconds Runnable() {
  char text[96] = "";
  char* second = text;
  if (pread(loop.statistics, text, sizeof text - 1, 0) > 0) strtoll(text, &second, 10);
  return Read(loop.cpu_clock) + strtoll(second, nullptr, 10);
}

/** New threads and child processes of the loop start with the ordinary policy. The loop's nice value outlasts each change. */
bool Schedule(int policy, int priority) {
  const sched_param parameters{priority};
  // musl's wrapper always fails.
  return syscall(SYS_sched_setscheduler, loop.id, policy | SCHED_RESET_ON_FORK, &parameters) == 0;
}

/** Returns when the loop has exceeded its budget, which is a leaky bucket. False: this system cannot watch it. */
bool AwaitOverload() {
  Nanoseconds excess = 0, time = Read(CLOCK_MONOTONIC), runnable = Runnable();
  uint32_t visits = idle_visits;
  while (excess <= kBurst) {
    if (!Sleep(loop.cpu_clock, kCheck)) return false;
    const Nanoseconds now = Read(CLOCK_MONOTONIC), total = Runnable();
    const uint32_t all_visits = idle_visits;
    excess = std::max<Nanoseconds>(0, excess + (total - runnable) - Budget(now - time, all_visits - visits));
    visits = all_visits;
    time = now;
    runnable = total;
  }
  return true;
}

/** Time in the run queue does not count here: an ordinary thread on a busy machine has much of it. */
void AwaitCalm(Nanoseconds backoff) {
  for (Nanoseconds period = backoff;; period = std::min(2 * period, kLongestBackoff)) {
    const Nanoseconds before = Read(loop.cpu_clock);
    const uint32_t visits = idle_visits;
    Sleep(CLOCK_MONOTONIC, period);
    if (Read(loop.cpu_clock) - before < Budget(period, idle_visits - visits)) return;
  }
}

void* Guard(void*) {
  Nanoseconds backoff = 0;
  while (Schedule(SCHED_RR, kLoopPriority)) {
    const Nanoseconds promoted = Read(CLOCK_MONOTONIC);
    const bool watched = AwaitOverload();
    Schedule(SCHED_OTHER, 0);
    if (!watched) break;
    const bool again = Read(CLOCK_MONOTONIC) - promoted < kSecond;
    backoff = std::clamp(again ? 2 * backoff : 0, kShortestBackoff, kLongestBackoff);
    AwaitCalm(backoff);
  }
  return nullptr;
}

/** Only the guard promotes the loop, so the loop is never real-time without it. Returns an errno, or 0. */
int StartGuard() {
  loop.id = static_cast<pid_t>(syscall(SYS_gettid));
  if (const int error = pthread_getcpuclockid(pthread_self(), &loop.cpu_clock)) return error;
  loop.statistics = open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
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
  pthread_t guard;
  const int error = pthread_create(&guard, &attributes, Guard, nullptr);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pthread_attr_destroy(&attributes);
  if (error == 0) pthread_setname_np(guard, "realtime-guard");
  else close(loop.statistics);
  return error;
}

/** start(): an errno, or 0. A thread that was given another policy than the ordinary one keeps it. */
napi_value Start(napi_env env, napi_callback_info) {
  static bool started = false;
  int error = 0;
  if (!started && syscall(SYS_sched_getscheduler, 0) == SCHED_OTHER) {
    error = StartGuard();
    started = error == 0;
  }
  napi_value result;
  napi_create_int32(env, error, &result);
  return result;
}

/** The same on all architectures; the headers of Debian 11 may lack them. */
constexpr long kCloseRange = 436;
constexpr unsigned kCloseRangeCloexec = 4;
/** Before Linux 5.11 each descriptor costs a system call. The kernel hands out the lowest free number. */
constexpr int kMostDescriptors = 16384;

/** Runs in the child of fork(2), where no other thread can open a file. libuv then clears the flag of those that it passes on. */
void MarkDescriptors() {
  const int before = errno;
  if (syscall(kCloseRange, 3u, ~0u, kCloseRangeCloexec) != 0) {
    for (int fd = 3; fd < kMostDescriptors; fd++) fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
  errno = before;
}

/** closeOnExec(): an errno, or 0. */
napi_value CloseOnExec(napi_env env, napi_callback_info) {
  static const int error = pthread_atfork(nullptr, nullptr, MarkDescriptors);
  napi_value result;
  napi_create_int32(env, error, &result);
  return result;
}

}  // namespace

NAPI_MODULE_INIT() {
  napi_value start, close_on_exec, lock_code, visits, hash;
  napi_create_external_arraybuffer(env, &idle_visits, sizeof idle_visits, nullptr, nullptr, &visits);
  napi_set_named_property(env, exports, "idleVisits", visits);
  napi_create_function(env, "start", NAPI_AUTO_LENGTH, Start, nullptr, &start);
  napi_set_named_property(env, exports, "start", start);
  napi_create_function(env, "closeOnExec", NAPI_AUTO_LENGTH, CloseOnExec, nullptr, &close_on_exec);
  napi_set_named_property(env, exports, "closeOnExec", close_on_exec);
  napi_create_function(env, "lockCode", NAPI_AUTO_LENGTH, LockCode, nullptr, &lock_code);
  napi_set_named_property(env, exports, "lockCode", lock_code);
  napi_create_string_utf8(env, QUOTE_VALUE(SOURCE_HASH), NAPI_AUTO_LENGTH, &hash);
  napi_set_named_property(env, exports, "sourceHash", hash);
  return exports;
}

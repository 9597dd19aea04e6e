// What Node.js has no interface for: locked code (lock_code.cc), close-on-exec (src/processes/descriptors.ts),
// SCHED_RR (realtime.cc), and a cheap time limit (terminator.cc).
#include <fcntl.h>
#include <node_api.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>

#include "lock_code.h"
#include "realtime.h"
#include "terminator.h"

#define QUOTE(text) #text
#define QUOTE_VALUE(macro) QUOTE(macro)

namespace {

/** start(): an errno, or 0. */
napi_value Start(napi_env env, napi_callback_info) {
  napi_value result;
  napi_create_int32(env, StartGuard(), &result);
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
  napi_value start, close_on_exec, lock_code, counters, hash;
  napi_create_external_arraybuffer(env, &ring_counters, sizeof ring_counters, nullptr, nullptr, &counters);
  napi_set_named_property(env, exports, "ringCounters", counters);
  napi_create_function(env, "start", NAPI_AUTO_LENGTH, Start, nullptr, &start);
  napi_set_named_property(env, exports, "start", start);
  napi_create_function(env, "closeOnExec", NAPI_AUTO_LENGTH, CloseOnExec, nullptr, &close_on_exec);
  napi_set_named_property(env, exports, "closeOnExec", close_on_exec);
  napi_create_function(env, "lockCode", NAPI_AUTO_LENGTH, LockCode, nullptr, &lock_code);
  napi_set_named_property(env, exports, "lockCode", lock_code);
  napi_set_named_property(env, exports, "runTerminable", CreateTerminator(env));
  napi_create_string_utf8(env, QUOTE_VALUE(SOURCE_HASH), NAPI_AUTO_LENGTH, &hash);
  napi_set_named_property(env, exports, "sourceHash", hash);
  return exports;
}

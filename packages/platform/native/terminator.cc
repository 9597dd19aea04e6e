// The port `Terminator`: one resident thread ends JavaScript that runs past its deadline. `vm` starts and joins a thread for each call.
#include "terminator.h"

#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <time.h>

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <utility>

#include "budgets.h"

namespace {

constexpr Nanoseconds kNever = INT64_MAX;
/** The longest timeout of `vm`. It keeps a deadline from overflowing. */
constexpr double kLongestTimeoutMs = UINT32_MAX;

Nanoseconds Now() {
  timespec time{};
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * kSecond + time.tv_nsec;
}

/** Node-API cannot terminate JavaScript. These public functions of v8::Isolate are looked up by name, so one binary serves all versions. */
struct Isolate {
  using Method = void (*)(void*);

  void* (*const current)() = reinterpret_cast<void* (*)()>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate10GetCurrentEv"));
  const Method terminate = reinterpret_cast<Method>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate18TerminateExecutionEv"));
  const Method cancel = reinterpret_cast<Method>(dlsym(RTLD_DEFAULT, "_ZN2v87Isolate24CancelTerminateExecutionEv"));
  void* const self = current && terminate && cancel ? current() : nullptr;
};

/** Whether Node.js is ending this worker. It then refuses every call that could run JavaScript, such as this comparison. */
bool IsStopping(napi_env env, napi_value any) {
  bool equal;
  return napi_strict_equals(env, any, any, &equal) != napi_ok;
}

class Terminator {
 public:
  explicit Terminator(const Isolate& isolate) : isolate_(isolate) {
    // std::condition_variable waits by the monotonic clock only from glibc 2.30 on.
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&wake_, &attributes);
    pthread_condattr_destroy(&attributes);
  }

  ~Terminator() {
    {
      const std::lock_guard lock(mutex_);
      ending_ = true;
      pthread_cond_signal(&wake_);
    }
    if (started_) pthread_join(thread_, nullptr);
    pthread_cond_destroy(&wake_);
  }

  /** Returns whether the work has finished, or nullptr while an exception or the termination of an outer caller unwinds the stack. */
  napi_value Run(napi_env env, napi_value self, napi_value work, Nanoseconds timeout) {
    if (!started_ && !Start()) {
      napi_throw_error(env, "EAGAIN", "the thread of the time limit cannot start");
      return nullptr;
    }
    const Nanoseconds outer = armed_;
    armed_ = std::min(outer, Now() + timeout);
    Watch(armed_);
    napi_value result;
    const bool finished = napi_call_function(env, self, work, 0, nullptr, &result) == napi_ok;
    armed_ = outer;
    if (TakeFired(outer)) {
      isolate_.cancel(isolate_.self);
      napi_get_and_clear_last_exception(env, &result);
      // The cancellation has also taken back a termination that Node.js has requested meanwhile.
      if (IsStopping(env, work)) isolate_.terminate(isolate_.self);
    } else if (!finished) {
      return nullptr;
    }
    napi_get_boolean(env, finished, &result);
    return result;
  }

 private:
  bool Start() {
    // Signals are for the threads of Node.js.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    started_ = pthread_create(&thread_, nullptr, [](void* self) { return static_cast<Terminator*>(self)->Loop(); }, this) == 0;
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (started_) pthread_setname_np(thread_, "time-limit");
    return started_;
  }

  /** Wakes the thread only if it would sleep past the deadline. So under load it wakes once per timeout, and at rest never. */
  void Watch(Nanoseconds deadline) {
    const std::lock_guard lock(mutex_);
    deadline_ = deadline;
    if (deadline < sleeps_until_) pthread_cond_signal(&wake_);
  }

  /** Restores the outer deadline, and returns whether the termination is this call's to cancel. */
  bool TakeFired(Nanoseconds outer) {
    const std::lock_guard lock(mutex_);
    if (fired_ && outer <= Now()) return false;
    deadline_ = outer;
    if (outer < sleeps_until_) pthread_cond_signal(&wake_);
    return std::exchange(fired_, false);
  }

  void* Loop() {
    for (const std::lock_guard lock(mutex_); !ending_;) {
      if (deadline_ <= Now()) {
        fired_ = true;
        deadline_ = kNever;
        isolate_.terminate(isolate_.self);
      }
      sleeps_until_ = deadline_;
      const timespec until{static_cast<time_t>(deadline_ / kSecond), static_cast<long>(deadline_ % kSecond)};
      if (deadline_ == kNever) pthread_cond_wait(&wake_, mutex_.native_handle());
      else pthread_cond_timedwait(&wake_, mutex_.native_handle(), &until);
    }
    return nullptr;
  }

  const Isolate isolate_;
  // Only the JavaScript thread uses these.
  pthread_t thread_{};
  bool started_ = false;
  /** The earliest deadline of the calls on the stack. */
  Nanoseconds armed_ = kNever;

  std::mutex mutex_;
  pthread_cond_t wake_;
  Nanoseconds deadline_ = kNever;
  Nanoseconds sleeps_until_ = kNever;
  bool fired_ = false;
  bool ending_ = false;
};

napi_value RunTerminable(napi_env env, napi_callback_info info) {
  size_t count = 2;
  napi_value args[2], self;
  void* terminator;
  double timeout_ms;
  napi_get_cb_info(env, info, &count, args, &self, &terminator);
  if (napi_get_value_double(env, args[1], &timeout_ms) != napi_ok || !(timeout_ms >= 0)) {
    napi_throw_range_error(env, "COTERIE_E_ARGUMENT", "the timeout must be a number of milliseconds");
    return nullptr;
  }
  const auto timeout = static_cast<Nanoseconds>(std::min(timeout_ms, kLongestTimeoutMs) * kMillisecond);
  return static_cast<Terminator*>(terminator)->Run(env, self, args[0], timeout);
}

}  // namespace

napi_value CreateTerminator(napi_env env) {
  napi_value function;
  napi_get_undefined(env, &function);
  const Isolate isolate;
  if (isolate.self == nullptr) return function;
  auto* terminator = new Terminator(isolate);
  napi_add_env_cleanup_hook(env, [](void* self) { delete static_cast<Terminator*>(self); }, terminator);
  napi_create_function(env, "runTerminable", NAPI_AUTO_LENGTH, RunTerminable, terminator, &function);
  return function;
}

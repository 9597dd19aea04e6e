// How long the threads of a daemon may be real-time. No system calls here: realtime.cc measures and acts.
#pragma once

#include <algorithm>
#include <cstdint>

using Nanoseconds = int64_t;
constexpr Nanoseconds kMillisecond = 1000000;
constexpr Nanoseconds kSecond = 1000 * kMillisecond;

/** What the event loop has done between two checks. */
struct Usage {
  Nanoseconds period;
  Nanoseconds cpu;
  /** Real-time, but in the run queue. Several daemons that saturate a machine together each use little, but wait a lot. */
  Nanoseconds waiting;
  uint32_t idle_visits;
};

struct LeakyBucket {
  Nanoseconds level = 0;

  void Add(Nanoseconds used, Nanoseconds allowed) { level = std::max<Nanoseconds>(0, level + used - allowed); }
};

/** The loop may be runnable for one part in so many. Three daemons that pass a token without a pause each have a third. */
constexpr int kLoopShare = 4;
/**
 * Each idle visit of the token adds this. They take most of the time at light load, where real-time priority helps. Under heavy load
 * there are none, and it would cost throughput: the loop would preempt its clients after each message.
 */
constexpr Nanoseconds kIdleVisit = 150000;

constexpr Nanoseconds Allowed(const Usage& usage) {
  return std::min(usage.period / kLoopShare + usage.idle_visits * kIdleVisit, usage.period * 2 / 3);
}

/** The budget on a host with CPU time to spare, where a demotion does no harm, and that of a loop which is stuck. */
class LightLoadBudget {
 public:
  /** The backoff before a demoted loop is looked at again. It doubles while demotions follow each other within a second. */
  static constexpr Nanoseconds kShortestBackoff = 100 * kMillisecond;
  static constexpr Nanoseconds kLongestBackoff = 1600 * kMillisecond;

  bool AllowsLoop() const { return light_; }

  void Charge(const Usage& usage) {
    window_.period += usage.period;
    window_.cpu += usage.cpu;
    window_.idle_visits += usage.idle_visits;
    if (light_) {
      excess_.Add(usage.cpu + usage.waiting, Allowed(usage));
      if (excess_.level <= kBurst) return;
      light_ = false;
      excess_ = {};
      backoff_ = std::clamp(window_.period < kSecond ? 2 * backoff_ : 0, kShortestBackoff, kLongestBackoff);
      window_length_ = backoff_;
    } else {
      if (window_.period < window_length_) return;
      light_ = window_.cpu < Allowed(window_);
      window_length_ = std::min(2 * window_length_, kLongestBackoff);
    }
    window_ = {};
  }

 private:
  static constexpr Nanoseconds kBurst = 25 * kMillisecond;

  bool light_ = true;
  LeakyBucket excess_;
  /** The usage since the last decision. */
  Usage window_{};
  Nanoseconds window_length_ = 0;
  Nanoseconds backoff_ = 0;
};

/**
 * The budget of all threads together on a busy host. It guarantees the loop its share: a demoted loop that gets less is promoted
 * without a backoff, and one that gets more stays demoted.
 */
class BusyHostBudget {
 public:
  bool AllowsLoop() const { return excess_.level <= kBurst; }
  bool AllowsHelpers() const { return excess_.level <= kBurst - kLoopReserve; }

  /** `helpers` is their CPU time under SCHED_RR. */
  void Charge(const Usage& usage, Nanoseconds helpers) {
    // A demoted loop runs up no debt, which would delay its promotion once it starves.
    const Nanoseconds ceiling = AllowsLoop() ? INT64_MAX : std::max(excess_.level, kBurst + kHysteresis);
    // On one core, the loop waits while its helpers run. That time counts once.
    excess_.Add(usage.cpu + std::max(usage.waiting, helpers), Allowed(usage));
    excess_.level = std::min(excess_.level, ceiling);
  }

 private:
  /** Enough for a membership change in code that is not yet compiled, or for a full garbage collection. */
  static constexpr Nanoseconds kBurst = 250 * kMillisecond;
  /** The helpers are demoted so much earlier than the loop. */
  static constexpr Nanoseconds kLoopReserve = 16 * kMillisecond;
  /** Divided by the loop's share, this is how long a demoted loop may starve. */
  static constexpr Nanoseconds kHysteresis = 12 * kMillisecond;

  LeakyBucket excess_;
};

/** The budget of one helper thread, so that a long computation neither delays the loop nor uses up the common budget. */
class HelperBudget {
 public:
  bool Allows() const { return excess_.level <= kBurst; }

  void Charge(Nanoseconds realtime, Nanoseconds period) { excess_.Add(realtime, period / kShare); }

 private:
  static constexpr int kShare = 16;
  /** Enough for V8 to optimise a large function. */
  static constexpr Nanoseconds kBurst = 50 * kMillisecond;

  LeakyBucket excess_;
};

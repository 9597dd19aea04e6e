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

/** No budget allows more than this in the long run. */
constexpr Nanoseconds LargestShare(Nanoseconds period) { return period * 2 / 3; }

/** The budget on a host with CPU time to spare. There, a real-time loop under heavy load only preempts its own clients. */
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
  /** The loop may be runnable for one part in so many. Three daemons that pass a token without a pause each have a third. */
  static constexpr int kShare = 4;
  /** Each idle visit of the token adds this. They take most of the time at light load, and under heavy load there are none. */
  static constexpr Nanoseconds kIdleVisit = 150000;
  static constexpr Nanoseconds kBurst = 25 * kMillisecond;

  static Nanoseconds Allowed(const Usage& usage) {
    return std::min(usage.period / kShare + usage.idle_visits * kIdleVisit, LargestShare(usage.period));
  }

  bool light_ = true;
  LeakyBucket excess_;
  /** The usage since the last decision. */
  Usage window_{};
  Nanoseconds window_length_ = 0;
  Nanoseconds backoff_ = 0;
};

/** The budget of all threads together on a busy host. There, each demotion stalls the ring, so there is no backoff. */
class BusyHostBudget {
 public:
  bool AllowsLoop() const { return excess_.level <= kBurst; }
  bool AllowsHelpers() const { return excess_.level <= kBurst - kLoopReserve; }

  void Charge(Nanoseconds realtime, Nanoseconds period) { excess_.Add(realtime, LargestShare(period)); }

 private:
  /** Enough for a membership change in code that is not yet compiled, or for a full garbage collection. */
  static constexpr Nanoseconds kBurst = 250 * kMillisecond;
  static constexpr Nanoseconds kLoopReserve = 25 * kMillisecond;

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

#pragma once

#include <atomic>
#include <cstdint>

/** JavaScript counts here: see src/processes/idle-visits.ts. The numbers wrap around. */
struct RingCounters {
  std::atomic<uint32_t> idle_visits;
  std::atomic<uint32_t> packets;
};

extern RingCounters ring_counters;

/** Starts the guard of the calling thread, once. Returns an errno, or 0. A thread with another policy than the ordinary one keeps it. */
int StartGuard();

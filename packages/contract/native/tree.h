// The descendants of this process. It is a subreaper, so they include all orphans of the program.
#pragma once

#include <sys/types.h>

namespace coterie {

/** The processes that get a signal now. */
enum class Reach {
  /** Only the program's process group. */
  kGroup,
  /** Also the groups of orphans, and the jobs of scripts. The others are workers, which their parents may end. */
  kAllButWorkers,
  kAll,
};

/**
 * Signals the descendants within `reach` once, and leaves the others to SignalDeferred. Without a usable /proc, this
 * reaches only the program's process group `group`.
 */
void SignalDescendants(int signal, pid_t group, Reach reach);

/** Signals those that the last SignalDescendants has left out, and that are within `reach` now. */
void SignalDeferred(int signal, Reach reach);

/** Returns a child that is not in this session, or 0. */
pid_t ChildOutside(pid_t session);

}  // namespace coterie

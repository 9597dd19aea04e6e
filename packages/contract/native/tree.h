// The descendants of this process. It is a subreaper, so they include all orphans of the program.
#pragma once

#include <sys/types.h>

namespace coterie {

/** Signals each descendant once. Without a usable /proc, this reaches only the process group `group`. */
void SignalDescendants(int signal, pid_t group);

/** Returns a child that is not in this session, or 0. */
pid_t ChildOutside(pid_t session);

}  // namespace coterie

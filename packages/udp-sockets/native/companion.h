#pragma once

#include <sys/types.h>

#include <string>

#include "goodbye-message.h"

namespace coterie {

/** The daemon's side of the program coterie-goodbye, for one socket. */
class Companion {
 public:
  ~Companion() { Dismiss(); }

  /**
   * Hands over the goodbye for `peers` peers. Starts the program if there is something to send and it does not run, or has stopped
   * to listen. Returns an errno, or 0. After an error no companion runs, so an outdated goodbye is never sent.
   */
  int Tell(const std::string& program, int socket, const GoodbyeMessage& message, size_t peers);
  /** Ends the program without a goodbye. It has released the socket when this returns. */
  void Dismiss();
  /** The thread of the socket ends, though its process may go on: has the goodbye sent now, unless that would block for a delay. */
  void Trigger();

 private:
  int Start(const std::string& program, int socket);
  int Send(const GoodbyeMessage& message, size_t peers);
  void Reap();

  pid_t pid_ = 0;
  int control_ = -1;
  bool delayed_ = false;
};

}  // namespace coterie

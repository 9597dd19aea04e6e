import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import type { Seat } from './member.js';
import { Resident } from './resident.js';

/** Runs the member in this thread. */
export function seatHere(options: MemberConfiguration, log: Log, joined: () => void): Seat {
  let nodeId = 0;
  const resident = new Resident(options, log, {
    joined: (id) => {
      nodeId = id;
      joined();
    },
    running: () => undefined,
  });
  return {
    get nodeId() {
      return nodeId;
    },
    connect: (port) => void resident.connect(port),
    leave: (reason) => resident.leave(reason),
    left: resident.ended,
  };
}

import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import type { NodeHandle } from './member.js';
import { NodeHost } from './node-host.js';

/** Runs the member in this thread. */
export function startInProgram(options: MemberConfiguration, log: Log, joined: () => void): NodeHandle {
  let nodeId = 0;
  const host = new NodeHost(options, log, {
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
    connect: (port, leases) => void host.connect(port, leases),
    leave: (reason) => host.leave(reason),
    report: (problem) => host.report(problem),
    refused: (limit, count) => host.refused(limit, count),
    left: host.ended,
  };
}

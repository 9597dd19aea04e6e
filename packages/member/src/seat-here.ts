import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import type { NodeHandle } from './member.js';
import { NodeHost } from './node-host.js';

/** Runs the member in this thread. */
export function startInProgram(options: MemberConfiguration, log: Log, joined: () => void): NodeHandle {
  const running = (runsNode: boolean): void => void Object.assign(host, { runsNode });
  const host = new NodeHost(options, log, { joined, running });
  return host;
}

import { readFileSync } from 'node:fs';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { attempt } from '@coterie/contract';

const PORT_KEY = '@coterie/sdk/inspector-port';
const RECHECK_MS = 1000;

let checkedAt = -Infinity;
let attached = false;

/** A thread cannot ask for the inspector of its process. Call this before you start one that runs engines. */
export function shareInspectorPort(): void {
  setEnvironmentData(PORT_KEY, inspectorPort() ?? 0);
}

/** Node.js tells only whether its inspector listens, so this looks for a connection to that port. */
export function isDebuggerAttached(): boolean {
  const now = performance.now();
  if (now - checkedAt < RECHECK_MS) return attached;
  checkedAt = now;
  const port = inspectorPort();
  return (attached = port !== undefined && hasConnection(port));
}

function inspectorPort(): number | undefined {
  const url = attempt(() => process.getBuiltinModule('node:inspector').url());
  return (
    (url === undefined ? (getEnvironmentData(PORT_KEY) as number | undefined) : Number(new URL(url).port)) ||
    undefined
  );
}

/** Returns true also if the system does not list its connections. */
function hasConnection(port: number): boolean {
  const tables = ['tcp', 'tcp6'].map((name) =>
    attempt(() => readFileSync(`/proc/self/net/${name}`, 'latin1')),
  );
  const local = port.toString(16).toUpperCase().padStart(4, '0');
  const established = new RegExp(`^ *\\d+: \\w+:${local} \\w+:\\w+ 01 `, 'm');
  return tables[0] === undefined || established.test(tables.join('\n'));
}

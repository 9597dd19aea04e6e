import type { DatabaseValue } from '@coterie/sdk';
import type { Program } from '../../page/update.js';

const CONNECTION = /^stats\.ipcs\.service(\d+)\.(-?\d+)\..*\.procname$/;
const SERVICE = /^runtime\.services\.([^.]+)\.service_id$/;

/**
 * The programs that are connected to the engines of a node. All connections of unknown processes share one entry.
 * @param keys those of its database
 * @param own the process of this command, which the daemon only knows as `node`
 */
export function programsOf(keys: ReadonlyMap<string, DatabaseValue>, own: number): Program[] {
  const engines = new Map<string, string>();
  for (const [key, { value }] of keys) {
    const [, engine] = SERVICE.exec(key) ?? [];
    if (engine !== undefined) engines.set(`${value}`, engine);
  }
  const programs = new Map<number, { name: string; engines: Set<string> }>();
  for (const [key, { value }] of keys) {
    const [, service, id] = CONNECTION.exec(key) ?? [];
    if (service === undefined) continue;
    // The pid is -1 on a daemon without ipc-qb, and 0 for a process in another pid namespace.
    const process = Math.max(0, Number(id));
    const program = programs.get(process) ?? {
      name: process === 0 ? 'unidentified programs' : process === own ? 'coterie dashboard' : `${value}`,
      engines: new Set(),
    };
    program.engines.add(engines.get(service) ?? `service ${service}`);
    programs.set(process, program);
  }
  return Array.from(programs, ([process, { name, engines: used }]) => ({
    name,
    process,
    engines: [...used].sort(),
  })).sort((a, b) => a.process - b.process);
}

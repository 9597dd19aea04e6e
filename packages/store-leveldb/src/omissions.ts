import type { Database } from '@coterie/sdk';

const PROBLEM = 'runtime.state.problem.';
const SERVICE = /^runtime\.services\.([^.]+)\.service_id$/;
/** Smaller numbers belong to the services that come with every node, such as the locks. */
const FIRST_FREE_SERVICE = 1024;

/**
 * Why a backup from this node would lack the state of an engine, or have a wrong one.
 * @param opened the engines that have opened a store
 * @param stored the engines with a store in the state folder
 */
export function omissions(
  database: Pick<Database, 'get' | 'keys'>,
  opened: readonly string[],
  stored: readonly string[],
): string[] {
  const text = (key: string): string => String(database.get(key)?.value ?? '');
  const retired = text('quorum.retired_engines').split(/[\s,]+/);
  const durable = new Set([...opened, ...stored.filter((name) => !retired.includes(name))]);
  const reasons = new Map<string, string>();
  for (const name of durable) {
    const held = text(`runtime.services.${name}.held`);
    if (held !== '') reasons.set(name, held);
    else if (!opened.includes(name)) reasons.set(name, 'it has a store here, but does not run');
  }
  for (const key of database.keys(PROBLEM)) {
    const [name = '', kind] = key.slice(PROBLEM.length).split('.');
    // A missing engine may be a durable one. A failing disk does not matter: the backup comes from memory.
    if (kind === 'missing' || (durable.has(name) && kind !== 'unwritable')) reasons.set(name, text(key));
  }
  return [...reasons].map(([name, why]) => `${name} (${why})`);
}

/**
 * The installed engines that a successful backup omits, because this node does not store their data.
 * @param opened the engines that have opened a store
 */
export function enginesInMemory(
  database: Pick<Database, 'get' | 'keys'>,
  opened: readonly string[],
): string[] {
  return [...database.keys('runtime.services.')]
    .flatMap((key) => {
      const name = SERVICE.exec(key)?.[1];
      return name !== undefined && Number(database.get(key)?.value) >= FIRST_FREE_SERVICE ? name : [];
    })
    .filter((name) => !opened.includes(name))
    .sort();
}

import { execFile } from 'node:child_process';
import { hostname } from 'node:os';
import { waitAtMost } from '@coterie/contract/internal';
import { type HostNames, hostNames } from '@coterie/contract/transport';
import type { Host, NamesToResolve } from '../configuration.js';
import { configuredAddresses, runningAddresses } from './interfaces.js';
import { NameLookups } from './name-lookups.js';

/** Milliseconds that name servers and directory services have to answer for all names. */
const RESOLUTION = 5000;
/** The same for a start or a reload, where the answers only serve for warnings. */
const BRIEF = 1500;
/** The same for names without which no daemon can start. The resolver's own timeouts usually end sooner. */
const MAX_WAIT_MS = 120_000;

export interface HostOptions {
  /**
   * `start` and `reload` wait only briefly for names that the transport can resolve later, and `reload` not at all for
   * those that have had an address. The default is `check`.
   */
  readonly purpose?: 'check' | 'start' | 'reload';
  /** Called once if names that the configuration needs take long. */
  readonly slow?: (names: readonly string[]) => void;
  readonly names?: HostNames;
}

/** Describes this machine. Names that are not resolved in time are left out. */
export async function readHost(wanted: NamesToResolve, options: HostOptions = {}): Promise<Host> {
  const [network, users, groups] = await Promise.all([
    readNetwork(wanted, options),
    resolveAll(wanted.users, (name) => numberOf('passwd', name)),
    resolveAll(wanted.groups, (name) => numberOf('group', name)),
  ]);
  return { ...network, users, groups };
}

async function readNetwork(
  { hosts, aliases = [], ipVersion = 'ipv6-4', suffices = () => true }: NamesToResolve,
  { purpose = 'check', slow, names = hostNames }: HostOptions,
): Promise<Host> {
  const lookups = new NameLookups(names, ipVersion, purpose === 'reload');
  const { resolved, unanswered } = lookups;
  const host = { hostname: hostname(), addresses: runningAddresses(), resolved };
  const isDone = (): boolean => suffices(host);
  lookups.ask(hosts);
  if (!isDone()) host.addresses = [...host.addresses, ...(await configuredAddresses())];
  if (!isDone()) {
    lookups.ask(aliases);
    await lookups.settle(performance.now() + RESOLUTION, isDone);
    if (unanswered.size > 0 && !isDone()) slow?.([...unanswered]);
    await lookups.settle(performance.now() + MAX_WAIT_MS, isDone);
  }
  await lookups.settle(lookups.began + (purpose === 'check' ? RESOLUTION : BRIEF));
  return { ...host, resolved: new Map(resolved), unanswered: new Set(unanswered) };
}

/** Resolves the names, and returns those that are found in time. */
async function resolveAll<T>(
  names: readonly string[],
  find: (name: string) => Promise<T | undefined>,
): Promise<ReadonlyMap<string, T>> {
  const resolved = new Map<string, T>();
  const all = names.map(async (name) => {
    const found = await find(name);
    if (found !== undefined) resolved.set(name, found);
  });
  await waitAtMost(RESOLUTION, Promise.all(all));
  return new Map(resolved);
}

/** Node only knows its own user. The C library knows all of them, and may have to ask a directory service. */
function numberOf(database: 'passwd' | 'group', name: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    const limits = { timeout: RESOLUTION, killSignal: 'SIGKILL' } as const;
    execFile('getent', [database, '--', name], limits, (error, stdout) => {
      const number = Number(stdout.split(':')[2] ?? NaN);
      resolve(error === null && Number.isInteger(number) ? number : undefined);
    });
  });
}

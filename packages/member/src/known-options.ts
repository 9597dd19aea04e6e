import type { Discover, DiscoverOptions, JoinOptions } from './options.js';
import { refused } from './refused.js';

const OPTIONS: Readonly<Record<keyof JoinOptions | keyof DiscoverOptions, true>> = {
  ...{ cluster: true, members: true, key: true, node: true, port: true, engines: true, folder: true },
  ...{ history: true, runDir: true, stallTimeout: true, thread: true, log: true, signal: true },
  ...{ settings: true, discover: true, secondaryKey: true, replace: true, providers: true },
};
const DISCOVER_OPTIONS: Readonly<Record<keyof Discover, true>> = { name: true, size: true };

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS for an option that would have no effect */
export function refuseUnknownOptions(options: Partial<JoinOptions | DiscoverOptions>): void {
  refuseUnknown('join', options, OPTIONS);
  const { discover } = options as Partial<DiscoverOptions>;
  if (typeof discover === 'object' && discover !== null)
    refuseUnknown('"discover"', discover, DISCOVER_OPTIONS);
}

function refuseUnknown(what: string, given: object, known: object): void {
  const unknown = Object.keys(given).filter((name) => !Object.hasOwn(known, name));
  if (unknown.length === 0) return;
  const names = unknown.map((name) => JSON.stringify(name)).join(', ');
  throw refused(`${what} has no option ${names}. Its options are ${Object.keys(known).join(', ')}`);
}

/* Versions of a small engine as tarballs, and a program that writes to it during a rollout. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serviceOf } from '@coterie/sdk/define';

export interface Flaws {
  /** The name of the engine and of its package. */
  readonly name?: string;
  /** The machine on which the daemon does not start, although the checks of `plugins add` pass. */
  readonly failsOn?: string;
  /** The daemon is killed when this file exists. */
  readonly crashesAt?: string;
  /** A shell command that the daemon runs when it loads the plugin. */
  readonly atStart?: string;
  /** The schema requires a field that the stored rows lack. */
  readonly isUnfit?: boolean;
}

/** Returns the path of a new tarball below `folder`. */
export function packStock(folder: string, version: string, flaws: Flaws = {}): string {
  const { name = 'stock', failsOn = '', crashesAt = '', atStart = '', isUnfit = false } = flaws;
  const work = mkdtempSync(join(folder, 'pack-'));
  const manifest = { manifest: 1, kind: 'engine', name, entry: './plugin.js', sdk: '^0.1.0' };
  const coterie = { ...manifest, service: { number: serviceOf(name) } };
  const json = {
    name,
    version,
    type: 'module',
    main: 'plugin.js',
    peerDependencies: { '@coterie/sdk': '^0.1.0' },
  };
  const row = {
    type: 'object',
    properties: { owner: { type: 'string' } },
    required: isUnfit ? ['owner'] : [],
  };
  mkdirSync(join(work, 'package'));
  writeFileSync(join(work, 'package/package.json'), JSON.stringify({ ...json, coterie }));
  writeFileSync(
    join(work, 'package/plugin.js'),
    `import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { defineEngine, table } from '@coterie/sdk/define';
const isDaemon = process.argv.some((word) => word === '-f' || word === '--detached');
if (isDaemon && hostname() === '${failsOn}') throw new Error('a library of this machine is too old');
if (isDaemon && '${crashesAt}') setInterval(() => existsSync('${crashesAt}') && process.kill(process.pid, 'SIGKILL'), 200);
if (isDaemon && '${atStart}') execSync('${atStart}');
export const plugin = defineEngine({
  name: '${name}',
  tables: { items: table(${JSON.stringify(row)}) },
  commands: {
    put: ({ items }, key) => void items.set(key, {}),
    missing: ({ items }, count) => Array.from({ length: count }, (_, key) => key).filter((key) => !items.has(key)),
  },
});`,
  );
  const tarball = join(work, `${name}-${version}.tgz`);
  execFileSync('tar', ['czf', tarball, '-C', work, 'package']);
  return tarball;
}

/**
 * A module that writes the keys 0, 1, 2 and so on, and prints how many were acknowledged. It repeats a write that has
 * failed. It has to run in a folder from which it can import `stock`.
 */
export const WRITER = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { use } from '@coterie/sdk/define';
  import { plugin } from 'stock';
  const stock = use(plugin);
  for (let count = 0; ; await sleep(250)) await stock.put(count).then(() => console.log(++count), () => {});`;

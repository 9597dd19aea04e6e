/*
 * corosync, Coterie and etcd in turns on one machine. Each node of a ring is a daemon in a network namespace of its
 * own, on a bridge of its ring. Needs root and Debian's corosync, libcpg-dev, etcd-server and gcc. README.md has the
 * method.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { measureFailover } from './failover.js';
import { run } from './run.js';
import { measureLightLoad } from './light-load.js';
import { versionOf } from './locks/etcd.js';
import { print, type Contest } from './report.js';
import type { Kind, Network, Programs } from './ring.js';
import { measureThroughput } from './throughput.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    parts: { type: 'string' },
    before: { type: 'string' },
    networks: { type: 'string' },
    nodes: { type: 'string' },
    sizes: { type: 'string' },
    seconds: { type: 'string' },
    rounds: { type: 'string' },
    machines: { type: 'string' },
    only: { type: 'string' },
  },
});
const { quick, before } = values;
const numbers = (text: string | undefined): number[] | undefined => text?.split(',').map(Number);

function choices<Name extends string>(
  option: keyof typeof values,
  known: readonly Name[],
): Name[] | undefined {
  const names = values[option]?.toString().split(',') as Name[] | undefined;
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`--${option} takes ${known.join(', ')}, but not "${unknown}"`);
  return names;
}

const PARTS = ['failover', 'light-load', 'throughput'] as const;
const NETWORKS = ['udpu', 'knet', 'knet-aes256'] as const;
const MACHINES = ['idle', 'busy'] as const;
const parts = choices('parts', PARTS) ?? (quick || before !== undefined ? ['throughput'] : PARTS);
const networks = choices('networks', NETWORKS);
const other = before === undefined ? [] : (['before'] as const);
const only =
  choices<Kind | 'etcd'>('only', ['corosync', 'native', 'native-c', 'dgram', 'etcd', ...other]) ??
  (before === undefined ? undefined : [...other, 'native-c' as const]);
const rounds = Number(values.rounds ?? 2);

/**
 * udpu is measured with all kinds of clients, because it is the simplest transport. knet is measured with the same
 * client for both.
 */
const defaults: Readonly<Record<Network, Omit<Contest, 'network'>>> = {
  udpu: {
    nodes: [1, 3],
    kinds: ['corosync', 'native', 'native-c', 'dgram'],
    sizes: [64, 320, 1600, 8000, 40_000, 200_000, 1_000_000],
  },
  knet: { nodes: [3], kinds: ['corosync', 'native-c'], sizes: [64, 1600, 8000, 64_000, 200_000] },
  'knet-aes256': { nodes: [3], kinds: ['corosync', 'native-c'], sizes: [64, 1600, 8000, 64_000, 200_000] },
};
const contests = (networks ?? NETWORKS.filter((network) => !quick || network !== 'udpu')).map(
  (network): Contest => ({
    network,
    nodes: numbers(values.nodes) ?? defaults[network].nodes,
    kinds: only?.filter((kind) => kind !== 'etcd') ?? defaults[network].kinds,
    sizes: numbers(values.sizes) ?? (quick ? [8000] : defaults[network].sizes),
  }),
);
/** Failover and light load are measured over one network: by default over that of a file which names none. */
const peers = {
  network: networks?.[0] ?? 'knet',
  kinds: only ?? ['corosync', 'native-c', 'etcd'],
  rounds,
} as const;

const machine = `${cpus().length} x ${cpus()[0]!.model}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.version}`;
const figures: Record<string, unknown> = { machine };
print(machine);
if (peers.kinds.includes('etcd') && parts.some((part) => part !== 'throughput')) {
  figures['etcd'] = versionOf('etcd');
  print(`${figures['etcd']}`);
}

const folder = temporaryFolder('coterie-bench-');
try {
  const client = join(folder, 'cpg-bench');
  run('cc', '-O2', '-o', client, join(root, 'bench/clients/cpg-bench.c'), '-lcpg');
  const programs: Programs = { client, before: before && resolve(before) };
  if (parts.includes('failover'))
    figures['stalls'] = await measureFailover(
      { ...peers, nodes: numbers(values.nodes) ?? [3, 5, 16] },
      programs,
    );
  if (parts.includes('light-load')) {
    const machines = choices('machines', MACHINES) ?? MACHINES;
    figures['lightLoad'] = await measureLightLoad(
      { ...peers, machines, seconds: Number(values.seconds ?? 4) },
      programs,
    );
  }
  if (parts.includes('throughput')) {
    const seconds = values.seconds ?? (quick ? '2' : '3');
    Object.assign(figures, await measureThroughput({ contests, seconds, rounds, quick }, programs));
  }
} finally {
  rmSync(folder, { recursive: true });
}

if (!quick) {
  // A part of the run does not replace the whole one of that day.
  const some = parts === PARTS ? [] : [...parts, ...other];
  const file = join(
    root,
    'build/bench',
    `${[new Date().toISOString().slice(0, 10), ...some].join('-')}.json`,
  );
  mkdirSync(join(root, 'build/bench'), { recursive: true });
  writeFileSync(file, `${JSON.stringify(figures, null, 1)}\n`);
  print(`\nwritten to ${file}`);
}

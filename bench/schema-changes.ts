/*
 * Rolls out each kind of change of a schema on three members, and rolls it back. As behind a load balancer, each member
 * gets reads and writes while it is ready, and none while it restarts.
 *
 * usage: npm run bench -- schema-changes [--rows 100000 --changes default,index]
 */
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { readKeys } from '@coterie/engine-confdb/internal';
import { Deployment, NAME } from '@coterie/test-support/members/deployment';
import { print } from './report.js';

const PATIENCE_MS = 600_000;
/** The default timeout of a client. */
const CALL_TIMEOUT_MS = 30_000;
const PAUSE_MS = 20;
const POLL_MS = 200;

interface Change {
  /** What follows `Device`, the options of the table, and what follows the table. */
  readonly schema?: string;
  readonly options?: string;
  readonly indexes?: string;
  /** The further fields of a new row. */
  readonly fields?: string;
  /** The field that has the name of the host. */
  readonly host?: string;
  /** A further lookup, which must find a row. */
  readonly lookup?: string;
  /** Whether the first node must not become ready. */
  readonly stops?: boolean;
}

const REQUIRED = { schema: '.extend({ credits: z.number() })', fields: 'credits: 0' };
const CHANGES: Readonly<Record<string, Change>> = {
  // What the restarts alone cost.
  none: {},
  optional: { schema: '.extend({ owner: z.string().optional() })', fields: `owner: 'ada'` },
  default: { schema: `.extend({ env: z.enum(['prod', 'test']).default('prod') })`, fields: `env: 'test'` },
  'indexed-default': {
    schema: `.extend({ zone: z.string().default('a') })`,
    indexes: `.index('zone')`,
    fields: `zone: 'b'`,
    lookup: `by('zone').get('a')`,
  },
  required: { ...REQUIRED, stops: true },
  'required-migrated': {
    ...REQUIRED,
    options: `migrations: [{ up: (row) => ({ ...row, credits: 0 }), down: ({ credits, ...row }) => row, keeps: ['mac'] }]`,
  },
  removed: { schema: '.omit({ note: true })' },
  tighter: { schema: '.extend({ host: z.string().max(63) })' },
  index: { indexes: `.unique('host')`, lookup: `by('host').get('host-' + id)` },
  // Without `keeps`, the unique index is rebuilt too.
  rename: {
    schema: '.omit({ host: true }).extend({ name: z.string() })',
    options: `migrations: [{ up: ({ host, ...row }) => ({ ...row, name: host }), down: ({ name, ...row }) => ({ ...row, host: name }) }]`,
    host: 'name',
  },
};

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '100000' },
    changes: { type: 'string', default: Object.keys(CHANGES).join() },
  },
});
const rows = Number(values.rows);

const sourceOf = ({
  schema = '',
  options = '',
  indexes = '',
  fields = '',
  host = 'host',
  lookup,
}: Change): string => `
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from '${import.meta.resolve('zod')}';
const Device = z.object({ mac: z.string(), host: z.string(), seen: z.number(), note: z.string().optional() })${schema};
const deviceOf = (id) => ({ mac: 'mac-' + id, ${host}: 'host-' + id, seen: 0, ${fields} });
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { devices: table(Device, { ${options} }).unique('mac')${indexes} },
  commands: {
    fill({ devices }, from, to) {
      for (let id = from; id < to; id++) devices.set(id, { ...deviceOf(id), note: 'rack ' + (id % 40) });
    },
    add: ({ devices }, id) => devices.set(id, deviceOf(id)),
    touch: ({ devices }, id) => void devices.get(id).seen++,
  },
  queries: {
    find: ({ devices }, id) => devices.by('mac').get('mac-' + id).${host} === 'host-' + id${lookup ? ` && !!devices.${lookup}` : ''},
  },
});`;

interface Tally {
  calls: number;
  readonly failures: string[];
  longestWriteMs: number;
  /** The longest time from the start of a process until it was ready. */
  longestStartMs: number;
}

const newTally = (): Tally => ({ calls: 0, failures: [], longestWriteMs: 0, longestStartMs: 0 });

await Deployment.of('member', sourceOf({}), { patience: PATIENCE_MS }, async (deployment) => {
  const clients = deployment.nodes.map((node) => deployment.client(node, CALL_TIMEOUT_MS));
  const loads = new Map<number, () => Promise<void>>();
  let tally = newTally();
  let nextId = rows;

  async function call(node: number, name: string, id: number): Promise<void> {
    const began = performance.now();
    try {
      assert.notEqual(await clients[node - 1]!.call(name, id), false, 'the lookup has missed its row');
    } catch (error) {
      tally.failures.push(`node ${node}, ${name}: ${String(error)}`);
    }
    tally.calls++;
    if (name !== 'find') tally.longestWriteMs = Math.max(tally.longestWriteMs, performance.now() - began);
  }

  function beginLoad(node: number): void {
    const ending = new AbortController();
    const running = (async () => {
      for (let round = node; !ending.signal.aborted; round++, await sleep(PAUSE_MS)) {
        const id = (round * 7919) % rows;
        await Promise.all([call(node, 'touch', id), call(node, 'add', nextId++), call(node, 'find', id)]);
      }
    })();
    loads.set(node, () => (ending.abort(), running));
  }

  /** Waits until the node's database has the key with this value, or lacks it. */
  async function shows(node: number, key: string, wanted: (value: unknown) => boolean): Promise<void> {
    for (const began = performance.now(); ; await sleep(POLL_MS)) {
      const keys = await readKeys(deployment.runDir(node), [key]).catch(() => undefined);
      if (keys !== undefined && wanted(keys.get(key)?.value)) return;
      assert.ok(performance.now() - began < PATIENCE_MS, `${key} on node ${node}`);
    }
  }

  async function deploy(nodes: readonly number[], change: Change): Promise<void> {
    for (const node of nodes) {
      await loads.get(node)?.();
      await deployment.stop(node);
      const began = performance.now();
      deployment.start(node, { source: sourceOf(change) });
      if (change.stops === true) {
        await shows(node, `runtime.problem.${NAME}.unfit`, (text) =>
          /^In the engine \w+, \d+ of/.test(String(text)),
        );
        await shows(node, 'runtime.state.ready', (ready) => ready === 0);
        return;
      }
      await shows(node, 'runtime.state.ready', (ready) => ready === 1);
      tally.longestStartMs = Math.max(tally.longestStartMs, performance.now() - began);
      beginLoad(node);
    }
    // After a rollout, the engine stores its defaults.
    await sleep(2000);
    await shows(1, `runtime.problem.${NAME}.building`, (text) => text === undefined);
  }

  for (let from = 0; from < rows; from += 250)
    await clients[0]!.call('fill', from, Math.min(rows, from + 250));
  for (const node of deployment.nodes) beginLoad(node);
  print(
    '| Change | Calls | Failed | Longest write, s | Longest start, s | Load |\n| --- | --- | --- | --- | --- | --- |',
  );
  for (const name of values.changes.split(',')) {
    const change = CHANGES[name] ?? assert.fail(`there is no change "${name}"`);
    tally = newTally();
    await deploy(deployment.nodes, change);
    await deploy(change.stops === true ? [1] : deployment.nodes, {});
    const { calls, failures, longestWriteMs, longestStartMs } = tally;
    const seconds = [longestWriteMs, longestStartMs].map((ms) => (ms / 1000).toFixed(1));
    print(`| ${[name, calls, failures.length, ...seconds, loadavg()[0]!.toFixed(1)].join(' | ')} |`);
    for (const failure of failures.slice(0, 3)) print(failure);
  }
  for (const end of loads.values()) await end();
});

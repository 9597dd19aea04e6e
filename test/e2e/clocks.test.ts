import assert from 'node:assert/strict';
import { execFile, type ChildProcess } from 'node:child_process';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { use, type EngineClient, type EngineDefinition } from '@coterie/sdk/define';
import { freeUdpPorts, killAll, launch, ROOT, temporaryFolder, until } from '@coterie/test-support';

const NODES = [1, 2, 3];
const PATIENCE = 60_000;
const DAY = 24 * 3_600_000;
const MONTH = 30 * DAY;

/** Threads inherit `--require`, so a member's thread has the wrong clock too. A test steps it by writing the file. */
const WRONG_CLOCK = `
const { readFileSync } = require('node:fs');
const { now } = Date;
let [error, readAt] = [0, -Infinity];
Date.now = () => {
  if (performance.now() > readAt + 50)
    [error, readAt] = [Number(readFileSync(process.env.CLOCK_ERROR_FILE, 'utf8')), performance.now()];
  return now() + error;
};`;

const ENGINES = `
import { defineEngine, table } from '${pathToFileURL(join(ROOT, 'packages/sdk/dist/define/index.js')).href}';
export const reminders = defineEngine({
  name: 'reminders',
  durable: true,
  tables: { counts: table() },
  commands: {
    count: ({ counts }, name) => counts.set(name, (counts.get(name) ?? 0) + 1).get(name),
    remind: ({ after }, milliseconds, name) => after(milliseconds, 'count', name),
    time: ({ now }) => now,
  },
  queries: { counted: ({ counts }, name) => counts.get(name) ?? 0 },
});
`;

const MEMBER = `
import { join } from '${pathToFileURL(join(ROOT, 'packages/member/dist/index.js')).href}';
import { reminders } from './engines.mjs';
await join({ cluster: 'clocks', key: false, engines: [reminders], ...JSON.parse(process.argv[2]) });
setInterval(() => undefined, 60_000);`;

describe('engines in real processes with wrong clocks', function () {
  this.timeout(600_000);
  let folder: string;
  let ports: readonly number[];
  let engines: Record<'reminders', EngineDefinition>;
  const children = new Map<number, ChildProcess>();
  const runDir = (node: number): string => join(folder, `run${node}`);

  beforeEach(async () => {
    folder = temporaryFolder('coterie-clocks-');
    ports = await freeUdpPorts(NODES.length);
    writeFileSync(join(folder, 'clock.cjs'), WRONG_CLOCK);
    writeFileSync(join(folder, 'engines.mjs'), ENGINES);
    writeFileSync(join(folder, 'member.mjs'), MEMBER);
    engines = (await import(pathToFileURL(join(folder, 'engines.mjs')).href)) as typeof engines;
    setClocks([0, 0, 0]);
  });

  afterEach(async () => {
    await kill(NODES);
    rmSync(folder, { recursive: true });
  });

  function setClocks(errors: readonly number[]): void {
    errors.forEach((error, at) => {
      writeFileSync(join(folder, 'draft'), `${error}`);
      renameSync(join(folder, 'draft'), join(folder, `clock${at + 1}`));
    });
  }

  function start(nodes: readonly number[]): void {
    const members = Object.fromEntries(
      NODES.map((node) => [node, { ring0_addr: '127.0.0.1', ring0_port: ports[node - 1] }]),
    );
    for (const node of nodes) {
      const options = { node, members, runDir: runDir(node), folder: join(folder, `state${node}`) };
      const program = [join(folder, 'member.mjs'), JSON.stringify(options)];
      const env = { ...process.env, CLOCK_ERROR_FILE: join(folder, `clock${node}`) };
      children.set(
        node,
        launch([process.execPath, '--require', join(folder, 'clock.cjs'), ...program], { env }),
      );
    }
  }

  function kill(nodes: readonly number[]): Promise<void> {
    return killAll(nodes.flatMap((node) => children.get(node) ?? []));
  }

  async function on<T>(node: number, ask: (client: EngineClient) => Promise<T>) {
    await using client = use(
      engines.reminders,
      { runDir: runDir(node), wait: PATIENCE },
      { timeout: PATIENCE },
    );
    return await ask(client);
  }

  /** Sets a timer of a week, and uses an idempotency key. Returns the check that neither has ended. */
  async function plant(): Promise<() => Promise<void>> {
    const keyed = () =>
      on(2, (client) => client.withOptions({ idempotencyKey: 'once' }).call('count', 'key'));
    await on(2, (client) => client.call('remind', 7 * DAY, 'week'));
    assert.equal(await keyed(), 1);
    return async () => {
      const runs = await keyed();
      const fired = await on(2, (client) => client.call('counted', 'week'));
      assert.deepEqual({ runs, fired }, { runs: 1, fired: 0 });
    };
  }

  /** In whole days, by how much the engine is ahead on each of these nodes. */
  async function daysAhead(nodes = NODES): Promise<number[]> {
    const days = new Set<number>();
    for (const node of nodes) {
      const now = (await on(node, (client) => client.call('time'))) as number;
      days.add(Math.round((now - performance.timeOrigin) / DAY) || 0);
    }
    return [...days];
  }

  async function coterie(node: number, ...args: string[]): Promise<{ code: number; stdout: string }> {
    const env = { ...process.env, COTERIE_RUN_DIR: runDir(node) };
    return promisify(execFile)(process.execPath, [join(ROOT, 'packages/cli/bin/coterie.js'), ...args], {
      env,
    }).then(
      ({ stdout }) => ({ code: 0, stdout }),
      (error: { code: number; stdout: string }) => error,
    );
  }

  const shows = (node: number, args: string[], pattern: RegExp): Promise<unknown> =>
    until(async () => pattern.test((await coterie(node, ...args)).stdout), `${pattern}`, PATIENCE, 1000);
  const shifts = (): Promise<void> =>
    until(async () => `${await daysAhead()}` === '30', 'the shift', PATIENCE, 250);

  it('keeps timers and keys when all clocks step ahead, after "coterie clock --reset", and in a restart with one clock ahead', async () => {
    start(NODES);
    const intact = await plant();
    setClocks([MONTH, MONTH, MONTH]);
    await shifts();
    await intact();
    setClocks([0, 0, 0]);
    await shows(1, ['status'], /The time of the engine reminders is 30 d ahead of the clocks of most nodes/);
    await shows(1, ['clock', 'reminders'], /Node 3 .* 30 d behind the engine[^]*back by 30 d\./);
    assert.deepEqual(await daysAhead(), [30]);
    assert.match((await coterie(1, 'clock', 'reminders', '--reset')).stdout, /The time is reset/);

    await kill(NODES);
    setClocks([MONTH, 0, 0]);
    start([1, 2]);
    const withTwo = await daysAhead([1, 2]);
    await intact();
    start([3]);
    assert.deepEqual([withTwo, await daysAhead()], [[0], [0]]);
    await intact();
    await shows(2, ['status'], /The clock of node 1 is 30 d ahead of the time of the cluster/);
  });
});

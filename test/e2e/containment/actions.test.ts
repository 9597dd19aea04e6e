import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describeWith, freeTcpPort, program, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Counters, Database, Logger } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
const HARMS = {
  exit: () => process.exit(3),
  abort: () => process.kill(process.pid, 'SIGKILL'),
  allocate: () => 'x'.repeat(2e8).split(''),
  loop() { for (;;); },
  async starve() { for (;;) await null; },
  throwLater: () => new Promise(() => setTimeout(() => { throw new Error('from a callback'); })),
};
async function sleepInShell(_, file) {
  execFileSync('sh', ['-c', 'echo $$ > "$0"; exec sleep 600', file + '.started']);
}
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { rows: table() },
  inject: { log: Logger, counters: Counters, database: Database },
  actionOptions: { harm: { timeout: 3000 }, runBriefly: { timeout: 5000 }, run: { timeout: 600_000 } },
  maxAttempts: { runBriefly: 1, run: 1 },
  actions: {
    async fetchBoth({ call }, url) {
      const a = fetch(url), b = fetch(url);
      await a;
      await b;
      await call('put', 'fetched', true);
    },
    async compute({ call }, file) {
      appendFileSync(file + '.started', process.pid + '\\n');
      while (!existsSync(file));
      await call('put', file, true);
    },
    run: sleepInShell,
    runBriefly: sleepInShell,
    async wait({ call, attempt }, file) {
      appendFileSync(file + '.started', process.pid + '\\n');
      while (!existsSync(file)) await sleep(20);
      await call('put', 'waited', attempt);
    },
    async harm({ call, attempt }, how) {
      if (attempt === 1) await HARMS[how]();
      await call('put', how, attempt);
    },
    async leaveBehind({ call }) {
      await call('put', 'left', true);
      setTimeout(() => { throw new Error('after the end'); }, 100);
    },
    async useInjected({ call, log, counters, database }) {
      log.warn('a line of an action', { about: 7 });
      counters.counter('mails').value += 2;
      await call('put', 'injected', [counters.counter('mails').value, database.get('totem.cluster_name')?.value]);
    },
  },
  commands: {
    after: ({ after }, name, ...args) => after(0, name, ...args),
    put: ({ rows }, key, value) => void rows.set(key, value),
  },
  queries: { get: ({ rows }, key) => rows.get(key), counted: ({ counters }) => counters.counter('mails').value },
});`;

async function rowOf(deployment: Deployment, key: string, node = 1): Promise<unknown> {
  const client = deployment.client(node);
  let row: unknown;
  await deployment.until(async () => (row = await client.call('get', key)) !== undefined, `the row ${key}`);
  return row;
}

async function allMustServe(deployment: Deployment): Promise<void> {
  assert.deepEqual(deployment.running, NODES);
  for (const node of NODES) await deployment.client(node).call('put', 'served', node);
}

/** Schedules an action that goes on until a file exists. Returns that file, and the process of the attempt. */
async function begin(deployment: Deployment, name: string): Promise<[string, number]> {
  const file = join(deployment.folder, randomUUID());
  await deployment.client(1).call('after', name, file);
  const started = (): string =>
    existsSync(`${file}.started`) ? readFileSync(`${file}.started`, 'utf8') : '';
  await deployment.until(() => started() !== '', 'the start of the action');
  return [file, Number.parseInt(started())];
}

/** The state of a process, and its parent. */
function statOf(pid: number): readonly [string, number] | undefined {
  if (!existsSync(`/proc/${pid}`)) return undefined;
  const [state, parent] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ');
  return [state!, Number(parent)];
}

function nodeOf(deployment: Deployment, pid: number): number {
  return NODES.find((node) => [pid, statOf(pid)?.[1]].includes(deployment.process(node).pid))!;
}

async function survivesUnhandledRejections(deployment: Deployment): Promise<void> {
  const port = await freeTcpPort();
  const client = deployment.client(1);
  await client.call('after', 'fetchBoth', `http://127.0.0.1:${port}/`);
  const failedTwice = (): boolean =>
    NODES.some((node) => /failed in attempt [2-9]/.test(deployment.log(node)));
  await deployment.until(failedTwice, 'a second attempt');
  await allMustServe(deployment);
  await deployment.status(2, /has failed work, such as fetchBoth: .*fetch failed/);
  const server = createServer((_, response) => response.end()).listen(port, '127.0.0.1');
  try {
    assert.equal(await rowOf(deployment, 'fetched'), true);
  } finally {
    server.close().closeAllConnections();
  }
}

for (const host of rotate(0, HOSTS))
  describeWith([program('setpriv')], `actions on ${host}s`, function () {
    this.timeout(5 * PATIENCE_MS);
    const run = Deployment.shared(host, SOURCE);

    // A node limits its warnings about late errors, so this would suppress the one that another test expects.
    it('cost only attempts with an unhandled rejection', () =>
      Deployment.of(host, SOURCE, survivesUnhandledRejections));

    if (host === 'member')
      it('cost only attempts with an unhandled rejection in the thread of the program', () =>
        Deployment.of(host, SOURCE, { join: { thread: 'program' } }, survivesUnhandledRejections));

    it('keep neither a writer nor another action waiting while they compute', () =>
      run(async (deployment) => {
        const [file] = await begin(deployment, 'compute');
        await allMustServe(deployment);
        writeFileSync(file, '');
        assert.equal(await rowOf(deployment, file), true);
        for (const node of NODES) assert.doesNotMatch(deployment.log(node), /watchdog|failed in attempt/);
      }));

    it('are repeated after an exit, a signal, a fatal allocation, a loop or a throw in a callback', () =>
      run(async (deployment) => {
        for (const how of ['exit', 'abort', 'allocate', 'loop', 'starve', 'throwLater']) {
          await deployment.client(1).call('after', 'harm', how);
          assert.ok(((await rowOf(deployment, how)) as number) > 1, how);
          await allMustServe(deployment);
        }
        await deployment.client(1).call('after', 'leaveBehind');
        const logs = (): string => NODES.map((node) => deployment.log(node)).join('');
        await deployment.until(
          () =>
            /action leaveBehind has failed after the end of its attempt: .*after the end.*"await" missing/.test(
              logs(),
            ),
          logs,
        );
        await allMustServe(deployment);
      }));

    it('use what the engine injects', () =>
      run(async (deployment) => {
        await deployment.client(1).call('after', 'useInjected');
        assert.deepEqual(await rowOf(deployment, 'injected'), [2, NAME]);
        const counted = await Promise.all(NODES.map((node) => deployment.client(node).call('counted')));
        assert.deepEqual(counted.toSorted(), [0, 0, 2]);
        assert.match(deployment.log(counted.indexOf(2) + 1), /a line of an action/);
      }));

    it('finish when their node stops', () =>
      run(async (deployment) => {
        const [file, pid] = await begin(deployment, 'wait');
        const node = nodeOf(deployment, pid);
        const stopped = deployment.stop(node);
        setTimeout(() => writeFileSync(file, ''), 1000);
        await stopped;
        assert.equal(await rowOf(deployment, 'waited', deployment.running[0]), 1);
        assert.equal(readFileSync(`${file}.started`, 'utf8'), `${pid}\n`);
      }));

    for (const how of ['stop', 'kill'] as const)
      it(`end with their node after a ${how}, also in a loop, and another node repeats them`, () =>
        run(async (deployment) => {
          const [file, pid] = await begin(deployment, 'compute');
          const node = nodeOf(deployment, pid);
          if (how === 'stop') await deployment.stop(node);
          else deployment.process(node).kill('SIGKILL');
          await deployment.until(() => (statOf(pid)?.[0] ?? 'Z') === 'Z', 'the end of the process');
          writeFileSync(file, '');
          assert.equal(await rowOf(deployment, file, (node % NODES.length) + 1), true);
        }));

    for (const cause of ['its timeout', 'the death of its node'])
      it(`take their programs with them when ${cause} kills them`, () =>
        Deployment.of(host, SOURCE, { size: 1 }, async (deployment) => {
          const [, pid] = await begin(deployment, cause === 'its timeout' ? 'runBriefly' : 'run');
          if (cause !== 'its timeout') await deployment.kill(1);
          await deployment.until(() => (statOf(pid)?.[0] ?? 'Z') === 'Z', 'the end of the program');
        }));

    it('run in their node, with a warning, if no other process can import them', () => {
      const source = `if (process.argv[1].endsWith('action-main.js')) throw new Error('not here');${SOURCE}`;
      return Deployment.of(host, source, { size: 1 }, async (deployment) => {
        await deployment.client(1).call('after', 'useInjected');
        assert.deepEqual(await rowOf(deployment, 'injected'), [2, NAME]);
        await deployment.status(1, /run in the thread of the ring, because .*not here/);
      });
    });
  });

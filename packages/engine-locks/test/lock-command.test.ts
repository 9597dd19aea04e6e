import assert from 'node:assert/strict';
import type { ProcessEnd } from '@coterie/sdk';
import { SystemProcesses } from '@coterie/sdk/client';
import { until } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { Config } from '@oclif/core';
import LockCommand from '../dist/cli/commands/lock.js';
import { Lock } from '../dist/client/lock.js';
import { LocksClient } from '../dist/client/locks-client.js';

describe('coterie lock', () => {
  const pretend = pretending();
  let config: Config;
  let lock: Lock;
  /** What has happened to the program's processes and to the client, in order. */
  let events: string[];
  let said: string;
  let handlers: Map<string, () => void>;
  let started: { options: object; end(end: ProcessEnd): void } | undefined;
  let hasProcesses: boolean;
  let looks: number;
  /** Replaces the process group that the start returns. */
  let replaceGroup: (group: object) => object | undefined;

  before(async () => (config = await Config.load(import.meta.dirname)));
  beforeEach(() => {
    lock = new Lock({ release: async () => undefined }, 'a', 'exclusive', 7n);
    [events, said, handlers, started, hasProcesses, looks] = [[], '', new Map(), undefined, true, 0];
    replaceGroup = (group) => group;
  });
  afterEach(() => (process.exitCode = undefined));

  /** Runs the command until it has started its program, which is no real process. */
  async function start(...flags: string[]): Promise<{ finished: Promise<void> }> {
    const client = {
      descriptor: 9,
      runsProgram: false,
      acquire: async () => (assert.equal(client.runsProgram, true), lock),
      [Symbol.asyncDispose]: async () => void events.push('disconnect'),
    };
    const group = {
      signal(signal: string | undefined, delay?: number): boolean {
        if (signal === undefined) looks++;
        else events.push(delay === undefined ? signal : `${signal} ${delay}`);
        return hasProcesses;
      },
      release: () => events.push('detach'),
    };
    pretend(LocksClient, { connect: async (options: object) => (assert.ok('runDir' in options), client) });
    pretend(SystemProcesses.prototype, {
      start: (options: object, { ended }: { ended(): void }) => (
        (started = { options, end: ended }),
        replaceGroup(group)
      ),
    });
    pretend(process, { on: (signal: string, handler: () => void) => handlers.set(signal, handler) });
    pretend(process.stderr, { write: (text: string) => (said += text) });
    const finished = new LockCommand(['a', '--run-dir', '/none', ...flags, '--', 'job', '-x'], config).run();
    await Promise.race([finished, until(() => started !== undefined)]);
    return { finished };
  }

  it('gives its program the fencing token, and a keeper that shares the connection and kills at once', async () => {
    const { finished } = await start();
    assert.deepEqual(started!.options, {
      command: ['job', '-x'],
      environment: { ...process.env, COTERIE_RUN_DIR: '/none', COTERIE_LOCK_FENCE: '7' },
      channel: false,
      keeper: { descriptor: 9, lease: { duration: Infinity, signal: 'SIGKILL', grace: 0 } },
    });
    started!.end({ kind: 'exit', code: 3 });
    await finished;
    lock.lose('too late');
    assert.deepEqual([events, process.exitCode], [['detach', 'disconnect'], 3]);
  });

  for (const [flags, term, hup] of [
    [[], Infinity, Infinity],
    [['--worker-delay', '2'], 2000, Infinity],
    [['--worker-delay', '0'], 0, 0],
  ] as const)
    it(`passes signals on to the workers with the delay of ${JSON.stringify(flags)}`, async () => {
      await start(...flags);
      for (const handler of handlers.values()) handler();
      assert.deepEqual(events, [`SIGINT ${term}`, `SIGTERM ${term}`, `SIGQUIT ${term}`, `SIGHUP ${hup}`]);
    });

  it("kills the remaining processes only after the lock's present deadline, and disconnects after that", async () => {
    const { finished } = await start();
    lock.recall();
    lock.deadline = Infinity;
    started!.end({ kind: 'exit', code: 0 });
    await until(() => looks > 1);
    assert.deepEqual(events, ['SIGTERM']);
    assert.match(said, /its node is stopping/);
    lock.lose('the daemon has gone', undefined, 0);
    await finished;
    assert.deepEqual(events, ['SIGTERM', 'SIGKILL', 'disconnect']);
  });

  it('ends a program whose lock was lost before its start, and kills none that has ended', async () => {
    lock.lose('stolen', undefined, 0);
    hasProcesses = false;
    const { finished } = await start();
    started!.end({ kind: 'exit', code: 0 });
    await finished;
    assert.deepEqual(events, ['SIGTERM', 'disconnect']);
  });

  it('also ends if the process group has no keeper to detach from', async () => {
    replaceGroup = (group) => ({ ...group, release: undefined });
    const { finished } = await start();
    started!.end({ kind: 'signal', signal: 'SIGTERM' });
    await finished;
    assert.deepEqual([events, process.exitCode], [['disconnect'], 143]);
  });

  it('fails without a program, or with one that cannot be started', async () => {
    await assert.rejects(new LockCommand(['a'], config).run(), /missing program/);
    replaceGroup = () => undefined;
    const { finished } = await start();
    for (const handler of handlers.values()) handler();
    started!.end({ kind: 'not-started', reason: 'no such file', code: 'ENOENT' });
    await assert.rejects(finished, /cannot run job: no such file/);
    assert.equal(process.exitCode, 127);
  });
});

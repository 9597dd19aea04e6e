import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { mock } from 'node:test';
import threads from 'node:worker_threads';
import { until } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import type { Log } from '../dist/log.js';
import { NodeHost, type NodeHostEvents } from '../dist/node-host.js';
import { LOCK_DELAY_MS } from '../dist/relay.js';

describe("A member's thread", () => {
  const pretend = pretending();
  afterEach(() => mock.timers.reset());

  /** Runs the thread's module in this thread, with a host that starts no node. */
  async function start(stallTimeout?: number) {
    const [told, calls]: [unknown[], unknown[]] = [[], []];
    const program = Object.assign(new EventEmitter(), { postMessage: (note: unknown) => told.push(note) });
    const running = new SharedArrayBuffer(4);
    let host!: { log: Log; events: NodeHostEvents; end(failure?: Error): void };
    const record =
      (name: string) =>
      (...args: unknown[]) =>
        calls.push([name, ...args]);
    pretend(threads, { parentPort: program, workerData: { options: { stallTimeout }, running } });
    pretend(process, { exit: record('exit') });
    pretend(NodeHost.prototype, {
      run(this: typeof host) {
        return new Promise<void>((resolve, reject) => {
          host = Object.assign(this, { end: (failure?: Error) => (failure ? reject(failure) : resolve()) });
        });
      },
      connect: (stream: PassThrough) => stream,
      ...{ leave: record('leave'), report: record('report'), refused: record('refused') },
    });
    mock.timers.enable({ apis: ['setInterval'] });
    const ended = import(`../dist/worker.js?${randomUUID()}`);
    await Promise.race([ended, until(() => program.listenerCount('message') > 0)]);
    const send = (note: object): boolean => program.emit('message', note);
    const streams = [true, false].map((leases) => {
      const connect = new PassThrough();
      send({ connect, leases });
      return connect;
    });
    const cut = (): boolean[] => streams.map(({ destroyed }) => destroyed);
    return { host, send, told, calls, cut, ended, flag: new Int32Array(running) };
  }

  for (const [note, isEnding] of [
    [{ leave: 'exit', atOnce: true }, true],
    [{ logTo: {} }, true],
    [{ leave: 'close', atOnce: false }, false],
    [{ pong: true }, false],
  ] as const)
    it(`${isEnding ? 'ends only the leases, after the lock-delay,' : 'ends no lease'} on ${JSON.stringify(note)}`, async () => {
      const { send, cut } = await start();
      mock.timers.reset();
      mock.timers.enable({ apis: ['setTimeout'] });
      send(note);
      mock.timers.tick(LOCK_DELAY_MS - 1);
      assert.deepEqual(cut(), [false, false]);
      mock.timers.tick(1);
      assert.deepEqual(cut(), [isEnding, false]);
    });

  it('ends the leases of a program that has stopped answering its pings', async () => {
    const { send, told, cut } = await start(1000);
    mock.timers.tick(1000);
    send({ pong: true });
    mock.timers.tick(1000);
    assert.deepEqual(
      [told, cut()],
      [
        [{ ping: true }, { ping: true }],
        [false, false],
      ],
    );
    mock.timers.tick(100);
    assert.deepEqual(cut(), [true, false]);
  });

  for (const failure of [undefined, new Error('failed')])
    it(`passes notes between the program and the node, and exits when that has ${failure ? 'failed' : 'left'}`, async () => {
      const { host, send, told, calls, ended, flag } = await start();
      for (const note of [{ problem: 'p' }, { limit: 'l', count: 2 }, { leave: 'why', atOnce: true }])
        send(note);
      for (const is of [true, false]) {
        host.events.running(is);
        assert.equal(flag[0], Number(is));
      }
      mock.timers.tick(60_000);
      host.events.joined(3);
      host.log('info', 'line');
      host.end(failure);
      await ended;
      assert.deepEqual(calls, [['report', 'p'], ['refused', 'l', 2], ['leave', 'why', true], ['exit']]);
      assert.deepEqual(told.slice(0, 2), [{ joined: 3 }, { log: ['info', 'line'] }]);
      assert.deepEqual(
        told.slice(2).map((note) => (note as { code: string }).code),
        failure ? ['COTERIE_E_MEMBER_ENDED'] : [],
      );
    });
});

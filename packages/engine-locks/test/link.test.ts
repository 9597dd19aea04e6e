import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { CoterieError } from '@coterie/sdk';
import { pretending } from '@coterie/test-support/pretend';
import { Link, type Outcome } from '../dist/client/link.js';
import type { Lock } from '../dist/client/lock.js';
import { STOP_GRACE_MS, STOP_WAIT_MS } from '../dist/timing.js';
import { LockEvent, LockRequest, LostReason, Mode, RUNS_PROGRAM } from '../dist/wire.js';

const HEARTBEAT = { timeout: 16_000, grace: 600 };

describe("A program's connection to the lock engine", () => {
  const pretend = pretending();
  let link: Link;
  let listeners: Map<number, (event: object) => void>;
  let claims: { number: number }[];
  let releases: [number: number, orphan: number][];
  let close: (reason?: Error) => void;
  let now: number;
  let callOptions: unknown;
  let refusal: Error | undefined;

  beforeEach(() => {
    [listeners, claims, releases, now, refusal] = [new Map(), [], [], 0, undefined];
    pretend(performance, { now: () => now });
    mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    link = new Link({
      on: (id: number, _: unknown, listener: () => void) => listeners.set(id, listener),
      closed: new Promise((resolve) => (close = resolve)),
      async call(id: number, _: unknown, request: { number: number; orphan: number }, ...more: unknown[]) {
        if (id === LockRequest.claim) {
          claims.push(request);
          callOptions = more[1];
          if (refusal) throw refusal;
        }
        if (id === LockRequest.release) releases.push([request.number, request.orphan]);
        return HEARTBEAT;
      },
    } as never);
  });
  afterEach(() => mock.timers.reset());

  const ask = (runsProgram = false, signal?: AbortSignal): Promise<Outcome> =>
    link.claim({ name: 'a', mode: 'exclusive', flags: 0, runsProgram }, signal);
  const grant = (number: number): void => listeners.get(LockEvent.granted)!({ number, fence: 1n });
  const lose = (number: number, reason: number): void => listeners.get(LockEvent.lost)!({ number, reason });

  async function acquire(runsProgram?: boolean): Promise<Lock> {
    const outcome = ask(runsProgram);
    grant(claims.at(-1)!.number);
    return (await settled(outcome)) as Lock;
  }

  function pass(ms: number): void {
    now += ms;
    mock.timers.tick(ms);
  }

  const settled = <T>(promise: Promise<T> | undefined): Promise<T | 'waits' | undefined> =>
    Promise.race([promise, turn('waits' as const)]);
  const hasSettled = async (promise: Promise<unknown> | undefined): Promise<boolean> =>
    (await settled(promise)) !== 'waits';

  it('asks for the longer lock-delay only if another program runs under the lock', async () => {
    for (const runsProgram of [false, true]) await acquire(runsProgram);
    const claim = { mode: Mode.exclusive, flags: 0, name: 'a' };
    assert.deepEqual(claims, [
      { ...claim, number: 1, signal: 0n },
      { ...claim, number: 2, signal: RUNS_PROGRAM },
    ]);
  });

  it('withdraws a request that is aborted, unless its grant came first, and none that is refused', async () => {
    const aborting = new AbortController();
    const { signal } = aborting;
    const [aborted, granted] = [ask(false, signal), ask(false, signal)];
    assert.deepEqual(callOptions, { signal });
    grant(2);
    aborting.abort(new Error('no patience'));
    await assert.rejects(settled(aborted), /no patience/);
    assert.equal(((await settled(granted)) as Lock).name, 'a');
    refusal = new Error('refused');
    const unused = new AbortController().signal;
    for (const each of [undefined, unused]) await assert.rejects(settled(ask(false, each)), refusal);
    assert.deepEqual([releases, getEventListeners(unused, 'abort')], [[[1, 0]], []]);
  });

  it('tells a holder why its connection was lost', async () => {
    const lock = await acquire();
    close(new Error('the daemon has gone'));
    await turn();
    assert.match(lock.signal.reason.message, /the daemon has gone/);
  });

  it('gives up its locks if the daemon is silent, and releases them as orphans only after the grace', async () => {
    const lock = await acquire();
    for (let seconds = 0; seconds < 14; seconds++) pass(1000);
    assert.equal(lock.signal.aborted, false);
    pass(1000);
    assert.deepEqual([lock.signal.aborted, lock.deadline - now], [true, HEARTBEAT.grace / 2]);
    pass(HEARTBEAT.grace - 1);
    assert.deepEqual(releases, []);
    pass(1);
    assert.deepEqual([releases, link.recall()], [[[1, 1]], undefined]);
  });

  it('keeps a lock that a stopping node recalls, but none that is lost', async () => {
    const [recalled, stolen] = [await acquire(), await acquire()];
    lose(1, LostReason.stopping);
    lose(2, LostReason.stolen);
    assert.deepEqual([recalled.deadline, stolen.deadline], [STOP_GRACE_MS, 400]);
    assert.match(stolen.signal.reason.message, /has stolen it/);
    await Promise.all([recalled.release(), stolen.release()]);
    assert.deepEqual(releases, [[1, 0]]);
  });

  it('ends a request whose lock is lost before its grant, and ignores later events for it', async () => {
    const outcome = ask();
    lose(1, LostReason.stopping);
    assert.equal(await hasSettled(outcome), false);
    lose(1, LostReason.stolen);
    grant(1);
    assert.deepEqual([await settled(outcome), link.recall()], ['stolen', undefined]);
  });

  it('makes a member that closes wait until each lock is released or lost', async () => {
    const locks = [await acquire(), await acquire()];
    const ended = link.recall();
    assert.deepEqual(
      locks.map(({ deadline }) => deadline),
      [STOP_GRACE_MS, STOP_GRACE_MS],
    );
    await locks[0]!.release();
    assert.equal(await hasSettled(ended), false);
    lose(2, LostReason.noQuorum);
    assert.equal(await hasSettled(ended), true);
  });

  it('makes that member wait only for a limited time', async () => {
    await acquire();
    const ended = link.recall();
    pass(STOP_WAIT_MS - 1);
    assert.equal(await hasSettled(ended), false);
    pass(1);
    assert.equal(await hasSettled(ended), true);
  });

  it('returns a grant that arrives while the member closes', async () => {
    const outcome = ask();
    assert.equal(link.recall(), undefined);
    grant(1);
    assert.deepEqual([releases, await hasSettled(outcome)], [[[1, 0]], false]);
  });

  for (const reason of [undefined, new CoterieError('COTERIE_E_CLIENT_LOST', 'the daemon has gone')])
    it(`ends its locks, requests and watches when it is ${reason ? 'lost' : 'closed'}`, async () => {
      const [lock, outcome, { leaders }] = [await acquire(), ask(), await link.watch('a', undefined)];
      const ended = reason && link.recall();
      close(reason);
      assert.deepEqual(
        [await settled(outcome), lock.deadline, await settled(ended)],
        ['ended', 400, undefined],
      );
      assert.match(lock.signal.reason.message, reason ? /is stopping/ : /client was closed/);
      assert.equal(await hasSettled(leaders[Symbol.asyncIterator]().next()), true);
    });
});

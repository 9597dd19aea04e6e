import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { token } from '@coterie/contract';
import { MAX_FRAME_BYTES, frameOf } from '../dist/workers/actions/frames.js';
import { MESSAGES_FD, OPERATIONS_FD } from '../dist/workers/actions/protocol.js';
import { PING_MS, PoolBench, restoreChildren, type FakeChild } from './fake-children.js';

const COMPLETED = { kind: 'completed', hasSignal: false };
const EVICTED = {
  kind: 'interrupted',
  error: 'its process was ended, because a job there has ignored its signal',
  isolate: true,
};
const IDLE_MS = 300_000;
const Mailer = token<object>('Mailer');

describe('a process that runs actions', () => {
  let b: PoolBench;
  beforeEach(() => void (b = new PoolBench()));
  afterEach(restoreChildren);
  const outcomes = (): object => Object.fromEntries(b.ended);

  function assertKilledAfter(child: FakeChild, ms: number, how = 'with its programs'): void {
    b.run(ms - 1);
    assert.equal(child.killed, undefined);
    b.run(1);
    assert.equal(child.killed, how);
  }

  it('reports the timeout and the outcome of each attempt once', () => {
    const child = b.running('a', 'b');
    assert.equal(child.received('begin')[0]?.engine.name, 'queue');
    child.say({ kind: 'ended', attempt: 2, failure: { error: 'refused', terminal: true }, hasSignal: false });
    for (const attempt of [2, 1]) child.say({ kind: 'timedOut', attempt, isDoubtful: true });
    for (const hasSignal of [true, false]) child.returns(1, hasSignal);
    assert.deepEqual([b.timedOut, child.killed], [[['a', true]], undefined]);
    assert.deepEqual(b.ended, [
      ['b', { kind: 'failed', error: 'refused', terminal: true }],
      ['a', { ...COMPLETED, hasSignal: true }],
    ]);
  });

  for (const [status, signal, how] of [
    [3, null, 'exit code 3'],
    [null, 'SIGABRT', 'SIGABRT, probably because its heap was full'],
  ] as const)
    it(`fails its only attempt if it ends with ${how}, but keeps a result that is still on its way`, async () => {
      const child = b.running('a', 'b');
      child.emit('exit', status, signal);
      child.returns(1);
      await turn();
      const error = `its process has ended with ${how}`;
      assert.deepEqual(outcomes(), { a: COMPLETED, b: { kind: 'failed', error, isolate: true } });
      assert.deepEqual([child.killed, b.problems.size], ['with its programs', 0]);
    });

  it('interrupts and isolates its attempts if it dies with several', async () => {
    b.running('a', 'b').emit('exit', null, 'SIGSEGV');
    await turn();
    const error = 'its process has ended with SIGSEGV; another job in that process may be the cause';
    const outcome = { kind: 'interrupted', error, isolate: true };
    assert.deepEqual(outcomes(), { a: outcome, b: outcome });
  });

  it('loses its connections when it ends, and nothing that it has sent counts any longer', () => {
    const attempt = b.submit('a');
    const child = b.load();
    child.say({ kind: 'connect', link: 1, service: 9 });
    assert.deepEqual(child.received('opened'), [{ kind: 'opened', link: 1 }]);
    child.say({ kind: 'unusable', reason: 'broken' }, { kind: 'strayError', error: 'late', action: 'work' });
    child.killed = undefined;
    child.emit('error', new Error('again'));
    b.pool.abort(attempt, 'enough', false);
    assert.deepEqual([b.link.close.mock.callCount(), b.log.lines, child.received('abort')], [1, [], []]);
    assert.deepEqual([child.killed, child.stdio![MESSAGES_FD]!.isDestroyed], [undefined, true]);
  });

  it('is killed if it sends nonsense, or if it does not read its messages', () => {
    b.running('a').stdio![MESSAGES_FD]!.emit('data', Buffer.from('a stray write'));
    const child = b.running('b');
    child.stdio![MESSAGES_FD]!.writableLength = MAX_FRAME_BYTES;
    b.run(PING_MS);
    child.stdio![MESSAGES_FD]!.writableLength++;
    assertKilledAfter(child, PING_MS);
    assert.match(JSON.stringify(b.ended), /"a".*has sent nonsense.*"b".*does not read/);
  });

  const HOUR = { timeout: 3_600_000 };
  for (const [who, attempts, ms] of [
    ['each attempt has waited for its timeout and grace period', [{ timeout: 5000 }, {}], 15_000],
    ['it has held up several attempts for a minute', [HOUR, HOUR], 60_000],
    ['an attempt with maxAttempts: 1 has had all its time', [{ ...HOUR, isOnlyChance: true }, {}], 3_900_000],
  ] as const)
    it(`is killed for blocking once ${who}, and its attempts then run alone`, () => {
      attempts.forEach((options, at) => b.submit('ab'[at]!, options));
      const child = b.load();
      child.block();
      assertKilledAfter(child, ms + 2 * PING_MS);
      const error = 'its process was blocked for too long; another job in that process may be the cause';
      const outcome = { kind: 'interrupted', error, isolate: true };
      assert.deepEqual(outcomes(), { a: outcome, b: outcome });
    });

  it('lets a single attempt block it for its whole timeout and grace period, and then fails that attempt', () => {
    b.submit('a', HOUR);
    const child = b.load();
    child.block();
    assertKilledAfter(child, 3_900_000 + 2 * PING_MS);
    assert.deepEqual(outcomes(), {
      a: { kind: 'failed', error: 'its process was blocked for too long', isolate: true },
    });
  });

  it('is not killed for blocks with an answer or the end of an attempt between them', () => {
    const child = b.running('a', 'b', 'c');
    child.block();
    b.run(12_000);
    child.returns(1);
    b.run(12_000);
    child.say({ kind: 'pong' });
    assertKilledAfter(child, 13_000);
  });

  it('is killed after five seconds if it blocks without attempts', () => {
    const child = b.running('a');
    child.returns(1);
    child.block();
    assertKilledAfter(child, 5000 + PING_MS);
  });

  async function assertStopsAfter(child: FakeChild, ms: number, how = 'with its programs'): Promise<void> {
    b.run(ms - 1);
    assert.equal(child.received('stop').length, 0);
    b.run(1);
    assert.equal(child.killed, undefined);
    await child.exit();
    assert.equal(child.killed, how);
  }

  it('exits after five minutes without attempts, and the programs that its actions have started are spared', () => {
    const child = b.running('a');
    child.returns(1);
    b.run(IDLE_MS / 2);
    b.submit('b');
    b.run(2 * PING_MS);
    child.returns(2);
    return assertStopsAfter(child, IDLE_MS + PING_MS, 'alone');
  });

  it('does not spare those programs if an attempt was aborted', () => {
    const attempt = b.submit('a');
    const child = b.load();
    b.pool.abort(attempt, 'enough', true);
    assert.equal(child.received('abort')[0]?.isTimeout, true);
    child.returns(1);
    return assertStopsAfter(child, IDLE_MS + PING_MS);
  });

  it('exits for an evicted attempt, and its other attempts run alone next unless they were aborted for good', async () => {
    const [attempt, , revoked] = ['a', 'b', 'c'].map((id) => b.submit(id, { isOnlyChance: id === 'a' }));
    const child = b.load();
    revoked!.phase = 'revoked';
    b.pool.evict(attempt!);
    await child.exit();
    assert.deepEqual(outcomes(), { a: EVICTED, b: EVICTED, c: { ...EVICTED, isolate: undefined } });
  });

  it('accepts only the success of an attempt without a signal while it is stopping', async () => {
    const attempt = b.submit('a');
    const child = b.running('b', 'c', 'd');
    b.pool.evict(attempt);
    child.returns(2);
    child.returns(3, true);
    child.say({ kind: 'ended', attempt: 4, failure: { error: 'the pool is closed' }, hasSignal: false });
    await child.exit();
    assert.deepEqual(outcomes(), { a: EVICTED, b: COMPLETED, c: EVICTED, d: EVICTED });
  });

  it('is killed at once for an evicted attempt if it is blocked', () => {
    const attempt = b.submit('a');
    const child = b.load();
    child.block();
    b.run(3 * PING_MS);
    b.pool.evict(attempt);
    assert.deepEqual([child.killed, outcomes()], ['with its programs', { a: EVICTED }]);
  });

  it('takes no further attempt after an eviction, and waits only for the attempts with maxAttempts: 1', async () => {
    const attempt = b.submit('a');
    b.submit('once', { isOnlyChance: true });
    const child = b.running('b');
    b.pool.evict(attempt);
    b.running('c');
    b.run(5000);
    child.returns(2);
    await assertStopsAfter(child, PING_MS);
    assert.deepEqual(b.jobs, [['a', 'once', 'b'], ['c']]);
  });

  it('goes on if the evicted attempt ends during that wait', () => {
    const attempt = b.submit('a');
    b.submit('once', { isOnlyChance: true });
    const child = b.load();
    b.pool.evict(attempt);
    for (const number of [1, 2]) child.returns(number);
    b.submit('b');
    b.run(5000);
    assert.deepEqual([b.jobs, child.received('stop')], [[['a', 'once', 'b']], []]);
  });

  it('fails an attempt whose services cannot be injected, and keeps running', async () => {
    b = new PoolBench({ inject: { mailer: Mailer }, objects: () => assert.fail('no mailer') });
    const child = b.running('a');
    assert.equal(b.ended.length, 0);
    await turn();
    assert.match(JSON.stringify(b.ended), /"a".*no mailer.*"failed"/);
    assert.equal(child.killed, undefined);
  });

  it('receives an answer to each operation on a service of the node', () => {
    const stream = b.running('a').stdio![OPERATIONS_FD]!;
    stream.emit('data', frameOf({ attempt: 1 }));
    assert.equal(stream.written.length, 1);
  });

  describe('with a service of its own', () => {
    let ends: string[];
    let serviceEnd: AbortController;

    beforeEach(() => {
      ends = [];
      serviceEnd = new AbortController();
      const child = (): object => ({
        end: (reason: string) => ends.push(reason),
        onEnd: () => undefined,
        run: (_: string, work: () => unknown) => work(),
      });
      const Owner = { child };
      const service = {
        token: Mailer,
        owner: { child, signal: serviceEnd.signal, waitFor: () => undefined },
      };
      const PerProcessServices = { usedBy: (owner: object) => (owner === Owner ? [service] : []) };
      b = new PoolBench({ ports: { Owner, PerProcessServices }, inject: { mailer: Mailer } });
    });

    it('lets the service stop before it ends, and takes no attempt meanwhile', async () => {
      const child = b.running('a');
      assert.equal(child.received('start')[0]?.injected.size, 0);
      serviceEnd.abort();
      await turn();
      b.running('b');
      assert.deepEqual([child.received('stop').length, child.killed, child.jobs], [1, undefined, ['a']]);
      await child.exit();
      assert.deepEqual(outcomes(), {
        a: { kind: 'interrupted', error: 'its node is stopping', isolate: undefined },
      });
      assert.ok(ends.includes('the process of its actions has ended'));
    });

    it('waits at most two seconds for that', async () => {
      const child = b.running('a');
      const wait = mock.method(globalThis, 'setTimeout', () => undefined);
      b.pool.stop();
      b.pool.stop();
      wait.mock.restore();
      const [expire, ms] = wait.mock.calls[0]!.arguments as unknown as [() => void, number];
      expire();
      await turn();
      assert.deepEqual([ms, child.received('stop').length, child.killed], [2000, 1, 'with its programs']);
    });

    it('does not wait for that if it has not loaded yet', () => {
      b.submit('a');
      b.pool.stop();
      assert.equal(b.children[0]!.stdio![MESSAGES_FD]!.isDestroyed, true);
    });

    it('releases what an attempt has acquired as soon as the attempt is aborted', () => {
      const attempt = b.submit('a');
      b.load();
      assert.equal(ends.length, 0);
      b.pool.abort(attempt, 'enough', false);
      assert.deepEqual(ends, ['the attempt of its action has ended']);
    });
  });
});

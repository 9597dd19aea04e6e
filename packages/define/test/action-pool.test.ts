import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { FakeChild, PING_MS, PoolBench, restoreChildren } from './fake-children.js';

const UNSTARTED = { kind: 'unstarted' };
const ISOLATED = { isIsolated: true };
/** A process counts as busy once it has missed this much. */
const BUSY_MS = 3 * PING_MS;

describe('the pool of processes for actions', () => {
  let b: PoolBench;
  beforeEach(() => void (b = new PoolBench()));
  afterEach(restoreChildren);

  /** Starts four processes, and lets a job block each of them. */
  function blockAll(): void {
    for (const id of 'abcd') {
      assert.ok(b.pool.hasRoom);
      b.submit(id, { timeout: 60_000 });
      assert.ok(b.pool.hasRoom);
      b.load().block();
      b.run(BUSY_MS);
    }
  }

  it('starts one process when the first attempt arrives, and lets attempts wait for it and share it', () => {
    assert.deepEqual([b.jobs, b.pool.hasRoom], [[], true]);
    for (const id of ['a', 'cancelled', 'b']) b.submit(id);
    b.run(5000);
    assert.deepEqual(b.jobs, [[]]);
    b.load();
    b.submit('c');
    assert.deepEqual([b.jobs, b.ended, b.roomsFreed], [[['a', 'b', 'c']], [], 0]);
  });

  it('starts the next attempt of a long action only when the previous one has yielded or ended', () => {
    b.isShort = false;
    const child = b.running('a', 'b', 'c');
    assert.deepEqual(b.jobs, [['a']]);
    child.say({ kind: 'started', attempt: 1 });
    assert.deepEqual(b.jobs, [['a', 'b']]);
    child.returns(1);
    assert.deepEqual(b.jobs, [['a', 'b']]);
    child.returns(2);
    assert.deepEqual(b.jobs, [['a', 'b', 'c']]);
  });

  it('starts a further process for an attempt that has waited for a second, and hands back the others', () => {
    b.isShort = false;
    b.running('a', 'b');
    b.run(250);
    b.submit('c');
    b.run(250);
    b.submit('d');
    b.run(499);
    assert.deepEqual([b.jobs, b.ended], [[['a']], []]);
    b.run(1);
    assert.deepEqual(b.ended, [['c', UNSTARTED]]);
    b.load();
    assert.deepEqual(b.jobs, [['a'], ['b']]);
  });

  it('starts a further process at once if the others are busy', () => {
    b.running('a').block();
    b.run(BUSY_MS - 1);
    b.submit('b');
    b.run(1);
    b.running('c');
    assert.deepEqual(b.jobs, [['a', 'b'], ['c']]);
  });

  it('runs at most four processes, and hands back what they cannot take unless it is isolated', () => {
    blockAll();
    b.submit('e');
    b.submit('isolated', ISOLATED);
    b.run(999);
    assert.deepEqual([b.pool.hasRoom, b.ended, b.roomsFreed], [false, [], 0]);
    b.run(1);
    assert.deepEqual([b.children.length, b.ended], [4, [['e', UNSTARTED]]]);
    b.children[2]!.say({ kind: 'pong' });
    assert.deepEqual([b.pool.hasRoom, b.roomsFreed], [true, 1]);
  });

  it('replaces a process that has ended', () => {
    blockAll();
    b.children[0]!.emit('error', new Error('gone'));
    b.running('e');
    assert.deepEqual(b.jobs.at(-1), ['e']);
  });

  it('gives an isolated attempt an empty process, which it shares with no other attempt', () => {
    const shared = b.running('a');
    b.submit('alone', ISOLATED);
    const own = b.load();
    shared.block();
    b.run(BUSY_MS);
    b.submit('b');
    assert.deepEqual(b.jobs, [['a'], ['alone'], []]);
    own.returns(1);
    assert.deepEqual(own.jobs, ['alone', 'b']);
  });

  it('keeps one process for the attempts that can share it', () => {
    const [first] = ['a', 'b', 'c'].map((id) => (b.submit(id, { ...ISOLATED, action: id }), b.load()));
    b.submit('d', ISOLATED);
    b.running('shared').returns(1);
    assert.deepEqual(b.jobs, [['a'], ['b'], ['c'], ['shared']]);
    first!.returns(1);
    assert.deepEqual(b.jobs[0], ['a', 'd']);
  });

  it('gives one action at most two of the three isolating processes', () => {
    for (const id of 'abc') {
      b.submit(id, ISOLATED);
      b.load();
    }
    b.run(5000);
    assert.deepEqual(b.jobs, [['a'], ['b']]);
    b.submit('other', { ...ISOLATED, action: 'other' });
    b.load();
    b.children[1]!.returns(1);
    assert.deepEqual(b.jobs, [['a'], ['b', 'c'], ['other']]);
  });

  it('starts a further process only with 120 MiB of free memory, but the first one in any case', () => {
    b.freeMib = 119;
    b.running('a').block();
    b.run(BUSY_MS);
    b.submit('b');
    b.run(5000);
    assert.deepEqual([b.jobs, b.ended, b.pool.hasRoom], [[['a']], [['b', UNSTARTED]], false]);
    assert.equal(b.pool.lacksMemory, true);
    b.freeMib = 120;
    b.run(PING_MS);
    assert.deepEqual([b.pool.hasRoom, b.roomsFreed, b.pool.lacksMemory], [true, 1, false]);
    b.running('c');
    assert.deepEqual(b.jobs, [['a'], ['c']]);
  });

  it('lets the shared process empty for an isolated attempt if it lacks the memory for another one', () => {
    const child = b.running('a');
    b.freeMib = 119;
    b.submit('alone', ISOLATED);
    b.submit('b');
    assert.deepEqual([b.jobs, b.pool.hasRoom], [[['a']], false]);
    child.returns(1);
    assert.deepEqual(b.jobs, [['a', 'alone']]);
    child.returns(2);
    b.submit('c');
    assert.deepEqual([b.jobs, b.pool.hasRoom], [[['a', 'alone', 'b', 'c']], true]);
  });

  it('goes on sharing a process without that memory if an isolating process exists already', () => {
    b.running('a');
    b.submit('first', ISOLATED);
    const own = b.load();
    b.freeMib = 119;
    b.submit('second', ISOLATED);
    b.submit('b');
    assert.equal(b.pool.lacksMemory, true);
    own.returns(1);
    assert.equal(b.pool.lacksMemory, false);
    assert.deepEqual(b.jobs, [
      ['a', 'b'],
      ['first', 'second'],
    ]);
  });

  it('hands back an aborted attempt that has not begun, and passes the abort on to one that has', () => {
    const [first, second] = [b.submit('a'), b.submit('b')];
    b.pool.abort(second, 'enough', false);
    b.pool.evict(second);
    const child = b.load();
    b.pool.abort(first, 'enough', false);
    assert.deepEqual([b.jobs, b.ended], [[['a']], [['b', UNSTARTED]]]);
    assert.deepEqual(child.received('abort'), [
      { kind: 'abort', attempt: 1, reason: 'enough', isTimeout: false },
    ]);
  });

  it('hands back all waiting attempts on request', () => {
    for (const id of 'ab') b.submit(id);
    b.pool.handBack();
    assert.deepEqual(Object.fromEntries(b.ended), { a: UNSTARTED, b: UNSTARTED });
  });

  it('ends its processes when it stops, and neither starts another nor reports a problem', async () => {
    const child = b.running('a');
    b.submit('b', ISOLATED);
    b.pool.stop();
    await child.exit();
    b.run(10_000);
    assert.deepEqual([child.killed, b.children.length, b.problems.size], ['with its programs', 2, 0]);
    assert.deepEqual(b.ended, [
      ['a', { kind: 'interrupted', error: 'its node has stopped', isolate: undefined }],
    ]);
  });

  it("runs attempts in the node's thread if no other process may import the engine", async () => {
    b = new PoolBench({ hasCode: false });
    const attempt = b.submit('a');
    await turn();
    b.run(1999);
    assert.deepEqual([b.ranInThread, b.jobs, b.timedOut, b.problems.size], [['a'], [], [], 0]);
    b.run(1);
    b.pool.evict(attempt);
    b.pool.evict(attempt);
    assert.deepEqual(
      [b.timedOut, b.ended],
      [[['a', false]], [['a', { kind: 'failed', error: 'it ignores its signal' }]]],
    );
  });

  const failures: Record<string, (bench: PoolBench) => void> = {
    'no such module': (bench) => (
      bench.submit('a'),
      bench.children[0]!.say({ kind: 'unusable', reason: 'no such module' })
    ),
    'its process cannot start: forbidden': (bench) => {
      bench.spawn = () => assert.fail('forbidden');
      bench.submit('a');
    },
    'its process cannot start: EMFILE': (bench) => {
      bench.spawn = () => Object.assign(new FakeChild(), { stdio: undefined });
      bench.submit('a');
      assert.equal(bench.problems.size, 0);
      bench.children[0]!.emit('error', new Error('EMFILE'));
    },
    'its process does not answer': (bench) => {
      bench.submit('a');
      bench.run(29_999);
      assert.equal(bench.problems.size, 0);
      bench.run(1);
    },
  };
  for (const [reason, fail] of Object.entries(failures))
    it(`uses the node's thread and reports a problem until a later process loads (${reason})`, async () => {
      fail(b);
      b.submit('b');
      assert.match([...b.problems.values()][0]!.value, new RegExp(`cannot load them: ${reason}\n`));
      assert.ok(b.pool.hasRoom);
      b.spawn = () => new FakeChild();
      b.run(2000);
      b.submit('c');
      const child = b.load();
      b.submit('d');
      await turn();
      assert.deepEqual([b.ranInThread, child.jobs, b.problems.size], [['a', 'b', 'c'], ['d'], 0]);
    });

  it("does not use the node's thread while a process that has loaded is merely busy", async () => {
    b.running('a').block();
    b.run(BUSY_MS);
    b.submit('b');
    b.children[1]!.say({ kind: 'unusable', reason: 'no memory' });
    assert.deepEqual([b.children.length, b.pool.hasRoom], [2, false]);
    b.run(2000);
    b.submit('c');
    await turn();
    assert.deepEqual([b.ranInThread, b.ended], [[], [['b', UNSTARTED]]]);
  });

  it('withdraws its problem and stops retrying when it stops', () => {
    failures['no such module']!(b);
    b.pool.stop();
    b.run(10_000);
    assert.deepEqual([b.problems.size, b.children.length], [0, 1]);
  });

  it('logs the errors that come after the end of an attempt, once a minute for each action', () => {
    const child = b.running('a');
    for (const action of ['work', 'work', undefined])
      child.say({ kind: 'strayError', error: 'late', action });
    assert.deepEqual(
      b.log.lines.map(({ message }) => message),
      ['the action work', 'an action'].map(
        (who) => `${who} has failed after the end of its attempt: late. Is an "await" missing?`,
      ),
    );
  });
});

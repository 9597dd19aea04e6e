import assert from 'node:assert/strict';
import { LocksClient, type LockManager, type WebLockOptions } from '@coterie/engine-locks/client';
import { describeWith, program } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { endRing, startRing } from '@coterie/test-support/cluster/with-ring';

/** The steps of the W3C's Web Locks API, sections 3.2 and 4. */
describeWith([program('setpriv')], 'The LockManager of engine-locks', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  let failed = false;
  let clients: LocksClient[];
  /** On nodes 1 and 2. */
  let locks: LockManager;
  let others: LockManager;

  before(async () => {
    cluster = await startRing({ nodes: 2 });
    clients = await Promise.all(
      [1, 2].map((node) => LocksClient.connect({ runDir: cluster.node(node).runDir })),
    );
    [locks, others] = [clients[0]!.manager, clients[1]!.manager];
  });

  afterEach(function () {
    failed ||= this.currentTest?.state === 'failed';
  });

  after(async () => {
    for (const client of clients) await client.close();
    await endRing(cluster, failed);
  });

  const never = (): Promise<never> => new Promise(() => undefined);
  const notCalled = (): never => assert.fail('the callback was called');
  const isException = (name: string) => (error: unknown) =>
    error instanceof DOMException && error.name === name;

  /** Resolves when the lock is held, with the function that releases it. */
  function hold(
    manager: LockManager,
    name: string,
    options: WebLockOptions = {},
  ): Promise<() => Promise<void>> {
    return new Promise((held, refused) => {
      const released: Promise<void> = manager.request(
        name,
        options,
        () => new Promise<void>((release) => held(() => (release(), released))),
      );
      released.catch(refused);
    });
  }

  it('calls back later with the lock, and settles as the callback does', async () => {
    let called = false;
    const result = locks.request('basic', ({ name, mode }) => ((called = true), [name, mode]));
    assert.equal(called, false);
    assert.deepEqual(await result, ['basic', 'exclusive']);
    const error = new RangeError('made up');
    await assert.rejects(
      locks.request('basic', () => Promise.reject(error)),
      error,
    );
    await assert.rejects(
      locks.request('basic', () => {
        throw error;
      }),
      error,
    );
    assert.deepEqual(await locks.query(), { held: [], pending: [] });
  });

  it('gives null with ifAvailable, and the lock as soon as another agent has released it', async () => {
    for (let round = 0; round < 20; round++) {
      const release = await hold(others, 'taken');
      assert.equal(await locks.request('taken', { ifAvailable: true }, (lock) => lock), null);
      await release();
      assert.equal(await locks.request('taken', { ifAvailable: true }, (lock) => lock?.name), 'taken');
    }
  });

  it('grants in order, shared locks together, and shows earlier requests in query', async () => {
    const release = await hold(others, 'order', { mode: 'shared' });
    assert.equal(await locks.request('order', { mode: 'shared' }, (lock) => lock?.mode), 'shared');
    const granted: number[] = [];
    const modes = ['exclusive', 'shared', 'exclusive'] as const;
    const all = modes.map((mode, i) => locks.request('order', { mode }, () => granted.push(i)));
    assert.deepEqual(await locks.query(), {
      held: [{ name: 'order', mode: 'shared', clientId: `2.${process.pid}` }],
      pending: modes.map((mode) => ({ name: 'order', mode, clientId: `1.${process.pid}` })),
    });
    await release();
    await Promise.all(all);
    assert.deepEqual(granted, [0, 1, 2]);
  });

  it('rejects what the standard rejects, and never throws', async () => {
    const { signal } = new AbortController();
    const request = locks.request.bind(locks) as (...given: unknown[]) => Promise<unknown>;
    await assert.rejects(request('-reserved', notCalled), isException('NotSupportedError'));
    for (const options of [
      { steal: true, ifAvailable: true },
      { steal: true, mode: 'shared' },
      { signal, steal: true },
      { signal, ifAvailable: true },
    ])
      await assert.rejects(request('a', options, notCalled), isException('NotSupportedError'));
    for (const given of [[], ['a'], ['a', {}], ['a', notCalled, {}], ['a', 1, notCalled]])
      await assert.rejects(request(...given), TypeError);
    for (const options of [{ mode: 'other' }, { mode: null }, { signal: {} }, { signal: null }])
      await assert.rejects(request('a', options, notCalled), TypeError);
  });

  it('takes any string as a name, and keeps similar ones apart', async () => {
    const long = 'x'.repeat(1000);
    const names = ['', '\0', '\ud800', '\udc00', '\ufffd', '\u{1f512}', long, `${long}y`];
    const releases = await Promise.all(names.map((name) => hold(locks, name)));
    assert.deepEqual(
      (await locks.query()).held.map(({ name }) => name),
      names,
    );
    for (const name of names)
      assert.equal(await others.request(name, { ifAvailable: true }, (lock) => lock), null);
    for (const release of releases) await release();
  });

  it('rejects with the reason of a signal until the lock is granted, and ignores it after that', async () => {
    const reason = new RangeError('enough');
    await assert.rejects(locks.request('signal', { signal: AbortSignal.abort(reason) }, notCalled), reason);
    const [atOnce, waiting, late] = [new AbortController(), new AbortController(), new AbortController()];
    const free = locks.request('signal', { signal: atOnce.signal }, notCalled);
    atOnce.abort();
    await assert.rejects(free, isException('AbortError'));
    const release = await hold(others, 'signal');
    const queued = locks.request('signal', { signal: waiting.signal }, notCalled);
    assert.equal((await locks.query()).pending.length, 1);
    waiting.abort(reason);
    await assert.rejects(queued, reason);
    assert.equal((await locks.query()).pending.length, 0);
    await release();
    assert.equal(
      await locks.request('signal', { signal: late.signal }, () => (late.abort(), 'done')),
      'done',
    );
  });

  it('rejects a stolen lock at once, and lets the last thief win before those that wait', async () => {
    let robbed!: Promise<void>;
    await new Promise<void>((held) => {
      robbed = assert.rejects(
        others.request('loot', () => (held(), never())),
        isException('AbortError'),
      );
    });
    const order: string[] = [];
    const waiting = locks.request('loot', () => order.push('waiter'));
    const first = assert.rejects(locks.request('loot', { steal: true }, never), isException('AbortError'));
    await locks.request('loot', { steal: true }, () => order.push('thief'));
    await Promise.all([robbed, first, waiting]);
    assert.deepEqual(order, ['thief', 'waiter']);
  });

  it('shares its locks with the other methods of the client', async () => {
    await using lock = await clients[1]!.acquire('both');
    assert.equal(await locks.request('both', { ifAvailable: true }, (other) => other), null);
    await lock.release();
    assert.ok((await locks.request('both', ({ fence }) => fence)) > lock.fence);
  });
});

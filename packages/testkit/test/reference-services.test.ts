import assert from 'node:assert/strict';
import {
  ClusterMap,
  CsError,
  definePlugin,
  type GroupProcess,
  type HeldLock,
  inject,
  Locks,
  type ProcessGroupMember,
  ProcessGroups,
  ServiceEngine,
  value,
  Votes,
} from '@coterie/sdk';
import { locksPlugin, type SimulatedCluster } from '@coterie/testkit';
import { started } from './started-cluster.js';

@ServiceEngine({ name: 'builder', service: 2000 })
class Builder {
  constructor(
    @inject(ClusterMap) readonly map: ClusterMap,
    @inject(ProcessGroups) readonly groups: ProcessGroups,
    @inject(Locks) readonly locks: Locks,
    @inject(Votes) readonly votes: Votes,
  ) {}
}

describe('An engine that injects the reference engines', () => {
  const plugins = [locksPlugin, { name: 'builder', plugin: definePlugin({ engines: [Builder] }) }];
  let c: SimulatedCluster;
  const on = (node: number): Builder => c.node(node).engine(Builder);

  async function outcome<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): boolean => (isSettled = true);
    promise.then(settle, settle);
    assert.ok(await c.runUntil(() => isSettled), 'the promise has not settled');
    return promise;
  }

  async function cutOff(node: number): Promise<void> {
    c.partition(
      [node],
      c.ids.filter((id) => id !== node),
    );
    await c.settled();
  }

  beforeEach(async () => (c = await started({ nodes: 3, plugins })));

  it('counts the votes of quorum', async () => {
    await cutOff(3);
    assert.deepEqual(
      [1, 3].map((node) => on(node).votes.count()?.total),
      [2, 1],
    );
  });

  it('learns whether quorum survives the loss of nodes', () => {
    const losses = [[], [2], [2, 3]].map((nodes) => on(1).votes.quorateWithout!(nodes));
    assert.deepEqual(losses, [true, true, false]);
  });

  describe('with a wrong argument', () => {
    const wrong = (argument: unknown): never => argument as never;
    const work = (): void => undefined;
    const mistakes: [call: (builder: Builder) => unknown, message: RegExp][] = [
      [({ votes }) => votes.quorateWithout!(wrong(['2', '3'])), /^nodes: expected an array of node ids/],
      [({ votes }) => votes.quorateWithout!(wrong('2,3')), /^nodes: expected an array of node ids/],
      [({ votes }) => votes.quorateWithout!([NaN]), /^nodes: expected an array of node ids/],
      [({ votes }) => votes.quorateWithout!(wrong(Promise.resolve([2]))), /"await" missing/],
      [({ map }) => map.get(wrong(17)), /^key: expected a string/],
      [({ map }) => map.delete(wrong(undefined)), /^key: expected a string/],
      [({ map }) => map.set('cluster.a', wrong(undefined)), /^the value of cluster.a: expected a value with/],
      [({ map }) => map.set('cluster.a', wrong('on')), /^the value of cluster.a: expected a value with/],
      [({ groups }) => groups.join('news', wrong(undefined)), /^listener: expected an object/],
      [({ groups }) => groups.join('news', wrong(work)), /^listener: expected an object/],
      [({ groups }) => groups.join('news', { message: wrong('a') }), /^message: expected a function/],
      [({ locks }) => locks.request('a', wrong(undefined)), /^work: expected a function/],
      [({ locks }) => locks.request('a', work, wrong('shared')), /^options: expected an object/],
      [({ locks }) => locks.request('a', work, { mode: wrong('read') }), /^mode: expected one of/],
      [({ locks }) => locks.request('a', work, { signal: wrong(100) }), /^signal: expected an AbortSignal/],
    ];
    for (const [call, message] of mistakes)
      it(`gets an error that names the argument: ${String(call).replace(/.*=> /, '')}`, () =>
        assert.rejects(outcome((async () => call(on(1)))()), { code: 'COTERIE_E_ARGUMENT', message }));
  });

  describe('confdb', () => {
    const KEY = 'cluster.mode';

    it('changes a key on all nodes, and one of two exchanges wins', async () => {
      await outcome(on(1).map.set(KEY, value.u32(1)));
      const won = await outcome(
        Promise.all([2, 3].map((node) => on(node).map.exchange(KEY, value.u32(1), value.u32(node)))),
      );
      assert.deepEqual(won.toSorted(), [false, true]);
      assert.deepEqual(on(1).map.get(KEY), value.u32(won[0] ? 2 : 3));
      assert.deepEqual(
        [await outcome(on(2).map.delete(KEY)), await outcome(on(3).map.delete(KEY))],
        [true, false],
      );
    });

    it('names the allowed characters if a key has a space', () =>
      assert.rejects(outcome(on(1).map.set('cluster.a b', value.u32(1))), /characters of A-Z a-z 0-9/));

    it('refuses a change without quorum, a key of one node, and a number outside its type', async () => {
      await assert.rejects(on(1).map.set('totem.token', value.u32(1)), { csError: CsError.INVALID_PARAM });
      await assert.rejects(on(1).map.set(KEY, { ...value.u32(1), value: -1 } as never), {
        csError: CsError.INVALID_PARAM,
      });
      await cutOff(3);
      await assert.rejects(outcome(on(3).map.set(KEY, value.u32(1))), { csError: CsError.TRY_AGAIN });
    });
  });

  describe('cpg', () => {
    interface Joined {
      readonly member: ProcessGroupMember;
      readonly heard: string[];
    }

    async function join(node: number): Promise<Joined> {
      const heard: string[] = [];
      const nodes = (members: readonly GroupProcess[]): string =>
        members
          .map(({ nodeId }) => nodeId)
          .toSorted((a, b) => a - b)
          .join();
      const member = await outcome(
        on(node).groups.join('news', {
          message: (data, { nodeId }) => heard.push(`${nodeId}: ${Buffer.from(data).toString()}`),
          members: (members) => heard.push(nodes(members)),
        }),
      );
      return { member, heard };
    }

    it('delivers messages and changes of the group in one order', async () => {
      const all = [await join(1), await join(2), await join(3)];
      await c.run(100);
      for (const { heard } of all) assert.equal(heard.splice(0).at(-1), '1,2,3');
      for (let n = 0; n < 20; n++) for (const { member } of all) member.send(Buffer.from(`${n}`));
      all[2]!.member.leave();
      await c.run(100);
      assert.deepEqual(all[0]!.heard, all[1]!.heard);
      assert.equal(all[0]!.heard.length, 61);
      assert.ok(all[0]!.heard.indexOf('3: 19') < all[0]!.heard.indexOf('1,2'));
      assert.throws(() => all[2]!.member.send(Buffer.alloc(1)), { code: 'COTERIE_E_CLIENT_CLOSED' });
      c.crash(2);
      all[0]!.member.send(Buffer.from('alone'));
      await c.settled();
      await c.run(100);
      assert.deepEqual(all[0]!.heard.slice(61).toSorted(), ['1', '1: alone']);
    });

    it('refuses a second membership, a long message, and more than it can queue', async () => {
      const { member } = await join(1);
      await assert.rejects(join(1), { csError: CsError.EXIST });
      assert.throws(() => member.send(Buffer.alloc(1_047_553)), { code: 'COTERIE_E_CLIENT_TOO_BIG' });
      const flood = (): void => {
        for (let n = 0; n < 20; n++) member.send(Buffer.alloc(1_047_552));
      };
      assert.throws(flood, { code: 'COTERIE_E_CLIENT_OVERFLOW' });
    });
  });

  describe('locks', () => {
    let held: { node: number; lock: HeldLock; release(): void }[];
    const request = (node: number, options?: Parameters<Locks['request']>[2]): Promise<void> =>
      on(node).locks.request(
        'a',
        (lock) => new Promise<void>((release) => held.push({ node, lock, release })),
        options,
      );
    const holders = async (): Promise<number[]> => (await c.run(5000), held.map(({ node }) => node));

    beforeEach(() => (held = []));

    it('grants in turn, with growing fencing tokens, and not after an abort', async () => {
      const first = request(1);
      assert.deepEqual(await holders(), [1]);
      const abort = new AbortController();
      const aborted = request(2, { signal: abort.signal });
      await holders();
      void request(3);
      assert.deepEqual(await holders(), [1]);
      abort.abort();
      await assert.rejects(aborted, { name: 'AbortError' });
      held[0]!.release();
      await first;
      assert.deepEqual(await holders(), [1, 3]);
      assert.ok(held[1]!.lock.fence > held[0]!.lock.fence);
    });

    it('releases when the work throws, and shares a shared lock', async () => {
      await assert.rejects(
        outcome(on(1).locks.request('a', () => Promise.reject(new Error('oops')))),
        /oops/,
      );
      for (const node of [2, 3]) void request(node, { mode: 'shared' });
      assert.equal((await holders()).length, 2);
    });

    it('aborts the work of a node that loses quorum, whose other requests wait for its return', async () => {
      void request(3);
      await holders();
      void request(3);
      void request(1);
      await holders();
      await cutOff(3);
      await c.run(30_000);
      assert.deepEqual(await holders(), [3, 1]);
      assert.equal((held[0]!.lock.signal.reason as { code: string }).code, 'COTERIE_E_LOCK_LOST');
      c.heal();
      await c.settled();
      held[1]!.release();
      assert.deepEqual(await holders(), [3, 1, 3]);
    });
  });
});

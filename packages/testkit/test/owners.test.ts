import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import {
  Database,
  definePlugin,
  type HeldLock,
  inject,
  Locks,
  Observations,
  Owner,
  ProcessGroups,
  provide,
  QuorumControl,
  type Recipe,
  ServiceEngine,
  Timers,
  token,
  value,
} from '@coterie/sdk';
import { defineEngine, table, use } from '@coterie/sdk/define';
import { cluster, locksPlugin, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

const News = token<{ subscribe(listener: () => unknown): void }>('test/News');
const NEVER = new Promise<void>(() => undefined);

@ServiceEngine({ name: 'user', service: 2000, onFailure: 'restart' })
class User {
  constructor(@inject(Owner) readonly owner: Owner) {}
}
const user = { name: 'user', plugin: definePlugin({ engines: [User] }) };

function sleep(owner: Owner, milliseconds: number): Promise<void> {
  return new Promise((resolve) => owner.get(Timers).timer(resolve).start(milliseconds));
}

/** A service whose hooks get its owner. */
function hooked(
  name: string,
  hooks: Pick<Recipe<Owner, never>, 'start' | 'startTimeout' | 'ready' | 'quiesce' | 'stop'>,
  needs?: string,
): SimulatedPlugin {
  const tokens = { owner: Owner, needed: needs === undefined ? Owner : token(`test/${needs}`) };
  return service(
    name,
    provide(token<Owner>(`test/${name}`), { inject: tokens, useFactory: ({ owner }) => owner, ...hooks }),
  );
}

describe('Owners', () => {
  let c: SimulatedCluster;
  let events: string[];
  const on = (node: number): Owner => c.node(node).engine(User).owner;
  const hold = (owner: Owner, who: string, work: (lock: HeldLock) => unknown = () => NEVER): void =>
    void owner.get(Locks).request('a', (lock) => (events.push(`${who} holds`), work(lock)));

  beforeEach(() => (events = []));

  it('get the errors of their forecast of quorum', async () => {
    c = cluster({ nodes: 3, plugins: [user] });
    c.start();
    await c.settled();
    on(1).get(QuorumControl).forecast!({ possible: () => assert.fail('broken'), resign: () => undefined });
    c.partition([1], [2, 3]);
    const isLogged = (): boolean =>
      c.node(1).log.some((line) => line.includes('its forecast of quorum threw'));
    assert.ok(await c.runUntil(isLogged));
  });

  describe('that use services', () => {
    let emitter: EventEmitter;

    beforeEach(async () => {
      emitter = new EventEmitter();
      const news = provide(News, {
        useFactory: () => emitter,
        forOwner: (source, owner) => ({
          subscribe(listener) {
            const bound = owner.bind('a listener of news', listener);
            source.on('news', bound);
            owner.onEnd(() => source.off('news', bound));
          },
        }),
      });
      c = await started({ nodes: 3, plugins: [locksPlugin, service('news', news), user] });
    });

    const fail = (owner: Owner): void =>
      owner
        .get(Timers)
        .timer(() => assert.fail('a bug'))
        .start(0);
    const endings: Record<string, () => [Owner, () => unknown]> = {
      'an engine that restarts': () => [on(1), () => fail(on(1))],
      'the child of such an engine': () => [on(1).child(), () => fail(on(1))],
      'a child': (child = on(1).child()) => [child, () => child.end('it is over')],
    };
    for (const [who, open] of Object.entries(endings))
      it(`lose their locks, requests, groups and subscriptions at their end: ${who}`, async () => {
        const [owner, end] = open();
        let members = 0;
        hold(owner, 'first', ({ signal }) => once(signal, 'abort'));
        hold(owner, 'waiter');
        void owner.get(ProcessGroups).join('g', {});
        void on(2)
          .get(ProcessGroups)
          .join('g', { members: ({ length }) => (members = length) });
        owner.get(Database).track('test.key', false, () => events.push('tracked'));
        owner.get(News).subscribe(() => undefined);
        owner.setUnready('it is cold');
        await c.run(500);
        hold(on(2), 'next');
        await c.run(500);
        assert.deepEqual([events, members, emitter.listenerCount('news')], [['first holds'], 2, 1]);
        end();
        await c.run(2000);
        on(1).get(Database).set('test.key', value.u8(1));
        assert.deepEqual(
          [events, members, emitter.listenerCount('news')],
          [['first holds', 'next holds'], 1, 0],
        );
        assert.deepEqual(on(1).get(Observations).unready, []);
      });

    it('may join the group of the instance before them at once', async () => {
      const old = on(1);
      void old.get(ProcessGroups).join('g', {});
      await c.run(500);
      fail(old);
      assert.ok(await c.runUntil(() => on(1) !== old));
      void on(1)
        .get(ProcessGroups)
        .join('g', {})
        .then(() => events.push('joined'));
      await c.run(2000);
      assert.deepEqual(events, ['joined']);
    });

    it('acquire nothing after their end', async () => {
      const child = on(1).child();
      await child.end('it is over');
      hold(child, 'child');
      hold(child.child(), 'grandchild');
      void child.get(ProcessGroups).join('g', { members: () => events.push('joined') });
      child.get(News).subscribe(() => undefined);
      await c.run(500);
      assert.deepEqual([events, emitter.listenerCount('news')], [[], 0]);
    });

    for (const how of ['its end', 'the stop of its node'])
      it(`keep a lock for five seconds after ${how}, if they ignore its signal`, async () => {
        const child = on(1).child();
        hold(child, 'first');
        await c.run(500);
        hold(on(2), 'next');
        const { log } = c.node(1);
        if (how === 'its end') void child.end('it is over');
        else c.leave(1);
        await c.run(4900);
        assert.deepEqual(events, ['first holds']);
        await c.run(1500);
        assert.deepEqual(events, ['first holds', 'next holds']);
        assert.match(log.join('\n'), /work of user has ignored its abort signal/);
      });

    it('read the fencing token of the present ring', async () => {
      let held!: HeldLock;
      c.partition([1, 2], [3]);
      await c.settled();
      hold(on(1), 'first', (lock) => ((held = lock), NEVER));
      await c.run(1000);
      const before = held.fence;
      c.heal();
      await c.settled();
      await c.run(500);
      assert.ok(held.fence > before && !held.signal.aborted);
    });

    it('get the errors of their listeners, also of one that each report calls again', () => {
      const database = on(1).get(Database);
      let calls = 0;
      database.track('runtime.services.user.', true, () => ++calls < 100 && assert.fail(`call ${calls}`));
      on(1)
        .get(News)
        .subscribe(() => assert.fail('bad news'));
      emitter.emit('news');
      assert.match(c.node(1).log.join('\n'), /a listener of news threw: .*bad news/);
      assert.equal(calls, 2);
    });

    it('have no more than the beginning and the frames of an error of 20 MB in the log', () => {
      on(1)
        .get(News)
        .subscribe(() => assert.fail('x'.repeat(20_000_000)));
      emitter.emit('news');
      const line = c.node(1).log.find((each) => each.includes('a listener of news threw'))!;
      assert.ok(line.length < 21_000, `${line.length} characters`);
      assert.match(line, /cut from 200\d+ characters[^]*owners\.test/);
    });
  });

  describe('of services', () => {
    const noting = (name: string): Parameters<typeof hooked>[1] => ({
      async quiesce(owner) {
        events.push(`quiesce ${name}`);
        await sleep(owner, 1000);
        events.push(`quiesced ${name}`);
      },
      stop: () => events.push(`stop ${name}`),
    });

    it('call an engine when the node is first ready, and when it stops', async () => {
      const notes = defineEngine({
        name: 'notes',
        tables: { counts: table<number>() },
        commands: { add: ({ counts }, key: string) => void counts.set(key, (counts.get(key) ?? 0) + 1) },
        queries: { count: ({ counts }, key: string) => counts.get(key) },
      });
      const caller = hooked('caller', {
        ready: (owner) => (events.push('ready'), use(notes, owner).add('ready')),
        quiesce: (owner) => use(notes, owner).add('quiesce'),
      });
      c = cluster({ nodes: 3, plugins: [notes, caller] });
      c.start(1);
      await c.run(5000);
      assert.deepEqual(events, []);
      c.start(2, 3);
      await c.settled();
      await c.run(1000);
      c.leave(3);
      await c.run(3000);
      assert.deepEqual([await c.use(notes).count('ready'), await c.use(notes).count('quiesce')], [3, 1]);
    });

    it('make the node not ready, which does not hold back their hook', async () => {
      const cache = hooked('cache', {
        start: (owner) => owner.setUnready('it is cold'),
        ready: (owner) => sleep(owner, 30_000).then(() => owner.setUnready(undefined)),
      });
      c = await started({ nodes: 1, plugins: [cache, user] });
      const state = (): unknown[] =>
        ['ready', 'waiting'].map((key) => on(1).get(Database).get(`runtime.state.${key}`)?.value);
      assert.deepEqual(state(), [0, 'cache: it is cold']);
      await c.run(31_000);
      assert.deepEqual(state(), [1, undefined]);
    });

    it('quiesce and stop before what they inject', async () => {
      c = await started({
        nodes: 1,
        plugins: [hooked('pool', noting('pool')), hooked('leader', noting('leader'), 'pool')],
      });
      c.leave(1);
      await c.run(5000);
      assert.equal(
        events.join(),
        'quiesce leader,quiesced leader,quiesce pool,quiesced pool,stop leader,stop pool',
      );
    });

    for (const holder of ['themselves', 'their children'])
      it(`share one timeout for locks that ${holder} hold, and still quiesce in order`, async () => {
        const holding = (name: string, needs?: string): SimulatedPlugin => {
          const ready = (owner: Owner): void =>
            void (holder === 'themselves' ? owner : owner.child()).get(Locks).request(name, () => NEVER);
          return hooked(name, { ...noting(name), ready }, needs);
        };
        const chain = [holding('pool'), holding('cache', 'pool'), holding('leader', 'cache')];
        c = await started({ nodes: 1, plugins: [locksPlugin, ...chain] });
        await c.run(1000);
        const { log } = c.node(1);
        c.leave(1);
        await c.run(600);
        assert.match(log.join('\n'), /waiting up to 5000 ms for leader/);
        await c.run(7000);
        const order = ['leader', 'cache', 'pool'];
        const quiesced = order.flatMap((name) => [`quiesce ${name}`, `quiesced ${name}`]);
        assert.deepEqual(events, [...quiesced, ...order.map((name) => `stop ${name}`)]);
      });

    const signals: Record<string, (owner: Owner, lock: HeldLock) => AbortSignal> = {
      'its lock': (_, lock) => lock.signal,
      'its owner': (owner) => owner.signal,
      'a child': (owner) => owner.child().signal,
    };
    const untilStop = (name: string, needs: string): SimulatedPlugin =>
      hooked(name, { ready: (owner) => owner.waitFor(NEVER) }, needs);

    for (const [whose, signalOf] of Object.entries(signals))
      it(`keep a lock for 5 s after the signal of ${whose}, although a user has used up its time`, async () => {
        const pool = hooked('pool', {
          ready: (owner) =>
            hold(owner, 'pool', async (lock) => {
              await once(signalOf(owner, lock), 'abort');
              await sleep(owner, 4500);
              events.push('pool ends');
            }),
        });
        const chain = [pool, untilStop('cache', 'pool'), untilStop('leader', 'cache')];
        c = cluster({ nodes: 3, plugins: [locksPlugin, ...chain] });
        c.start(1, 2);
        await c.runUntil(() => events.length > 0);
        c.start(3);
        await c.settled();
        await c.run(1000);
        for (const node of [1, 2]) c.leave(node);
        await c.run(12_000);
        assert.deepEqual(events.slice(0, 2), ['pool holds', 'pool ends']);
      });

    it('keep a lock for a second after quiesce has told the work to end, behind such a user', async () => {
      const told = new EventEmitter();
      const pool = hooked('pool', {
        ready: (owner) =>
          hold(owner, 'pool', async () => {
            await once(told, 'end');
            await sleep(owner, 900);
            events.push('pool ends');
          }),
        quiesce: () => told.emit('end'),
        stop: () => events.push('pool stops'),
      });
      c = await started({ nodes: 1, plugins: [locksPlugin, pool, untilStop('leader', 'pool')] });
      await c.run(1000);
      c.leave(1);
      await c.run(7000);
      assert.deepEqual(events, ['pool holds', 'pool ends', 'pool stops']);
    });

    it('stop in that order also during a start, which may have its own timeout', async () => {
      const start = (owner: Owner): Promise<unknown> =>
        sleep(owner, 20_000).then(() => events.push(`started, aborted: ${owner.signal.aborted}`));
      const slow = hooked('slow', { ...noting('slow'), start, startTimeout: 30_000 }, 'pool');
      c = cluster({
        nodes: 1,
        plugins: [hooked('pool', noting('pool')), slow, hooked('late', noting('late'), 'slow')],
      });
      c.start();
      await c.run(18_000);
      c.leave(1);
      await c.run(5000);
      assert.equal(events.join(), 'started, aborted: true,quiesce pool,quiesced pool,stop slow,stop pool');
    });
  });
});

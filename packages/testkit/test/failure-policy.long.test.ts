import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  Request,
  ServiceEngine,
  Timers,
  definePlugin,
  inject,
  raw,
  replicate,
  type FailurePolicy,
  type NodeId,
  type Timer,
} from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import { Prng, cluster, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 2002;
/** Virtual milliseconds. */
const TICK = 10;
const SOON = 5000;

/** A cluster of three with an engine that throws on node 2 when it hears of a bomb, on all when it hears of a plague. */
async function started(onFailure: FailurePolicy, { nodes = 3, seed = 1 } = {}) {
  /** All instances there ever were, by node, oldest first. */
  const instances = new Map<NodeId, Fragile[]>();

  @ServiceEngine({ name: 'fragile', service: SERVICE, onFailure })
  class Fragile {
    heard = '';
    ticks = 0;
    stops = 0;
    /** Can the next one be built, and started? */
    barren = false;
    doomed = false;
    readonly clients = new Set<number>();
    readonly sync = replicate(raw, {
      snapshot: () => Buffer.from(this.heard),
      restore: (bytes) => (this.heard = Buffer.from(bytes).toString()),
    });
    private readonly timer: Timer;
    private readonly predecessor: Fragile | undefined;

    constructor(
      @inject(Cluster) readonly cluster: Cluster,
      @inject(Timers) timers: Timers,
    ) {
      const before = instances.get(cluster.nodeId) ?? [];
      this.predecessor = before.at(-1);
      if (this.predecessor?.barren) throw new Error('no more');
      instances.set(cluster.nodeId, [...before, this]);
      this.timer = timers.timer(() => this.tick());
      this.timer.start(TICK);
    }

    start(): void {
      // Its message quotes the NUL.
      if (this.predecessor?.doomed) JSON.parse('\0');
    }

    stop(): void {
      this.stops++;
    }

    onConnect({ id }: { id: number }): void {
      this.clients.add(id);
    }

    onDisconnect({ id }: { id: number }): void {
      this.clients.delete(id);
      this.tick();
    }

    @Request(0, raw, { flowControl: true, oneWay: true })
    say(said: Uint8Array): void {
      this.cluster.multicast(0, raw, said);
    }

    @Delivery(0, raw)
    hear(said: Uint8Array): void {
      const text = Buffer.from(said).toString();
      if (text === 'plague' || (text === 'bomb' && this.cluster.nodeId === 2)) throw new Error('boom');
      this.heard += text;
    }

    private tick(): void {
      this.ticks++;
      this.timer.start(TICK);
    }
  }
  const c = cluster({
    nodes,
    seed,
    plugins: [{ name: 'fragile', plugin: definePlugin({ engines: [Fragile] }) }],
  });
  c.start();
  await c.settled();
  const say = (id: NodeId, text: string) => c.node(id).connect(SERVICE).request(0, raw, Buffer.from(text));
  const heard = (id: NodeId) => c.node(id).engine(Fragile).heard;
  const restarts = (id: NodeId) => c.node(id).executive.database.get('stats.fragile.restarts')?.value;
  const back = (count: number) =>
    c.runUntil(() => instances.get(2)!.length === count && takesPart(c, 2), SOON);
  return { c, say, heard, restarts, back, instances };
}

/** Does the node's engine let programs in? */
function takesPart(c: SimulatedCluster, id: NodeId): boolean {
  const program = c.node(id).connect(SERVICE);
  program.disconnect();
  return program.refused === undefined;
}

const logged = (c: SimulatedCluster, id: NodeId, pattern: RegExp) =>
  c.node(id).log.some((line) => pattern.test(line));

describe('an engine that throws where others do not', () => {
  it('continues, counted and logged, unless it says something else', async () => {
    const { c, say, heard } = await started('continue');
    say(1, 'bomb');
    say(1, '!');
    assert.ok(await c.runUntil(() => heard(2) === '!' && heard(3) === 'bomb!', 5000));
    assert.ok(logged(c, 2, /delivery 0 \(hear\) threw: Error: boom/));
  });

  it('is suspended if that is its policy, and everything else continues', async () => {
    const { c, say, heard } = await started('disable');
    const client = c.node(2).connect(SERVICE);
    say(1, 'bomb');
    assert.ok(await c.runUntil(() => client.closed !== undefined, 5000));
    assert.match(client.closed!, /fragile is suspended: delivery 0 \(hear\) threw/);
    await c.settled();
    const { refused } = c.node(2).connect(SERVICE);
    assert.match(refused?.reason ?? '', /is suspended/);
    say(1, '!');
    assert.ok(await c.runUntil(() => [1, 3].every((id) => heard(id) === 'bomb!'), 5000));
    assert.equal(heard(2), '');
    // Started anew, it gets the state of the others.
    c.crash(2);
    await c.settled();
    c.start(2);
    await c.settled();
    assert.equal(heard(2), 'bomb!');
  });

  it('ends its daemon if that is its policy', async () => {
    const { c, say, heard } = await started('stop');
    say(1, 'bomb');
    assert.ok(await c.runUntil(() => c.alive(2) === undefined, 5000));
    await c.settled();
    say(1, '!');
    assert.ok(await c.runUntil(() => [1, 3].every((id) => heard(id) === 'bomb!'), 5000));
  });

  it('is started again if that is its policy, gets the state of the others and serves its programs', async () => {
    const { c, say, heard, restarts, back, instances } = await started('restart');
    say(1, 'a');
    assert.ok(await c.runUntil(() => heard(2) === 'a', SOON));
    const client = c.node(2).connect(SERVICE);
    say(1, 'bomb');
    assert.ok(await c.runUntil(() => client.closed !== undefined, SOON));
    assert.match(client.closed!, /fragile is suspended: delivery 0 \(hear\) threw, so it is started again/);
    say(3, 'b');
    assert.ok(await back(2));
    assert.ok(await c.runUntil(() => [1, 2, 3].every((id) => heard(id) === 'abombb'), SOON));
    say(2, 'c');
    assert.ok(await c.runUntil(() => [1, 2, 3].every((id) => heard(id) === 'abombbc'), SOON));
    await c.run(1000);
    assert.equal(restarts(2), 1n);
    assert.equal(restarts(1), undefined);
    assert.deepEqual(
      [1, 3].map((id) => instances.get(id)!.length),
      [1, 1],
    );
    assert.ok(logged(c, 2, /fragile takes part again/));
  });

  for (const [policy, after] of [
    ['restart', 'started again'],
    ['disable', 'disabled'],
  ] as const) {
    it(`leaves nothing of its old instance behind when it is ${after}`, async () => {
      const { c, say, instances } = await started(policy);
      const programs = [1, 2, 3].map(() => c.node(2).connect(SERVICE));
      await c.run(100);
      const [old] = instances.get(2)!;
      assert.equal(old!.clients.size, 3);
      say(1, 'bomb');
      assert.ok(await c.runUntil(() => old!.stops === 1, SOON));
      const { ticks } = old!;
      await c.settled();
      await c.run(1000);
      assert.deepEqual(
        programs.map(({ connected }) => connected),
        [false, false, false],
      );
      assert.equal(old!.clients.size, 0);
      assert.equal(old!.ticks, ticks, 'a timer of it runs');
      assert.equal(old!.cluster.multicast(0, raw, Buffer.from('ghost')), false);
      // Its clients may ask another instance now, and the daemon may leave: it has been stopped once and for all.
      c.node(2).connect(SERVICE);
      c.leave(2);
      assert.ok(await c.runUntil(() => c.alive(2) === undefined, SOON));
      const stops = instances.get(2)!.map((instance) => instance.stops);
      assert.deepEqual(stops, policy === 'restart' ? [1, 1] : [1]);
    });
  }

  it('leaves no timer behind when its daemon leaves', async () => {
    const { c, instances } = await started('continue');
    c.leave(2);
    assert.ok(await c.runUntil(() => c.alive(2) === undefined, SOON));
    const [engine] = instances.get(2)!;
    const { ticks } = engine!;
    await c.run(1000);
    assert.deepEqual([engine!.ticks, engine!.stops], [ticks, 1]);
  });

  it('is disabled after three restarts within a minute, and is forgiven what is longer ago', async () => {
    const { c, say, restarts, back } = await started('restart');
    for (let restart = 1; restart <= 2; restart++) {
      say(1, 'bomb');
      assert.ok(await back(restart + 1));
    }
    await c.run(61_000);
    for (let restart = 3; restart <= 5; restart++) {
      say(1, 'bomb');
      assert.ok(await back(restart + 1));
    }
    say(1, 'bomb');
    assert.ok(await c.runUntil(() => logged(c, 2, /threw, after 3 restarts within a minute/), SOON));
    await c.run(90_000);
    assert.equal(restarts(2), 5n);
    assert.match(c.node(2).connect(SERVICE).refused?.reason ?? '', /after 3 restarts within a minute/);
  });

  it('is disabled if it cannot be built again', async () => {
    const { c, say, heard, instances } = await started('restart');
    instances.get(2)![0]!.barren = true;
    say(1, 'bomb');
    assert.ok(
      await c.runUntil(() => logged(c, 2, /is suspended: it could not be started again: .*no more/), SOON),
    );
    await c.settled();
    say(1, '!');
    assert.ok(await c.runUntil(() => [1, 3].every((id) => heard(id) === 'bomb!'), SOON));
    assert.equal(c.node(2).connect(SERVICE).connected, false);
  });

  it('is disabled, and stopped, if it cannot start again, whatever it says of that', async () => {
    const { c, say, heard, instances } = await started('restart');
    instances.get(2)![0]!.doomed = true;
    say(1, 'bomb');
    assert.ok(await c.runUntil(() => instances.get(2)![1]?.stops === 1, SOON));
    await c.settled();
    say(1, '!');
    assert.ok(await c.runUntil(() => [1, 3].every((id) => heard(id) === 'bomb!'), SOON));
    assert.match(c.node(2).connect(SERVICE).refused?.reason ?? '', /could not be started again: SyntaxError/);
    assert.deepEqual(
      instances.get(2)!.map(({ stops }) => stops),
      [1, 1],
    );
  });

  it('cannot be started again if its service is one of corosync’s', () => {
    const options = { name: 'old', service: 63, onFailure: 'restart' } as const;
    assert.throws(() => ServiceEngine(options), /old: a service below 64 cannot be restarted/);
  });

  it('begins with nothing where all members throw at once', async () => {
    const { c, say, heard, instances } = await started('restart');
    say(1, 'a');
    say(3, 'plague');
    const renewed = () => [1, 2, 3].every((id) => instances.get(id)!.length === 2 && takesPart(c, id));
    assert.ok(await c.runUntil(renewed, SOON));
    say(2, 'b');
    assert.ok(await c.runUntil(() => [1, 2, 3].every((id) => heard(id) === 'b'), SOON));
  });

  explore('agrees with the others again whatever the ring does meanwhile', 4, async (seed) => {
    const { c, say, heard } = await started('restart', { nodes: 4, seed });
    const random = new Prng(seed);
    for (let step = 0; step < 8; step++) {
      if (random.chance(0.4)) c.partition([1, random.pick([2, 3])], [4, random.pick([2, 3])]);
      else c.heal();
      for (const { id } of c.nodes) if (takesPart(c, id)) say(id, `${id}${step} `);
      const { id } = random.pick(c.nodes);
      if (step % 3 === 0 && takesPart(c, id)) say(id, 'bomb');
      // Some restarts come while the ring is being formed, or synchronised.
      await c.run(random.pick([5, 20, 300, 1000, 2300, 2500, 3500]));
    }
    c.heal();
    // What a short cut took away is missed only when the token has been.
    const agreed = () =>
      c.stable && c.ids.every((id) => takesPart(c, id)) && new Set(c.ids.map(heard)).size === 1;
    assert.ok(await c.runUntil(agreed, 10_000, 10), c.ids.map(heard).join('\n'));
    assert.notEqual(heard(1), '');
  });
});

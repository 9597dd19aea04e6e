import assert from 'node:assert/strict';
import { CsError } from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import {
  Prng,
  cluster,
  type SectionSettings,
  type SimulatedCluster,
  type SimulatedNode,
} from '@coterie/testkit';
import { MapMember, contents, disorder, stamp } from '../map-member.js';

async function started(nodes: number, config: SectionSettings = {}, seed = 1): Promise<SimulatedCluster> {
  const c = cluster({ nodes, seed, config });
  c.start();
  await c.settled();
  return c;
}

/** Both halves of two nodes are quorate. */
const lenient = { quorum: { two_node: 1, wait_for_all: 0 } };

function members(c: SimulatedCluster): MapMember[] {
  return c.nodes.map((node) => new MapMember(c, node));
}

function set(c: SimulatedCluster, node: number, key: string): Promise<CsError> {
  const member = new MapMember(c, c.node(node));
  return member.answered((done) => member.set(key, '1', done));
}

function isReady(node: SimulatedNode): boolean {
  return node.synchronised && node.executive.database.get('runtime.state.ready')?.value === 1;
}

function same(c: SimulatedCluster, expected: Record<string, unknown>): void {
  for (const node of c.nodes) assert.deepEqual(contents(node), expected, `node ${node.id}`);
}

describe('The cluster map', () => {
  it('is changed on all nodes by whoever changes it', async () => {
    const c = await started(3);
    const [a, b] = members(c) as [MapMember, MapMember];
    assert.equal(await a.answered((done) => a.set('colour', 'green', done)), CsError.OK);
    assert.equal(await b.answered((done) => b.set('shape', 'round', done)), CsError.OK);
    assert.equal(await b.answered((done) => b.delete('colour', done)), CsError.OK);
    assert.equal(await a.answered((done) => a.delete('colour', done)), CsError.NOT_EXIST);
    assert.equal(await a.answered((done) => a.adjust('shape', 1, done)), CsError.INVALID_PARAM);
    assert.equal(await a.answered((done) => a.set('not a key', 'x', done)), CsError.NAME_TOO_LONG);
    assert.equal(await a.answered((done) => a.set('long', 'x'.repeat(16_385), done)), CsError.INVALID_PARAM);
    await c.run(100);
    same(c, { shape: 'round' });
  });

  it('lets one of many win that compare and set', async () => {
    const c = await started(3);
    const all = members(c);
    const answers: CsError[] = [];
    for (const member of all)
      member.exchange('lock', undefined, `${member.node.id}`, (error) => answers.push(error));
    assert.ok(await c.runUntil(() => answers.length === 3, 5000));
    assert.deepEqual(answers.sort(), [CsError.OK, CsError.FAILED_OPERATION, CsError.FAILED_OPERATION]);
    const [first] = all as [MapMember];
    const holder = contents(first.node).lock as string;
    assert.equal(
      await first.answered((done) => first.exchange('lock', 'nobody', undefined, done)),
      CsError.FAILED_OPERATION,
    );
    assert.equal(await first.answered((done) => first.exchange('lock', holder, undefined, done)), CsError.OK);
    await c.run(100);
    same(c, {});
  });

  it('comes to nodes that start, and continues without those that ended', async () => {
    const c = await started(3);
    const [a] = members(c) as [MapMember];
    let done = 0;
    for (let i = 0; i < 50; i++) a.set(`key.${i}`, 'x'.repeat(8000), () => done++);
    assert.ok(await c.runUntil(() => done === 50, 5000));
    c.crash(3);
    await c.settled();
    assert.equal(await a.answered((done) => a.set('last', 'one', done)), CsError.OK);
    c.start(3);
    await c.settled();
    const { length } = Object.keys(contents(c.node(1)));
    assert.equal(length, 51);
    same(c, contents(c.node(1)));
    assert.deepEqual(stamp(c.node(3)), stamp(c.node(1)));
    c.crash(1);
    c.crash(2);
    await c.run(10_000);
    assert.equal(Object.keys(contents(c.node(3))).length, length);
  });

  it('is not changed without quorum; the map of the quorate part wins', async () => {
    const c = await started(5);
    const all = members(c);
    const [a, , , , e] = all as [MapMember, MapMember, MapMember, MapMember, MapMember];
    assert.equal(await a.answered((done) => a.set('before', '1', done)), CsError.OK);
    c.network.partition([1, 2], [3, 4, 5]);
    await c.settled();
    assert.equal(await a.answered((done) => a.set('minority', '1', done)), CsError.TRY_AGAIN);
    assert.equal(await e.answered((done) => e.set('majority', '1', done)), CsError.OK);
    assert.equal(await e.answered((done) => e.delete('before', done)), CsError.OK);
    e.seen.length = a.seen.length = 0;
    c.network.heal();
    await c.settled();
    same(c, { majority: '1' });
    assert.deepEqual(e.seen, []);
    assert.deepEqual(
      a.seen.map(({ what }) => what),
      ['cluster.before=', 'cluster.majority=1'],
    );
  });

  it('of the quorate part wins also where the provider decides after the map has been synchronised', async () => {
    const c = await started(5, { quorum: { provider: 'corosync_ykd' } });
    const [a] = members(c) as [MapMember];
    assert.ok(await c.runUntil(() => c.nodes.every(({ executive }) => executive.dump().quorate)));
    assert.equal(await a.answered((done) => a.set('before', '1', done)), CsError.OK);
    // The rings of nodes 4 and 5 get newer numbers than that of the quorate part.
    for (let i = 0; i < 3; i++) {
      c.partition([1, 2, 3], [4], [5]);
      await c.settled();
      c.partition([1, 2, 3], [4, 5]);
      await c.settled();
    }
    c.partition([1, 2], [3, 4, 5]);
    await c.settled();
    // The provider judges this ring when its own members have spoken.
    const change = () => a.answered((done) => a.set('majority', '1', done));
    let answer = await change();
    for (let tries = 0; answer === CsError.TRY_AGAIN && tries < 100; tries++) answer = await change();
    assert.equal(answer, CsError.OK);
    c.heal();
    await c.settled();
    same(c, { before: '1', majority: '1' });
  });

  it('of one part wins whole where there is no quorum to decide', async () => {
    const c = await started(2, lenient);
    const [a, b] = members(c) as [MapMember, MapMember];
    c.network.partition([1], [2]);
    await c.settled();
    assert.equal(await a.answered((done) => a.set('left', '1', done)), CsError.OK);
    assert.equal(await b.answered((done) => b.set('right', '1', done)), CsError.OK);
    assert.equal(await b.answered((done) => b.set('more', '1', done)), CsError.OK);
    c.network.heal();
    await c.settled();
    same(c, { right: '1', more: '1' });
  });

  it('cannot be changed without a quorum provider, unless the nodelist has a single node', async () => {
    const config = { quorum: { provider: [] } };
    assert.equal(await set(await started(2, config), 1, 'key'), CsError.NOT_SUPPORTED);
    assert.equal(await set(await started(1, config), 1, 'key'), CsError.OK);
  });

  it('of the only part that has changed it wins with two_node', async () => {
    for (const writer of [1, 2]) {
      const c = await started(2, lenient);
      assert.equal(await set(c, 1, 'before'), CsError.OK);
      c.partition([1], [2]);
      await c.settled();
      assert.equal(await set(c, writer, 'apart'), CsError.OK);
      c.heal();
      await c.settled();
      same(c, { before: '1', apart: '1' });
    }
  });

  it('never is that of a node that has just started', async () => {
    const c = await started(2, lenient);
    const [a] = members(c) as [MapMember];
    assert.equal(await a.answered((done) => a.set('key', '1', done)), CsError.OK);
    c.network.partition([1], [2]);
    await c.settled();
    // Its rings get newer numbers than node 1's.
    for (let i = 0; i < 3; i++) {
      c.crash(2);
      c.start(2);
      await c.settled();
    }
    assert.deepEqual(contents(c.node(2)), {});
    c.network.heal();
    await c.settled();
    same(c, { key: '1' });
  });

  it('keeps the keys of a node that is cut off while the others restart', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const c = await started(3, {}, seed);
      assert.equal(await set(c, 1, 'old'), CsError.OK);
      c.partition([1], [2, 3]);
      await c.settled();
      for (const id of [2, 3]) c.crash(id);
      c.start(2, 3);
      await c.run(20_000);
      const answer = await set(c, 2, 'new');
      c.heal();
      await c.settled();
      same(c, { old: '1' });
      assert.equal(answer, CsError.TRY_AGAIN);
      assert.equal(await set(c, 2, 'new'), CsError.OK);
      same(c, { old: '1', new: '1' });
    }
  });

  it('acknowledges no change that only its own node has', async () => {
    const c = await started(3);
    c.network.filter = (from, _to, bytes) => {
      if (from !== 1 || !Buffer.from(bytes).includes('cluster.lonely')) return true;
      c.partition([1], [2, 3]);
      return false;
    };
    let answer: CsError | undefined;
    members(c)[0]!.set('lonely', '1', (error) => (answer = error));
    await c.runUntil(() => answer !== undefined);
    assert.equal(answer, CsError.TIMEOUT);
  });

  it('takes a change as soon as its node is ready', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const c = cluster({ nodes: 3, seed });
      c.start();
      assert.ok(await c.runUntil(() => isReady(c.node(1)) && c.node(1).view?.members.length === 3));
      assert.equal(await set(c, 1, 'key'), CsError.OK);
    }
  });

  for (const [what, nodes, config, running] of [
    ['a majority', 3, {}, [1, 2]],
    ['one node with two_node', 2, lenient, [1]],
  ] as const)
    it(`does not make ${what} wait while no key was ever set`, async () => {
      const c = cluster({ nodes, config });
      for (let life = 0; life < 2; life++) {
        c.start(...running);
        assert.ok(await c.runUntil(() => c.nodes.every(isReady), 3000));
        await c.run(15_000);
        assert.deepEqual(
          c.node(1).log.filter((line) => /accepts no writes|latest state/.test(line)),
          [],
        );
        c.start(nodes);
        await c.settled();
        const [a] = members(c) as [MapMember];
        assert.equal(await a.answered((done) => a.delete('nothing', done)), CsError.NOT_EXIST);
        for (const id of c.ids) c.crash(id);
      }
    });

  it('can be looked at alone', async () => {
    const c = await started(1);
    const [a] = members(c) as [MapMember];
    assert.equal(await a.selectMap(2), CsError.OK);
    assert.equal(await a.selectMap(3), CsError.NOT_EXIST);
    assert.equal(await a.answered((done) => a.set('key', '1', done)), CsError.OK);
    same(c, { key: '1' });
  });

  it('has an end', async () => {
    const c = await started(2);
    const [a, b] = members(c) as [MapMember, MapMember];
    const answers = new Map<CsError, number>();
    let count = 0;
    const more = () => {
      if (++count <= 260)
        a.set(`key.${count}`, 'x'.repeat(16_384), (error) => {
          answers.set(error, (answers.get(error) ?? 0) + 1);
          more();
        });
    };
    more();
    assert.ok(await c.runUntil(() => count > 260, 60_000));
    assert.deepEqual(
      [...answers],
      [
        [CsError.OK, 255],
        [CsError.NO_SPACE, 5],
      ],
    );
    assert.equal(await a.answered((done) => a.set('key.1', 'x'.repeat(16_385), done)), CsError.INVALID_PARAM);
    assert.deepEqual(c.node(1).executive.database.keys('runtime.problem.'), [
      'runtime.problem.cmap.limit_cluster_map',
      'runtime.problem.cmap.limit_value_size',
    ]);
    assert.equal(await b.answered((done) => b.delete('key.1', done)), CsError.OK);
    assert.equal(await b.answered((done) => b.set('key.1', 'again', done)), CsError.OK);
    c.crash(2);
    c.start(2);
    await c.settled();
    assert.deepEqual(contents(c.node(2)), contents(c.node(1)));
  });
});

/** Faults strike while programs on all nodes change the map; then everything heals. */
class Chaos {
  readonly random: Prng;
  readonly cluster: SimulatedCluster;
  /** All programs there have been, and those that are connected by node. */
  readonly all: MapMember[] = [];
  private readonly current = new Map<number, MapMember>();
  /** Keys that were acknowledged: nobody may lose them. */
  readonly kept: string[] = [];
  private count = 0;
  private talking = true;
  /** Nodes crash, and with all that have a change it is gone. */
  readonly crashes: boolean;
  readonly crashed = new Set<number>();

  constructor(readonly seed: number) {
    this.random = new Prng(seed);
    this.crashes = this.random.chance(0.5);
    this.cluster = cluster({ nodes: this.random.pick([2, 3, 3, 4, 5]), seed });
    this.cluster.start();
    this.tick();
  }

  async run(): Promise<void> {
    const { cluster: c, random } = this;
    await c.runUntil(() => c.stable, 10_000);
    for (let step = 0; step < 8; step++) {
      await c.run(random.between(50, 3000));
      this.strike();
    }
    c.network.calm();
    for (const id of c.ids) if (!c.alive(id)) c.start(id);
    await c.settled();
    // The faults may have left no time for a change.
    await c.runUntil(() => this.kept.length > 0, 10_000);
    this.talking = false;
    await c.run(3000);
  }

  private strike(): void {
    const { cluster: c, random } = this;
    const fault = random.pick(['partition', 'heal', 'loss', ...(this.crashes ? ['crash', 'restart'] : [])]);
    if (fault === 'partition') {
      const side = c.ids.filter(() => random.chance(0.5));
      c.network.partition(
        side,
        c.ids.filter((id) => !side.includes(id)),
      );
    } else if (fault === 'heal') c.network.heal();
    else if (fault === 'loss') c.network.losses.push({ rate: random.between(0, 0.2) });
    else {
      const id = random.pick(c.ids);
      this.crashed.add(id);
      if (c.alive(id)) c.crash(id);
      if (fault === 'restart') c.start(id);
    }
  }

  private tick(): void {
    if (!this.talking) return;
    for (const node of this.cluster.nodes) {
      let member = this.current.get(node.id);
      if (!member?.connected || member.node !== node) {
        member = new MapMember(this.cluster, node);
        this.current.set(node.id, member);
        this.all.push(member);
      } else if (this.random.chance(0.3) && member.idle) this.change(member);
    }
    this.cluster.schedule.after(this.random.between(5, 50), () => this.tick());
  }

  private change(member: MapMember): void {
    const number = `${++this.count}`;
    const shared = `shared.${this.random.below(5)}`;
    const roll = this.random.next();
    if (roll < 0.4) {
      const key = `own.${number}`;
      member.set(key, number, (error) => {
        if (error === CsError.OK) this.kept.push(key);
      });
    } else if (roll < 0.6) member.set(shared, number);
    else if (roll < 0.8) member.delete(shared);
    else member.exchange(shared, undefined, number);
  }
}

describe('The cluster map under random faults', () => {
  explore('becomes one map that has lost nothing', 2, async (seed) => {
    const chaos = new Chaos(seed);
    await chaos.run();
    const { cluster: c, all } = chaos;
    const first = c.nodes[0]!;
    for (const node of c.nodes) {
      assert.deepEqual(contents(node), contents(first), `seed ${seed}: nodes ${node.id} and ${first.id}`);
      assert.deepEqual(stamp(node), stamp(first), `seed ${seed}: stamps of ${node.id} and ${first.id}`);
    }
    assert.equal(disorder(all), undefined, `seed ${seed}`);
    assert.ok(chaos.kept.length > 0 || c.ids.length === 2, `seed ${seed}: nothing was changed`);
    if (chaos.crashed.size < c.ids.length / 2) mustBeThere(chaos, seed);
  });
});

function mustBeThere({ cluster: c, kept }: Chaos, seed: number): void {
  const there = contents(c.nodes[0]!);
  for (const key of kept) assert.ok(key in there, `seed ${seed}: ${key} is lost`);
}
